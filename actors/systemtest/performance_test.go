package systemtest

import (
	"strings"
	"testing"
	"time"

	"godwit/actors"
	"godwit/actors/actorstest"
	"godwit/storage/backend"
	"godwit/storage/storagetest"
	"godwit/transfer/link"
	"godwit/transfer/outgoing"
	"godwit/transfer/request"
)

// explained checks that the explanation of a running transfer contains the words.
func (b *Bubble) explained(sys *actors.System, id string, words ...string) {
	b.Helper()
	_, reasons, err := sys.Explain(b.Context(), id)
	if err != nil {
		b.Fatal(err)
	}
	for _, want := range words {
		if !strings.Contains(strings.Join(reasons, "\n"), want) {
			b.Errorf("explained by %q, want %q", reasons, want)
		}
	}
}

// TestWhatLimitsADownload slows down each stage that the bytes pass through, in turn.
func TestWhatLimitsADownload(t *testing.T) {
	t.Parallel()
	slow := func(int, backend.Request) actorstest.Answer { return actorstest.Answer{Rate: 8 << 10} }
	for name, tc := range map[string]struct {
		prepare func(b *Bubble)
		change  func(*request.Spec)
		want    []string
	}{
		"server": {
			func(b *Bubble) { b.Source.Script = slow }, nil,
			[]string{" KiB/s over 16 connections, about ", " left", "limited by the server origin.example or the network path to it"},
		},
		"connections to the host": {
			func(b *Bubble) {
				b.Source.Script = slow
				b.Config = func(c *actors.Config) { c.HostRules = actorstest.HostConnections(2) }
			}, nil,
			[]string{" KiB/s over 2 connections", "limited by the number of connections to origin.example"},
		},
		"own connections": {
			func(b *Bubble) { b.Source.Script = slow }, func(s *request.Spec) { s.Connections = 3 },
			[]string{" KiB/s over 3 connections", "more connections may help"},
		},
		"own rate": {
			func(*Bubble) {}, func(s *request.Spec) { s.RateLimit = 32 << 10 },
			[]string{" KiB/s over 1 connection,", "limited by the transfer's rate limit of 32 KiB/s"},
		},
		"link": {
			func(b *Bubble) { b.withLink(link.Link{}, "00:00,64K") }, nil,
			[]string{" KiB/s over 1 connection,", "limited by network link lte"},
		},
		"store": {
			func(b *Bubble) {
				b.Hook = func(c storagetest.Call) storagetest.Fault {
					if c.Op == storagetest.OpCommit {
						return storagetest.Fault{Delay: time.Second}
					}
					return storagetest.Fault{}
				}
			}, nil,
			[]string{"limited by the destination storage"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			InBubble(t, 512, func(b *Bubble) {
				tc.prepare(b)
				sys := b.Node()
				b.Create(sys, b.Spec("a", func(s *request.Spec) {
					if tc.change != nil {
						tc.change(s)
					}
				}), true)
				Settle(20 * time.Second)
				b.explained(sys, "a", tc.want...)
			})
		})
	}
}

// TestWhatLimitsAnUpload does the same in the other direction.
func TestWhatLimitsAnUpload(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		far  int64
		own  int64
		want string
	}{
		"server":   {far: Chunk, want: "limited by the server"},
		"own rate": {own: Chunk, want: "limited by the transfer's rate limit"},
	} {
		t.Run(name, func(t *testing.T) {
			InUpload(t, outgoing.ProtocolTus, 64, func(b *Bubble, far *actorstest.UploadServer) {
				if tc.far > 0 {
					far.Script = func(actorstest.ServerCall) actorstest.ServerFault { return actorstest.ServerFault{Rate: tc.far} }
				}
				sys := b.Node()
				b.Create(sys, UploadSpec("a", func(s *request.Spec) { s.RateLimit = tc.own }), true)
				Settle(10 * time.Second)
				b.explained(sys, "a", "with protocol tus", "/s over 1 connection, about ", tc.want)
			})
		})
	}
}
