package transferactor

import (
	"context"
	"fmt"
	"path"
	"strings"
	"time"

	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/syncid"
)

// A download whose record was lost leaves behind a partial file that is never removed. The next download to that
// destination reports the file when it completes, or when the disk is full.
const (
	// The search lists the folder, so its cost is kept proportional to the download's size. It is skipped below
	// minSearchSize, and examines one name per bytesPerName.
	minSearchSize = 1 << 20
	bytesPerName  = 1 << 10
	// assumedSize is the download size, in bytes, on which the search budget is based if the real size is unknown.
	assumedSize = 1 << 30
	// leftoverAge is how long a partial file must go unmodified before it is considered abandoned. It applies only to
	// files written after the transfer was submitted.
	leftoverAge = time.Minute
)

// leftoverSearch looks for the partial files of earlier downloads.
type leftoverSearch struct {
	store   backend.LeftoverFinder
	at      backend.Location
	size    int64
	created time.Time
	// nonce and upload identify the transfer's own partial files.
	nonce, upload string
	// ofSync is set if the transfer belongs to a sync. The search then runs only after a disk-full error, because a
	// sync does not display its transfers' warnings.
	ofSync bool
}

// leftoverSearch returns the search, or nil unless the transfer downloads a large file to a local disk.
func (t *transferActor) leftoverSearch() *leftoverSearch {
	s := &t.state
	size := s.Gen.Plan.Size
	if size < 0 {
		size = assumedSize
	}
	if t.uploads() || size < minSearchSize {
		return nil
	}
	store, ok := t.store().(backend.LeftoverFinder)
	if !ok {
		return nil
	}
	_, ofSync := syncid.SyncOf(t.ID)
	return &leftoverSearch{store, backend.At(s.Spec.Destination.URL()), size, s.Created, s.Nonce, s.Gen.Upload.ID, ofSync}
}

// review tells the user about partial files left by earlier downloads. It adds a warning to an event that reports
// completion, or extends the error message of one that reports a full disk. s may be nil.
func (s *leftoverSearch) review(ctx context.Context, ev transfer.Event) transfer.Event {
	if s == nil {
		return ev
	}
	if published, ok := ev.(transfer.Published); ok && !s.ofSync {
		if files := s.find(ctx); files != "" {
			published.Warning = errcode.Errorf(errcode.PartialLeft, "an earlier download left partial data in %s; delete it to free the space", files)
		}
		return published
	}
	if failed, ok := ev.(transfer.StoreFailed); ok && failed.Err.Code == errcode.StoreFull {
		if files := s.find(ctx); files != "" {
			failed.Err = new(*failed.Err)
			failed.Err.Message += ": an earlier download left partial data in " + files
		}
		return failed
	}
	return ev
}

// find returns the paths and sizes of the leftovers as text, or "" if there are none.
func (s *leftoverSearch) find(ctx context.Context) string {
	before := time.Now().Add(-min(time.Since(s.created), leftoverAge))
	var files []string
	for _, left := range s.store.Leftovers(ctx, s.at, before, s.size/bytesPerName) {
		if name := left.Upload.ID; name != s.upload && !strings.Contains(name, s.nonce) {
			files = append(files, fmt.Sprintf("%s (%.1f MiB)", path.Join(path.Dir(s.at.Name()), name), float64(left.Size)/(1<<20)))
		}
	}
	return strings.Join(files, ", ")
}
