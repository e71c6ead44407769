//go:build integration || race

package systemtest

import (
	"bytes"
	"encoding/hex"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"

	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"
	"google.golang.org/protobuf/proto"

	"godwit/node/api/rpctest"
	"godwit/node/config"
	"godwit/node/nodetest"
	pb "godwit/protos/godwit/v1"
	"godwit/protos/godwit/v1/godwitv1connect"
	"godwit/storage/backend/webtest"
)

// attribute returns the text of an attribute, "" if it is missing.
func attribute(s *tracepb.Span, key string) string {
	for _, a := range s.GetAttributes() {
		if a.GetKey() == key {
			return a.GetValue().GetStringValue()
		}
	}
	return ""
}

// startCollector points this process and its child processes to a collector.
func startCollector(t *testing.T) <-chan *tracepb.Span {
	t.Helper()
	spans := make(chan *tracepb.Span, 10)
	s := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var body tracepb.TracesData
		raw, err := io.ReadAll(r.Body)
		if err := errors.Join(err, proto.Unmarshal(raw, &body)); err != nil || strings.Contains(string(raw), "SECRET") {
			t.Errorf("the collector got %q, %v; want valid traces without SECRET", raw, err)
			return
		}
		for _, s := range body.ResourceSpans[0].ScopeSpans[0].Spans {
			spans <- s
		}
	}))
	t.Cleanup(s.Close)
	t.Setenv("OTEL_EXPORTER_OTLP_ENDPOINT", s.URL)
	t.Setenv("OTEL_BSP_SCHEDULE_DELAY", "100") // milliseconds
	return spans
}

// TestTraceOverATakeover checks that each owner has a span, including the killed owner.
func TestTraceOverATakeover(t *testing.T) {
	const size, trace, caller = 8 << 20, "0af7651916cd43dd8448eb211c80319c", "b7ad6b7169203331"
	exported := startCollector(t)
	origin := webtest.New(t, webtest.Options{Seed: 5, Size: size, Behavior: webtest.Behavior{StallAt: size - 1, StallTimes: webtest.Always}})
	dir := t.TempDir()
	dest := filepath.Join(t.TempDir(), "f")
	other := nodetest.StartHost(t, dir)
	req := &pb.CreateTransferRequest{Transfer: &pb.Transfer{
		Id: "t1", Source: &pb.Endpoint{Url: origin.URL("/f?token=SECRET")}, Destination: &pb.Endpoint{Url: "file://" + dest},
		Headers: []*pb.Header{{Name: "Authorization", Value: "SECRET"}},
	}}
	ctx := rpctest.WithHeader(t.Context(), "Traceparent", "00-"+trace+"-"+caller+"-01")
	if _, err := nodetest.Attached(other).CreateTransfer(ctx, req); err != nil {
		t.Fatal(err)
	}
	untilStored(t, other, 1)
	if err := other.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	<-other.Closed()
	origin.Set(func(b *webtest.Behavior) { b.StallTimes = 0 })
	if got := nodetest.FollowToEnd(t, mustAttach(t, dir)); got.GetStatus() != pb.Transfer_COMPLETED {
		t.Fatalf("after the takeover the transfer ended as %v, want COMPLETED", got)
	}
	first := <-exported
	second := <-exported
	parent := func(s *tracepb.Span) string {
		return hex.EncodeToString(s.GetTraceId()) + "-" + hex.EncodeToString(s.GetParentSpanId())
	}
	if want := trace + "-" + caller; parent(first) != want || parent(second) != want {
		t.Errorf("not in the caller's trace: %+v, %+v", first, second)
	}
	if len(first.Links) != 0 || len(second.Links) != 1 || !bytes.Equal(second.Links[0].GetSpanId(), first.GetSpanId()) {
		t.Errorf("not linked: %+v, %+v", first, second)
	}
}

// TestWebhookCarriesTheTrace checks that, if traces are exported, the trace of CreateTransfer
// reaches the receiver of the completion group's webhook.
func TestWebhookCarriesTheTrace(t *testing.T) {
	const traceparent = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"
	for name, want := range map[string]string{"on": traceparent, "off": ""} {
		t.Run(name, func(t *testing.T) {
			if want != "" {
				startCollector(t)
			}
			got := make(chan string, 1)
			receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { got <- r.Header.Get("Traceparent") }))
			defer receiver.Close()
			origin := webtest.New(t, webtest.Options{Seed: 6, Size: 1000})
			dir := t.TempDir()
			n := startNode(t, config.Config{FileRoots: []string{dir}, EgressAllow: []string{"127.0.0.0/8"}})
			groups := godwitv1connect.NewCompletionServiceClient(rpctest.Client(http.DefaultClient, "http://"+n.Addr()))
			_, err := groups.CreateCompletionGroup(t.Context(), &pb.CreateCompletionGroupRequest{
				CompletionGroup: &pb.CompletionGroup{Id: "g", Webhook: &pb.Webhook{Url: receiver.URL}},
			})
			if err != nil {
				t.Fatal(err)
			}
			req := &pb.CreateTransferRequest{Transfer: &pb.Transfer{
				Id: "t1", CompletionGroup: "g", Source: &pb.Endpoint{Url: origin.URL("/f")}, Destination: &pb.Endpoint{Url: "file://" + dir + "/f"},
			}}
			ctx := rpctest.WithHeader(t.Context(), "Traceparent", traceparent)
			if _, err := nodetest.RPC(n).CreateTransfer(ctx, req); err != nil {
				t.Fatal(err)
			}
			if _, err := groups.EnableCompletionGroup(t.Context(), &pb.EnableCompletionGroupRequest{Id: "g"}); err != nil {
				t.Fatal(err)
			}
			if sent := <-got; sent != want {
				t.Errorf("sent %q", sent)
			}
		})
	}
}
