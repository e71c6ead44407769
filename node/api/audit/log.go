// Package audit implements the audit log. It writes one JSON line for each request that modifies state,
// reads content or is denied, and for each sync run that deletes files. Entries never contain tokens,
// headers or URL query strings.
package audit

import (
	"context"
	"encoding/json"
	"log/slog"
	"net/http"
	"os"
	"sync"
	"time"
)

// Stdout is the path that stands for standard output.
const Stdout = "-"

// fileMode makes the log group-readable for log shippers.
const fileMode = 0o640

// Log is an audit log. It is safe for concurrent use. A nil Log writes nothing.
type Log struct {
	path, node string
	logger     *slog.Logger

	mu   sync.Mutex
	file *os.File
	// failing is set while lines cannot be written, so that the failure is logged once.
	failing bool
}

// Open opens a log for appending. It returns nil for an empty path. Each line includes the node name. Write failures
// are reported to logger.
func Open(path, node string, logger *slog.Logger) (*Log, error) {
	if path == "" {
		return nil, nil
	}
	l := &Log{path: path, node: node, logger: logger}
	if path == Stdout {
		l.file = os.Stdout
	}
	if err := l.Reopen(); err != nil {
		return nil, err
	}
	return l, nil
}

// Reopen opens the path again, after the file was rotated. After an error the old file stays in use.
func (l *Log) Reopen() error {
	if l == nil || l.path == Stdout {
		return nil
	}
	file, err := os.OpenFile(l.path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, fileMode)
	if err != nil {
		return err
	}
	return l.swap(file)
}

// Close closes the file.
func (l *Log) Close() error {
	if l == nil || l.path == Stdout {
		return nil
	}
	return l.swap(nil)
}

func (l *Log) swap(file *os.File) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	old := l.file
	l.file = file
	if old == nil {
		return nil
	}
	return old.Close()
}

// Handler attaches an [Event] to each request and logs it when the request finishes.
func (l *Log) Handler(next http.Handler) http.Handler {
	if l == nil {
		return next
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		e := &Event{line: line{
			Time:   time.Now().UTC(),
			Node:   l.node,
			From:   r.RemoteAddr,
			Action: shorten(r.URL.Path),
			Result: "ok",
		}}
		defer func() { // also runs if the handler aborts the connection with a panic
			if line := e.finish(); line.Kind != "" {
				l.write(r.Context(), line)
			}
		}()
		next.ServeHTTP(w, r.WithContext(context.WithValue(r.Context(), eventKey{}, e)))
	})
}

func (l *Log) write(ctx context.Context, line line) {
	text, err := json.Marshal(line)
	l.mu.Lock()
	defer l.mu.Unlock()
	if err == nil {
		if l.failing {
			text = append([]byte("\n"), text...) // the last line may be incomplete
		}
		_, err = l.file.Write(append(text, '\n'))
	}
	if err != nil && !l.failing {
		l.logger.ErrorContext(ctx, "failed to write audit log, dropping entries", slog.Any("error", err))
	}
	l.failing = err != nil
}
