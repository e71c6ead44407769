package statestore

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"strings"
	"sync"
	"time"

	"godwit/actors/record"
	"godwit/internal/retry"
	"godwit/storage"
	"godwit/storage/backend/s3"
)

// A store can fail for a single record, for example because it lost a block, archived the object or cannot use its
// encryption key. To distinguish this from a store-wide fault, the client repeatedly reads either the suspect record or
// the cluster record, chosen at random. Every read of the suspect record must fail, and every read of the cluster
// record must succeed. Errors that are independent of the key pass n such reads with probability at most 2^-n, whatever
// their rate or pattern.
const (
	evidenceReads = 50
	evidenceTime  = 10 * time.Second
	// confirmingReads is the number of extra test reads that each request makes for a record that is already suspect.
	confirmingReads = 10
	// evidenceExpiry is how long evidence is kept. It is longer than the retry interval for unreadable records.
	evidenceExpiry = 10 * time.Minute
)

// evidence counts the consecutive reads that suggest that the store cannot serve a record.
type evidence struct {
	reads       int
	first, last time.Time
}

func (e evidence) expired() bool { return time.Since(e.last) > evidenceExpiry }

// suspects tracks failed test reads by record key. Counts accumulate across requests, so that a bad record is detected
// even if each request has a short deadline.
type suspects struct {
	mu    sync.Mutex
	byKey map[string]evidence
}

func (s *suspects) has(key string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return !s.byKey[key].expired()
}

// add counts a failed read of the record with the given key. It reports whether reads have failed often and long enough
// to conclude that the store cannot serve that record.
func (s *suspects) add(key string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	e := s.byKey[key]
	if e.expired() {
		maps.DeleteFunc(s.byKey, func(_ string, e evidence) bool { return e.expired() })
		e = evidence{first: time.Now()}
	}
	e.reads++
	e.last = time.Now()
	s.byKey[key] = e
	return e.reads >= evidenceReads && time.Since(e.first) >= evidenceTime
}

func (s *suspects) forget(key string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.byKey, key)
}

// maySetAside reports whether the cluster can keep running if the record with the given key is unreadable.
func maySetAside(key string) bool {
	switch parseKey(key).kind {
	case kindCluster, kindTeams, kindLease:
		return false
	case kindProbe:
		return strings.HasPrefix(key, record.EndedPrefix)
	}
	return true
}

// refusalIn returns the S3 error response in err if it may be specific to one object, and otherwise nil. Throttling and
// timeouts never count, because S3 throttles by prefix.
func refusalIn(err error) *s3.ResponseError {
	response, ok := errors.AsType[*s3.ResponseError](err)
	if !ok || strings.Contains(response.Code, "Throttl") {
		return nil
	}
	if response.Status != http.StatusInternalServerError && storage.KindOf(err) != storage.ErrDenied {
		return nil
	}
	return response
}

// examine reads a suspect record until there is enough evidence or a read contradicts it.
func (c *Client) examine(ctx context.Context, key string) (storage.Record, error) {
	for reads := 1; ; reads++ {
		control := rand.N(2) == 0
		target := key
		if control {
			target = record.ClusterKey
		}
		rec, err := c.getOnce(ctx, target)
		refusal := refusalIn(err)
		switch {
		case err != nil && ctx.Err() != nil:
			return storage.Record{}, unavailable(key, context.Cause(ctx))
		case control && err != nil:
			c.suspects.forget(key)
			return c.getOnce(ctx, key)
		case !control && refusal == nil:
			c.suspects.forget(key)
			return rec, err
		}
		if !c.suspects.add(key) {
			if err := retry.Sleep(ctx, evidenceTime/evidenceReads); err != nil {
				return storage.Record{}, unavailable(key, err)
			}
		} else if !control && reads >= confirmingReads {
			return storage.Record{}, unavailable(key, fmt.Errorf("%w: %w", record.ErrUnserved, refusal))
		}
	}
}

// getOnce reads a record without retries. A failure does not lower the concurrency limit.
func (c *Client) getOnce(ctx context.Context, key string) (storage.Record, error) {
	if _, err := c.slots.acquire(ctx, max(storage.PriorityOf(ctx), storage.PriorityHandover)); err != nil {
		return storage.Record{}, unavailable(key, err)
	}
	defer c.slots.release()
	return c.store.Get(ctx, key)
}

func unavailable(key string, cause error) error {
	return &storage.Error{Op: "get", Name: key, Kind: storage.ErrUnavailable, Err: cause}
}
