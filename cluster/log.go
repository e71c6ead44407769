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

// logWriter converts memberlist's log lines, such as "[WARN] memberlist: …", to slog records. Lines above debug level
// are rate-limited to one per minute per remote host, or per message if the line names no host.
type logWriter struct {
	log   *slog.Logger
	often *limiter
}

// noise lists the prefixes of log lines to drop, because they are uninformative or duplicate this package's logs.
var noise = []string{
	"Stream connection", "Initiating push/pull sync", // logged for every join
	"Got ping for unexpected node",                     // the address belonged to an earlier instance
	"ignoring alive message", "Failed push/pull merge", // already logged by gossip.check
	"Using dynamic bind port",
}

// logLevels maps memberlist's levels to slog levels. Its errors are logged as warnings, because they report external
// problems, such as a node with a different key, rather than bugs.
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

// gate lets log records through until shut is called. It is needed because memberlist's goroutines and timers keep
// logging for seconds after shutdown.
type gate struct {
	mu     sync.RWMutex
	isShut bool
}

// shut discards all future log records, and waits for those that are being written.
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

// Maximum number of keys in a limiter, and the minimum interval between events per key.
const (
	maxLogKeys = 256
	logEvery   = time.Minute
)

// limiter allows one event per minute for each key.
type limiter struct {
	mu   sync.Mutex
	last map[string]time.Time
}

// allow reports whether an event is within the rate limit. To bound memory, it rejects new keys if there were too many
// in the last minute.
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
