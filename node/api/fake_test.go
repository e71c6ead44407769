package api

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"reflect"
	"slices"
	"sync"
	"time"

	"github.com/oklog/ulid/v2"

	"godwit/actors"
	"godwit/actors/record"
	"godwit/transfer"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// fakeEngine keeps transfers in memory and advances them with the real Apply, so that commands are
// refused as in the real system. Nothing is ever fetched.
type fakeEngine struct {
	mu    sync.Mutex
	snaps map[string]*record.View
	// changes carries the snapshots that watches deliver.
	changes chan *record.View
	result  []byte
	// breaks is the error that results return after their last byte, or nil.
	breaks  error
	content actors.Content
	// err, if set, is returned by every call.
	err error
	// creates counts the calls of Create.
	creates int
	// spools counts the sources that were spooled completely.
	spools int
}

func newFake() *fakeEngine {
	return &fakeEngine{snaps: make(map[string]*record.View), changes: make(chan *record.View, 16)}
}

var fakeEpoch = time.Date(2026, 5, 4, 3, 2, 1, 0, time.UTC)

func (*fakeEngine) NewID(context.Context) string { return ulid.Make().String() }

func (f *fakeEngine) Create(_ context.Context, spec request.Spec, start bool) (*record.View, bool, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.creates++
	if f.err != nil {
		return nil, false, f.err
	}
	if old, ok := f.snaps[spec.ID]; ok {
		if !reflect.DeepEqual(old.State.Spec, spec) {
			return nil, false, &errcode.Error{Code: errcode.IDConflict, Op: "create", Subject: spec.ID, Field: "id"}
		}
		return old, false, nil
	}
	st := transfer.State{Spec: spec, Phase: transfer.PhaseIdle, Created: fakeEpoch.Add(time.Duration(len(f.snaps)) * time.Second)}
	st.Updated = st.Created
	view := &record.View{State: st, Node: "n1", Epoch: 1, ETag: "v1"}
	if start {
		view.State, _, _ = transfer.Apply(st, transfer.Start{}, transfer.Context{Now: fakeEpoch})
	}
	f.snaps[spec.ID] = view
	return view, true, nil
}

func (f *fakeEngine) Inspect(_ context.Context, _ request.Spec, known content.Validator, read int64) (actors.Inspected, error) {
	content := []byte("0123456789")
	return actors.Inspected{Name: "x.iso", Size: 10, Unchanged: known.ETag == `"v1"`, Content: content[:min(read, 10)]}, f.err
}

func (f *fakeEngine) AskName(context.Context, request.Spec) (string, error) { return "x.iso", f.err }

func (f *fakeEngine) CheckName(context.Context, request.Spec) error { return f.err }

func (f *fakeEngine) FindResult(context.Context, request.Spec, bool) (actors.FoundResult, error) {
	return actors.FoundResult{}, f.err
}

func (f *fakeEngine) FindIntact(context.Context, request.Spec) (actors.FoundResult, error) {
	return actors.FoundResult{}, f.err
}

func (f *fakeEngine) CheckResult(context.Context, request.Spec, *record.View, time.Time) error {
	return nil
}

func (*fakeEngine) NewEnsurer(context.Context, []*request.Spec, actors.EnsureOptions) (*actors.Ensurer, error) {
	return nil, errcode.Errorf(errcode.Internal, "not supported by the fake engine")
}

func (f *fakeEngine) Replace(ctx context.Context, spec request.Spec, start bool) (*record.View, error) {
	f.mu.Lock()
	delete(f.snaps, spec.ID)
	f.mu.Unlock()
	view, _, err := f.Create(ctx, spec, start)
	return view, err
}

