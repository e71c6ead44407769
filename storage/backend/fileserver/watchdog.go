package fileserver

import (
	"context"
	"time"

	"godwit/internal/hostgate"
	"godwit/transfer/errcode"
)

// Watchdog cancels its context when a server makes no progress. It is safe for concurrent use.
type Watchdog struct {
	// Context is canceled when its parent is canceled, the timeout expires, or Stop is called.
	Context context.Context

	cancel context.CancelCauseFunc
	timer  *hostgate.Timer
}

// NewWatchdog returns a running Watchdog. The caller must call Stop.
func NewWatchdog(parent context.Context, timeout time.Duration) *Watchdog {
	ctx, cancel := context.WithCancelCause(parent)
	ctx, timer := hostgate.AfterFunc(ctx, timeout, func() {
		cancel(errcode.Errorf(errcode.Stall, "server stopped responding"))
	})
	return &Watchdog{Context: ctx, cancel: cancel, timer: timer}
}

// Allow restarts the timer with a timeout of d.
func (w *Watchdog) Allow(d time.Duration) { w.timer.Reset(d) }

// Suspend pauses the timer until Allow is called. Use it during operations that do not depend on the server.
func (w *Watchdog) Suspend() { w.timer.Stop() }

// Stop stops the timer and cancels the context.
func (w *Watchdog) Stop() {
	w.timer.Stop()
	w.cancel(nil)
}
