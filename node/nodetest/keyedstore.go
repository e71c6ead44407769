package nodetest

import (
	"slices"
	"strings"
	"sync"
	"testing"

	"godwit/internal/faulttest"
	"godwit/storage/backend/s3/s3test"
)

// KeyedStore is an S3 server that records the keys of its requests.
type KeyedStore struct {
	*s3test.Fake
	mu   sync.Mutex // guards keys
	keys []string
}

// NewKeyedStore runs a server until the test ends. The function fault, which may be nil, chooses the fault of a request.
func NewKeyedStore(t *testing.T, fault func(op, key string) s3test.Fault) *KeyedStore {
	s := &KeyedStore{Fake: s3test.NewFake(t)}
	hits := faulttest.For(t)
	hits.Expect(fault)
	s.SetFaults(faulttest.Optional(t, func(c s3test.Call) s3test.Fault {
		_, key, _ := strings.Cut(c.Header.Get("Authorization"), "Credential=")
		key, _, _ = strings.Cut(key, "/")
		s.mu.Lock()
		defer s.mu.Unlock()
		s.keys = append(s.keys, key)
		if fault == nil {
			return s3test.Fault{}
		}
		chosen := fault(c.Op, key)
		hits.Count(fault, chosen)
		return chosen
	}))
	return s
}

// WantKeys checks the keys that were used, in the order of their use.
func (s *KeyedStore) WantKeys(t *testing.T, want string) {
	t.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()
	if got := strings.Join(slices.Compact(slices.Clone(s.keys)), " "); got != want {
		t.Errorf("requests were signed by %q, want %q", got, want)
	}
}

// RequestCount returns the number of requests so far, signed or not.
func (s *KeyedStore) RequestCount() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.keys)
}
