package probe

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"godwit/internal/panics"
	"godwit/internal/retry"
	"godwit/storage"
)

// recordProbe holds the state for one run of the record store checks.
type recordProbe struct {
	store  storage.RecordStore
	folder string

	// unique makes keys and bodies unique.
	unique atomic.Int64

	mu   sync.Mutex
	keys []string // all keys ever written, guarded by mu
}

// key returns a fresh key that will be cleaned up.
func (p *recordProbe) key() string {
	key := fmt.Sprintf("%s/%d", p.folder, p.unique.Add(1))
	p.mu.Lock()
	defer p.mu.Unlock()
	p.keys = append(p.keys, key)
	return key
}

// body returns a unique record body.
func (p *recordProbe) body() []byte { return fmt.Appendf(nil, "%s body %d", p.folder, p.unique.Add(1)) }

// cleanup removes all of the probe's records, even if ctx is done. Errors are ignored, because leftover records are
// small and have unique names.
func (p *recordProbe) cleanup(ctx context.Context) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), cleanupTimeout)
	defer cancel()
	panics.ForEach(ctx, racers, p.keys, func(_ int, key string) {
		if rec, err := p.store.Get(ctx, key); err == nil {
			_ = p.store.Delete(ctx, key, rec.Version)
		}
	})
}

// errFalseRejection indicates that the store rejected a write whose precondition holds.
var errFalseRejection = errors.New("store rejects valid conditional writes")

// maxFalseRejections is the number of times in a row that a store may wrongly reject a valid write before it is
// considered incompatible. A single rejection may be caused by a lagging replica.
const maxFalseRejections = 4

// whileRejected retries a request while it returns errFalseRejection, up to maxFalseRejections attempts.
var whileRejected = retry.Policy{
	Retries:   maxFalseRejections - 1,
	Retryable: func(err error) bool { return errors.Is(err, errFalseRejection) },
	Backoff:   retry.Jitter(100*time.Millisecond, time.Second),
}

// write performs a conditional write and determines its outcome with Settle. If old is empty, it
// creates the record.
func (p *recordProbe) write(ctx context.Context, key string, body []byte, old storage.Version) (storage.Version, error) {
	return retry.Get(ctx, whileRejected, func() (storage.Version, error) { return p.writeOnce(ctx, key, body, old) })
}

func (p *recordProbe) writeOnce(ctx context.Context, key string, body []byte, old storage.Version) (storage.Version, error) {
	var version storage.Version
	var err error
	if old == "" {
		version, err = p.store.Create(ctx, key, body)
	} else {
		version, err = p.store.CompareAndSwap(ctx, key, body, old)
	}
	if err == nil {
		return version, nil
	}
	rejected := storage.IsLost(err)
	version, err = storage.Settle(ctx, p.store, key, body, old, err)
	if rejected && storage.KindOf(err) == storage.ErrConflict { // the record is unchanged
		return "", errFalseRejection
	}
	return version, err
}

// holds checks that a key has the given body and version.
func (p *recordProbe) holds(ctx context.Context, key string, body []byte, version storage.Version) (finding, bool) {
	rec, err := p.store.Get(ctx, key)
	switch {
	case errors.Is(err, storage.ErrNotFound):
		return failed("cannot read back an acknowledged write"), false
	case err != nil:
		return unknown(err), false
	case !bytes.Equal(rec.Body, body) || rec.Version != version:
		return failed("read returned a different body or version than was written"), false
	}
	return finding{}, true
}

// expectRefused checks that a write failed with one of the given kinds.
func expectRefused(err error, kinds ...storage.Kind) (finding, bool) {
	if err == nil {
		return failed("store accepted a write despite a failed precondition"), false
	}
	for _, kind := range kinds {
		if errors.Is(err, kind) {
			return finding{}, true
		}
	}
	switch storage.KindOf(err) {
	case storage.ErrUnavailable, storage.ErrUnknown, storage.ErrConflict, storage.ErrDenied, storage.ErrFull, "":
		return unknown(err), false
	}
	return failed("store rejected the write with an unexpected error: %v", err), false
}

func (p *recordProbe) createTwice(ctx context.Context) finding {
	key := p.key()
	first := p.body()
	version, err := p.write(ctx, key, first, "")
	if err != nil {
		return unknown(err)
	}
	_, err = p.write(ctx, key, p.body(), "")
	if f, ok := expectRefused(err, storage.ErrExists); !ok {
		return f
	}
	if f, ok := p.holds(ctx, key, first, version); !ok {
		return f
	}
	return passed("second create was rejected")
}

func (p *recordProbe) staleSwap(ctx context.Context) finding {
	key := p.key()
	second := p.body()
	v1, err := p.write(ctx, key, p.body(), "")
	if err != nil {
		return unknown(err)
	}
	v2, err := p.write(ctx, key, second, v1)
	if err != nil {
		return unknown(err)
	}
	_, err = p.write(ctx, key, p.body(), v1)
	if f, ok := expectRefused(err, storage.ErrMismatch); !ok {
		return f
	}
	if f, ok := p.holds(ctx, key, second, v2); !ok {
		return f
	}
	return passed("stale version was rejected")
}

