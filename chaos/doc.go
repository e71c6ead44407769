// Package chaos tests godwit's guarantees using real processes. It builds the godwit binary, runs
// it against test servers and state stores, kills it, and checks the results.
//
// The tests observe godwit only through the command line, the API and the nodes' state store
// requests. No other package imports this one.
//
// [RunMix] runs a cluster (package nodes) under a mixed workload of downloads, uploads, groups and
// syncs while injecting faults. Each kind of fault has an injector, called a nemesis, in [Nemeses].
// All events are recorded in a single history (package history) and checked against every guarantee
// (package check). A [Scenario] selects a subset of the faults or a single workload:
//
//	go run ./chaos/cmd/chaos -scenario kill -duration 10m -seed 7
//
// The seed makes the harness's decisions reproducible, but not the machine's timing. [Simulate]
// runs many workloads in virtual time with in-process nodes.
//
// To add a nemesis, add an entry to [Nemeses] and write its function. The function must use its dice
// argument as the only source of randomness, reserve the nodes it affects, and return the steps that
// inject and undo the fault.
package chaos
