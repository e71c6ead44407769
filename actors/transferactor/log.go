package transferactor

import (
	"context"
	"log/slog"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
	"godwit/transfer/request"
)

// observe updates the metrics, the scheduler and the log after an event. storedBytes is the stored size before the event.
func (t *transferActor) observe(ctx actor.Context, ev transfer.Event, before *transfer.State, storedBytes int64) {
	if t.state.Restarts > before.Restarts {
		t.cfg.Meter.Refetched("restart", storedBytes)
	}
	t.countTakeover(ev)
	t.reportAttempt(ctx, ev, before)
	t.logChange(before)
}

// logChange logs a phase change. To keep secrets out of the log, it logs only a URL's host. A terminal phase is logged
// later, once it is persisted.
func (t *transferActor) logChange(before *transfer.State) {
	s := &t.state
	if s.Phase.Status() == before.Phase.Status() {
		return
	}
	message := ""
	switch s.Phase {
	case transfer.PhaseRunning:
		t.cfg.Meter.Waited(t.namespace(), s.Spec.Priority, t.sinceQueued())
		if s.Failures > 0 || s.Outages > 0 {
			return // the retry was already logged
		}
		message = "transfer started"
	case transfer.PhaseQueued:
		if s.Err == nil || s.NotBefore.IsZero() {
			return
		}
		message = "transfer will be retried"
	case transfer.PhasePaused:
		message = "transfer paused"
	case transfer.PhaseCompleted, transfer.PhaseCanceled, transfer.PhaseFailed:
		t.reporting.unrecordedEnd = new(OutcomeOf(s, before.Done()))
		return
	default:
		return
	}
	t.logPhase(message)
	if s.Phase == transfer.PhaseRunning && s.Spec.Site == "" && t.cfg.Stores.SiteOf(&s.Spec) != "" {
		t.cfg.Logger.Warn("transfer record has no S3 endpoint, resuming with the configured one",
			slog.String("transfer", t.ID))
	}
}

func (t *transferActor) logPhase(message string) {
	if !t.cfg.Logger.Enabled(context.Background(), slog.LevelInfo) {
		return
	}
	s := &t.state
	attrs := []slog.Attr{slog.String("transfer", t.ID), slog.String("host", s.Server().Host()), slog.Int64("bytes", s.Done())}
	if s.Phase == transfer.PhaseRunning {
		attrs = append(attrs, slog.Float64("queue_seconds", t.sinceQueued().Seconds()))
	}
	t.cfg.Logger.LogAttrs(context.Background(), slog.LevelInfo, message, append(attrs, errorAttrs(s.Err)...)...) //nolint:sloglint // one of the constants above
}

// namespace returns the transfer's namespace.
func (t *transferActor) namespace() string { return namespace.Of(t.ID) }

// sinceQueued returns how long the transfer waited for its slot.
func (t *transferActor) sinceQueued() time.Duration {
	return max(0, time.Since(t.state.Queued))
}

func errorAttrs(err *errcode.Error) []slog.Attr {
	if err == nil {
		return nil
	}
	return []slog.Attr{slog.String("code", string(err.Code)), slog.String("error", err.Message)}
}

// Outcome describes how a transfer ended.
type Outcome struct {
	ID        string
	Phase     transfer.Phase
	Direction request.Direction
	// Host is the server's host name, including any non-default port.
	Host string
	// Bytes is the number of bytes stored or confirmed.
	Bytes int64
	// Took is the time from the transfer's first run until it finished, or 0 if it never ran.
	Took time.Duration
	Err  *errcode.Error
}

// OutcomeOf returns the Outcome for a terminal state. done is the number of bytes that were stored before the transfer
// finished.
func OutcomeOf(s *transfer.State, done int64) Outcome {
	end := Outcome{
		ID:        s.Spec.ID,
		Phase:     s.Phase,
		Direction: s.Spec.Direction,
		Host:      s.Server().Host(),
		Bytes:     done,
		Err:       s.Err,
	}
	if s.Phase == transfer.PhaseCompleted {
		end.Bytes = s.Done()
	}
	if !s.Started.IsZero() {
		end.Took = max(0, s.Finished.Sub(s.Started))
	}
	return end
}

// ReportEnd logs and counts an outcome that was persisted.
func (c *Config) ReportEnd(e Outcome) {
	c.Meter.Ended(e)
	level := slog.LevelInfo
	message := "transfer completed"
	switch e.Phase {
	case transfer.PhaseCanceled:
		message = "transfer canceled"
	case transfer.PhaseFailed:
		level = slog.LevelWarn
		message = "transfer failed"
	}
	if !c.Logger.Enabled(context.Background(), level) {
		return
	}
	attrs := []slog.Attr{
		slog.String("transfer", e.ID), slog.String("host", e.Host), slog.Int64("bytes", e.Bytes), slog.Float64("seconds", e.Took.Seconds()),
	}
	c.Logger.LogAttrs(context.Background(), level, message, append(attrs, errorAttrs(e.Err)...)...) //nolint:sloglint // one of the constants above
}
