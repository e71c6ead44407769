// Package panics prevents a panic in one goroutine from crashing the process.
//
// A recovered panic is converted to an [*Error] with the original stack trace. It is reported to the
// context's supervisor (see [WithSupervisor]) and then returned to the code waiting for the
// goroutine. For a transfer, the supervisor is the transfer actor, which cancels the context and
// records a crash. Code running on behalf of a transfer should therefore pass the transfer's
// context and return the error like any other.
//
// If other code waits for the result, use [Start] or [Func]:
//
//	done := Start(ctx, work)
//	group.Go(Func(ctx, work)) // errgroup
//
// Otherwise use [Go] or [Guard]:
//
//	Go(ctx, work)
//	time.AfterFunc(delay, Guard(ctx, work))
package panics

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"runtime/debug"
	"sync/atomic"

	"golang.org/x/sync/errgroup"
)

// Error is a recovered panic.
type Error struct {
	// Value is the original panic value, and Stack its goroutine's stack trace.
	Value any
	Stack []byte

	logged atomic.Bool
}

func (e *Error) Error() string { return fmt.Sprintf("panic: %v", e.Value) }

// Log logs the panic and its stack. Only the first call has an effect, so a propagated panic is logged once.
func (e *Error) Log(log *slog.Logger, msg string, attrs ...any) {
	if !e.logged.Swap(true) {
		log.With(attrs...).Error(msg, slog.String("cause", fmt.Sprint(e.Value)), slog.String("stack", string(e.Stack))) //nolint:sloglint // callers pass constants
	}
}

// Recovered converts the result of recover to an [*Error], or returns nil if value is nil. It must be called from the
// deferred function so that it captures the panicking stack. If value already wraps an [*Error], that error is
// returned, so a re-raised panic keeps its original stack.
func Recovered(value any) *Error {
	if value == nil {
		return nil
	}
	if err, ok := value.(error); ok {
		if first := From(err); first != nil {
			return first
		}
	}
	return &Error{Value: value, Stack: debug.Stack()}
}

// From returns the panic that err wraps, or nil.
func From(err error) *Error {
	e, _ := errors.AsType[*Error](err)
	return e
}

// Raise re-panics in the calling goroutine if err wraps a panic. It does nothing for other errors.
func Raise(err error) {
	if e := From(err); e != nil {
		panic(e)
	}
}

type supervisorKey struct{}

// WithSupervisor returns a context whose panics are reported to supervisor, in place of the
// supervisor of ctx. The supervisor is called in the goroutine that panicked and must not block. It
// may be called more than once for a panic that is raised again.
func WithSupervisor(ctx context.Context, supervisor func(*Error)) context.Context {
	return context.WithValue(ctx, supervisorKey{}, supervisor)
}

// WithLogger returns a context whose supervisor only logs panics.
func WithLogger(ctx context.Context, log *slog.Logger) context.Context {
	return WithSupervisor(ctx, func(e *Error) { e.Log(log, "goroutine panicked") })
}

// report passes e to the supervisor of ctx. Without one, it logs e to the default logger.
func report(ctx context.Context, e *Error) {
	if supervisor, ok := ctx.Value(supervisorKey{}).(func(*Error)); ok {
		supervisor(e)
		return
	}
	e.Log(slog.Default(), "goroutine panicked")
}

// Call calls work in the current goroutine and returns its error. A panic is reported to the
// supervisor of ctx, or logged to the default logger if there is none, and returned as an [*Error].
func Call(ctx context.Context, work func() error) (err error) {
	defer func() {
		if e := Recovered(recover()); e != nil {
			report(ctx, e)
			err = e
		}
	}()
	return work()
}

// Func returns a function that runs work using [Call]. It is intended for use with errgroup.
func Func(ctx context.Context, work func() error) func() error {
	return func() error { return Call(ctx, work) }
}

// Start runs work in a new goroutine using [Call] and returns a channel that receives the result. The goroutine exits
// even if the result is never read.
func Start(ctx context.Context, work func() error) <-chan error {
	done := make(chan error, 1)
	go func() { done <- Call(ctx, work) }()
	return done
}

// Guard returns a function that calls work and reports a panic as [Call] does, for timers and wait
// groups. The function returns normally after a panic, so code that would treat a normal return as
// success must use [Func] or [Start].
func Guard(ctx context.Context, work func()) func() {
	return func() {
		_ = Call(ctx, func() error { // Call already reported any panic
			work()
			return nil
		})
	}
}

// Go runs work in a new goroutine, under [Guard].
func Go(ctx context.Context, work func()) { go Guard(ctx, work)() }

// ForEach calls do for each value, at most limit at a time, and waits for all calls to return. It re-raises the first
// panic in the calling goroutine.
func ForEach[T any](ctx context.Context, limit int, values []T, do func(i int, value T)) {
	var all errgroup.Group
	all.SetLimit(limit)
	for i, value := range values {
		all.Go(Func(ctx, func() error {
			do(i, value)
			return nil
		}))
	}
	Raise(all.Wait())
}
