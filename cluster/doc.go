// Package cluster tracks which nodes are alive. It wraps memberlist, quickly detects process exits,
// and publishes each membership change as a new, immutable [Topology].
//
// The package rejects incompatible nodes. It does not assign shards: package placement proposes
// owners, and the state store decides actual ownership.
//
// # Names and processes
//
// A node keeps its name across restarts, but memberlist sees each process as a separate node named
// name@xxxxxxxx, so delayed messages about an old process cannot affect a new one. If several
// processes use the same name, the one with the highest epoch wins, and the others are notified
// through [Cluster.Failed].
//
// # Before Start
//
// A process must listen on its RemoteAddr before calling Start and keep listening until it exits,
// because other nodes treat a refused connection on that port as proof that the process exited.
package cluster
