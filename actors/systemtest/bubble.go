package systemtest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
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

// PartSize is the size of a part in virtual time, in bytes.
const PartSize = 64 << 10

// OwnLease is the key of the lease of the node that [Bubble.Node] starts.
const OwnLease = "nodes/n1"

// Bubble is an environment without I/O for testing/synctest: time is virtual, and synctest.Wait
// returns when nothing runs.
type Bubble struct {
	*testing.T
	Records *storagetest.Memory
	Objects *actorstest.Objects
	Source  *actorstest.Source
	// Hook returns the fault for each call to a store; see storagetest.Faults.
	Hook func(storagetest.Call) storagetest.Fault
	// Config adjusts a node's configuration for the test.
	Config func(*actors.Config)
	// clock is the time of day for links, nil for the virtual one.
	clock func() time.Time
	Meter *meter
	log   *errorLog
	// Lives counts the starts of the node.
	Lives int
}

// InBubble runs a test in virtual time. The size of the source's content is parts times PartSize.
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

// fileLimits returns the limits of a folder, with small parts.
func fileLimits() backend.Limits {
	return backend.Limits{MinPart: 1, MaxPart: 1 << 30, Preferred: PartSize, MaxParts: 10000, MaxPut: PartSize, Checkpoint: time.Second}
}

// S3Limits returns the limits of an object store, with small parts.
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

// RareRenewals makes a node renew its lease every few minutes: in tests over days, renewals would
// need most of the CPU time.
func RareRenewals(c *actors.Config) {
	c.LeaseRenewal = 10 * time.Minute
	c.LeaseTimeout = time.Hour
}

// TryNode is like Node, but returns the error of the start.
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
		// Wait for goroutines of the library and the node.
		Pass(10 * time.Second)
	})
	return sys, nil
}

// Pass lets virtual time pass.
func Pass(d time.Duration) { <-time.After(d) }

// Settle advances virtual time and waits until all goroutines are idle.
func Settle(d time.Duration) {
	Pass(d)
	synctest.Wait()
}

// Dest returns the URL of the result of a transfer.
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

// Create creates a transfer, which must be new.
func (b *Bubble) Create(sys *actors.System, spec request.Spec, start bool) *record.View {
	b.Helper()
	view, created, err := sys.Create(b.Context(), spec, start)
	if err != nil || !created {
		b.Fatalf("create %s: created %v, %v", spec.ID, created, err)
	}
	return view
}

// Get returns the present state of a transfer.
func (b *Bubble) Get(sys *actors.System, id string) *record.View {
	b.Helper()
	view, err := sys.Get(b.Context(), id)
	if err != nil {
		b.Fatalf("get %s: %v", id, err)
	}
	return view
}

// Command sends a command to a transfer, which must accept it.
func (b *Bubble) Command(sys *actors.System, id string, ev transfer.Event) *record.View {
	b.Helper()
	view, err := sys.Command(b.Context(), id, ev, "")
	if err != nil {
		b.Fatalf("Command(%T) for transfer %s: %v, want no error", ev, id, err)
	}
	return view
}

// Want fails the test unless the transfer is in a phase.
func (b *Bubble) Want(sys *actors.System, id string, phase transfer.Phase) *record.View {
	b.Helper()
	view := b.Get(sys, id)
	if view.State.Phase != phase {
		b.Fatalf("%s is %s (%v), want %s", id, view.State.Phase, view.State.Err, phase)
	}
	return view
}

// Await follows a transfer to its end, for an hour of virtual time at most.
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
			// The fault affected this request, not the transfer.
			return b.Await(sys, id)
		}
		if err != nil {
			b.Fatalf("%s: %v; last seen %s %v", id, err, last.State.Phase, last.State.Err)
		}
		last = view
	}
}

// Completed waits for the end of a transfer and checks its result.
func (b *Bubble) Completed(sys *actors.System, id string) *record.View {
	b.Helper()
	view := b.Await(sys, id)
	if view.State.Phase != transfer.PhaseCompleted {
		b.Fatalf("%s ended %s: %v", id, view.State.Phase, view.State.Err)
	}
	b.CheckResult(id)
	return view
}

// CheckResult fails the test unless the result of a transfer equals the source.
func (b *Bubble) CheckResult(id string) {
	b.Helper()
	if err := b.Source.Content().Verify(bytes.NewReader(b.Objects.Result("/results/" + id))); err != nil {
		b.Fatalf("the result of %s differs from the source: %v", id, err)
	}
}

// Code fails the test unless err has the code.
func (b *Bubble) Code(err error, want errcode.Code) {
	b.Helper()
	var te *errcode.Error
	if !errors.As(err, &te) || te.Code != want {
		b.Fatalf("error %v, want %s", err, want)
	}
}

// Gone fails the test unless nothing is left of a transfer but its result.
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
