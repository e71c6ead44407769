// Package watch streams transfer updates from all nodes and reads downloads that are still in progress.
//
// Nodes send each other transfer updates. Because updates can be lost, watches also poll their transfers. The package
// never modifies a transfer.
//
// [Sharing] deduplicates concurrent downloads of the same URL. One transfer, the leader, downloads as usual. The
// others copy and verify the parts listed in the leader's record. If the leader fails, they keep their parts and one
// of them takes over. Leaders are tracked only in memory; if that state is lost, the URL is downloaded twice.
//
// See docs/adr/sharing.md for the design rationale.
package watch
