package statestore

import (
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"godwit/actors/record"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
	"godwit/storage/backend/s3"
)

// refusingStore answers some reads with an error.
type refusingStore struct {
	storage.RecordStore
	refuses func(key string) bool
	err     error
}

func (s refusingStore) Get(ctx context.Context, key string) (storage.Record, error) {
	if s.refuses(key) {
		return storage.Record{}, s.err
	}
	return s.RecordStore.Get(ctx, key)
}

func responseError(kind storage.Kind, status int, code string) error {
	return &storage.Error{Op: "get", Kind: kind, Err: &s3.ResponseError{Status: status, Code: code}}
}

var errInternal = responseError(storage.ErrUnavailable, 500, "InternalError")

func TestOnlyStrongEvidenceMakesARecordUnserved(t *testing.T) {
	key := record.TransferKey("a")
	random := rand.New(rand.NewPCG(1, 1))
	calls := 0
	one := func(k string) bool { return k == key }
	denied := responseError(storage.ErrDenied, 403, "AccessDenied")
	for _, tt := range []struct {
		name    string
		refuses func(string) bool
		err     error
		want    bool
	}{
		{"lost block", one, errInternal, true},
		{"denied", one, denied, true},
		{"disabled key", one, responseError(storage.ErrDenied, 400, "KMS.DisabledException"), true},
		{"throttled prefix", one, responseError(storage.ErrUnavailable, 503, "SlowDown"), false},
		{"throttled key service", one, responseError(storage.ErrDenied, 400, "KMS.ThrottlingException"), false},
		{"timeout", one, unavailable(key, context.DeadlineExceeded), false},
		{"a few seconds", func(k string) bool { return one(k) && time.Now().Second()%15 < 8 }, denied, false},
		{"outage", func(string) bool { return true }, errInternal, false},
		{"40 percent", func(string) bool { return random.Float64() < 0.4 }, denied, false},
		{"90 percent", func(string) bool { return random.Float64() < 0.9 }, errInternal, false},
		{"every second read", func(string) bool {
			calls++
			return calls%2 == 0
		}, denied, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := newTestStore(t)
			w.put(kindTransfer, "a", &recordpb.Transfer{Id: "a"})
			c := NewClient(refusingStore{w.records, tt.refuses, tt.err})
			got := false
			for range 500 {
				ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
				_, err := c.Get(ctx, key)
				cancel()
				got = got || errors.Is(err, record.ErrUnserved)
			}
			if got != tt.want {
				t.Errorf("%s: unserved is %v", tt.name, got)
			}
		})
	}
}

func TestUnservedRecordsAreNamedAndKept(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestStore(t)
		keys := []string{record.LinkPrefix + "l", recordKey(kindBatch, "b")}
		w.raw(keys[0], marshal(t, &recordpb.Link{WriteId: []byte("write")}))
		w.put(kindBatch, "b", &recordpb.Batch{})
		c := NewClient(refusingStore{w.records, func(key string) bool { return slices.Contains(keys, key) }, errInternal})
		if r := check(t, CheckConfig{Records: c, Repair: true}); len(r.Findings) != 2 || len(content(t, w.records)) != 3 {
			t.Errorf("repair: %+v", r.Findings)
		}
		if summary, err := ExportRecords(t.Context(), c, c, "test", io.Discard); err != nil || !slices.Equal(summary.LeftOut, keys) {
			t.Errorf("export: %+v, %v", summary, err)
		}
		if err := wipe(t.Context(), c); err != nil || len(content(t, w.records)) != 1 {
			t.Errorf("an import cannot replace them: %v", err)
		}
	})
}
