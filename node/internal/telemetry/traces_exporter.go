package telemetry

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/url"
	"slices"
	"time"

	"go.opentelemetry.io/otel/exporters/otlp/otlptrace"
	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"
	"google.golang.org/protobuf/proto"

	"godwit/transfer/backoff"
)

// exporter sends spans to a collector. It logs only the first of consecutive failures.
type exporter struct {
	traceSettings
	client  *http.Client
	logger  *slog.Logger
	failing bool
	// closing is closed to stop retrying failed requests. ctx is canceled after the last request.
	closing chan struct{}
	ctx     context.Context //nolint:containedctx // for requests that the SDK starts
}

var _ otlptrace.Client = (*exporter)(nil)

// retryableStatuses are the statuses after which the same request may succeed later.
var retryableStatuses = []int{http.StatusTooManyRequests, http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout}

// UploadTraces sends a batch, and retries until the SDK's context is done.
func (e *exporter) UploadTraces(ctx context.Context, spans []*tracepb.ResourceSpans) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(e.ctx, cancel)()
	body, err := proto.Marshal(&tracepb.TracesData{ResourceSpans: spans})
	if err != nil {
		return fmt.Errorf("encode spans: %w", err)
	}
	for attempt := 1; ; attempt++ {
		retry, err := e.send(ctx, body)
		e.report(ctx, err)
		if err == nil || !retry {
			return nil // the error was logged
		}
		select {
		case <-time.After(backoff.Delay(time.Second, backoff.NoLimit, attempt)):
		case <-ctx.Done():
			return nil
		case <-e.closing:
			return nil
		}
	}
}

// send makes one request, and reports whether a retry may succeed.
func (e *exporter) send(ctx context.Context, body []byte) (retry bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, e.timeout)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, e.endpoint, bytes.NewReader(body))
	if err != nil {
		return false, err
	}
	for name, value := range e.headers {
		r.Header.Set(name, value)
	}
	r.Header.Set("Content-Type", "application/x-protobuf")
	answer, err := e.client.Do(r)
	if err != nil {
		if withURL, ok := errors.AsType[*url.Error](err); ok {
			err = withURL.Err // the URL may contain an API key
		}
		return true, err
	}
	defer answer.Body.Close()
	_, _ = io.Copy(io.Discard, io.LimitReader(answer.Body, 64<<10)) // so that the connection can be reused
	if answer.StatusCode/100 != 2 {
		return slices.Contains(retryableStatuses, answer.StatusCode), fmt.Errorf("collector responded with %s", answer.Status)
	}
	return false, nil
}

func (e *exporter) report(ctx context.Context, err error) {
	if err != nil && !e.failing {
		e.logger.WarnContext(ctx, "failed to export traces: check that OTEL_EXPORTER_OTLP_ENDPOINT is the collector's OTLP/HTTP address", slog.Any("error", err))
	}
	e.failing = err != nil
}

// Start implements [otlptrace.Client]. There is nothing to start.
func (*exporter) Start(context.Context) error { return nil }

// Stop does nothing: the SDK waits for the requests.
func (*exporter) Stop(context.Context) error { return nil }
