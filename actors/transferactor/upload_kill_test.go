package transferactor_test

import (
	"bytes"
	"context"
	"sync"
	"testing"
	"time"

	"godwit/actors"
	"godwit/actors/actorstest"
	"godwit/actors/systemtest"
	"godwit/internal/faulttest"
	"godwit/storage"
	"godwit/storage/storagetest"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
	"godwit/transfer/request"
)

// TestUploadWithStoreFaults fails the k-th call to any store, for all k, in four ways. A brief
// store failure never fails an upload, and no byte that the server has confirmed is sent again.
func TestUploadWithStoreFaults(t *testing.T) {
	t.Parallel()
	for name, test := range everyProtocol {
		for mode, fault := range map[string]storagetest.Fault{
			"refused": storagetest.Refused(), "lost request": storagetest.LostRequest(),
			"lost reply": storagetest.LostReply(), "conflict": {Kind: storage.ErrConflict},
		} {
			t.Run(name+"/"+mode, func(t *testing.T) {
				t.Parallel()
				faulttest.Total(t)
				for k, more := 1, true; more && !t.Failed(); k++ {
					systemtest.InUpload(t, test.protocol, 3, func(b *systemtest.Bubble, far *actorstest.UploadServer) {
						more = uploadWithFault(b, far, systemtest.UploadSpec("a", test.change), k, fault)
					})
				}
			})
		}
	}
}

func uploadWithFault(b *systemtest.Bubble, far *actorstest.UploadServer, spec request.Spec, k int, fault storagetest.Fault) bool {
	b.Helper()
	armed := 0
	b.Hook = func(c storagetest.Call) storagetest.Fault {
		if c.Op == storagetest.OpList || c.Name == "nodes/n1" || c.Name == "cluster" {
			return storagetest.Fault{}
		}
		armed++
		if armed == k {
			b.Logf("call %d: %s %s", k, c.Op, c.Name)
			return fault
		}
		return storagetest.Fault{}
	}
	sys := b.Node()
	if _, _, err := sys.Create(b.Context(), spec, true); err != nil {
		if _, _, err = sys.Create(b.Context(), spec, true); err != nil {
			b.Fatalf("call %d: create twice: %v", k, err)
		}
	}
	b.Sent(sys, far, "a")
	systemtest.Settle(time.Minute)
	if left := far.Sessions(); len(left) > 0 {
		b.Errorf("call %d: left %v", k, left)
	}
	return armed >= k
}

// TestUploadKill kills the process at each call to the state store and at each request to the
// server, both before the call and before its response, and starts a new process. A non-repeatable
// request is never repeated.
func TestUploadKill(t *testing.T) {
	t.Parallel()
	for name, test := range everyProtocol {
		for _, where := range []string{"store", "server", "server, reply lost"} {
			t.Run(name+"/"+where, func(t *testing.T) {
				t.Parallel()
				faulttest.Total(t)
				for k, more := 1, true; more && !t.Failed(); k++ {
					systemtest.InUpload(t, test.protocol, 3, func(b *systemtest.Bubble, far *actorstest.UploadServer) {
						more = killUpload(b, far, systemtest.UploadSpec("a", test.change), where, k)
					})
				}
			})
		}
	}
}

// killUpload kills the node at the k-th call. It returns false if there are fewer than k calls.
func killUpload(b *systemtest.Bubble, far *actorstest.UploadServer, spec request.Spec, where string, k int) bool {
	b.Helper()
	killAt(b, far, where, k)
	sys := b.Node()
	created := make(chan error, 1)
	go func() {
		_, _, err := sys.Create(b.Context(), spec, true)
		created <- err
	}()
	systemtest.Settle(5 * time.Second)
	sys.Abandon()
	systemtest.Settle(time.Second)
	b.Hook = nil
	far.Script = nil
	killed := b.Meter.Count("killed") > 0
	sys = b.Node()
	if _, _, err := sys.Create(b.Context(), spec, true); err != nil {
		b.Fatalf("kill at %d: the same again: %v", k, err)
	}
	most := int64(systemtest.Chunk)
	if where == "store" {
		most *= 2 // while a record is written the next chunk is sent
	}
	checkInterruptedUpload(b, sys, far, &spec, k, most)
	return killed
}

// killAt blocks the k-th and every later call for ever, as if the process were dead.
func killAt(b *systemtest.Bubble, far *actorstest.UploadServer, where string, k int) {
	never := make(chan struct{})
	var mu sync.Mutex // guards what follows: store and server are called from anywhere
	dead := false
	calls := 0
	reach := func(counts bool) (was, is bool) {
		mu.Lock()
		defer mu.Unlock()
		was = dead
		if counts {
			calls++
		}
		if calls == k && counts {
			dead = true
			b.Meter.Add("killed", 1)
		}
		return was, dead
	}
	b.Hook = func(c storagetest.Call) storagetest.Fault {
		other := c.Op == storagetest.OpList || c.Name == "nodes/n1" || c.Name == "cluster"
		if _, is := reach(where == "store" && !other); is {
			return storagetest.Fault{Until: never, Kind: storage.ErrUnavailable}
		}
		return storagetest.Fault{}
	}
	far.Script = func(actorstest.ServerCall) actorstest.ServerFault {
		switch was, is := reach(where != "store"); {
		case !is:
			return actorstest.ServerFault{Rate: 4 * systemtest.Chunk}
		case where == "server, reply lost" && !was:
			// The call is executed, but the process dies before the response.
			return actorstest.ServerFault{LostReply: true}
		}
		return actorstest.ServerFault{Never: never}
	}
}

