// Package clustertest is an in-memory network with packets and connections between hosts that can
// be partitioned, cut off in one direction, paused and crashed. It never blocks on real I/O, so whole clusters can run in a
// testing/synctest bubble, where hours pass in moments.
//
// It transports bytes without interpreting them. Packets and dials take [Latency] each way; data
// written to a connection arrives immediately.
package clustertest
