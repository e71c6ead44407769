// Package send performs a single upload. It reads the source, sends it using the upload's protocol, and computes the
// CRC-64/NVME of the data that the server acknowledged.
//
// Progress and failures are reported as events, and the caller decides how to handle them. The package does not write
// records or modify or remove the source. It sends the content only if it is unchanged since the transfer was
// created.
//
// See docs/adr/uploads.md for the design rationale.
package send
