// Package warm implements the state machine of a warm set: a list of URLs whose content is cached at a
// destination and refreshed regularly.
//
// A run reads the list and checks each item for new content. The resulting downloads form one completion group.
// Any node can resume a run from its State:
//
//	Begin ── the list is read, sources are checked ── Fetching ── all downloads have ended ── End
//	  └────────────── the list cannot be read: Fail, the items stay
//
// [Apply] decides each step and does no I/O. Each download is recorded before it is created and stays in the
// record until it finishes, and each old version stays until it is removed. The next owner can therefore
// recover everything after a crash.
package warm
