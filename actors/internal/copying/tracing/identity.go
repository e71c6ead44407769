package tracing

import (
	"context"
	"crypto/rand"

	"go.opentelemetry.io/otel/trace"
)

// identityKey is the context key for the ids of the next span.
type identityKey struct{}

func withIdentity(ctx context.Context, id trace.SpanContext) context.Context {
	return context.WithValue(ctx, identityKey{}, id)
}

// IDs generates the ids of spans. It reuses the ids that an owner recorded before it was killed,
// and otherwise returns random ids. A tracer provider for [Spans] must use it.
type IDs struct{}

// NewIDs returns the ids of a span without a parent.
func (IDs) NewIDs(ctx context.Context) (trace.TraceID, trace.SpanID) {
	id, _ := ctx.Value(identityKey{}).(trace.SpanContext)
	traceID := id.TraceID()
	if !traceID.IsValid() {
		_, _ = rand.Read(traceID[:]) // never fails, see crypto/rand
	}
	return traceID, IDs{}.NewSpanID(ctx, traceID)
}

// NewSpanID returns the id of a span in a trace.
func (IDs) NewSpanID(ctx context.Context, _ trace.TraceID) trace.SpanID {
	id, _ := ctx.Value(identityKey{}).(trace.SpanContext)
	spanID := id.SpanID()
	if !spanID.IsValid() {
		_, _ = rand.Read(spanID[:])
	}
	return spanID
}
