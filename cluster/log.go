package cluster

import (
	"context"
	"log/slog"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"
	"time"
)

// logWriter turns memberlist's lines, "[WARN] memberlist: …", into log records. Debug lines are not
// limited. Other lines are limited to one per minute for each offending host, or for each text if
// the line names no host.
type logWriter struct {
	log   *slog.Logger
	often *limiter
}

// noise has the prefixes of lines that are uninformative or that this package logs better.
var noise = []string{
	"Stream connection", "Initiating push/pull sync", // every join
	"Got ping for unexpected node",                     // another instance had this address before
	"ignoring alive message", "Failed push/pull merge", // said by gossip.check
	"Using dynamic bind port",
}

// logLevels maps memberlist's levels to slog levels. Its errors are external problems, such as a
// foreign node with a different key, and not defects.
var logLevels = map[string]slog.Level{
	"[DEBUG] ": slog.LevelDebug,
	"[INFO] ":  slog.LevelInfo,
	"[WARN] ":  slog.LevelWarn,
	"[ERR] ":   slog.LevelWarn,
	"[ERROR] ": slog.LevelWarn,
}

// Write logs one line and never fails.
func (w *logWriter) Write(line []byte) (int, error) {
	text := strings.TrimSpace(string(line))
	level := slog.LevelWarn
	for prefix, l := range logLevels {
		if rest, ok := strings.CutPrefix(text, prefix); ok {
			text = rest
			level = l
		}
	}
	text = strings.TrimPrefix(text, "memberlist: ")
	ctx := context.Background()
	if isNoise(text) || !w.log.Enabled(ctx, level) || (level > slog.LevelDebug && !w.often.allow(logKey(text))) {
		return len(line), nil
	}
	w.log.LogAttrs(ctx, level, "gossip", slog.String("detail", text))
	return len(line), nil
}

func isNoise(text string) bool {
	return slices.ContainsFunc(noise, func(prefix string) bool { return strings.HasPrefix(text, prefix) })
}

// logKey returns the host from a line that ends with "from=host:port", or else the whole line. The
// port is omitted because it differs for each connection.
func logKey(text string) string {
	_, addr, ok := strings.Cut(text, "from=")
	if !ok {
		return text
	}
	if host, _, err := net.SplitHostPort(addr); err == nil {
		return host
	}
	return addr
}

// gate passes log records until it is shut. Memberlist's goroutines and timers keep logging for
// seconds after its shutdown.
type gate struct {
	mu     sync.RWMutex
	isShut bool
}

// shut blocks further records and waits for the records in progress.
func (g *gate) shut() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.isShut = true
}

type gatedHandler struct {
	slog.Handler
	gate *gate
}

// Handle implements slog.Handler.
func (h gatedHandler) Handle(ctx context.Context, r slog.Record) error {
	h.gate.mu.RLock()
	defer h.gate.mu.RUnlock()
	if h.gate.isShut {
		return nil
	}
	return h.Handler.Handle(ctx, r)
}

// WithAttrs implements slog.Handler.
func (h gatedHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return gatedHandler{h.Handler.WithAttrs(attrs), h.gate}
}

// WithGroup implements slog.Handler.
func (h gatedHandler) WithGroup(name string) slog.Handler {
	return gatedHandler{h.Handler.WithGroup(name), h.gate}
}

// Bounds of a limiter.
const (
	maxLogKeys = 256
	logEvery   = time.Minute
)

// limiter allows one event per minute for each key.
type limiter struct {
	mu   sync.Mutex
	last map[string]time.Time
}

// allow reports whether the event may pass. With too many keys in one minute, it rejects new keys
// rather than grow.
func (l *limiter) allow(key string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := time.Now()
	if last, ok := l.last[key]; ok && now.Sub(last) < logEvery {
		return false
	}
	if len(l.last) >= maxLogKeys {
		maps.DeleteFunc(l.last, func(_ string, last time.Time) bool { return now.Sub(last) >= logEvery })
		if len(l.last) >= maxLogKeys {
			return false
		}
	}
	if l.last == nil {
		l.last = make(map[string]time.Time)
	}
	l.last[key] = now
	return true
}
