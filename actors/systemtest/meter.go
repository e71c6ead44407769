package systemtest

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"godwit/actors/transferactor"
	"godwit/transfer/request"
)

// meter counts state writes and fenced writes.
type meter struct {
	mu     sync.Mutex
	counts map[string]int
}

func (m *meter) Add(key string, n int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.counts[key] += n
}

func (m *meter) Count(key string) int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.counts[key]
}

func (m *meter) HostFailed(host string, wait time.Duration) {
	m.Add("throttled "+host, int(wait.Seconds()))
}

func (m *meter) Received(_, _ string, n int64) { m.Add("received", int(n)) }

func (m *meter) Sent(_, _ string, n int64) { m.Add("sent", int(n)) }

func (m *meter) GroupTrigger(result string) { m.Add("trigger "+result, 1) }

func (m *meter) TaskDelivery(result string) { m.Add("delivery "+result, 1) }

func (m *meter) Refetched(_ string, n int64) { m.Add("refetched", int(n)) }

func (m *meter) Takeover(string, time.Duration) { m.Add("takeover", 1) }

func (m *meter) QuotaExceeded(ns string) { m.Add("quota "+ns, 1) }

func (m *meter) Fenced() { m.Add("fenced", 1) }

func (m *meter) StateWrite(op, result string, _ time.Duration) { m.Add("write "+op+" "+result, 1) }

func (m *meter) Waited(_ string, p request.Priority, d time.Duration) {
	m.Add("waited "+string(p), int(d.Seconds()))
}

func (m *meter) Ended(e transferactor.Outcome) { m.Add("ended "+string(e.Phase), 1) }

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

func (l *errorLog) Enabled(_ context.Context, at slog.Level) bool { return at >= slog.LevelDebug }

func (l *errorLog) WithAttrs([]slog.Attr) slog.Handler { return l }

func (l *errorLog) WithGroup(string) slog.Handler { return l }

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
