package tracing

import (
	"context"
	"slices"
	"strings"

	"go.opentelemetry.io/otel/propagation"
	"go.opentelemetry.io/otel/trace"

	"godwit/transfer/place"
)

// header is the name of the W3C Trace Context header.
const header = "traceparent"

// Normalize returns the canonical form of a traceparent header, or "" if it is invalid.
func Normalize(traceparent string) string { return format(parse(traceparent)) }

// Carry adds a traceparent to the headers of a webhook, unless the headers already have one or
// traceparent is empty.
func Carry(headers []place.Header, traceparent string) []place.Header {
	has := slices.ContainsFunc(headers, func(h place.Header) bool { return strings.EqualFold(h.Name, header) })
	if has || traceparent == "" {
		return headers
	}
	return append(slices.Clip(headers), place.Header{Name: header, Value: traceparent})
}

// Same reports whether two traceparents belong to the same trace.
func Same(a, b string) bool { return parse(a).TraceID() == parse(b).TraceID() }

func parse(traceparent string) trace.SpanContext {
	carrier := propagation.MapCarrier{header: traceparent}
	return trace.SpanContextFromContext(propagation.TraceContext{}.Extract(context.Background(), carrier))
}

func format(id trace.SpanContext) string {
	carrier := propagation.MapCarrier{}
	propagation.TraceContext{}.Inject(trace.ContextWithSpanContext(context.Background(), id), carrier)
	return carrier[header]
}
