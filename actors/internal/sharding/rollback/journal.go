package rollback

import (
	"context"
	"slices"
	"sync"
	"time"

	"godwit/internal/retry"
	"godwit/storage"
	"godwit/syncs/pages"
)

const (
	// A Journal keeps the pages written within journalAge of its latest write, up to journalBytes.
	journalAge   = time.Minute
	journalBytes = 8 << 20
	// While the node that wrote a missing page recovers, the page is polled every pagePoll for up to pageWait. If that
	// times out, reads stop waiting for missing pages for waitPause, since an import or a corrupt store may have lost
	// many of them.
	pagePoll  = 500 * time.Millisecond
	pageWait  = 6 * time.Second
	waitPause = time.Minute
)

// Journal wraps a page store and remembers the most recently written pages, so that they can be rewritten after a
// rollback. Until the rollback is detected, a sync may record references to lost pages, which would make it lose track
// of the files it owns. Pages are immutable, so rewriting one is always safe. A Journal is safe for concurrent use.
type Journal struct {
	pages.Objects
	// Lost is called with the key of a missing page. It must make the other nodes call [Journal.RestoreIfWritten].
	Lost func(ctx context.Context, key string)

	mu sync.Mutex
	// recent holds the journaled pages in chronological order. size is their total size in bytes.
	recent []writtenPage
	size   int
	// gaveUp is when a wait for a missing page last timed out.
	gaveUp time.Time
}

type writtenPage struct {
	key  string
	body []byte
	at   time.Time
	// deleted is true if the last operation on the page was a deletion.
	deleted bool
}

// Create implements [pages.Objects].
func (j *Journal) Create(ctx context.Context, key string, body []byte) (storage.Version, error) {
	j.add(writtenPage{key: key, body: body, at: time.Now()})
	return j.Objects.Create(ctx, key, body)
}

// Delete implements [pages.Objects]. It saves the deleted page in the journal, because the store may have just been
// rolled back to a record that still refers to it. If the journal is full, deleted pages are evicted before written
// ones.
func (j *Journal) Delete(ctx context.Context, key string, old storage.Version) error {
	if body := j.bodyOf(ctx, key); body != nil {
		j.add(writtenPage{key: key, body: body, at: time.Now(), deleted: true})
	}
	return j.Objects.Delete(ctx, key, old)
}

// bodyOf returns the content of a page, or nil if it cannot be read.
func (j *Journal) bodyOf(ctx context.Context, key string) []byte {
	if body := j.find(key); body != nil {
		return body
	}
	page, err := j.Objects.Get(ctx, key)
	if err != nil {
		return nil
	}
	return page.Body
}

// Get implements [pages.Objects]. It restores a missing page, or asks the other nodes to do so.
func (j *Journal) Get(ctx context.Context, key string) (storage.Record, error) {
	began := time.Now()
	for {
		page, err := j.Objects.Get(ctx, key)
		if storage.KindOf(err) != storage.ErrNotFound {
			return page, err
		}
		j.RestoreIfWritten(ctx, key)
		j.Lost(ctx, key)
		if !j.mayWait(began) {
			return j.Objects.Get(ctx, key)
		}
		if err := retry.Sleep(ctx, pagePoll); err != nil {
			return page, &storage.Error{Op: "get", Name: key, Kind: storage.ErrUnavailable, Err: err}
		}
	}
}

// Restore rewrites any journaled pages that are missing from the store. Those that turn out to be unreferenced are
// garbage-collected by a later sync run.
func (j *Journal) Restore(ctx context.Context) error { return j.backup().Restore(ctx, j.Objects) }

// RestoreIfWritten calls Restore if the journal contains the page with the given key.
func (j *Journal) RestoreIfWritten(ctx context.Context, key string) {
	if j.find(key) != nil {
		_ = j.Restore(ctx) // the next read shows the outcome
	}
}

func (j *Journal) find(key string) []byte {
	j.mu.Lock()
	defer j.mu.Unlock()
	if i := j.indexOf(key); i >= 0 {
		return j.recent[i].body
	}
	return nil
}

// indexOf returns the position of a page in recent, or -1. The caller holds mu.
func (j *Journal) indexOf(key string) int {
	return slices.IndexFunc(j.recent, func(page writtenPage) bool { return page.key == key })
}

func (j *Journal) backup() pages.Backup {
	j.mu.Lock()
	defer j.mu.Unlock()
	backup := pages.Backup{}
	for _, page := range j.recent {
		backup[page.key] = page.body
	}
	return backup
}

func (j *Journal) add(page writtenPage) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.remove(page.key)
	j.recent = append(j.recent, page)
	j.size += len(page.body)
	for page.at.Sub(j.recent[0].at) > journalAge {
		j.remove(j.recent[0].key)
	}
	for len(j.recent) > 1 && j.size > journalBytes {
		j.remove(j.leastNeeded())
	}
}

// leastNeeded returns the key of the page to evict: the oldest deleted page, or else the oldest page. This keeps
// garbage collection from evicting pages that are in use. The caller holds mu.
func (j *Journal) leastNeeded() string {
	i := slices.IndexFunc(j.recent, func(page writtenPage) bool { return page.deleted })
	return j.recent[max(i, 0)].key
}

// remove forgets a page. The caller holds mu.
func (j *Journal) remove(key string) {
	if i := j.indexOf(key); i >= 0 {
		j.size -= len(j.recent[i].body)
		j.recent = slices.Delete(j.recent, i, i+1)
	}
}

// mayWait reports whether a read that started at began may keep waiting for a missing page to be restored. Once a read
// has timed out, no read waits for the next waitPause.
func (j *Journal) mayWait(began time.Time) bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	if time.Since(began) >= pageWait {
		j.gaveUp = time.Now()
	}
	return time.Since(j.gaveUp) >= waitPause
}
