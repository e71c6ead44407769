package telemetry

import (
	"bytes"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"godwit/internal/speedtest"
)

// collector starts a server that responds with the statuses in turn, and returns its URL and its
// requests.
func collector(t *testing.T, statuses ...int) (url string, got chan *http.Request) {
	got = make(chan *http.Request, 10)
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.WriteHeader(statuses[min(len(got), len(statuses)-1)])
		got <- r
	}))
	t.Cleanup(s.Close)
	return s.URL, got
}

// logBuffer is a buffer for the exporter, which may still write after the end of a test whose
// collector hangs.
type logBuffer struct {
	mu  sync.Mutex
	all bytes.Buffer
}

func (b *logBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.all.Write(p)
}

func (b *logBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.all.String()
}

// export makes one span and ends the provider; it returns what is logged.
func export(t *testing.T) string {
	var log logBuffer
	p := OpenTraces("n1", "1", slog.New(slog.NewTextHandler(&log, nil)))
	if tracer := p.Tracer(); tracer != nil {
		_, span := tracer.Start(t.Context(), "download")
		span.End()
	}
	p.Close()
	return log.String()
}

func TestEnvironment(t *testing.T) {
	for name, tc := range map[string]struct {
		env map[string]string
		// path is the expected path of the request, "" for none.
		path, log string
	}{
		"nothing set":       {},
		"endpoint":          {env: map[string]string{"OTEL_EXPORTER_OTLP_ENDPOINT": "URL/base/"}, path: "/base/v1/traces"},
		"traces endpoint":   {env: map[string]string{"OTEL_EXPORTER_OTLP_TRACES_ENDPOINT": "URL/mine", "OTEL_EXPORTER_OTLP_ENDPOINT": "http://unused.example"}, path: "/mine"},
		"disabled":          {env: map[string]string{"OTEL_EXPORTER_OTLP_ENDPOINT": "URL", "OTEL_SDK_DISABLED": "true"}},
		"no exporter":       {env: map[string]string{"OTEL_EXPORTER_OTLP_ENDPOINT": "URL", "OTEL_TRACES_EXPORTER": "none"}},
		"nothing sampled":   {env: map[string]string{"OTEL_EXPORTER_OTLP_ENDPOINT": "URL", "OTEL_TRACES_SAMPLER": "always_off"}},
		"grpc":              {env: map[string]string{"OTEL_EXPORTER_OTLP_ENDPOINT": "URL", "OTEL_EXPORTER_OTLP_PROTOCOL": "grpc"}, log: "usually 4318"},
		"no URL":            {env: map[string]string{"OTEL_EXPORTER_OTLP_ENDPOINT": "localhost:4318"}, log: "must be a URL"},
		"headers not a map": {env: map[string]string{"OTEL_EXPORTER_OTLP_ENDPOINT": "URL", "OTEL_EXPORTER_OTLP_HEADERS": "SECRET"}, log: "name=value"},
	} {
		t.Run(name, func(t *testing.T) {
			url, got := collector(t, http.StatusOK)
			for name, value := range tc.env {
				t.Setenv(name, strings.Replace(value, "URL", url, 1))
			}
			log := export(t)
			path := ""
			if len(got) > 0 {
				path = (<-got).URL.Path
			}
			if path != tc.path || !strings.Contains(log, tc.log) || (tc.log == "" && log != "") || strings.Contains(log, "SECRET") {
				t.Errorf("sent to %q, log %q", path, log)
			}
		})
	}
}

func TestHeadersAreSentAndNotLogged(t *testing.T) {
	url, got := collector(t, http.StatusUnauthorized)
	t.Setenv("OTEL_EXPORTER_OTLP_ENDPOINT", url+"?key=SECRET")
	t.Setenv("OTEL_EXPORTER_OTLP_HEADERS", "Api-Key=SECRET%20key, tenant = a")
	log := export(t)
	if h := (<-got).Header; h.Get("Api-Key") != "SECRET key" || h.Get("Tenant") != "a" || h.Get("Content-Type") != "application/x-protobuf" {
		t.Errorf(`the collector got the headers %v, want Api-Key "SECRET key", Tenant a and Content-Type application/x-protobuf`, h)
	}
	if !strings.Contains(log, "401 Unauthorized") || strings.Contains(log, "SECRET") {
		t.Errorf(`the log is %q, want "401 Unauthorized" in it and no SECRET`, log)
	}
}

// TestCollectorThatHangs checks that a process waits at most a second for a hanging collector.
func TestCollectorThatHangs(t *testing.T) {
	speedtest.Slow(t)
	release := make(chan struct{})
	s := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { <-release }))
	defer s.Close()
	defer close(release)
	t.Setenv("OTEL_EXPORTER_OTLP_ENDPOINT", s.URL)
	began := time.Now()
	export(t)
	if took := time.Since(began); took < flushTimeout || took > 5*flushTimeout {
		t.Errorf("took %v", took)
	}
}
