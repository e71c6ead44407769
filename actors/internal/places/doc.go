// Package places returns the backend for the source, the destination and other URLs of a transfer,
// with the settings of the command that works on the transfer.
//
// The [Spool] stores content that has no other place, and records the versions of a new transfer's
// sources, so that every attempt on every node sends the same bytes.
package places
