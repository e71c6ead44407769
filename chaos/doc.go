// Package chaos tests the promises of the other packages on real processes. It builds the godwit
// binary, runs it against origins and stores that the test controls, kills it, and checks the
// results.
//
// It observes godwit only through the command line, the API and the nodes' requests to their store;
// nothing imports it.
//
// [RunMix] runs a mix: a cluster (package nodes) under a load of downloads, uploads, groups and syncs,
// into which faults are injected. Each kind of fault is injected by a nemesis, a row of [Nemeses].
// All events are recorded in one history (package history) and checked against every promise
// (package check). A [Scenario] selects some of the faults, or one kind of load:
//
//	go run ./chaos/cmd/chaos -scenario kill -duration 10m -seed 7
//
// The seed reproduces the decisions of the harness, but not the behavior of the machine. [Simulate]
// runs many mixes in virtual time, with nodes inside the harness.
//
// To add a nemesis, write a row and its function. The function uses its argument dice as its only
// source of randomness, reserves the nodes that it affects, and returns the steps that inject and
// undo the fault.
package chaos
