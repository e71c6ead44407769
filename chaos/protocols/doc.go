// Package protocols has the property tests of transfers over HTTP, S3, SFTP and FTP: whatever a
// server does, a transfer never succeeds with other bytes than those of the source.
//
// Each case is drawn from a seed. Its server cuts connections at any byte, misreports size or time,
// changes the content and refuses one optional request. A case never combines faults that no client
// could detect, such as new content with the old size and the old time.
//
//	go test -tags integration ./chaos/protocols                       # 60 cases of each protocol and direction
//	GODWIT_TEST_LONG=1 go test -tags integration ./chaos/protocols    # 10,000
//	go test -tags integration ./chaos/protocols -run 'Property/ftp-down' -seed 4711 -cases 1
package protocols
