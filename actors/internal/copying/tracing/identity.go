package tracing

import (
	"context"
	"crypto/rand"

	"go.opentelemetry.io/otel/trace"
)

// identityKey is the context key for the IDs to use for the next span.
type identityKey struct{}

func withIdentity(ctx context.Context, id trace.SpanContext) context.Context {
	return context.WithValue(ctx, identityKey{}, id)
}

// IDs is a span ID generator. It reuses the IDs that a transfer's previous owner recorded before being killed, and
// otherwise generates random ones. Tracer providers used with [Spans] must be configured with it.
type IDs struct{}

// NewIDs returns the trace and span IDs for a root span.
func (IDs) NewIDs(ctx context.Context) (trace.TraceID, trace.SpanID) {
	id, _ := ctx.Value(identityKey{}).(trace.SpanContext)
	traceID := id.TraceID()
	if !traceID.IsValid() {
		_, _ = rand.Read(traceID[:]) // never fails, see crypto/rand
	}
	return traceID, IDs{}.NewSpanID(ctx, traceID)
}

// NewSpanID returns the ID for a new span in an existing trace.
func (IDs) NewSpanID(ctx context.Context, _ trace.TraceID) trace.SpanID {
	id, _ := ctx.Value(identityKey{}).(trace.SpanContext)
	spanID := id.SpanID()
	if !spanID.IsValid() {
		_, _ = rand.Read(spanID[:])
	}
	return spanID
}
