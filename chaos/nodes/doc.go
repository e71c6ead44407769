// Package nodes runs godwit as one [Process], or as a [Cluster] of nodes that can be killed, paused
// and partitioned.
//
// A [Driver] determines where nodes run: on loopback, in network namespaces, or in a [Simulation].
// The latter two support network partitions; see [Links].
package nodes
