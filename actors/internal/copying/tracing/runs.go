package tracing

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/trace"

	"godwit/syncs"
	"godwit/syncs/plan"
	"godwit/transfer/chars"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
)

// Runs creates the spans for a sync's runs. Each run is one trace. The span's IDs and start time are derived from the
// sync's record, so the node that finishes a run can export the whole span even if the run started on another node.
// Runs does nothing if Tracer is nil.
type Runs struct {
	Tracer trace.Tracer
	// Node is the name of this node.
	Node string
	// Sync is the qualified name of the sync, and Created is when it was created.
	Sync    string
	Created time.Time
}

// Traceparent returns the parent for the spans of a run's transfers, or "".
func (r *Runs) Traceparent(run *syncs.Run) string {
	if r.Tracer == nil {
		return ""
	}
	// This span only supplies the sampling decision. It is never ended, so it is not exported.
	_, span := r.start(context.Background(), "sync", run.Number, run.Started)
	return format(span.SpanContext())
}

// End exports the span of a finished run. cause may be nil. If the run's deletions needed approval, End is called again
// after they finish and exports a child span for them.
func (r *Runs) End(run *syncs.Run, cause *errcode.Error) {
	if r.Tracer == nil {
		return
	}
	ctx, span := r.start(context.Background(), "sync", run.Number, run.Started)
	if !run.Approved.IsZero() {
		_, span = r.start(ctx, "approved deletions", run.Number, run.Approved)
	}
	ns, name := namespace.Split(r.Sync)
	span.SetAttributes(
		attribute.String("godwit.node", r.Node),
		attribute.String("godwit.namespace", ns),
		attribute.String("godwit.sync.name", name),
		attribute.Int64("godwit.sync.run", run.Number),
		attribute.String("godwit.sync.status", string(run.Status)),
	)
	for outcome := plan.New; outcome <= plan.Failed; outcome++ {
		span.SetAttributes(attribute.Int64("godwit.sync.files."+outcome.String(), run.Counts.Done[outcome].Files))
	}
	message := run.Reason
	if cause != nil {
		span.SetAttributes(errorType(cause))
		message = cmp.Or(cause.Message, message)
	}
	if run.Status == syncs.StatusFailed || run.Status == syncs.StatusIncomplete {
		span.SetStatus(codes.Error, chars.EscapeInvalid(message))
	}
	span.End(trace.WithTimestamp(run.Finished))
}

func (r *Runs) start(ctx context.Context, name string, run int64, at time.Time) (context.Context, trace.Span) {
	sum := sha256.Sum256(fmt.Appendln(nil, r.Sync, r.Created.UnixNano(), run, name))
	id := trace.NewSpanContext(trace.SpanContextConfig{
		TraceID: trace.TraceID(sum[:16]),
		SpanID:  trace.SpanID(sum[16:24]),
	})
	return r.Tracer.Start(withIdentity(ctx, id), name, trace.WithTimestamp(at))
}
