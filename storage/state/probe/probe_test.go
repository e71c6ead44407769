package probe_test

import (
	"bytes"
	"context"
	"errors"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"godwit/storage"
	"godwit/storage/state/probe"
	"godwit/storage/storagetest"
)

// weakStore is a store that breaks one promise.
type weakStore struct {
	storage.RecordStore
	create func(ctx context.Context, key string, body []byte) (storage.Version, error)
	swap   func(ctx context.Context, key string, body []byte, old storage.Version) (storage.Version, error)
	get    func(ctx context.Context, key string) (storage.Record, error)
	remove func(ctx context.Context, key string, old storage.Version) error
}

func (l weakStore) Create(ctx context.Context, key string, body []byte) (storage.Version, error) {
	if l.create != nil {
		return l.create(ctx, key, body)
	}
	return l.RecordStore.Create(ctx, key, body)
}

func (l weakStore) CompareAndSwap(ctx context.Context, key string, body []byte, old storage.Version) (storage.Version, error) {
	if l.swap != nil {
		return l.swap(ctx, key, body, old)
	}
	return l.RecordStore.CompareAndSwap(ctx, key, body, old)
}

func (l weakStore) Get(ctx context.Context, key string) (storage.Record, error) {
	if l.get != nil {
		return l.get(ctx, key)
	}
	return l.RecordStore.Get(ctx, key)
}

func (l weakStore) Delete(ctx context.Context, key string, old storage.Version) error {
	if l.remove != nil {
		return l.remove(ctx, key, old)
	}
	return l.RecordStore.Delete(ctx, key, old)
}

// overwrite writes a body whatever the current one is.
func overwrite(ctx context.Context, rs storage.RecordStore, key string, body []byte) (storage.Version, error) {
	for {
		rec, err := rs.Get(ctx, key)
		var version storage.Version
		if errors.Is(err, storage.ErrNotFound) {
			version, err = rs.Create(ctx, key, body)
		} else if err == nil {
			version, err = rs.CompareAndSwap(ctx, key, body, rec.Version)
		}
		if err == nil || (!errors.Is(err, storage.ErrExists) && !errors.Is(err, storage.ErrMismatch)) {
			return version, err
		}
	}
}

// stale returns a Get function that always returns the first record that it read for each key.
func stale(rs storage.RecordStore) func(context.Context, string) (storage.Record, error) {
	var mu sync.Mutex
	seen := make(map[string]storage.Record)
	return func(ctx context.Context, key string) (storage.Record, error) {
		mu.Lock()
		defer mu.Unlock()
		if rec, ok := seen[key]; ok {
			return rec, nil
		}
		rec, err := rs.Get(ctx, key)
		if err == nil {
			seen[key] = rec
		}
		return rec, err
	}
}

