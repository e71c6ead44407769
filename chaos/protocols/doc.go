// Package protocols contains property tests for transfers over HTTP, S3, SFTP and FTP. They check that
// a successful transfer always matches its source, no matter how the server misbehaves.
//
// Each case is generated from a seed. The server drops connections at arbitrary offsets, misreports
// size or time, changes the content and rejects one optional request. Cases never combine faults that
// no client could detect, such as new content with the same size and modification time.
//
//	go test -tags integration ./chaos/protocols                       # 60 cases of each protocol and direction
//	GODWIT_TEST_LONG=1 go test -tags integration ./chaos/protocols    # 10,000
//	go test -tags integration ./chaos/protocols -run 'Property/ftp-down' -seed 4711 -cases 1
package protocols