func (p *recordProbe) missingSwap(ctx context.Context) finding {
	version, err := p.write(ctx, p.key(), p.body(), "")
	if err != nil {
		return unknown(err)
	}
	key := p.key()
	_, err = p.store.CompareAndSwap(ctx, key, p.body(), version)
	if f, ok := expectRefused(err, storage.ErrNotFound, storage.ErrMismatch); !ok {
		return f
	}
	_, err = p.store.Get(ctx, key)
	switch {
	case err == nil:
		return failed("rejected write created the key")
	case !errors.Is(err, storage.ErrNotFound):
		return unknown(err)
	}
	return passed("nothing was created")
}

func (p *recordProbe) readAfterWrite(ctx context.Context) finding {
	key := p.key()
	body := p.body()
	version, err := p.write(ctx, key, body, "")
	if err != nil {
		return unknown(err)
	}
	if f, ok := p.holds(ctx, key, body, version); !ok {
		return f
	}
	body = p.body()
	if version, err = p.write(ctx, key, body, version); err != nil {
		return unknown(err)
	}
	if f, ok := p.holds(ctx, key, body, version); !ok {
		return f
	}
	return passed("every write was read back")
}

func (p *recordProbe) staleDelete(ctx context.Context) finding {
	key := p.key()
	v1, err := p.write(ctx, key, p.body(), "")
	if err != nil {
		return unknown(err)
	}
	v2, err := p.write(ctx, key, p.body(), v1)
	if err != nil {
		return unknown(err)
	}
	err = p.store.Delete(ctx, key, v1)
	switch {
	case err == nil:
		return warned("store ignores conditions on deletes")
	case errors.Is(err, storage.ErrUnsupported):
		return warned("store does not support conditional deletes")
	case !errors.Is(err, storage.ErrMismatch):
		return unknown(err)
	}
	err = retry.Do(ctx, whileRejected, func() error {
		err := p.store.Delete(ctx, key, v2)
		if errors.Is(err, storage.ErrMismatch) {
			return errFalseRejection
		}
		return err
	})
	if err != nil {
		return unknown(err)
	}
	return passed("stale version was rejected")
}

func (p *recordProbe) createRace(ctx context.Context) finding { return p.race(ctx, p.key(), "") }

func (p *recordProbe) swapRace(ctx context.Context) finding {
	key := p.key()
	version, err := p.write(ctx, key, p.body(), "")
	if err != nil {
		return unknown(err)
	}
	return p.race(ctx, key, version)
}

// race makes concurrent writes with the same condition. Exactly one must succeed, and its body
// must be stored.
func (p *recordProbe) race(ctx context.Context, key string, old storage.Version) finding {
	var bodies [racers][]byte
	var versions [racers]storage.Version
	var errs [racers]error
	start := make(chan struct{})
	var wg sync.WaitGroup
	for i := range racers {
		bodies[i] = p.body()
		wg.Go(func() {
			<-start
			versions[i], errs[i] = p.write(ctx, key, bodies[i], old)
		})
	}
	close(start)
	wg.Wait()
	winners := 0
	last := 0
	for i, err := range errs {
		if err == nil {
			winners++
			last = i
		}
	}
	switch {
	case winners > 1:
		return failed("%d of %d concurrent writers succeeded", winners, racers)
	case winners == 0:
		// No write succeeded. That is the store's fault only if it rejected all of them, since a write that failed with
		// another error may have blocked the rest. Prefer to report such an error, which makes the outcome Unknown.
		i := max(0, slices.IndexFunc(errs[:], func(err error) bool { return !errors.Is(err, errFalseRejection) }))
		return unknown(fmt.Errorf("no writer succeeded: %w", errs[i]))
	}
	if f, ok := p.holds(ctx, key, bodies[last], versions[last]); !ok {
		return f
	}
	return passed("1 of %d concurrent writers succeeded", racers)
}

func (p *recordProbe) clock(ctx context.Context) finding {
	s, ok := p.store.(ClockSkewer)
	if !ok {
		return passed("store uses the local clock")
	}
	skew, err := s.ClockSkew(ctx)
	switch {
	case errors.Is(err, storage.ErrUnsupported):
		return warned("store does not report its time")
	case err != nil:
		return unknown(err)
	}
	return checkSkew(skew)
}

func checkSkew(skew time.Duration) finding {
	shown := skew.Round(time.Second)
	switch {
	case skew.Abs() > skewFail:
		return failed("store clock differs from the local clock by %v", shown)
	case skew.Abs() > skewWarn:
		return warned("store clock differs from the local clock by %v", shown)
	}
	return passed("store clock differs from the local clock by %v", shown)
}