// The quick probe finds each broken promise, with the check that is meant for it.
func TestProbeCatchesLiars(t *testing.T) {
	for name, test := range map[string]struct {
		lie    func(m *storagetest.Memory) storage.RecordStore
		caught []string
	}{
		"ignores If-None-Match": {func(m *storagetest.Memory) storage.RecordStore {
			return weakStore{RecordStore: m, create: func(ctx context.Context, key string, body []byte) (storage.Version, error) {
				return overwrite(ctx, m, key, body)
			}}
		}, []string{"create twice", "create race"}},
		"ignores If-Match": {func(m *storagetest.Memory) storage.RecordStore {
			return weakStore{RecordStore: m, swap: func(ctx context.Context, key string, body []byte, _ storage.Version) (storage.Version, error) {
				if _, err := m.Get(ctx, key); err != nil {
					return "", err
				}
				return overwrite(ctx, m, key, body)
			}}
		}, []string{"swap race", "stale swap"}},
		"accepts If-Match on a missing key": {func(m *storagetest.Memory) storage.RecordStore {
			return weakStore{RecordStore: m, swap: func(ctx context.Context, key string, body []byte, old storage.Version) (storage.Version, error) {
				version, err := m.CompareAndSwap(ctx, key, body, old)
				if errors.Is(err, storage.ErrNotFound) {
					return m.Create(ctx, key, body)
				}
				return version, err
			}}
		}, []string{"swap of a missing key"}},
		"refuses a swap and does it": {func(m *storagetest.Memory) storage.RecordStore {
			return weakStore{RecordStore: m, swap: func(ctx context.Context, key string, body []byte, old storage.Version) (storage.Version, error) {
				version, err := m.CompareAndSwap(ctx, key, body, old)
				if err != nil {
					overwrite(ctx, m, key, body) //nolint:errcheck // it cannot fail
				}
				return version, err
			}}
		}, []string{"stale swap", "swap of a missing key"}},
		"rejects every swap": {func(m *storagetest.Memory) storage.RecordStore {
			return weakStore{RecordStore: m, swap: func(context.Context, string, []byte, storage.Version) (storage.Version, error) {
				return "", &storage.Error{Kind: storage.ErrMismatch}
			}}
		}, []string{"swap race", "stale swap", "read after write"}},
		"rejects every create": {func(m *storagetest.Memory) storage.RecordStore {
			return weakStore{RecordStore: m, create: func(context.Context, string, []byte) (storage.Version, error) {
				return "", &storage.Error{Kind: storage.ErrExists}
			}}
		}, []string{"create twice", "create race"}},
		"rejects every delete": {func(m *storagetest.Memory) storage.RecordStore {
			return weakStore{RecordStore: m, remove: func(context.Context, string, storage.Version) error {
				return &storage.Error{Kind: storage.ErrMismatch}
			}}
		}, []string{"conditional delete"}},
		"shows old bodies": {func(m *storagetest.Memory) storage.RecordStore {
			return weakStore{RecordStore: m, get: stale(m)}
		}, []string{"read after write"}},
		"loses writes": {func(m *storagetest.Memory) storage.RecordStore {
			return weakStore{RecordStore: m, get: func(_ context.Context, key string) (storage.Record, error) {
				return storage.Record{}, &storage.Error{Op: "get", Name: key, Kind: storage.ErrNotFound}
			}}
		}, []string{"create twice", "read after write"}},
	} {
		t.Run(name, func(t *testing.T) {
			var report probe.Report
			synctest.Test(t, func(t *testing.T) {
				report = probe.RecordsQuick(t.Context(), test.lie(storagetest.NewMemory()), "state")
			})
			if report.Safe {
				t.Errorf("called safe: %+v", report.Checks)
			}
			for _, want := range test.caught {
				if c := checkOf(t, report, want); c.Outcome != probe.Fail || c.Detail == "" {
					t.Errorf("the probe reports %+v for %q, want the outcome %v with a detail", c, want, probe.Fail)
				}
			}
		})
	}
}

func checkOf(t *testing.T, report probe.Report, name string) probe.Check {
	t.Helper()
	for _, c := range report.Checks {
		if c.Name == name {
			return c
		}
	}
	t.Fatalf("no check %q in %+v", name, report.Checks)
	return probe.Check{}
}

// A correct store passes both probes, and the probes leave nothing in it.
func TestProbePassesHonestStore(t *testing.T) {
	for name, run := range map[string]func(context.Context, storage.RecordStore, string) probe.Report{
		"quick": probe.RecordsQuick, "full": probe.Records,
	} {
		for _, prefix := range []string{"", "state/", "a/b"} {
			m := storagetest.NewMemory()
			report := run(t.Context(), m, prefix)
			if !report.Safe {
				t.Errorf("the %s probe with the prefix %q calls a correct store unsafe, want safe; its checks are %+v",
					name, prefix, report.Checks)
			}
			for _, c := range report.Checks {
				if c.Outcome != probe.Pass {
					t.Errorf("the %s probe of a correct store reports %+v, want the outcome %v", name, c, probe.Pass)
				}
			}
			if left, err := m.List(t.Context(), "", "", 10); err != nil || len(left) > 0 {
				t.Errorf("%s: left %q, %v", name, left, err)
			}
		}
	}
}

