// Package parts divides content into parts and assigns them to connections. A [Plan] has the
// offsets of the parts, a [Ledger] tracks the stored parts, and a [Dispatcher] assigns the missing
// parts. A [Tuner] chooses the number of connections, and a [Pace] estimates when a new connection
// should take parts from an existing one.
//
// docs/adr/part-sizes.md has the reasons for this design.
//
// This package is not a supported API, and may change in any release.
package parts
