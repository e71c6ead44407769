package fetch

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"godwit/internal/panics"
	"godwit/storage/backend"
	"godwit/transfer"
)

// A download to a file is hashed while it arrives. Connections take short runs of parts in order, so that the stored
// prefix of the file grows steadily, and a goroutine reads that prefix back while it is still cached. No connection
// waits for another one: after a slow part or a seek, the hash simply falls behind. Each PartStored event carries the
// hash state, and the transfer hashes the rest after the last part.

const (
	// hashStep is how many bytes are hashed at a time.
	hashStep = 4 << 20
	// minHashLag and maxHashLag bound how far the download should get ahead of the hash.
	minHashLag = 32 << 20
	maxHashLag = 1 << 30
	// typicalHashRate is the approximate speed of SHA-256, in bytes per second.
	typicalHashRate = 1 << 30
	// maxCatchUp limits how many bytes are hashed for each byte received. Every attempt hashes the file from the start,
	// so without a limit, an unreliable source would cause a large file to be read over and over.
	maxCatchUp = 16
)

// backgroundHasher hashes the stored prefix of a file during its download. It is safe for concurrent use.
type backgroundHasher struct {
	store  backend.PartWriter
	upload transfer.UploadRef
	// storedBefore is the number of bytes that were stored when hashing began.
	storedBefore int64
	// end is the offset up to which the file may be hashed, and grown is signaled when it increases. due is the offset
	// that hashing should have reached by now; the download is slowed down until it has.
	end, due atomic.Int64
	grown    chan struct{}
	progress atomic.Pointer[hashProgress]

	// busy is a lock that guards hasher, which is nil after a read error.
	busy   chan struct{}
	hasher *Hasher
}

// hashProgress is the hash state after size bytes.
type hashProgress struct {
	state []byte
	size  int64
}

// startHashing starts hashing in the background, and returns a function that stops it.
func (f *fetcher) startHashing() (stop func()) {
	h := &backgroundHasher{
		store:        f.Store,
		upload:       f.Gen.Upload,
		storedBefore: f.Gen.Ledger.Bytes(),
		grown:        make(chan struct{}, 1),
		busy:         make(chan struct{}, 1),
		hasher:       NewHasher(f.Digests, &f.Gen),
	}
	h.progress.Store(&hashProgress{})
	f.background = h
	f.bestLatency = time.Duration(f.run.latency.Load())
	ctx, cancel := context.WithCancel(f.run.ctx)
	var running sync.WaitGroup
	running.Go(panics.Guard(ctx, func() {
		for range h.grown {
			for h.step(ctx) {
			}
		}
	}))
	return func() {
		cancel()
		close(h.grown)
		running.Wait()
	}
}

// follow updates the hasher after more of the download has been stored. It lets hashing continue through the contiguous
// data at the start of the file.
func (h *backgroundHasher) follow(gen *transfer.Generation) {
	stored := gen.Ledger.Bytes()
	end := min(gen.Ledger.PrefixSize(), (stored-h.storedBefore)*maxCatchUp)
	// Let the hash lag behind by about as many bytes as remain to be downloaded. Beyond that, hashing is the
	// bottleneck, so slowing down the download does not delay completion.
	lag := min(max(gen.Plan.Size-stored, minHashLag), maxHashLag)
	h.end.Store(end)
	h.due.Store(end - lag)
	select {
	case h.grown <- struct{}{}:
	default: // already signaled
	}
}

// step hashes the next bytes, and reports whether there were any. After a read error it does nothing, because the
// transfer reads the same bytes again at the end, and reports the error then.
func (h *backgroundHasher) step(ctx context.Context) bool {
	h.busy <- struct{}{}
	defer func() { <-h.busy }()
	if h.hasher == nil || h.hasher.Size >= h.end.Load() || ctx.Err() != nil {
		return false
	}
	if h.hasher.Extend(ctx, h.store, h.upload, min(h.hasher.Size+hashStep, h.end.Load())) != nil {
		h.hasher = nil
		return false
	}
	h.progress.Store(&hashProgress{state: h.hasher.State(), size: h.hasher.Size})
	return true
}

// throttle is called by a worker after it stores size bytes. If the hash is too far behind, the worker waits until twice
// as many bytes have been hashed. This keeps a fast download from evicting bytes from the cache before they are read.
func (h *backgroundHasher) throttle(ctx context.Context, size int64) {
	goal := min(h.progress.Load().size+2*size, h.due.Load())
	for h.progress.Load().size < goal && h.step(ctx) {
	}
}

// keepsNearHash reports whether parts are assigned in order for the background hasher. Readers take precedence.
func (f *fetcher) keepsNearHash() bool {
	return f.background != nil && f.Readers == nil && !f.MayExpire
}

// hashSpan returns the size in bytes of the stretch of the file that the connections work on together while it is
// hashed in the background. It shrinks toward the end of the download, so that little is left to hash afterward. Each
// new stretch costs every connection a request, so it is never smaller than what can be hashed during one round trip.
func (f *fetcher) hashSpan() int64 {
	remaining := f.Gen.Plan.Size - f.Gen.Ledger.Bytes()
	f.bestLatency = min(f.bestLatency, time.Duration(f.run.latency.Load()))
	perRequest := int64(f.bestLatency.Seconds() * typicalHashRate)
	return min(max(remaining/4, perRequest, minHashLag), maxHashLag)
}
