package transferactor_test

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"godwit/actors"
	"godwit/actors/actorstest"
	"godwit/actors/systemtest"
	"godwit/internal/faulttest"
	"godwit/internal/webhook"
	"godwit/storage/backend/upload"
	"godwit/storage/storagetest"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/group"
	"godwit/transfer/outgoing"
	"godwit/transfer/request"
)

// TestUploadPriorities checks that urgent uploads run first.
func TestUploadPriorities(t *testing.T) {
	t.Parallel()
	systemtest.InUpload(t, outgoing.ProtocolPut, 2, func(b *systemtest.Bubble, far *actorstest.UploadServer) {
		config := b.Config
		b.Config = func(c *actors.Config) {
			config(c)
			c.Slots = 1
		}
		var order []string
		far.Script = func(c actorstest.ServerCall) actorstest.ServerFault {
			if c.Op == actorstest.OpSend {
				order = append(order, c.URL[len("https://far.example/"):])
			}
			return actorstest.ServerFault{Rate: systemtest.Chunk}
		}
		sys := b.Node()
		for _, id := range []string{"first", "low", "second", "high"} {
			b.Create(sys, systemtest.UploadSpec(id, putAs(id), func(s *request.Spec) {
				s.Priority = map[string]request.Priority{"low": request.PriorityLow, "high": request.PriorityHigh}[id]
				if s.Priority == "" {
					s.Priority = request.PriorityDefault
				}
			}), true)
			systemtest.Settle(time.Millisecond)
		}
		b.Create(sys, systemtest.UploadSpec("last", putAs("last"), func(s *request.Spec) { s.Priority = request.PriorityLow }), true)
		b.Await(sys, "last")
		if got := strings.Join(order, " "); got != "first high second low last" {
			b.Errorf("sent in the order %s", got)
		}
	})
}

// TestUploadResolver checks that a rejected upload requests a new URL, and resumes there with its
// existing session.
func TestUploadResolver(t *testing.T) {
	t.Parallel()
	systemtest.InUpload(t, outgoing.ProtocolRange, 4, func(b *systemtest.Bubble, far *actorstest.UploadServer) {
		fresh := "https://far.example/fresh?token=SECRET2"
		resolver := &fakeResolver{answer: func(int) (webhook.Resolution, error) { return webhook.Resolution{Found: true, URL: &fresh}, nil }}
		config := b.Config
		b.Config = func(c *actors.Config) {
			config(c)
			c.Resolver = resolver
		}
		far.Script = func(c actorstest.ServerCall) actorstest.ServerFault {
			if c.URL != fresh {
				return actorstest.ServerFault{Err: &errcode.Error{Code: errcode.Status, Status: 403, Message: "expired"}}
			}
			return actorstest.ServerFault{}
		}
		sys := b.Node()
		b.Create(sys, systemtest.UploadSpec("a", func(s *request.Spec) {
			s.Recoverable = []int{403}
			s.Resolver = request.Webhook{URL: "https://resolver.example/", Secret: "whsec_c2VjcmV0IHNlY3JldCBzZWNyZXQgc2VjcmV0"}
		}), true)
		view := b.Await(sys, "a")
		if view.State.Phase != transfer.PhaseCompleted || len(far.Arrived(fresh)) != 1 {
			b.Fatalf("the upload is %s with error %v and arrived %d times at the resolved URL, want COMPLETED and once",
				view.State.Phase, view.State.Err, len(far.Arrived(fresh)))
		}
		_, bodies := resolver.asked()
		if text := strings.Join(bodies, ""); !strings.Contains(text, "https://far.example/put") || strings.Contains(text, "SECRET") {
			b.Errorf("asked %s", text)
		}
	})
}