// checkInterruptedUpload checks how an interrupted upload has ended. If the upload is resumable,
// the argument most limits the number of bytes that may have been sent twice.
func checkInterruptedUpload(b *systemtest.Bubble, sys *actors.System, far *actorstest.UploadServer, spec *request.Spec, k int, most int64) {
	b.Helper()
	view := b.Await(sys, "a")
	arrived := far.Arrived(systemtest.FarURL)
	want := b.Objects.Result("/sources/a")
	for _, got := range arrived {
		if !bytes.Equal(got, want) {
			b.Fatalf("kill at %d: other bytes arrived", k)
		}
	}
	once := spec.Method == "POST" && spec.Outgoing.IdempotencyKey == ""
	switch {
	case once && view.State.Phase == transfer.PhaseFailed:
		b.Code(view.State.Err, errcode.MaybeDuplicate)
		if len(arrived) > 1 {
			b.Errorf("kill at %d: carried out %d times", k, len(arrived))
		}
		return
	case view.State.Phase != transfer.PhaseCompleted:
		b.Fatalf("kill at %d: ended %s: %v", k, view.State.Phase, view.State.Err)
	case once && far.Read() > int64(len(want)):
		b.Errorf("kill at %d: the content was sent twice", k)
	}
	protocol := view.State.Session.Protocol
	if protocol != outgoing.ProtocolPut && len(arrived) != 1 {
		b.Errorf("kill at %d: arrived %d times", k, len(arrived))
	}
	if twice := far.Read() - int64(len(want)); protocol.Resumes() && twice > most {
		b.Errorf("kill at %d: %d bytes were sent twice", k, twice)
	}
}

// TestUploadFaults covers server faults: broken connections, lost responses, and forgotten, denied
// and misreported sessions.
func TestUploadFaults(t *testing.T) {
	t.Parallel()
	faults := map[string]actorstest.ServerFault{
		"cut": {Cut: systemtest.Chunk / 3}, "lost reply": {LostReply: true}, "forgotten": {Forget: true, Cut: 1}, "lie": {Lie: 100, Cut: 1},
		"refused": {Err: errcode.Errorf(errcode.Connect, "refused")}, "slow": {Delay: time.Minute},
		"busy": {Err: &errcode.Error{Code: errcode.StatusRetry, Status: 503, RetryAfter: 30 * time.Second, Message: "busy"}},
		"bug":  {Panic: "a bug"},
	}
	for name, test := range everyProtocol {
		for mode, fault := range faults {
			t.Run(name+"/"+mode, func(t *testing.T) {
				t.Parallel()
				for k, more := 1, true; more && !t.Failed(); k++ {
					systemtest.InUpload(t, test.protocol, 3, func(b *systemtest.Bubble, far *actorstest.UploadServer) {
						far.Script = func(c actorstest.ServerCall) actorstest.ServerFault {
							if c.Index == k {
								return fault
							}
							return actorstest.ServerFault{Rate: 4 * systemtest.Chunk}
						}
						most := int64(systemtest.Chunk)
						if fault.Forget {
							most *= 3
						}
						sys := b.Node()
						spec := systemtest.UploadSpec("a", test.change)
						b.Create(sys, spec, true)
						checkInterruptedUpload(b, sys, far, &spec, k, most)
						more = len(far.Calls()) >= k
					})
				}
			})
		}
	}
}

// TestCutsAreProgress cuts every request off halfway. The received bytes are kept, so no retries
// are used up.
func TestCutsAreProgress(t *testing.T) {
	t.Parallel()
	systemtest.InUpload(t, outgoing.ProtocolTus, 8, func(b *systemtest.Bubble, far *actorstest.UploadServer) {
		far.Script = func(c actorstest.ServerCall) actorstest.ServerFault {
			return actorstest.ServerFault{Cut: min(systemtest.Chunk/2, c.Size)}
		}
		sys := b.Node()
		b.Create(sys, systemtest.UploadSpec("a", func(s *request.Spec) { s.Retries = 1 }), true)
		b.Sent(sys, far, "a")
	})
}

// TestPostOnce loses the response to a non-repeatable request, and lets the user decide.
func TestPostOnce(t *testing.T) {
	t.Parallel()
	systemtest.InUpload(t, outgoing.ProtocolPost, 2, func(b *systemtest.Bubble, far *actorstest.UploadServer) {
		far.Script = func(c actorstest.ServerCall) actorstest.ServerFault {
			return actorstest.ServerFault{LostReply: c.Op == actorstest.OpSend, Rate: systemtest.Chunk}
		}
		sys := b.Node()
		b.Create(sys, systemtest.UploadSpec("a", posting), true)
		systemtest.Settle(time.Second)
		_, err := sys.Command(context.Background(), "a", transfer.Pause{}, "")
		b.Code(err, errcode.State)
		view := b.Await(sys, "a")
		b.Code(view.State.Err, errcode.MaybeDuplicate)
		systemtest.Settle(time.Hour)
		if n := far.Count(actorstest.OpSend); n != 1 {
			b.Errorf("%d requests were made", n)
		}
		far.Script = nil
		b.Command(sys, "a", transfer.Retry{})
		if view := b.Await(sys, "a"); view.State.Phase != transfer.PhaseCompleted {
			b.Errorf("retried, it is %s: %v", view.State.Phase, view.State.Err)
		}
		if n := len(far.Arrived(systemtest.FarURL)); n != 2 {
			b.Errorf("after the retry %d uploads have arrived, want 2", n)
		}
	})
}
