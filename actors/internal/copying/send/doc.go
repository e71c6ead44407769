// Package send performs a single upload. It reads the source, sends it using the upload's protocol, and computes the
// CRC-64/NVME of the data that the server acknowledged.
//
// Progress and failures are reported as events, which the caller handles and persists. The source is only read, and is sent only
// if it has not changed since the transfer was created.
//
// See docs/adr/uploads.md for the design rationale.
package send
