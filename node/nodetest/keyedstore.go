package nodetest

import (
	"slices"
	"strings"
	"sync"
	"testing"

	"godwit/internal/faulttest"
	"godwit/storage/backend/s3/s3test"
)

// KeyedStore is a fake S3 server that records the access key used for each request.
type KeyedStore struct {
	*s3test.Fake
	mu   sync.Mutex // guards keys
	keys []string
}

// NewKeyedStore starts a fake S3 server that runs until the test ends. If fault is non-nil, it is called for each
// request to choose a fault to inject.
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

// WantKeys checks that the expected access keys were used, in order.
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
