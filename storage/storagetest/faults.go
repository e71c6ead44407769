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

// Op names a fallible call of a store.
type Op string

// The calls that [Faults] counts, in the order of the contracts.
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

// changes reports whether the call changes the store, so that its outcome can be unknown.
func (op Op) changes() bool {
	switch op {
	case OpCreate, OpSwap, OpDelete, OpBegin, OpCommit, OpSync, OpComplete, OpPut, OpAbort, OpRemove:
		return true
	}
	return false
}

// Call is one call about to be made.
type Call struct {
	// Index counts all calls to all stores of one Faults, from 1.
	Index int
	Op    Op
	// Name is the key, prefix or object name.
	Name string
}

// Fault is what happens to a call. The zero Fault does nothing.
type Fault struct {
	// Kind is the error that the caller gets, or "" for none. A read-only call cannot have an
	// unknown outcome, so for such a call ErrUnknown becomes ErrUnavailable.
	Kind storage.Kind
	// Executed lets the call happen before it is reported as failed; its real
	// outcome is lost.
	Executed bool
	// Delay is how long the call waits before anything else.
	Delay time.Duration
	// Until, if not nil, blocks the call at its start until the channel is closed.
	Until <-chan struct{}
}

// Refused is a call that the store refuses before it is executed (503).
func Refused() Fault { return Fault{Kind: storage.ErrUnavailable} }

// LostRequest is a call that is not executed, with an unknown outcome.
func LostRequest() Fault { return Fault{Kind: storage.ErrUnknown} }

// LostReply is a call that is executed, with an unknown outcome.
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

// Faults wraps stores so that calls fail as Hook decides. All stores of one Faults share one
// count. It is safe for concurrent use; waiting works in virtual time. Create one with [NewFaults].
type Faults struct {
	// Hook returns the fault for each call before the call is made; nil means no faults. It is not
	// called concurrently, and must not be changed after the first call.
	Hook func(Call) Fault

	hits *faulttest.Counter
	mu   sync.Mutex
	// calls is guarded by mu.
	calls []Call
}

// NewFaults returns faults with a hook, which may be nil. The test fails if the hook never returns a fault. For a hook
// that only observes calls, t is nil.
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

// decide counts a call and asks the hook.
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

// act makes a call that returns only an error.
func act(ctx context.Context, f *Faults, op Op, name string, run func() error) error {
	_, err := do(ctx, f, op, name, func() (struct{}, error) { return struct{}{}, run() }, nil)
	return err
}

// wait delays the call. If the context ends meanwhile, the call is not made, but the caller of a
// write cannot know that.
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
