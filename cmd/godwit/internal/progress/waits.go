package progress

import (
	"fmt"
	"path/filepath"
	"sync"

	"godwit/cmd/godwit/internal/cli"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// waitNotices tells the user when a transfer is waiting for a condition that the retry limit does not cover, such as a
// full disk. It produces only one notice per error code. It is safe for concurrent use.
type waitNotices struct{ shown sync.Map }

// next returns the notice for t, or "" if t is not waiting or the notice was already returned.
func (w *waitNotices) next(t *pb.Transfer) string {
	if !waitsBeyondRetries(t) {
		return ""
	}
	if _, shown := w.shown.LoadOrStore(t.GetError().GetCode(), true); shown {
		return ""
	}
	notice := fmt.Sprintf("%s is waiting: %s\n  %s The transfer then resumes automatically.", Name(t), Reason(t), WaitAdvice(t))
	if t.GetRetryFor() == nil {
		notice += fmt.Sprintf("\n  Without a terminal, a --retries value below %d limits this wait.", request.DefaultRetries)
	}
	return notice
}

// waitsBeyondRetries reports whether t is waiting for disk space, storage or the network, and is likely to wait long
// enough to justify a notice. A single failure to reach storage or the network does not count, because most clear
// within a second.
func waitsBeyondRetries(t *pb.Transfer) bool {
	publishing := t.GetStatus() == pb.Transfer_RUNNING && Position(t) == Total(t)
	switch errcode.Code(t.GetError().GetCode()) {
	case errcode.StoreFull:
		return t.GetStatus() == pb.Transfer_QUEUED || (publishing && t.GetOutages() > 0)
	case errcode.StoreUnavailable, errcode.Offline:
		return t.GetOutages() > 1 && t.GetRetryFor() == nil && (publishing || t.GetRetryTime() != nil)
	}
	return false
}

func isFull(t *pb.Transfer) bool { return t.GetError().GetCode() == string(errcode.StoreFull) }

// WaitAdvice returns a hint for resolving a waiting transfer's error.
func WaitAdvice(t *pb.Transfer) string {
	// Include the folder in the hint. For a download to standard output, the user does not know where the data is
	// buffered.
	if file, isLocal := place.FilePath(t.GetDestination().GetUrl()); isLocal && isFull(t) {
		return "Free up space on the disk of " + cli.Printable(filepath.Dir(file)) + "."
	}
	return errcode.Code(t.GetError().GetCode()).Info().Advice
}
