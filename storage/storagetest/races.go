package storagetest

import (
	"errors"
	"fmt"
	"strconv"
	"sync"
	"testing"

	"godwit/storage"
	"godwit/storage/state/probe"
)

// racers is how many goroutines compete for one key.
const racers = 32

// recordProbe runs the store checks that a node performs at startup, including their concurrent writes.
func recordProbe(t *testing.T, rs storage.RecordStore) {
	for range 5 {
		if report := probe.RecordsQuick(t.Context(), rs, "probe"); !report.Safe {
			t.Fatalf("not safe: %+v", report.Checks)
		}
	}
}

// recordCounter has many writers increment one number, and checks that no increment is lost.
func recordCounter(t *testing.T, rs storage.RecordStore) {
	const each = 3
	must(rs.Create(t.Context(), "n", []byte("0 -")))(t)
	var wg sync.WaitGroup
	for racer := range racers {
		wg.Go(func() {
			for i := range each {
				if err := increment(t, rs, fmt.Sprintf("%d.%d", racer, i)); err != nil {
					t.Error(err)
					return
				}
			}
		})
	}
	wg.Wait()
	rec := must(rs.Get(t.Context(), "n"))(t)
	if got := count(t, rec); got != racers*each {
		t.Fatalf("counted %d, want %d", got, racers*each)
	}
}

// increment adds one to the value of key "n", retrying on conflicts with other writers. It includes the writer's name
// to make every body unique.
func increment(t *testing.T, rs storage.RecordStore, writer string) error {
	for {
		rec, err := rs.Get(t.Context(), "n")
		if err != nil {
			return err
		}
		body := fmt.Sprintf("%d %s", count(t, rec)+1, writer)
		_, err = writeSettled(t, rs, "n", body, rec.Version)
		if !errors.Is(err, storage.ErrMismatch) {
			return err
		}
	}
}

func count(t *testing.T, rec storage.Record) int {
	var text, writer string
	if _, err := fmt.Sscan(string(rec.Body), &text, &writer); err != nil {
		t.Errorf("body %q: %v", rec.Body, err)
	}
	n, err := strconv.Atoi(text)
	if err != nil {
		t.Errorf("body %q: %v", rec.Body, err)
	}
	return n
}

// recordCreateDeleteRace has several goroutines create and delete the same key. Whichever one creates the key must read
// back its own value until it deletes it.
func recordCreateDeleteRace(t *testing.T, rs storage.RecordStore) {
	var wg sync.WaitGroup
	for racer := range 8 {
		wg.Go(func() {
			for i := range 10 {
				body := fmt.Sprintf("%d.%d", racer, i)
				version, err := writeSettled(t, rs, "lock", body, "")
				if errors.Is(err, storage.ErrExists) {
					continue
				}
				if err != nil {
					t.Error(err)
					return
				}
				if rec, err := rs.Get(t.Context(), "lock"); err != nil || string(rec.Body) != body {
					t.Errorf("created %q, then read %q, %v", body, rec.Body, err)
				}
				if err := rs.Delete(t.Context(), "lock", version); err != nil {
					t.Error(err)
				}
			}
		})
	}
	wg.Wait()
}

// writeSettled performs a conditional write the way callers are required to: it resolves an unknown outcome with
// Settle, and retries a write that was not applied.
func writeSettled(t *testing.T, rs storage.RecordStore, key, body string, old storage.Version) (storage.Version, error) {
	for {
		var version storage.Version
		var err error
		if old == "" {
			version, err = rs.Create(t.Context(), key, []byte(body))
		} else {
			version, err = rs.CompareAndSwap(t.Context(), key, []byte(body), old)
		}
		if err == nil {
			return version, nil
		}
		version, err = storage.Settle(t.Context(), rs, key, []byte(body), old, err)
		if !errors.Is(err, storage.ErrConflict) {
			return version, err
		}
	}
}
