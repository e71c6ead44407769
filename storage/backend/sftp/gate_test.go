package sftp_test

import (
	"io"
	"testing"

	"godwit/internal/hostgate"
)

func TestOnlyAnIdleConnectionEndsWithTheShare(t *testing.T) {
	for retain, want := range map[bool]int32{false: 2, true: 1} {
		s := newSite(t)
		gates := hostgate.New()
		ctx := gates.Context(t.Context(), hostgate.Call{Host: "server"})
		req := s.all()
		req.Length = 1000
		req.Retain = retain
		for i, between := range []int{1, 0, 1} {
			gates.SetShare("server", hostgate.Share{Connections: 1, Stated: true})
			r, err := s.client.Open(ctx, req)
			if err != nil {
				t.Fatalf("request %d: %v", i, err)
			}
			_, _ = io.Copy(io.Discard, r.Body)
			r.Body.Close()
			gates.SetShare("server", hostgate.Share{Connections: between, Stated: true})
		}
		if got := s.Accepted.Load(); got != want {
			t.Errorf("with a share that was 0 once and Retain %v, the server got %d connections, want %d", retain, got, want)
		}
		if kept := gates.UsageOf("server").InUse > 0; kept != retain {
			t.Errorf("the file keeps its place at the gate: %v, want %v", kept, retain)
		}
	}
}
