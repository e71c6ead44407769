package systemtest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"godwit/actors"
	"godwit/actors/actorstest"
	"godwit/actors/record"
	"godwit/internal/faulttest"
	"godwit/storage/backend"
	"godwit/storage/storagetest"
	"godwit/transfer"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// PartSize is the part size, in bytes, for tests that run in virtual time.
const PartSize = 64 << 10

// OwnLease is the lease key for the node started by [Bubble.Node].
const OwnLease = "nodes/n1"

// Bubble is an in-memory test environment for use with testing/synctest. Time is virtual, and synctest.Wait returns
// once all goroutines are blocked.
type Bubble struct {
	*testing.T
	Records *storagetest.Memory
	Objects *actorstest.Objects
	Source  *actorstest.Source
	// Hook returns the fault for each call to a store; see storagetest.Faults.
	Hook func(storagetest.Call) storagetest.Fault
	// Config adjusts a node's configuration for the test.
	Config func(*actors.Config)
	Meter  *meter
	log    *errorLog
	// Lives is the number of times the node has been started.
	Lives int
}

// InBubble runs a test in virtual time, with a source file of parts*PartSize bytes.
func InBubble(t *testing.T, parts int, test func(b *Bubble)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		b := &Bubble{
			T:       t,
			Records: storagetest.NewMemory(),
			Source:  actorstest.NewSource(t, int64(parts)*PartSize),
			Objects: actorstest.NewObjects(fileLimits()),
			Meter:   &meter{counts: map[string]int{}},
			log:     &errorLog{},
		}
		faulttest.ExpectField(t, &b.Hook)
		test(b)
	})
}

// fileLimits returns the backend limits for a local folder, with a small part size.
func fileLimits() backend.Limits {
	return backend.Limits{MinPart: 1, MaxPart: 1 << 30, Preferred: PartSize, MaxParts: 10000, MaxPut: PartSize, Checkpoint: time.Second}
}

// S3Limits returns the backend limits for an object store, with a small part size.
func S3Limits() backend.Limits {
	l := fileLimits()
	l.Buffered = true
	l.Fenced = true
	l.Checkpoint = 10 * time.Second
	return l
}

// Node starts the node, or restarts it. It is stopped at the end of the test.
func (b *Bubble) Node() *actors.System {
	b.Helper()
	sys, err := b.TryNode(b.Context())
	if err != nil {
		b.Fatal(err)
	}
	return sys
}

// RareRenewals makes a node renew its lease only every ten minutes. Otherwise renewals would dominate the CPU time of
// tests that simulate several days.
func RareRenewals(c *actors.Config) {
	c.LeaseRenewal = 10 * time.Minute
	c.LeaseTimeout = time.Hour
}

// WithClock gives the nodes a wall clock that the returned function moves, while their timers stay as they are. Call it
// after setting Config.
func (b *Bubble) WithClock() (step func(time.Duration)) {
	var ahead atomic.Int64
	configure := b.Config
	b.Config = func(c *actors.Config) {
		c.Links = actors.NewLinks()
		c.Links.Now = func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }
		configure(c)
	}
	return func(d time.Duration) { ahead.Add(int64(d)) }
}

// TryNode is like Node, but returns an error if the node fails to start.
func (b *Bubble) TryNode(ctx context.Context) (*actors.System, error) {
	b.Lives++
	faults := storagetest.NewFaults(b.T, b.Hook)
	cfg := actors.Config{
		Node:        "n1",
		Incarnation: fmt.Sprint("life-", b.Lives),
		Records:     faults.Records(b.Records),
		Backends:    actorstest.Backends(b.Source, map[string]backend.PartWriter{"file": faults.Objects(b.Objects)}),
		Sealer:      actorstest.Sealer{},
		Meter:       b.Meter,
		Logger:      slog.New(b.log),
		Random:      func() float64 { return 0.5 },
	}
	if b.Config != nil {
		b.Config(&cfg)
	}
	sys, err := actors.Start(ctx, cfg)
	if err != nil {
		return nil, err
	}
	b.Cleanup(func() {
		sys.Abandon()
		// Wait for the goroutines of the node and the actor library to exit.
		Pass(10 * time.Second)
	})
	return sys, nil
}

// Pass sleeps for d in virtual time.
func Pass(d time.Duration) { <-time.After(d) }

// Settle advances virtual time and waits until all goroutines are idle.
func Settle(d time.Duration) {
	Pass(d)
	synctest.Wait()
}

// Dest returns the destination URL for the transfer with the given ID.
func Dest(id string) string { return "file:///results/" + id }

