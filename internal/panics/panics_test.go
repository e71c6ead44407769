package panics_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"strings"
	"testing"

	"godwit/internal/panics"
)

func faulty() error { panic("bug") }

func TestPanicReachesSupervisorBeforeWaiter(t *testing.T) {
	var reported *panics.Error
	ctx := panics.WithSupervisor(t.Context(), func(e *panics.Error) { reported = e })
	err := <-panics.Start(context.WithoutCancel(ctx), faulty)
	if reported == nil || panics.From(err) != reported {
		t.Fatalf("returned %v, reported %v", err, reported)
	}
	if reported.Value != "bug" || !bytes.Contains(reported.Stack, []byte("faulty")) {
		t.Errorf("value %v, stack:\n%s", reported.Value, reported.Stack)
	}
}

func TestPanicWithoutWaiterReachesSupervisor(t *testing.T) {
	reported := make(chan *panics.Error)
	panics.Go(panics.WithSupervisor(t.Context(), func(e *panics.Error) { reported <- e }), func() { panic(io.EOF) })
	// The value is not unwrapped, so that a panic cannot be mistaken for io.EOF.
	if e := <-reported; errors.Is(e, io.EOF) {
		t.Errorf("%v matches its value", e)
	}
}

func TestOrdinaryErrorIsNoPanic(t *testing.T) {
	ctx := panics.WithSupervisor(t.Context(), func(e *panics.Error) { t.Errorf("reported %v", e) })
	err := panics.Func(ctx, func() error { return io.EOF })()
	if !errors.Is(err, io.EOF) || panics.From(err) != nil {
		t.Errorf("got %v", err)
	}
	panics.Raise(err)
	panics.Raise(nil)
}

func TestRaisedPanicIsLoggedOnceWithFirstStack(t *testing.T) {
	var logged bytes.Buffer
	ctx := panics.WithLogger(t.Context(), slog.New(slog.NewTextHandler(&logged, nil)))
	first := <-panics.Start(ctx, faulty)
	second := <-panics.Start(ctx, func() error {
		panics.Raise(errors.Join(io.EOF, fmt.Errorf("read: %w", first)))
		return nil
	})
	if panics.From(second) != panics.From(first) {
		t.Errorf("got %v, want the first panic", second)
	}
	if text := logged.String(); strings.Count(text, "\n") != 1 || !strings.Contains(text, "faulty") {
		t.Errorf("log:\n%s", text)
	}
}
