// Package clustertest provides an in-memory network for tests. Hosts can be partitioned (in one or
// both directions), paused and crashed. The network never blocks on real I/O, so an entire cluster
// can run in virtual time inside a testing/synctest bubble.
//
// The network does not interpret the data it carries. Packets and dials are delayed by [Latency] in
// each direction; data written to a connection arrives immediately.
package clustertest
