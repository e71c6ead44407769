package telemetry

import (
	"cmp"
	"errors"
	"net/url"
	"os"
	"strconv"
	"strings"
	"time"
)

// traceSettings are the exporter settings from OpenTelemetry's environment variables. The SDK itself
// reads the variables for the sampling rate, the resource attributes, and the sizes of the queue
// and of batches.
type traceSettings struct {
	endpoint string
	headers  map[string]string
	// timeout is how long one request may take.
	timeout time.Duration
}

// fromEnvironment reads the exporter settings. The endpoint is empty if tracing is disabled.
func fromEnvironment() (traceSettings, error) {
	var s traceSettings
	disabled := strings.EqualFold(os.Getenv("OTEL_SDK_DISABLED"), "true") || os.Getenv("OTEL_TRACES_EXPORTER") == "none"
	endpoint := os.Getenv("OTEL_EXPORTER_OTLP_TRACES_ENDPOINT")
	if base := os.Getenv("OTEL_EXPORTER_OTLP_ENDPOINT"); endpoint == "" && base != "" {
		endpoint = strings.TrimSuffix(base, "/") + "/v1/traces"
	}
	if disabled || endpoint == "" {
		return s, nil
	}
	if u, err := url.Parse(endpoint); err != nil || (u.Scheme != "http" && u.Scheme != "https") || u.Host == "" {
		return s, errors.New("OTEL_EXPORTER_OTLP_ENDPOINT must be a URL such as http://localhost:4318")
	}
	if forTraces("PROTOCOL") == "grpc" {
		return s, errors.New("OTEL_EXPORTER_OTLP_PROTOCOL=grpc is not supported: use http/protobuf and the collector's HTTP port (usually 4318)")
	}
	headers, err := parseHeaders(forTraces("HEADERS"))
	if err != nil {
		return s, err
	}
	milliseconds, err := strconv.Atoi(cmp.Or(forTraces("TIMEOUT"), "10000"))
	if err != nil || milliseconds <= 0 {
		return s, errors.New("OTEL_EXPORTER_OTLP_TIMEOUT must be a number of milliseconds")
	}
	return traceSettings{endpoint, headers, time.Duration(milliseconds) * time.Millisecond}, nil
}

// forTraces returns an OTLP exporter variable, preferring its trace-specific variant.
func forTraces(name string) string {
	return cmp.Or(os.Getenv("OTEL_EXPORTER_OTLP_TRACES_"+name), os.Getenv("OTEL_EXPORTER_OTLP_"+name))
}

// parseHeaders parses a list such as "api-key=s%20ecret,tenant=a". Its errors never contain a
// value.
func parseHeaders(list string) (map[string]string, error) {
	headers := make(map[string]string)
	for pair := range strings.SplitSeq(list, ",") {
		if strings.TrimSpace(pair) == "" {
			continue
		}
		name, value, found := strings.Cut(pair, "=")
		value, err := url.PathUnescape(strings.TrimSpace(value))
		if name = strings.TrimSpace(name); !found || name == "" || err != nil {
			return nil, errors.New("OTEL_EXPORTER_OTLP_HEADERS must be a list such as name=value,other=value (escape spaces as %20)")
		}
		headers[name] = value
	}
	return headers, nil
}
