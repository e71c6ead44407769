package telemetry

import (
	"context"
	"log/slog"
	"net/http"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace"
	"go.opentelemetry.io/otel/sdk/resource"
	sdk "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/trace"

	"godwit/actors"
)

// flushTimeout is how long an exiting process waits for the collector.
const flushTimeout = time.Second

// Traces collects spans and exports them in the background. If the collector is slow or unavailable, spans are dropped
// and no caller is blocked. A nil *Traces disables tracing.
type Traces struct {
	sdk      *sdk.TracerProvider
	exporter *exporter
	version  string
	stop     context.CancelFunc
}

// OpenTraces starts trace export. It returns nil if the environment configures no collector or an invalid one; the
// latter is logged.
func OpenTraces(node, version string, logger *slog.Logger) *Traces {
	settings, err := fromEnvironment()
	if err != nil {
		logger.Warn("trace export is disabled", slog.Any("error", err))
	}
	if err != nil || settings.endpoint == "" {
		return nil
	}
	ctx, stop := context.WithCancel(context.Background())
	described, err := resource.New(ctx, resource.WithTelemetrySDK(), resource.WithAttributes(
		attribute.String("service.name", "godwit"), attribute.String("service.version", version), attribute.String("service.instance.id", node),
	), resource.WithFromEnv())
	if err != nil {
		logger.Warn("ignoring invalid entries in OTEL_RESOURCE_ATTRIBUTES", slog.Any("error", err))
	}
	client := &http.Client{
		Transport: http.DefaultTransport.(*http.Transport).Clone(),
		// Do not follow redirects, because the headers are meant for this collector only.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	e := &exporter{traceSettings: settings, client: client, logger: logger, closing: make(chan struct{}), ctx: ctx}
	provider := sdk.NewTracerProvider(sdk.WithBatcher(otlptrace.NewUnstarted(e)), sdk.WithResource(described), sdk.WithIDGenerator(actors.SpanIDs{}))
	return &Traces{sdk: provider, exporter: e, version: version, stop: stop}
}

// Tracer returns the tracer, or nil if tracing is disabled.
func (p *Traces) Tracer() trace.Tracer {
	if p == nil {
		return nil
	}
	return p.sdk.Tracer("godwit", trace.WithInstrumentationVersion(p.version))
}

// Close exports the remaining spans, waiting at most a second.
func (p *Traces) Close() {
	if p == nil {
		return
	}
	close(p.exporter.closing)
	ctx, cancel := context.WithTimeout(context.Background(), flushTimeout)
	defer cancel()
	_ = p.sdk.Shutdown(ctx) // errors are logged by the exporter
	p.stop()
	p.exporter.client.CloseIdleConnections()
}
