// Package send sends the content of one running upload: it reads the source, sends it with the
// upload's protocol, and computes the CRC-64/NVME of everything that the server has confirmed.
//
// It reports progress and failures as events, and does not decide what a failure means for the
// transfer. It writes no records. It sends only the content as it was when the transfer was
// created, and never changes or removes a source.
//
// docs/adr/uploads.md has the reasons for this design.
package send
