package systemtest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/proto"

	"godwit/actors"
	"godwit/actors/actorstest"
	"godwit/actors/record"
	"godwit/actors/transferactor"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage/backend"
	"godwit/storage/storagetest"
	"godwit/transfer"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// partSize is the size of a part in virtual time, in bytes.
const partSize = 64 << 10

// bubble is an environment without I/O for testing/synctest: time is virtual, and synctest.Wait
// returns when nothing runs.
type bubble struct {
	*testing.T
	records *storagetest.Memory
	objects *actorstest.Objects
	source  *actorstest.Source
	// hook returns the fault for each call to a store; see storagetest.Faults.
	hook func(storagetest.Call) storagetest.Fault
	// config adjusts a node's configuration for the test.
	config func(*actors.Config)
	// clock is the time of day for links, nil for the virtual one.
	clock func() time.Time
	meter *meter
	log   *errorLog
	lives int
}

// inBubble runs a test in virtual time. The size of the source's content is parts times partSize.
func inBubble(t *testing.T, parts int, test func(b *bubble)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		test(&bubble{
			T: t, records: storagetest.NewMemory(), source: actorstest.NewSource(int64(parts) * partSize),
			objects: actorstest.NewObjects(fileLimits()), meter: &meter{counts: map[string]int{}}, log: &errorLog{},
		})
	})
}

// fileLimits and s3Limits return the limits of a folder and of an object store, with small parts.
func fileLimits() backend.Limits {
	return backend.Limits{MinPart: 1, MaxPart: 1 << 30, Preferred: partSize, MaxParts: 10000, MaxPut: partSize, Checkpoint: time.Second}
}

func s3Limits() backend.Limits {
	l := fileLimits()
	l.Buffered = true
	l.Fenced = true
	l.Checkpoint = 10 * time.Second
	return l
}

// node starts the node, or restarts it. It is stopped at the end of the test.
func (b *bubble) node() *actors.System {
	b.Helper()
	sys, err := b.tryNode(b.Context())
	if err != nil {
		b.Fatal(err)
	}
	return sys
}

// rareRenewals makes a node renew its lease every few minutes: in tests over days, renewals would
// need most of the CPU time.
func rareRenewals(c *actors.Config) {
	c.LeaseRenewal = 10 * time.Minute
	c.LeaseTimeout = time.Hour
}

func (b *bubble) tryNode(ctx context.Context) (*actors.System, error) {
	b.lives++
	faults := &storagetest.Faults{Hook: b.hook}
	cfg := actors.Config{
		Node: "n1", Incarnation: fmt.Sprint("life-", b.lives), Records: faults.Records(b.records),
		Backends: actorstest.Backends(b.source, map[string]backend.PartWriter{"file": faults.Objects(b.objects)}),
		Sealer:   actorstest.Sealer{}, Meter: b.meter, Logger: slog.New(b.log),
		Random: func() float64 { return 0.5 },
	}
	if b.config != nil {
		b.config(&cfg)
	}
	sys, err := actors.Start(ctx, cfg)
	if err != nil {
		return nil, err
	}
	b.Cleanup(func() {
		sys.Abandon()
		// Wait for goroutines of the library and the node.
		pass(10 * time.Second)
	})
	return sys, nil
}

// keepLease has another node renew its lease until the test ends.
func (b *bubble) keepLease(node, incarnation string) (stop context.CancelFunc) {
	ctx, cancel := context.WithCancel(b.Context())
	go func() {
		for n := uint64(1); ctx.Err() == nil; n++ {
			body, err := proto.Marshal(&recordpb.Lease{Node: node, Incarnation: incarnation, Renewals: n, Epoch: 1})
			if err != nil {
				panic(err)
			}
			key := "nodes/" + node
			if rec, err := b.records.Get(ctx, key); err == nil {
				_, _ = b.records.CompareAndSwap(ctx, key, body, rec.Version)
			} else {
				_, _ = b.records.Create(ctx, key, body)
			}
			select {
			case <-time.After(3 * time.Second):
			case <-ctx.Done():
			}
		}
	}()
	b.Cleanup(cancel)
	return cancel
}

// pass lets virtual time pass.
func pass(d time.Duration) { <-time.After(d) }

// settle advances virtual time and waits until all goroutines are idle.
func settle(d time.Duration) {
	pass(d)
	synctest.Wait()
}

func dest(id string) string { return "file:///results/" + id }