// TestUploadRetryAfter checks that all uploads and downloads avoid a host for as long as it
// requests.
func TestUploadRetryAfter(t *testing.T) {
	t.Parallel()
	systemtest.InUpload(t, outgoing.ProtocolPut, 1, func(b *systemtest.Bubble, far *actorstest.UploadServer) {
		began := time.Now()
		early := 0
		far.Script = func(c actorstest.ServerCall) actorstest.ServerFault {
			if c.Index == 2 {
				return actorstest.ServerFault{Err: &errcode.Error{
					Code: errcode.StatusRetry, Status: 503, RetryAfter: 90 * time.Second, Message: "busy",
				}}
			}
			if c.Index > 2 && time.Since(began) < 90*time.Second {
				early++
			}
			return actorstest.ServerFault{}
		}
		sys := b.Node()
		b.Create(sys, systemtest.UploadSpec("a"), true)
		systemtest.Settle(time.Second)
		b.Create(sys, systemtest.UploadSpec("b", putAs("b")), true)
		b.Await(sys, "a")
		b.Await(sys, "b")
		if early > 0 || time.Since(began) > 95*time.Second {
			b.Errorf("%d requests came too early, all took %v", early, time.Since(began))
		}
	})
}

// TestRevokedPermitDoesNotCutAPost revokes an upload's turn in its group during a request. A non-repeatable
// request must still finish, whereas a resumable upload is queued again.
func TestRevokedPermitDoesNotCutAPost(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		protocol outgoing.Protocol
		change   func(*request.Spec)
		during   transfer.Phase
	}{
		"post":    {outgoing.ProtocolPost, posting, transfer.PhaseRunning},
		"session": {outgoing.ProtocolTus, func(*request.Spec) {}, transfer.PhaseQueued},
	} {
		t.Run(name, func(t *testing.T) {
			inUploadCluster(t, test.protocol, 6, 1, func(c *systemtest.Cluster, far *actorstest.UploadServer) {
				c.Group(group.Spec{Name: "q", Behavior: group.Serialized})
				c.Create(c.Any(0), systemtest.UploadSpec("a", test.change, putAs("a"), systemtest.OfGroup("q")), true)
				systemtest.Settle(2500 * time.Millisecond)
				paused := true
				going := false
				c.Change("q", group.Change{Paused: &paused})
				systemtest.Settle(time.Second)
				c.Want(c.Any(0), "a", test.during)
				c.Change("q", group.Change{Paused: &going})
				if extra := sentAll(c, far, []string{"a"}); extra > systemtest.Chunk {
					c.Errorf("%d bytes were sent twice", extra)
				}
				if name == "post" && far.Count(actorstest.OpSend) != 1 {
					c.Errorf("%d requests were made", far.Count(actorstest.OpSend))
				}
			})
		})
	}
}

// TestStopBeforeThePost stops the node while it records that a POST request is about to be sent.
// The request was not sent yet, so the next process must send it.
func TestStopBeforeThePost(t *testing.T) {
	t.Parallel()
	systemtest.InUpload(t, outgoing.ProtocolPost, 2, func(b *systemtest.Bubble, far *actorstest.UploadServer) {
		var probed atomic.Bool
		far.Script = func(c actorstest.ServerCall) actorstest.ServerFault {
			faulttest.Hit(t)
			probed.Store(true)
			return actorstest.ServerFault{}
		}
		b.Hook = func(c storagetest.Call) storagetest.Fault {
			if probed.Load() && c.Op == storagetest.OpSwap && strings.HasSuffix(c.Name, "/t/a") {
				return storagetest.Fault{Delay: time.Second}
			}
			return storagetest.Fault{}
		}
		sys := b.Node()
		b.Create(sys, systemtest.UploadSpec("a", posting), true)
		systemtest.Settle(500 * time.Millisecond)
		if err := sys.Stop(b.Context()); err != nil {
			b.Fatal(err)
		}
		if n := far.Count(actorstest.OpSend); n != 0 {
			b.Fatalf("%d requests were made", n)
		}
		sys = b.Node()
		b.Sent(sys, far, "a")
	})
}

