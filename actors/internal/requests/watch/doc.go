// Package watch follows transfers on all nodes, and reads their results while they grow.
//
// Nodes exchange changes of transfers. A change may be lost, so watches also reread their transfers
// regularly. The package never changes a transfer.
//
// [Sharing] downloads a URL only once if several transfers want it at the same time. The leader
// fetches as if it were alone. The other transfers copy the parts that the leader's record names,
// and check each part. If the leader fails, they keep their parts, and one of them becomes the
// leader. Leaders are known in memory only, and losing that knowledge costs a second download.
//
// docs/adr/sharing.md has the reasons for this design.
package watch