// Spec returns the normalized request for a download of the source.
func (b *Bubble) Spec(id string, change ...func(*request.Spec)) request.Spec {
	b.Helper()
	s := request.Spec{
		ID:          id,
		Direction:   request.Download,
		Source:      place.EndAt("https://origin.example/" + id),
		Destination: place.EndAt(Dest(id)),
		Size:        content.UnknownSize,
		Retries:     5,
	}
	for _, c := range change {
		c(&s)
	}
	spec, err := request.Normalize(s)
	if err != nil {
		b.Fatal(err)
	}
	return spec
}

// Create creates a transfer and fails the test if it already exists.
func (b *Bubble) Create(sys *actors.System, spec request.Spec, start bool) *record.View {
	b.Helper()
	view, created, err := sys.Create(b.Context(), spec, start)
	if err != nil || !created {
		b.Fatalf("create %s: created %v, %v", spec.ID, created, err)
	}
	return view
}

// Get returns the current state of a transfer.
func (b *Bubble) Get(sys *actors.System, id string) *record.View {
	b.Helper()
	view, err := sys.Get(b.Context(), id)
	if err != nil {
		b.Fatalf("get %s: %v", id, err)
	}
	return view
}

// Command sends a command to a transfer and fails the test if it is rejected.
func (b *Bubble) Command(sys *actors.System, id string, ev transfer.Event) *record.View {
	b.Helper()
	view, err := sys.Command(b.Context(), id, ev, "")
	if err != nil {
		b.Fatalf("Command(%T) for transfer %s: %v, want no error", ev, id, err)
	}
	return view
}

// Want fails the test unless the transfer is in the given phase.
func (b *Bubble) Want(sys *actors.System, id string, phase transfer.Phase) *record.View {
	b.Helper()
	view := b.Get(sys, id)
	if view.State.Phase != phase {
		b.Fatalf("%s is %s (%v), want %s", id, view.State.Phase, view.State.Err, phase)
	}
	return view
}

// Await waits up to an hour of virtual time for a transfer to finish.
func (b *Bubble) Await(sys *actors.System, id string) *record.View {
	b.Helper()
	ctx, cancel := context.WithTimeout(b.Context(), time.Hour)
	defer cancel()
	watch := sys.Watch([]string{id})
	defer watch.Close()
	last := &record.View{}
	for {
		view, err := watch.Next(ctx)
		if errors.Is(err, io.EOF) {
			return last
		}
		if errors.Is(err, &errcode.Error{Code: errcode.StoreUnavailable}) && ctx.Err() == nil {
			// An injected store fault made the watch fail, but the transfer is unaffected, so watch it again.
			return b.Await(sys, id)
		}
		if err != nil {
			b.Fatalf("%s: %v; last seen %s %v", id, err, last.State.Phase, last.State.Err)
		}
		last = view
	}
}

// Completed waits for a transfer to complete and verifies its result.
func (b *Bubble) Completed(sys *actors.System, id string) *record.View {
	b.Helper()
	view := b.Await(sys, id)
	if view.State.Phase != transfer.PhaseCompleted {
		b.Fatalf("%s ended %s: %v", id, view.State.Phase, view.State.Err)
	}
	b.CheckResult(id)
	return view
}

// CheckResult fails the test unless the transfer's result matches the source.
func (b *Bubble) CheckResult(id string) {
	b.Helper()
	if err := b.Source.Content().Verify(bytes.NewReader(b.Objects.Result("/results/" + id))); err != nil {
		b.Fatalf("the result of %s differs from the source: %v", id, err)
	}
}

// Code fails the test unless err has the given error code.
func (b *Bubble) Code(err error, want errcode.Code) {
	b.Helper()
	if te, ok := errors.AsType[*errcode.Error](err); !ok || te.Code != want {
		b.Fatalf("error %v, want %s", err, want)
	}
}

// Gone fails the test if the transfer's record or any partial upload still exists, or if any transfer is still listed.
func (b *Bubble) Gone(sys *actors.System, id string) {
	b.Helper()
	_, err := sys.Get(b.Context(), id)
	b.Code(err, errcode.NotFound)
	if _, err := b.Records.Get(b.Context(), record.TransferKey(id)); err == nil {
		b.Errorf("the record of %s is left", id)
	}
	if left := b.Objects.Uploads(); len(left) > 0 {
		b.Errorf("left behind: %v", left)
	}
	page, err := sys.List(b.Context(), actors.Query{Limit: 10})
	if err != nil || len(page.Transfers) > 0 {
		b.Errorf("listed: %d transfers, %v", len(page.Transfers), err)
	}
}

// CreateMany starts n transfers with one connection each, and returns their IDs.
func (b *Bubble) CreateMany(sys *actors.System, n int) []string {
	b.Helper()
	ids := make([]string, n)
	for i := range ids {
		ids[i] = fmt.Sprintf("t%04d", i)
		b.Create(sys, b.Spec(ids[i], func(s *request.Spec) { s.Connections = 1 }), true)
	}
	return ids
}
