// Package tracing creates OpenTelemetry spans for transfers. A span starts when a node starts or takes over a
// transfer, and ends when the transfer finishes, pauses or moves to another node.
//
// All spans of a transfer belong to one trace (the creator's, if any), and each links to the previous one. The open
// span is saved in the transfer's record, so that the next owner can export it if the node is killed.
//
// Each sync run has one span, which is the parent of its transfers' spans; see [Runs].
package tracing

import (
	"context"
	"net"
	"strconv"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/trace"

	"godwit/actors/record"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/transfer"
	"godwit/transfer/chars"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// Spans manages the spans of one transfer. Without a Tracer it does nothing.
type Spans struct {
	Tracer trace.Tracer
	// Node is the name of this node.
	Node string
	// export exports a finished span. It is called once the span's end is persisted.
	export func()
}

// TakeOver is called when this node takes over a transfer that has an open trace span. It ends that span, marking it as
// interrupted unless the previous owner released the transfer cleanly. It then starts a new span, unless held indicates
// that the transfer will not resume yet.
func (s *Spans) TakeOver(rec *record.Transfer, state *transfer.State, held bool) {
	last := rec.Body.GetSpan()
	if s.Tracer == nil || last.GetStart() == nil {
		return
	}
	if owner := rec.Envelope.GetOwner(); !owner.GetReleased() {
		span := s.start(last, state, owner.GetNode())
		span.SetAttributes(attribute.Int64("godwit.transfer.bytes", state.Done()))
		span.SetStatus(codes.Error, "interrupted")
		span.End(trace.WithTimestamp(state.Updated))
	}
	closeSpan(rec)
	if !held {
		s.begin(rec, state)
	}
}

// Follow starts and ends spans as the transfer's status changes. It reports whether a span was started, in which case
// the record must be written so that the next owner can find the span.
func (s *Spans) Follow(rec *record.Transfer, before, now *transfer.State) (began bool) {
	if s.Tracer == nil || now.Phase.Status() == before.Phase.Status() {
		return false
	}
	last := rec.Body.GetSpan()
	open := last.GetStart() != nil
	switch now.Phase.Status() {
	case string(transfer.PhaseRunning):
		if !open {
			s.begin(rec, now)
			return true
		}
	case string(transfer.PhaseQueued): // the transfer either continues here or is released
	default:
		if open {
			end := time.Now()
			state := *now
			done := max(before.Done(), now.Done())
			s.export = func() { s.end(last, &state, done, end) }
			closeSpan(rec)
		}
	}
	return false
}

// Recorded exports the finished span, if any, after its end has been persisted.
func (s *Spans) Recorded() {
	if s.export != nil {
		s.export()
		s.export = nil
	}
}

// Released exports the open span of a transfer that is handed off to another node.
func (s *Spans) Released(rec *record.Transfer, state *transfer.State) {
	if s.Tracer != nil && rec != nil && rec.Body.GetSpan().GetStart() != nil {
		s.end(rec.Body.GetSpan(), state, state.Done(), time.Now())
	}
}

func (s *Spans) begin(rec *record.Transfer, state *transfer.State) {
	previous := rec.Body.GetSpan().GetTraceparent()
	traceID := parse(state.Spec.Traceparent).TraceID()
	if !traceID.IsValid() {
		traceID = parse(previous).TraceID()
	}
	ctx := withIdentity(context.Background(), trace.NewSpanContext(trace.SpanContextConfig{TraceID: traceID}))
	traceID, spanID := IDs{}.NewIDs(ctx)
	id := trace.NewSpanContext(trace.SpanContextConfig{
		TraceID:    traceID,
		SpanID:     spanID,
		TraceFlags: trace.FlagsSampled,
	})
	rec.Body.Span = &recordpb.Span{Traceparent: format(id), Previous: previous, Start: record.Timestamp(time.Now())}
}

// closeSpan marks the record as having no open span.
func closeSpan(rec *record.Transfer) {
	last := rec.Body.GetSpan()
	rec.Body.Span = &recordpb.Span{Traceparent: last.GetTraceparent(), Previous: last.GetPrevious()}
}

// start recreates a span from the data in a transfer's record.
func (s *Spans) start(recorded *recordpb.Span, state *transfer.State, node string) trace.Span {
	ctx := trace.ContextWithRemoteSpanContext(context.Background(), parse(state.Spec.Traceparent))
	start := recorded.GetStart().AsTime()
	options := []trace.SpanStartOption{trace.WithTimestamp(start), trace.WithAttributes(
		attribute.String("godwit.transfer.id", state.Spec.ID), attribute.String("godwit.node", node),
	), trace.WithAttributes(server(state)...)}
	if link := parse(recorded.GetPrevious()); link.IsValid() {
		options = append(options, trace.WithLinks(trace.Link{SpanContext: link}))
	}
	name := "download"
	if state.Spec.Direction == request.Upload {
		name = "upload"
	}
	_, span := s.Tracer.Start(withIdentity(ctx, parse(recorded.GetTraceparent())), name, options...)
	for _, a := range state.History {
		if a.Err != nil && !a.Time.Before(start) {
			span.AddEvent("request failed", trace.WithTimestamp(a.Time), trace.WithAttributes(errorType(a.Err)))
		}
	}
	return span
}

// end exports a span that was started on this node. done is the number of bytes that have reached the destination.
func (s *Spans) end(recorded *recordpb.Span, state *transfer.State, done int64, at time.Time) {
	span := s.start(recorded, state, s.Node)
	span.SetAttributes(attribute.String("godwit.transfer.status", state.Phase.Status()), attribute.Int64("godwit.transfer.bytes", done))
	if state.Err != nil {
		span.SetAttributes(errorType(state.Err))
	}
	if state.Phase == transfer.PhaseFailed && state.Err != nil {
		span.SetStatus(codes.Error, chars.EscapeInvalid(state.Err.Message))
	}
	span.End(trace.WithTimestamp(at))
}

func errorType(err *errcode.Error) attribute.KeyValue {
	return attribute.String("error.type", string(err.Code))
}

// server returns the attributes that describe the server, without secrets.
func server(state *transfer.State) []attribute.KeyValue {
	address := state.Server().Host()
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return []attribute.KeyValue{attribute.String("server.address", address)}
	}
	number, _ := strconv.Atoi(port) // the URL was already validated
	return []attribute.KeyValue{attribute.String("server.address", host), attribute.Int("server.port", number)}
}
