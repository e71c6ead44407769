package storagetest

import (
	"context"
	"slices"
	"sync"
	"testing"
	"time"

	"godwit/internal/faulttest"
	"godwit/storage"
)

// Op identifies a store operation that can fail.
type Op string

// The store operations that [Faults] intercepts.
const (
	OpCreate    Op = "create"
	OpSwap      Op = "swap"
	OpGet       Op = "get"
	OpList      Op = "list"
	OpDelete    Op = "delete"
	OpStat      Op = "stat"
	OpBegin     Op = "begin"
	OpOpenPart  Op = "open part"
	OpReadFrom  Op = "write part"
	OpCommit    Op = "commit part"
	OpListParts Op = "list parts"
	OpSync      Op = "sync"
	OpReadBack  Op = "read back"
	OpComplete  Op = "complete"
	OpPut       Op = "put"
	OpAbort     Op = "abort"
	OpOpen      Op = "open"
	OpRemove    Op = "delete object"
)

// changes reports whether the operation modifies the store, and can therefore have an unknown outcome.
func (op Op) changes() bool {
	switch op {
	case OpCreate, OpSwap, OpDelete, OpBegin, OpCommit, OpSync, OpComplete, OpPut, OpAbort, OpRemove:
		return true
	}
	return false
}

// Call describes a store call that is about to be made.
type Call struct {
	// Index is the call's sequence number, starting at 1. It is shared by all stores wrapped by the same Faults.
	Index int
	Op    Op
	// Name is the key, prefix or object name.
	Name string
}

// Fault describes a failure or delay to inject into a call. The zero Fault does nothing.
type Fault struct {
	// Kind is the error that the caller gets, or "" for none. A read-only call cannot have an
	// unknown outcome, so for such a call ErrUnknown becomes ErrUnavailable.
	Kind storage.Kind
	// Executed makes the call run before it is reported as failed. Its real result is discarded.
	Executed bool
	// Delay is how long to wait before making the call.
	Delay time.Duration
	// Until, if not nil, blocks the call at its start until the channel is closed.
	Until <-chan struct{}
}

// Refused returns a Fault that rejects a call without executing it, like an HTTP 503.
func Refused() Fault { return Fault{Kind: storage.ErrUnavailable} }

// LostRequest returns a Fault that skips the call and reports an unknown outcome.
func LostRequest() Fault { return Fault{Kind: storage.ErrUnknown} }

// LostReply returns a Fault that executes the call but reports an unknown outcome.
func LostReply() Fault { return Fault{Kind: storage.ErrUnknown, Executed: true} }

// FailAt returns a hook that applies fault to the k-th call, counting from 1.
func FailAt(k int, fault Fault) func(Call) Fault {
	return func(call Call) Fault {
		if call.Index == k {
			return fault
		}
		return Fault{}
	}
}

// FailOps returns a hook that applies fault to all calls of these operations.
func FailOps(fault Fault, ops ...Op) func(Call) Fault {
	return func(call Call) Fault {
		if slices.Contains(ops, call.Op) {
			return fault
		}
		return Fault{}
	}
}

// Faults wraps stores to inject the failures chosen by Hook. All stores wrapped by the same Faults share one call
// counter. It is safe for concurrent use and works with a fake clock. Create one with [NewFaults].
type Faults struct {
	// Hook returns the fault for each call before the call is made; nil means no faults. It is not
	// called concurrently, and must not be changed after the first call.
	Hook func(Call) Fault

	hits *faulttest.Counter
	mu   sync.Mutex
	// calls is guarded by mu.
	calls []Call
}

// NewFaults returns a Faults that uses the given hook, which may be nil. The test fails if the hook never returns a
// fault. Pass a nil t if the hook only observes calls.
func NewFaults(t testing.TB, hook func(Call) Fault) *Faults {
	f := &Faults{Hook: hook}
	f.hits = faulttest.ExpectField(t, &f.Hook)
	return f
}

// Calls returns the calls so far, in order.
func (f *Faults) Calls() []Call {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Clone(f.calls)
}

// decide records a call and returns the fault that the hook selects for it.
func (f *Faults) decide(op Op, name string) Fault {
	f.mu.Lock()
	defer f.mu.Unlock()
	call := Call{Index: len(f.calls) + 1, Op: op, Name: name}
	f.calls = append(f.calls, call)
	if f.Hook == nil {
		return Fault{}
	}
	fault := f.Hook(call)
	f.hits.Count(f.Hook, fault)
	return fault
}

// do makes one call and applies its fault. If the call succeeds but is reported as having an
// unknown outcome, do passes the result to drop to release it. drop is not called if the call
// itself fails.
func do[T any](ctx context.Context, f *Faults, op Op, name string, run func() (T, error), drop func(T)) (T, error) {
	var none T
	fault := f.decide(op, name)
	if err := fault.wait(ctx, op, name); err != nil {
		return none, err
	}
	if fault.Kind == "" {
		return run()
	}
	if fault.Executed {
		if result, err := run(); err == nil && drop != nil {
			drop(result)
		}
	}
	return none, fault.report(op, name, nil)
}

// act is like do, for a call that returns only an error.
func act(ctx context.Context, f *Faults, op Op, name string, run func() error) error {
	_, err := do(ctx, f, op, name, func() (struct{}, error) { return struct{}{}, run() }, nil)
	return err
}

// wait delays the call. If the context is done in the meantime, the call is not made, but a write is still reported as
// having an unknown outcome.
func (fault Fault) wait(ctx context.Context, op Op, name string) error {
	if fault.Delay > 0 {
		timer := time.NewTimer(fault.Delay)
		defer timer.Stop()
		select {
		case <-timer.C:
		case <-ctx.Done():
			return Fault{Kind: storage.ErrUnknown}.report(op, name, ctx.Err())
		}
	}
	if fault.Until != nil {
		select {
		case <-fault.Until:
		case <-ctx.Done():
			return Fault{Kind: storage.ErrUnknown}.report(op, name, ctx.Err())
		}
	}
	return nil
}

func (fault Fault) report(op Op, name string, cause error) error {
	kind := fault.Kind
	if kind == storage.ErrUnknown && !op.changes() {
		kind = storage.ErrUnavailable
	}
	return &storage.Error{Op: string(op), Name: name, Kind: kind, Err: cause}
}