func (f *fakeEngine) Command(ctx context.Context, id string, ev transfer.Event, etag string) (*record.View, error) {
	view, err := f.Get(ctx, id)
	if err != nil {
		return view, err
	}
	if etag != "" && etag != view.ETag {
		return nil, &errcode.Error{Code: errcode.Stale, Op: "update", Subject: id}
	}
	st, _, e := transfer.Apply(view.State, ev, transfer.Context{Now: fakeEpoch})
	if e != nil {
		return nil, e
	}
	if _, deleted := ev.(transfer.Purge); deleted {
		f.mu.Lock()
		defer f.mu.Unlock()
		delete(f.snaps, id)
		return view, nil
	}
	view.State = st
	view.ETag += "+"
	f.mu.Lock()
	f.snaps[id] = view
	f.mu.Unlock()
	return view, nil
}

func (f *fakeEngine) Get(_ context.Context, id string) (*record.View, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.err != nil {
		return nil, f.err
	}
	view, ok := f.snaps[id]
	if !ok {
		return nil, &errcode.Error{Code: errcode.NotFound, Op: "find transfer", Subject: id}
	}
	return new(*view), nil
}

func (f *fakeEngine) List(_ context.Context, q actors.Query) (actors.Page, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	var all []*record.View
	for _, s := range f.snaps {
		after := actors.Cursor{Key: s.State.Created.UnixNano(), ID: s.State.Spec.ID}.Compare(q.After) > 0
		acknowledged := q.Unacknowledged && !s.State.Acknowledged.IsZero()
		other := (q.Group != "" && q.Group != s.State.Spec.Group) || (q.CompletionGroup != "" && q.CompletionGroup != s.State.Spec.CompletionGroup)
		other = other || (len(q.Destinations) > 0 && !slices.Contains(q.Destinations, s.State.Spec.Destination.URL()))
		if after && !acknowledged && !other && (len(q.Statuses) == 0 || slices.Contains(q.Statuses, s.State.Phase.Status())) {
			all = append(all, s)
		}
	}
	slices.SortFunc(all, func(a, b *record.View) int { return a.State.Created.Compare(b.State.Created) })
	page := actors.Page{Transfers: all}
	if len(all) > q.Limit {
		page.Transfers = all[:q.Limit]
		last := page.Transfers[q.Limit-1].State
		page.Next = &actors.Cursor{Key: last.Created.UnixNano(), ID: last.Spec.ID}
	}
	return page, f.err
}

func (f *fakeEngine) Summary(context.Context) (actors.Summary, error) {
	return actors.Summary{
		Transfers: map[string]int{"RUNNING": 2, "FAILED": 3}, Attention: map[string]int{"http.status": 2, "disk.full": 1}, Received: 1 << 40,
	}, f.err
}

func (f *fakeEngine) Explain(ctx context.Context, id string) (*record.View, []string, error) {
	view, err := f.Get(ctx, id)
	return view, []string{"It waits for a slot."}, err
}

func (f *fakeEngine) Read(_ context.Context, id string, r actors.ReadOptions) (io.ReadCloser, error) {
	if r.Offset > int64(len(f.result)) {
		return nil, &errcode.Error{Code: errcode.NoResult, Op: "read", Subject: id}
	}
	return io.NopCloser(io.MultiReader(bytes.NewReader(f.result[r.Offset:]), &brokenOff{f.breaks})), f.err
}

// brokenOff ends a stream, either normally or with err.
type brokenOff struct{ err error }

func (b *brokenOff) Read([]byte) (int, error) { return 0, cmp.Or(b.err, io.EOF) }

func (f *fakeEngine) Describe(context.Context, string, time.Duration) (actors.Content, error) {
	return f.content, f.err
}

func (f *fakeEngine) Watch([]string) Watch { return fakeWatch{f} }

type fakeWatch struct{ f *fakeEngine }

func (fakeWatch) Close() {}

func (fakeWatch) SkipQueued() {}

func (fakeWatch) Poll() *record.View { return nil }

func (w fakeWatch) Next(ctx context.Context) (*record.View, error) {
	select {
	case view, ok := <-w.f.changes:
		if !ok {
			return view, io.EOF
		}
		return view, nil
	case <-ctx.Done():
		return nil, fmt.Errorf("watch: %w", ctx.Err())
	}
}

func (*fakeEngine) LockName(string) (unlock func()) { return func() {} }
