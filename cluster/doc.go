// Package cluster reports which nodes are alive. It wraps memberlist, detects within moments that a
// process has ended, and publishes each change as a new, immutable [Topology].
//
// It rejects incompatible nodes. It decides neither which node should own a shard (package
// placement does) nor which node owns it (the state store does).
//
// # Names and processes
//
// A member keeps its name across processes. Memberlist sees each process as a separate node, called
// name@xxxxxxxx, so that late messages about an earlier process never affect a later one. If
// several processes have the same name, the one with the highest epoch takes precedence;
// [Cluster.Failed] notifies the others.
//
// # Before Start
//
// A process must listen on its RemoteAddr from before it calls Start until it ends, because the
// other nodes treat a refused connection to this port as proof that the process has ended.
package cluster
