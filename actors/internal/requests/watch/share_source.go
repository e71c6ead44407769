package watch

import (
	"cmp"
	"context"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"godwit/actors/internal/copying/ends"
	"godwit/actors/internal/sharding/router"
	"godwit/actors/record"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/errcode"
)

// probeBytes is the number of bytes that a transfer downloads itself before copying from another transfer, in order to
// see the server's response and identify the content. Smaller files are not shared.
const probeBytes = 64 << 10

// SharingConfig is the configuration of a Sharing.
type SharingConfig struct {
	// Node is the name of this node.
	Node   string
	Router *router.Router
	// Records is used to read the progress of leading transfers.
	Records *record.Store
	Stores  ends.Stores
	// Checkpoint is the minimum interval between progress writes to a transfer's record, regardless of its destination.
	// SlowCheckpoint is the interval for a slow download to a file, or 0.
	Checkpoint, SlowCheckpoint time.Duration
}

// maxBuffers is the maximum number of transfers that copy from a leader concurrently.
const maxBuffers = 8

// Sharing deduplicates concurrent downloads of the same URL by providing the sources for a node's transfers.
type Sharing struct {
	// leaders tracks the leaders for the keys that this node is responsible for.
	leaders leaders
	cfg     SharingConfig
	// buffers is a semaphore with one element per buffer in use.
	buffers chan struct{}
}

// NewSharing returns a Sharing.
func NewSharing(cfg SharingConfig) *Sharing {
	return &Sharing{cfg: cfg, buffers: make(chan struct{}, maxBuffers)}
}

// source serves one transfer's requests from either the origin or the leading transfer.
type source struct {
	*Sharing
	origin    backend.Opener
	key       []byte
	id        string
	since     time.Time
	onCopying func(bool)
	// grows is true if the transfer's own result is readable while it is being written.
	grows bool
	// maxSize is the file size above which the transfer may need a sliding window, in which case it must fetch its
	// parts in order.
	maxSize int64

	// leaderState is the most recently read state of the leading transfer, or nil.
	leaderState atomic.Pointer[leaderState]
	// progressAt is when the leading transfer last made progress, in Unix nanoseconds.
	progressAt atomic.Int64
	// choosing is a semaphore that is held while the leader is looked up.
	choosing chan struct{}
	mu       sync.Mutex // guards the fields below
	// leader is the ID of the leading transfer, or "" if unknown. It is this transfer's own ID if it fetches the
	// content itself. dropped is the set of leaders that could not be used, and lastDropped is the most recent of them.
	leader, lastDropped string
	dropped             map[string]bool
	// answer is the origin's response, or nil if it has not arrived.
	answer *backend.Response
	// copying is true while data is being copied from another transfer, as last reported to onCopying.
	copying bool
	// failure, if set, is returned by the next request because the copied bytes may be wrong.
	failure *errcode.Error
}

// Source returns the source that a transfer should read from, wrapping origin if the download can be shared. The
// callback is called with true before data is copied from another transfer, and with false when copying stops.
func (h *Sharing) Source(s *transfer.State, origin backend.Opener, copies func(bool)) backend.Opener {
	key := keyOf(s)
	if key == nil {
		return origin
	}
	return &source{
		Sharing:   h,
		origin:    origin,
		key:       key,
		dropped:   map[string]bool{},
		choosing:  make(chan struct{}, 1),
		onCopying: copies,
		id:        s.Spec.ID,
		since:     s.Created,
		grows:     s.Traits.ReadBack,
		maxSize:   cmp.Or(s.Spec.WindowSize, math.MaxInt64),
	}
}

// Leader implements [fetch.Follower].
func (s *source) Leader() string {
	if leader, _, _ := s.current(); leader != s.id {
		return leader
	}
	return ""
}

// Has implements [fetch.Follower].
func (s *source) Has(offset int64) bool {
	v := s.leaderState.Load()
	if v == nil {
		return false
	}
	_, has := v.part(offset)
	return has
}

// Open implements [backend.Opener].
func (s *source) Open(ctx context.Context, req backend.Request) (*backend.Response, error) {
	if err := s.takeFailure(); err != nil {
		return nil, err
	}
	leader, answer := s.choose(ctx)
	switch {
	case leader == s.id || req.Whole:
		s.reportCopying(false)
		return s.origin.Open(ctx, req)
	case answer == nil:
		return s.probeOrigin(ctx, req)
	}
	s.reportCopying(true)
	found := *answer
	found.Stored = true
	found.Exact = true
	found.Offset = req.Offset
	found.Length = found.Size - req.Offset
	if req.Length >= 0 {
		found.Length = min(found.Length, req.Length)
	}
	found.Body = &body{ctx: ctx, source: s, leader: leader, at: req.Offset, end: req.Offset + found.Length}
	return &found, nil
}

// choose returns the leader, looking it up if it is not known.
func (s *source) choose(ctx context.Context) (string, *backend.Response) {
	s.choosing <- struct{}{}
	defer func() { <-s.choosing }()
	leader, last, answer := s.current()
	if leader != "" {
		return leader, answer
	}
	leader, err := s.askLeader(ctx, s.key, s.id, last)
	s.mu.Lock()
	defer s.mu.Unlock()
	if err != nil || s.dropped[leader] {
		leader = s.id
	}
	s.leader = leader
	s.progressAt.Store(time.Now().UnixNano())
	return leader, answer
}

func (s *source) current() (leader, last string, answer *backend.Response) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.leader, s.lastDropped, s.answer
}

// probeOrigin fetches the first bytes of the content from the origin. The rest may be copied from another transfer if
// the response identifies the content unambiguously.
func (s *source) probeOrigin(ctx context.Context, req backend.Request) (*backend.Response, error) {
	some := req
	if req.Length < 0 || req.Length > probeBytes {
		some.Length = probeBytes
	}
	answer, err := s.origin.Open(ctx, some)
	if err != nil {
		return nil, err
	}
	fits := 0 <= answer.Size && answer.Size <= s.maxSize
	resumable := answer.Ranges && answer.Validator.Strong()
	if fits && resumable {
		known := *answer
		known.Body = nil
		s.mu.Lock()
		defer s.mu.Unlock()
		s.answer = &known
		return answer, nil
	}
	s.fetchAlone()
	if answer.Length < 0 || answer.Offset+answer.Length == answer.Size {
		return answer, nil
	}
	_ = answer.Body.Close()
	return s.origin.Open(ctx, req)
}

// reportCopying calls onCopying if the copying state changed.
func (s *source) reportCopying(copies bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.copying != copies {
		s.copying = copies
		s.onCopying(copies)
	}
}

func (s *source) fetchAlone() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.leader = s.id
}

func (s *source) setFailure(err *errcode.Error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.failure = err
}

func (s *source) takeFailure() *errcode.Error {
	s.mu.Lock()
	defer s.mu.Unlock()
	err := s.failure
	s.failure = nil
	return err
}

// dropLeader makes the next request look for another leader.
func (s *source) dropLeader(leader string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.dropped[leader] = true
	if s.leader == leader {
		s.leader = ""
		s.lastDropped = leader
		s.leaderState.Store(nil)
	}
}
