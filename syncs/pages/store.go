package pages

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"time"

	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
	"godwit/syncs/plan"
)

// Objects is the storage interface for plan pages. Its methods are a subset of [storage.RecordStore], so the S3 state
// store implements it. [Folder] is the other implementation.
type Objects interface {
	Create(ctx context.Context, key string, body []byte) (storage.Version, error)
	Get(ctx context.Context, key string) (storage.Record, error)
	ListVersions(ctx context.Context, prefix, startAfter string, limit int) ([]storage.Listed, error)
	Delete(ctx context.Context, key string, old storage.Version) error
}

// Root is the key prefix of all pages.
const Root = "pages/"

const (
	// hashBytes is the number of SHA-256 bytes used in a page's name.
	hashBytes = 16
	// writeAttempts is the maximum number of attempts for a write whose outcome is unknown.
	writeAttempts = 3
	// maxKnown is the number of index page names that a store caches.
	maxKnown = 256
)

// Prefix returns the key prefix of a sync's pages. A sync that is removed and created again gets a
// different prefix.
func Prefix(name string, created time.Time) string {
	return Root + name + "." + strconv.FormatInt(created.UnixMilli(), 10) + "/"
}

// Store reads and writes the pages of one sync. It is safe for concurrent use.
type Store struct {
	objects Objects
	prefix  string

	mu sync.Mutex
	// known caches the names of the pages most recently read by Index, oldest first. The cache is valid only for the
	// run numbered knownIn, because the pages may be garbage collected after that run. knownIn is 0 until a run first
	// uses the cache.
	known   []string
	knownIn int64
}

// Open returns the store for a [Prefix]. It sends no request.
func Open(objects Objects, prefix string) *Store { return &Store{objects: objects, prefix: prefix} }

// IsLost reports whether err indicates a missing or corrupt page.
func IsLost(err error) bool {
	kind := storage.KindOf(err)
	return kind == storage.ErrNotFound || kind == storage.ErrCorrupt
}

// Put durably stores a run's entries, which must be sorted by path. It sends no request for an empty page, or for a
// page that [Store.Index] just read. It is idempotent.
func (s *Store) Put(ctx context.Context, run int64, entries []plan.Entry) (plan.PageRef, error) {
	if len(entries) == 0 {
		return plan.PageRef{}, nil
	}
	if err := checkOrder(entries); err != nil {
		return plan.PageRef{}, s.fail("write page", "", storage.ErrInvalid, err)
	}
	name, err := s.write(ctx, run, EntriesProto(entries))
	if err != nil {
		return plan.PageRef{}, err
	}
	ref := plan.PageRef{Name: name, Last: entries[len(entries)-1].Path, Pages: 1}
	for i := range entries {
		ref.Counts.Count(&entries[i], run)
	}
	return ref, nil
}

// Get returns the entries for a reference returned by Put. See [IsLost] for its errors.
func (s *Store) Get(ctx context.Context, ref plan.PageRef) ([]plan.Entry, error) {
	if ref.Name == "" {
		return nil, nil
	}
	page, err := s.read(ctx, ref.Name)
	if err != nil {
		return nil, err
	}
	entries, err := EntriesOf(page)
	if err == nil && len(entries) == 0 {
		err = errors.New("the page has no entries")
	}
	if err != nil {
		return nil, s.fail("read page", ref.Name, storage.ErrCorrupt, err)
	}
	return entries, nil
}

func (s *Store) write(ctx context.Context, run int64, page *recordpb.Page) (name string, err error) {
	body, err := encode(page)
	if err != nil {
		return "", s.fail("write page", "", storage.ErrInvalid, err)
	}
	suffix := hashSuffix(body)
	if name := s.findKnown(run, suffix); name != "" {
		return name, nil
	}
	name = fmt.Sprint(run, suffix)
	for range writeAttempts {
		if err = s.create(ctx, name, body); err == nil {
			return name, nil
		}
		kind := storage.KindOf(err)
		retryable := kind == storage.ErrUnknown || kind == storage.ErrConflict
		if !retryable || ctx.Err() != nil {
			break
		}
	}
	return "", err
}

// create makes a single attempt to write a page. If the store reports that the page already exists, create verifies
// that it is readable, because the report may stem from a concurrent write that later fails.
func (s *Store) create(ctx context.Context, name string, body []byte) error {
	_, err := s.objects.Create(ctx, s.prefix+name, body)
	if storage.KindOf(err) != storage.ErrExists {
		return err
	}
	_, err = s.objects.Get(ctx, s.prefix+name)
	if storage.KindOf(err) == storage.ErrNotFound {
		return s.fail("write page", name, storage.ErrConflict, errors.New("store rejected the write, but the page does not exist"))
	}
	return err
}

func (s *Store) read(ctx context.Context, name string) (*recordpb.Page, error) {
	const op = "read page"
	object, err := s.objects.Get(ctx, s.prefix+name)
	if err != nil {
		return nil, err
	}
	if !strings.HasSuffix(name, hashSuffix(object.Body)) {
		return nil, s.fail(op, name, storage.ErrCorrupt, errors.New("content does not match the hash in the file name"))
	}
	page, err := decode(object.Body)
	if err != nil { // the page is intact, so another godwit version wrote it
		return nil, s.fail(op, name, storage.ErrUnsupported, err)
	}
	return page, nil
}

func (s *Store) fail(op, name string, kind storage.Kind, err error) error {
	return &storage.Error{Op: op, Name: s.prefix + name, Kind: kind, Err: err}
}

// hashSuffix returns the part of a page's name after the run number.
func hashSuffix(body []byte) string {
	sum := sha256.Sum256(body)
	return "-" + hex.EncodeToString(sum[:hashBytes])
}

func (s *Store) remember(name string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.known = append(s.known[max(len(s.known)+1-maxKnown, 0):], name)
}

func (s *Store) forget() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.known = nil
	s.knownIn = 0
}

func (s *Store) findKnown(run int64, suffix string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.knownIn == 0 {
		s.knownIn = run
	} else if s.knownIn != run {
		return ""
	}
	for _, name := range s.known {
		if strings.HasSuffix(name, suffix) {
			return name
		}
	}
	return ""
}
