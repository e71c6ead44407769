package tracing

import (
	"testing"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	sdk "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/sdk/trace/tracetest"

	"godwit/actors/record"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// world holds the record of a transfer, and its exported spans.
type world struct {
	rec   *record.Transfer
	state transfer.State
	spans Spans
	out   *tracetest.InMemoryExporter
}

func newWorld(t *testing.T, caller string) *world {
	out := tracetest.NewInMemoryExporter()
	provider := sdk.NewTracerProvider(sdk.WithSyncer(out), sdk.WithIDGenerator(IDs{}))
	t.Cleanup(func() { _ = provider.Shutdown(t.Context()) })
	w := &world{rec: record.NewTransfer("a"), out: out, spans: Spans{Tracer: provider.Tracer("test"), Node: "n1"}}
	w.rec.Envelope.Owner = &recordpb.Owner{Node: "n1"}
	w.state = transfer.State{Phase: transfer.PhaseQueued, Spec: request.Spec{
		ID: "a", Direction: request.Download, Source: place.EndAt("https://user:SECRET@origin.example:8443/f?SECRET"), Traceparent: caller,
	}}
	return w
}

// become changes the phase and records the change.
func (w *world) become(phase transfer.Phase, err *errcode.Error) {
	before := w.state
	w.state.Phase = phase
	w.state.Err = err
	w.spans.Follow(w.rec, &before, &w.state)
	w.spans.Recorded()
}

// attributes returns the attributes of a span, except the transfer's constant attributes.
func attributes(s *tracetest.SpanStub) map[attribute.Key]string {
	out := make(map[attribute.Key]string)
	for _, a := range s.Attributes {
		out[a.Key] = a.Value.String()
	}
	return out
}

func TestSpanOfATransferThatFails(t *testing.T) {
	w := newWorld(t, "")
	gone := &errcode.Error{Code: errcode.Connect, Message: "no answer"}
	w.become(transfer.PhaseRunning, nil)
	w.state.History = []transfer.Attempt{{Time: time.Now(), Err: gone}}
	w.become(transfer.PhaseQueued, gone)
	w.become(transfer.PhaseRunning, nil)
	w.become(transfer.PhaseFailed, gone)
	spans := w.out.GetSpans()
	if len(spans) != 1 {
		t.Fatalf("%d spans", len(spans))
	}
	s := &spans[0]
	if s.Status.Code != codes.Error || s.Status.Description != "no answer" || len(s.Events) != 1 || s.Parent.IsValid() {
		t.Errorf(`span of the failed transfer = %+v, want the error status "no answer", one event and no parent`, s)
	}
	want := map[attribute.Key]string{
		"godwit.transfer.id": "a", "godwit.node": "n1", "godwit.transfer.status": "FAILED", "godwit.transfer.bytes": "0",
		"error.type": string(errcode.Connect), "server.address": "origin.example", "server.port": "8443",
	}
	got := attributes(s)
	for key, value := range want {
		if got[key] != value {
			t.Errorf("%s is %q, not %q", key, got[key], value)
		}
	}
	if len(got) != len(want) {
		t.Errorf("attributes of the span = %v, want only %v", got, want)
	}
}

// TestSpansAreLinked checks that spans are linked across a pause, a release, and the death of an
// owner.
func TestSpansAreLinked(t *testing.T) {
	for name, tc := range map[string]struct {
		change func(w *world)
		status codes.Code
	}{
		"pause": {func(w *world) {
			w.become(transfer.PhasePaused, nil)
			w.become(transfer.PhaseQueued, nil)
		}, codes.Unset},
		"release": {func(w *world) {
			w.become(transfer.PhaseQueued, nil)
			w.spans.Released(w.rec, &w.state)
			w.rec.Envelope.Owner.Released = true
			w.spans.Node = "n2"
			w.spans.TakeOver(w.rec, &w.state, false)
		}, codes.Unset},
		"death": {func(w *world) {
			w.spans.Node = "n2"
			w.spans.TakeOver(w.rec, &w.state, false)
			w.become(transfer.PhaseQueued, nil)
		}, codes.Error},
		"death, then held": {func(w *world) {
			w.spans.TakeOver(w.rec, &w.state, true)
			w.become(transfer.PhasePaused, nil)
		}, codes.Error},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, "")
			w.become(transfer.PhaseRunning, nil)
			tc.change(w)
			w.become(transfer.PhaseRunning, nil)
			w.become(transfer.PhaseCompleted, nil)
			spans := w.out.GetSpans()
			if len(spans) != 2 {
				t.Fatalf("%d spans", len(spans))
			}
			first := spans[0]
			second := spans[1]
			if first.SpanContext.TraceID() != second.SpanContext.TraceID() || first.Status.Code != tc.status || second.Status.Code != codes.Unset {
				t.Errorf("the spans are\n%+v\n%+v\nwant one trace, with the statuses %v and Unset", first, second, tc.status)
			}
			if len(second.Links) != 1 || second.Links[0].SpanContext.SpanID() != first.SpanContext.SpanID() {
				t.Errorf("links: %v", second.Links)
			}
		})
	}
}

func TestTraceOfTheCaller(t *testing.T) {
	const caller = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-"
	for flags, want := range map[string]int{"01": 1, "00": 0} {
		w := newWorld(t, caller+flags)
		w.become(transfer.PhaseRunning, nil)
		w.become(transfer.PhaseCompleted, nil)
		spans := w.out.GetSpans()
		if len(spans) != want {
			t.Errorf("flags %s: %d spans", flags, len(spans))
		}
		for _, s := range spans {
			if s.Parent.SpanID().String() != "b7ad6b7169203331" || s.SpanContext.TraceID() != s.Parent.TraceID() {
				t.Errorf("span = %+v, want a child of the caller's span b7ad6b7169203331 in the same trace", s)
			}
		}
	}
}

func TestNothingWithoutTracer(t *testing.T) {
	w := newWorld(t, "")
	w.spans.Tracer = nil
	w.become(transfer.PhaseRunning, nil)
	w.spans.TakeOver(w.rec, &w.state, false)
	w.spans.Released(w.rec, &w.state)
	if w.rec.Body.Span != nil {
		t.Errorf("without a tracer the record has the span %v, want none", w.rec.Body.Span)
	}
}

func TestTraceparent(t *testing.T) {
	const valid = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"
	for in, want := range map[string]string{
		valid: valid, "": "", "x\r\ny": "", "00-00000000000000000000000000000000-b7ad6b7169203331-01": "", valid + "-more": "",
	} {
		if got := Normalize(in); got != want {
			t.Errorf("%q becomes %q", in, got)
		}
	}
	own := []place.Header{{Name: "Traceparent", Value: "own"}}
	if got := Carry(own, valid); len(got) != 1 {
		t.Errorf("Carry(a Traceparent header, valid) = %v, want no second header", got)
	}
	if got := Carry(nil, valid); len(got) != 1 || got[0].Value != valid {
		t.Errorf("Carry(nil, valid) = %v, want one header with %q", got, valid)
	}
	if got := Carry(nil, ""); got != nil {
		t.Errorf(`Carry(nil, "") = %v, want nil`, got)
	}
}