func (b *bubble) spec(id string, change ...func(*request.Spec)) request.Spec {
	b.Helper()
	s := request.Spec{
		ID: id, Direction: request.Download, Source: place.EndAt("https://origin.example/" + id), Destination: place.EndAt(dest(id)),
		Size: content.UnknownSize, Retries: 5,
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

func (b *bubble) create(sys *actors.System, spec request.Spec, start bool) *record.Snapshot {
	b.Helper()
	snap, created, err := sys.Create(b.Context(), spec, start)
	if err != nil || !created {
		b.Fatalf("create %s: created %v, %v", spec.ID, created, err)
	}
	return snap
}

func (b *bubble) get(sys *actors.System, id string) *record.Snapshot {
	b.Helper()
	snap, err := sys.Get(b.Context(), id)
	if err != nil {
		b.Fatalf("get %s: %v", id, err)
	}
	return snap
}

func (b *bubble) command(sys *actors.System, id string, ev transfer.Event) *record.Snapshot {
	b.Helper()
	snap, err := sys.Command(b.Context(), id, ev, "")
	if err != nil {
		b.Fatalf("Command(%T) for transfer %s: %v, want no error", ev, id, err)
	}
	return snap
}

// want fails the test unless the transfer is in a phase.
func (b *bubble) want(sys *actors.System, id string, phase transfer.Phase) *record.Snapshot {
	b.Helper()
	snap := b.get(sys, id)
	if snap.State.Phase != phase {
		b.Fatalf("%s is %s (%v), want %s", id, snap.State.Phase, snap.State.Err, phase)
	}
	return snap
}

// await follows a transfer to its end, for an hour of virtual time at most.
func (b *bubble) await(sys *actors.System, id string) *record.Snapshot {
	b.Helper()
	ctx, cancel := context.WithTimeout(b.Context(), time.Hour)
	defer cancel()
	watch := sys.Watch([]string{id})
	defer watch.Close()
	last := &record.Snapshot{}
	for {
		snap, err := watch.Next(ctx)
		if errors.Is(err, io.EOF) {
			return last
		}
		if errors.Is(err, &errcode.Error{Code: errcode.StoreUnavailable}) && ctx.Err() == nil {
			// The fault affected this request, not the transfer.
			return b.await(sys, id)
		}
		if err != nil {
			b.Fatalf("%s: %v; last seen %s %v", id, err, last.State.Phase, last.State.Err)
		}
		last = snap
	}
}

// completed waits for the end of a transfer and checks its result.
func (b *bubble) completed(sys *actors.System, id string) *record.Snapshot {
	b.Helper()
	snap := b.await(sys, id)
	if snap.State.Phase != transfer.PhaseCompleted {
		b.Fatalf("%s ended %s: %v", id, snap.State.Phase, snap.State.Err)
	}
	b.checkResult(id)
	return snap
}

func (b *bubble) checkResult(id string) {
	b.Helper()
	if err := b.source.Content().Verify(bytes.NewReader(b.objects.Result("/results/" + id))); err != nil {
		b.Fatalf("the result of %s differs from the source: %v", id, err)
	}
}

// code fails the test unless err has the code.
func (b *bubble) code(err error, want errcode.Code) {
	b.Helper()
	var te *errcode.Error
	if !errors.As(err, &te) || te.Code != want {
		b.Fatalf("error %v, want %s", err, want)
	}
}

// meter counts state writes and fenced writes.
type meter struct {
	mu     sync.Mutex
	counts map[string]int
}

func (m *meter) add(key string, n int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.counts[key] += n
}

func (m *meter) count(key string) int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.counts[key]
}

func (m *meter) HostFailed(host string, wait time.Duration) {
	m.add("throttled "+host, int(wait.Seconds()))
}
func (m *meter) Received(_, _ string, n int64)                 { m.add("received", int(n)) }
func (m *meter) Sent(_, _ string, n int64)                     { m.add("sent", int(n)) }
func (m *meter) GroupTrigger(result string)                    { m.add("trigger "+result, 1) }
func (m *meter) TaskDelivery(result string)                    { m.add("delivery "+result, 1) }
func (m *meter) Refetched(_ string, n int64)                   { m.add("refetched", int(n)) }
func (m *meter) Takeover(string, time.Duration)                { m.add("takeover", 1) }
func (m *meter) QuotaExceeded(ns string)                       { m.add("quota "+ns, 1) }
func (m *meter) Fenced()                                       { m.add("fenced", 1) }
func (m *meter) StateWrite(op, result string, _ time.Duration) { m.add("write "+op+" "+result, 1) }
func (m *meter) Waited(_ string, p request.Priority, d time.Duration) {
	m.add("waited "+string(p), int(d.Seconds()))
}
func (m *meter) Ended(e transferactor.Outcome) { m.add("ended "+string(e.Phase), 1) }
func (m *meter) Transfers(s, direction string, n int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.counts["transfers "+s+" "+direction] = n
}

func (m *meter) NamespaceTransfers(ns, s, direction string, n int) {
	m.Transfers(ns+" "+s, direction, n)
}

// errorLog keeps all log lines for checks.
type errorLog struct {
	mu    sync.Mutex
	lines []string
}

// all returns the lines so far.
func (l *errorLog) all() []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.lines)
}

func (l *errorLog) Enabled(_ context.Context, at slog.Level) bool { return at >= slog.LevelDebug }
func (l *errorLog) WithAttrs([]slog.Attr) slog.Handler            { return l }
func (l *errorLog) WithGroup(string) slog.Handler                 { return l }

func (l *errorLog) Handle(_ context.Context, r slog.Record) error {
	line := r.Level.String() + " " + r.Message
	r.Attrs(func(a slog.Attr) bool {
		line += " " + a.String()
		return true
	})
	l.mu.Lock()
	defer l.mu.Unlock()
	l.lines = append(l.lines, line)
	return nil
}