// TestStopWhileProbing checks that a stop during the probe creates no unrecorded session.
func TestStopWhileProbing(t *testing.T) {
	t.Parallel()
	systemtest.InUpload(t, outgoing.ProtocolTus, 2, func(b *systemtest.Bubble, far *actorstest.UploadServer) {
		config := b.Config
		b.Config = func(c *actors.Config) {
			config(c)
			c.HandoverGrace = 2 * time.Second
		}
		far.Script = func(c actorstest.ServerCall) actorstest.ServerFault {
			if c.Op == actorstest.OpProbe {
				return actorstest.ServerFault{Delay: time.Second}
			}
			return actorstest.ServerFault{}
		}
		sys := b.Node()
		b.Create(sys, systemtest.UploadSpec("a"), true)
		systemtest.Settle(500 * time.Millisecond)
		if err := sys.Stop(b.Context()); err != nil {
			b.Fatal(err)
		}
		if n := far.Count(actorstest.OpOpen); n != 0 {
			b.Errorf("%d sessions were made", n)
		}
		sys = b.Node()
		b.Sent(sys, far, "a")
	})
}

// TestUploadWithoutASender checks that an upload fails on a node that cannot send uploads.
func TestUploadWithoutASender(t *testing.T) {
	t.Parallel()
	systemtest.InUpload(t, outgoing.ProtocolPut, 1, func(b *systemtest.Bubble, _ *actorstest.UploadServer) {
		b.Config = nil
		sys := b.Node()
		b.Create(sys, systemtest.UploadSpec("a"), true)
		b.Code(b.Await(sys, "a").State.Err, errcode.UploadProtocol)
	})
}

// connecting notes how many connections uploads are given.
type connecting struct {
	*actorstest.UploadServer
	asked, room atomic.Int64
}

func (c *connecting) Send(ctx context.Context, u *upload.Upload, from int64, p upload.Progress) (*upload.Answer, *upload.Failure) {
	c.asked.Store(int64(u.Connections))
	c.room.Store(int64(u.MostConnections()))
	return c.UploadServer.Send(ctx, u, from, p)
}

// TestUploadConnections checks that the protocol chooses the number of connections unless the user
// sets it. Some protocols lose the bytes in flight when a node dies.
func TestUploadConnections(t *testing.T) {
	t.Parallel()
	systemtest.InUpload(t, outgoing.ProtocolPut, 1, func(b *systemtest.Bubble, far *actorstest.UploadServer) {
		noting := &connecting{UploadServer: far}
		b.Config = func(c *actors.Config) {
			actorstest.UseUploads(c.Backends, noting)
			c.HostRules = actorstest.HostConnections(7)
		}
		sys := b.Node()
		for _, n := range []int{0, 1, 5} {
			id := fmt.Sprint("of-", n)
			b.Create(sys, systemtest.UploadSpec(id, func(s *request.Spec) { s.Connections = n }), true)
			b.Await(sys, id)
			if noting.asked.Load() != int64(n) || noting.room.Load() != 7 {
				b.Errorf("%d connections, %d at most, for %d", noting.asked.Load(), noting.room.Load(), n)
			}
		}
	})
}

// TestUploadSharesAHost checks that an upload uses no more than its share of the connections to a
// host.
func TestUploadSharesAHost(t *testing.T) {
	t.Parallel()
	systemtest.InUpload(t, outgoing.ProtocolPut, 1, func(b *systemtest.Bubble, far *actorstest.UploadServer) {
		config := b.Config
		b.Config = func(c *actors.Config) {
			config(c)
			c.HostRules = actorstest.HostConnections(2)
		}
		far.Script = func(actorstest.ServerCall) actorstest.ServerFault {
			return actorstest.ServerFault{Rate: systemtest.Chunk}
		}
		sys := b.Node()
		for _, id := range []string{"a", "b", "c", "d"} {
			b.Create(sys, systemtest.UploadSpec(id, putAs(id)), true)
		}
		systemtest.Settle(500 * time.Millisecond)
		if n := far.Count(actorstest.OpSend); n != 2 {
			b.Errorf("%d are sent at a time to a host that takes 2", n)
		}
		for _, id := range []string{"a", "b", "c", "d"} {
			b.Await(sys, id)
		}
	})
}
