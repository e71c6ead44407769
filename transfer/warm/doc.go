// Package warm holds the state of a warm set: a list of URLs whose content is kept at a destination
// and updated regularly.
//
// A run reads the list and checks the source of each item for new content. The downloads of the new
// content form one completion group. Any node that has the State can resume a run:
//
//	Begin ── the list is read, sources are checked ── Fetching ── all downloads have ended ── End
//	  └────────────── the list cannot be read: Fail, the items stay
//
// [Apply] decides each step, and never reads a clock or a list itself. Each download is added to the
// record before it is created, and stays there until it ends. Each old version stays in the record
// until it is removed. The next owner therefore finds everything that a crash leaves behind.
package warm
