// Package childrentest provides fake transfers for testing the actors that create them.
package childrentest

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"

	"godwit/actors/internal/base/message"
	"godwit/actors/internal/copying/children"
	"godwit/actors/internal/requests/watch"
	"godwit/actors/record"
	"godwit/internal/faulttest"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// Engine implements [children.Engine]. Its transfers stay queued until a command or [Engine.Set]
// changes them.
type Engine struct {
	// Before, if not nil, is called before each request, with op set to "start", "get", "pause", "resume", "retry",
	// "cancel" or "purge". If it returns an error, the request fails with that error.
	Before func(op, id string) error

	hits     *faulttest.Counter
	hub      *watch.Hub
	mu       sync.Mutex
	states   map[string]*record.View
	sequence uint64
	changes  []string
}

// NewEngine returns an empty engine. If its Before hook is set but never returns an error, the test fails.
func NewEngine(t testing.TB) *Engine {
	e := &Engine{states: map[string]*record.View{}}
	e.hits = faulttest.ExpectField(t, &e.Before)
	e.hub = watch.New(watch.Config{Alone: true, Cluster: oneNode{engine: e}})
	return e
}

// oneNode adapts an Engine to watch.Cluster, so that a watch.Hub can read its transfers.
type oneNode struct {
	watch.Cluster
	engine *Engine
}

func (n oneNode) View(ctx context.Context, request message.ForTransfer) (*record.View, error) {
	return n.engine.Get(ctx, request.TransferID())
}

// Transfers returns a manager for the engine's transfers.
func (e *Engine) Transfers() *children.Transfers {
	return &children.Transfers{Engine: e, Logger: slog.New(slog.DiscardHandler), Random: func() float64 { return 0.5 }}
}

// Set adds a transfer, or changes its state.
func (e *Engine) Set(s transfer.State) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.set(s)
}

func (e *Engine) set(s transfer.State) *record.View {
	e.sequence++
	view := &record.View{State: s, Sequence: e.sequence}
	e.states[s.Spec.ID] = view
	e.hub.Publish(s.Spec.ID, view)
	return view
}

// States returns the states of all transfers, sorted by ID.
func (e *Engine) States() (all []transfer.State) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, id := range slices.Sorted(maps.Keys(e.states)) {
		all = append(all, e.states[id].State)
	}
	return all
}

// Changes returns a space-separated list of the requests that modified a transfer, in order.
func (e *Engine) Changes() string {
	e.mu.Lock()
	defer e.mu.Unlock()
	return strings.Join(e.changes, " ")
}

func (e *Engine) before(op, id string) error {
	if e.Before == nil {
		return nil
	}
	err := e.Before(op, id)
	e.hits.Count(e.Before, err)
	return err
}

// Start implements [children.Engine]. Specs conflict if their sources differ.
func (e *Engine) Start(_ context.Context, spec request.Spec, _ bool) (*record.View, bool, error) {
	if err := e.before("start", spec.ID); err != nil {
		return nil, false, err
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	view := e.states[spec.ID]
	switch {
	case view == nil:
		e.changes = append(e.changes, "start")
		return e.set(transfer.State{Spec: spec, Phase: transfer.PhaseQueued}), true, nil
	case view.State.Spec.Source.URL() != spec.Source.URL():
		return nil, false, errcode.Errorf(errcode.IDConflict, "%s has another source", spec.ID)
	}
	return view, false, nil
}

// Get implements [children.Engine].
func (e *Engine) Get(_ context.Context, id string) (*record.View, error) {
	if err := e.before("get", id); err != nil {
		return nil, err
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if view := e.states[id]; view != nil {
		return view, nil
	}
	return nil, record.NotFound(id)
}

// Command implements [children.Engine].
func (e *Engine) Command(_ context.Context, id string, ev transfer.Event, _ string) (*record.View, error) {
	var op string
	var from []transfer.Phase
	to := transfer.PhaseQueued
	switch ev.(type) {
	case transfer.Pause:
		op = "pause"
		from = []transfer.Phase{transfer.PhaseQueued}
		to = transfer.PhasePaused
	case transfer.Resume:
		op = "resume"
		from = []transfer.Phase{transfer.PhasePaused}
	case transfer.Retry:
		op = "retry"
		from = []transfer.Phase{transfer.PhaseFailed}
	case transfer.Cancel:
		op = "cancel"
		from = []transfer.Phase{transfer.PhaseQueued, transfer.PhasePaused}
		to = transfer.PhaseCanceled
	case transfer.Purge:
		op = "purge"
		from = []transfer.Phase{transfer.PhaseCompleted, transfer.PhaseFailed, transfer.PhaseCanceled}
	}
	if err := e.before(op, id); err != nil {
		return nil, err
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	view := e.states[id]
	switch {
	case view == nil:
		return nil, record.NotFound(id)
	case op == "cancel" && view.State.Phase == transfer.PhaseFailed: // only its stored bytes are removed
		s := view.State
		s.Gen.Upload = transfer.UploadRef{}
		return e.set(s), nil
	case !slices.Contains(from, view.State.Phase):
		return nil, errcode.Errorf(errcode.State, "%s is %s", id, view.State.Phase)
	}
	e.changes = append(e.changes, op)
	if op == "purge" {
		delete(e.states, id)
		return view, nil
	}
	s := view.State
	s.Phase = to
	return e.set(s), nil
}

// Watch implements [children.Engine].
func (e *Engine) Watch(ids []string) *watch.Watch { return e.hub.Watch(ids) }

// WithPrefix implements [children.Engine].
func (e *Engine) WithPrefix(_ context.Context, prefix string) (ids []string, _ error) {
	for _, s := range e.States() {
		if strings.HasPrefix(s.Spec.ID, prefix) {
			ids = append(ids, s.Spec.ID)
		}
	}
	return ids, nil
}
