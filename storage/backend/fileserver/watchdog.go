package fileserver

import (
	"context"
	"time"

	"godwit/internal/hostgate"
	"godwit/transfer/errcode"
)

// Watchdog cancels its context when a server makes no progress. It is safe for concurrent use.
type Watchdog struct {
	// Context ends with its parent, with a timeout, or with Stop.
	Context context.Context

	cancel context.CancelCauseFunc
	timer  *hostgate.Timer
}

// NewWatchdog returns a running Watchdog. The caller stops it.
func NewWatchdog(parent context.Context, timeout time.Duration) *Watchdog {
	ctx, cancel := context.WithCancelCause(parent)
	ctx, timer := hostgate.AfterFunc(ctx, timeout, func() {
		cancel(errcode.Errorf(errcode.Stall, "server stopped responding"))
	})
	return &Watchdog{Context: ctx, cancel: cancel, timer: timer}
}

// Allow resets the server's timeout to d.
func (w *Watchdog) Allow(d time.Duration) { w.timer.Reset(d) }

// Suspend stops the clock until Allow is called, for work that does not depend on the server.
func (w *Watchdog) Suspend() { w.timer.Stop() }

// Stop ends the context.
func (w *Watchdog) Stop() {
	w.timer.Stop()
	w.cancel(nil)
}
