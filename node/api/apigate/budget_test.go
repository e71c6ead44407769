package apigate

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"golang.org/x/sync/semaphore"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
)

const (
	createSync    = "/godwit.v1.SyncService/CreateSync"
	comparePlaces = "/godwit.v1.PlaceService/ComparePlaces"
	largeBody     = 2 << 20
)

// smallBudget returns a budget with memory for one large body of each kind.
func smallBudget(t *testing.T) *Budget {
	b := NewBudget(t.TempDir())
	b.unary.bytes = semaphore.NewWeighted(largeBody)
	b.streaming.bytes = semaphore.NewWeighted(largeBody)
	return b
}

// heldCall is a call whose handler runs until the call is canceled.
type heldCall struct {
	*httptest.ResponseRecorder
	received chan proto.Message
	cancel   func()
}

// startCall sends a body of unknown length, and returns when the call is blocked or has finished.
func startCall(t *testing.T, b *Budget, path string, body io.Reader) heldCall {
	ctx, cancel := context.WithCancel(t.Context())
	call := heldCall{httptest.NewRecorder(), make(chan proto.Message, 1), cancel}
	r := httptest.NewRequestWithContext(ctx, http.MethodPost, path, io.NopCloser(body))
	r.Header.Set("Content-Type", "application/proto")
	go b.ReadBody(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		call.received <- infoOf(r.Context()).message
		<-ctx.Done()
	})).ServeHTTP(call, r)
	synctest.Wait()
	return call
}

func (c heldCall) handled() bool { return len(c.received) > 0 }

// bodyOfSize returns a message of about 2 MiB that has only an unknown field.
func bodyOfSize(size int) *bytes.Reader {
	tag := protowire.AppendTag(nil, 999, protowire.BytesType)
	return bytes.NewReader(protowire.AppendBytes(tag, make([]byte, size-len(tag)-3)))
}

func syncOf(files int, path string) (proto.Message, *bytes.Reader) {
	m := &pb.CreateSyncRequest{Sync: &pb.Sync{Filter: &pb.SyncFilter{Files: slices.Repeat([]string{path}, files)}}}
	body, _ := proto.Marshal(m)
	return m, bytes.NewReader(body)
}

func TestShortCallsWithManyValuesWaitForTheBudget(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := NewBudget(t.TempDir())
		b.unary.values = semaphore.NewWeighted(3 * smallValues)
		start := func(files int) heldCall {
			_, body := syncOf(files, "a")
			return startCall(t, b, createSync, body)
		}
		first := start(2 * smallValues)
		second := start(2 * smallValues)
		small := start(smallValues / 2)
		if !first.handled() || second.handled() || !small.handled() {
			t.Fatalf("handled: %t, %t, %t; want all but the second call", first.handled(), second.handled(), small.handled())
		}
		first.cancel()
		<-second.received
		second.cancel()
		synctest.Wait()
		if !b.unary.values.TryAcquire(3 * smallValues) {
			t.Error("the budget was not released")
		}
	})
}

func TestLargeCallsWaitForTheBudget(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := smallBudget(t)
		first := startCall(t, b, createSync, bodyOfSize(largeBody))
		abandoned := startCall(t, b, createSync, bodyOfSize(largeBody))
		content, body := syncOf(largeBody/20, "0123456789abcdef")
		second := startCall(t, b, createSync, body)
		if !first.handled() || abandoned.handled() || second.handled() {
			t.Fatalf("handled: %t, %t, %t; want only the first call", first.handled(), abandoned.handled(), second.handled())
		}
		if !startCall(t, b, createSync, bodyOfSize(MaxRequest)).handled() {
			t.Error("a small call waits")
		}
		if names, err := os.ReadDir(b.dir); err != nil || len(names) > 0 {
			t.Errorf("a crash would leave %v behind (%v)", names, err)
		}
		abandoned.cancel()
		synctest.Wait()
		first.cancel()
		if !proto.Equal(<-second.received, content) {
			t.Error("the handler received a different body")
		}
		second.cancel()
		synctest.Wait()
		if !b.unary.bytes.TryAcquire(largeBody) || !b.disk.TryAcquire(maxBuffered) {
			t.Error("the budget was not released")
		}
	})
}

func TestLongCallsDoNotBlockLargeCalls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := smallBudget(t)
		stalled, sender := io.Pipe()
		defer func() { _ = sender.Close() }()
		startCall(t, b, createSync, io.MultiReader(bodyOfSize(largeBody), stalled))
		if !startCall(t, b, comparePlaces, bodyOfSize(largeBody)).handled() {
			t.Error("a comparison waits for a stalled sender")
		}
		if !startCall(t, b, createSync, bodyOfSize(largeBody)).handled() {
			t.Error("a call waits for a stalled sender or a comparison")
		}
		if startCall(t, b, comparePlaces, bodyOfSize(largeBody)).handled() {
			t.Error("a second comparison exceeds the budget")
		}
	})
}

func TestSlowCallsMakeRoom(t *testing.T) {
	for _, path := range []string{createSync, comparePlaces} {
		synctest.Test(t, func(t *testing.T) {
			b := smallBudget(t)
			b.slow.bytes = semaphore.NewWeighted(largeBody)
			var calls []heldCall
			for range 3 {
				calls = append(calls, startCall(t, b, path, bodyOfSize(largeBody)))
			}
			synctest.Sleep(3 * slowCall)
			if !calls[1].handled() || calls[2].handled() {
				t.Fatalf("%s: handled: %t, %t; want only the second call", path, calls[1].handled(), calls[2].handled())
			}
			calls[0].cancel()
			<-calls[2].received
			calls[1].cancel()
			calls[2].cancel()
			synctest.Wait()
			for _, p := range []pool{b.unary, b.streaming, b.slow} {
				if !p.bytes.TryAcquire(largeBody) {
					t.Errorf("%s: the budget was not released", path)
				}
			}
		})
	}
}

func TestBodyThatCannotBeBufferedGetsARetryableError(t *testing.T) {
	for code, prepare := range map[errcode.Code]func(*Budget){
		errcode.NotOwner:         func(b *Budget) { b.disk = semaphore.NewWeighted(MaxRequest) },
		errcode.StoreUnavailable: func(b *Budget) { b.dir = filepath.Join(b.dir, "missing") },
	} {
		synctest.Test(t, func(t *testing.T) {
			b := smallBudget(t)
			prepare(b)
			body := bodyOfSize(largeBody)
			call := startCall(t, b, createSync, body)
			if call.Code != http.StatusServiceUnavailable || !strings.Contains(call.Body.String(), string(code)) || body.Len() > 0 {
				t.Errorf("got %d %s with %d unread bytes, want 503 and %s", call.Code, call.Body, body.Len(), code)
			}
			if !b.disk.TryAcquire(MaxRequest) {
				t.Errorf("%s: the budget was not released", code)
			}
		})
	}
}