// The probe of an unavailable store reports neither that the store is safe nor that it has failed a
// check.
func TestProbeOfUnavailableStore(t *testing.T) {
	away := func(key string) error {
		return &storage.Error{Op: "create", Name: key, Kind: storage.ErrUnavailable}
	}
	report := probe.RecordsQuick(t.Context(), weakStore{
		RecordStore: storagetest.NewMemory(),
		create: func(_ context.Context, key string, _ []byte) (storage.Version, error) {
			return "", away(key)
		},
	}, "state")
	if report.Safe {
		t.Error("called safe")
	}
	for _, c := range report.Checks {
		if c.Outcome != probe.Unknown && c.Name != "clock" {
			t.Errorf("the probe of an unavailable store reports %+v, want the outcome %v", c, probe.Unknown)
		}
	}
}

func TestProbeToleratesTemporaryRejections(t *testing.T) {
	for name, test := range map[string]struct {
		kind  storage.Kind
		times int32
		safe  bool
	}{
		"three mismatches": {storage.ErrMismatch, 3, true},
		"conflicts":        {storage.ErrConflict, 1000, false},
		"throttling":       {storage.ErrUnavailable, 1000, false},
		"lost requests":    {storage.ErrUnknown, 1000, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			m := storagetest.NewMemory()
			var calls sync.Map
			swap := func(ctx context.Context, key string, body []byte, old storage.Version) (storage.Version, error) {
				n, _ := calls.LoadOrStore(key, new(atomic.Int32))
				if _, err := m.Get(ctx, key); err == nil && n.(*atomic.Int32).Add(1) <= test.times {
					return "", &storage.Error{Kind: test.kind}
				}
				return m.CompareAndSwap(ctx, key, body, old)
			}
			report := probe.RecordsQuick(t.Context(), weakStore{RecordStore: m, swap: swap}, "state")
			if report.Safe != test.safe {
				t.Errorf("%s: Safe = %v, want %v", name, report.Safe, test.safe)
			}
			for _, c := range report.Checks {
				if c.Outcome == probe.Fail {
					t.Errorf("%s: check failed: %+v", name, c)
				}
			}
		})
	}
}

// A store that ignores conditions on deletes gets a warning.
func TestProbeWarnsOfDeletes(t *testing.T) {
	m := storagetest.NewMemory()
	report := probe.RecordsQuick(t.Context(), weakStore{
		RecordStore: m,
		remove: func(ctx context.Context, key string, _ storage.Version) error {
			rec, err := m.Get(ctx, key)
			if err != nil {
				return nil
			}
			return m.Delete(ctx, key, rec.Version)
		},
	}, "state")
	if c := checkOf(t, report, "conditional delete"); c.Outcome != probe.Warn || !report.Safe {
		t.Errorf("%+v, safe %v", c, report.Safe)
	}
}

// clockStore is a store with a clock.
type clockStore struct {
	storage.RecordStore
	skew time.Duration
}

func (c clockStore) ClockSkew(context.Context) (time.Duration, error) { return c.skew, nil }

func TestProbeJudgesClock(t *testing.T) {
	for skew, want := range map[time.Duration]probe.Outcome{
		0: probe.Pass, -4 * time.Minute: probe.Pass, 6 * time.Minute: probe.Warn,
		-6 * time.Minute: probe.Warn, 15*time.Minute - 10*time.Second: probe.Warn, 16 * time.Minute: probe.Fail, -time.Hour: probe.Fail,
	} {
		report := probe.RecordsQuick(t.Context(), clockStore{storagetest.NewMemory(), skew}, "state")
		if c := checkOf(t, report, "clock"); c.Outcome != want || report.Safe != (want != probe.Fail) {
			t.Errorf("skew %v: %+v", skew, c)
		}
	}
}

// The bodies of a probe differ, because equal ones could have the same version.
func TestProbeBodiesDiffer(t *testing.T) {
	var mu sync.Mutex
	seen := make(map[string]bool)
	m := storagetest.NewMemory()
	note := func(body []byte) {
		mu.Lock()
		defer mu.Unlock()
		if seen[string(body)] || bytes.Equal(body, nil) {
			t.Errorf("body %q is used twice", body)
		}
		seen[string(body)] = true
	}
	probe.RecordsQuick(t.Context(), weakStore{
		RecordStore: m,
		create: func(ctx context.Context, key string, body []byte) (storage.Version, error) {
			note(body)
			if !strings.HasPrefix(key, "state/probe-") {
				t.Errorf("key %q", key)
			}
			return m.Create(ctx, key, body)
		},
	}, "state")
}
