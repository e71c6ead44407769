// Package places returns the backend for the source, the destination and other URLs of a transfer,
// with the settings of the command that works on the transfer.
package places
