// Package nodes runs godwit as one [Process], or as a [Cluster] of nodes that can be killed, paused
// and partitioned.
//
// A [Driver] determines where nodes run: on loopback, or in network namespaces, which can be
// partitioned ([Links]).
package nodes
