package client_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"strings"
	"testing"

	"connectrpc.com/connect/v2"

	"godwit/client"
	pb "godwit/protos/godwit/v1"
)

var content = []byte(strings.Repeat("0123456789", 100))

// newReadServer returns a server that breaks the connection after each 77 bytes.
func newReadServer(restarts int32) *fakeServer {
	tr := transferIn("a", pb.Transfer_RUNNING, 1)
	tr.Progress.Restarts = restarts
	return &fakeServer{
		transfers: map[string]*pb.Transfer{"a": tr},
		read: func(_ context.Context, offset int64, send func([]byte)) error {
			end := min(offset+77, int64(len(content)))
			send(content[offset:end])
			if end < int64(len(content)) {
				return abortConnection()
			}
			return nil
		},
	}
}

func TestReadGoesOnWhereItBroke(t *testing.T) {
	first := newReadServer(1)
	second := newReadServer(1)
	r := connectTo(t, unusedURL(t), serve(t, first), serve(t, second)).Read(t.Context(), "a", 5)
	defer r.Close()
	got, err := io.ReadAll(r)
	if err != nil || !bytes.Equal(got, content[5:]) {
		t.Errorf("read %d bytes, %v", len(got), err)
	}
	if first.callCount("read") == 0 || second.callCount("read") == 0 {
		t.Errorf("%d streams on the first server, %d on the second", first.callCount("read"), second.callCount("read"))
	}
}

// After a restart a transfer may have other content.
func TestReadDoesNotMixContents(t *testing.T) {
	r := connectTo(t, serve(t, newReadServer(1)), serve(t, newReadServer(2))).Read(t.Context(), "a", 0)
	defer r.Close()
	got, err := io.ReadAll(r)
	if client.CodeOf(err) != "source.changed" || !bytes.Equal(got, content[:77]) {
		t.Errorf("read %d bytes, %v", len(got), err)
	}
}

// Reading beyond the end of the result means that the content has changed if the reader has already
// read bytes. Otherwise it means that the caller's offset was wrong.
func TestReadBeyondTheEnd(t *testing.T) {
	refuse := refusal(connect.CodeOutOfRange, "offset.invalid", "beyond the end", false)
	short := newReadServer(1)
	short.read = func(_ context.Context, offset int64, send func([]byte)) error {
		if offset > 50 {
			return refuse
		}
		send(content[offset:50])
		return nil
	}
	for _, c := range []struct {
		offset int64
		code   string
	}{{60, "offset.invalid"}, {0, "source.changed"}} {
		first := newReadServer(1)
		if c.offset > 0 {
			first.read = short.read
		}
		r := connectTo(t, serve(t, first), serve(t, short)).Read(t.Context(), "a", c.offset)
		if _, err := io.ReadAll(r); client.CodeOf(err) != c.code {
			t.Errorf("from %d: %v, want %s", c.offset, err, c.code)
		}
		r.Close()
	}
}

// The error is retryable for the transfer, but not for its reader.
func TestReadEndsWhenTheServerSaysSo(t *testing.T) {
	f := newReadServer(0)
	f.read = func(_ context.Context, offset int64, send func([]byte)) error {
		send(content[offset:77])
		return refusal(connect.CodeUnavailable, "source.changed", "it began again", true)
	}
	r := connectTo(t, serve(t, f)).Read(t.Context(), "a", 0)
	defer r.Close()
	if got, err := io.ReadAll(r); client.CodeOf(err) != "source.changed" || len(got) != 77 || f.callCount("read") != 1 {
		t.Errorf("read %d bytes from %d streams, %v", len(got), f.callCount("read"), err)
	}
}

func TestReadFailsWithTheServersCode(t *testing.T) {
	f := &fakeServer{read: func(context.Context, int64, func([]byte)) error {
		return refusal(connect.CodeFailedPrecondition, "result.not_ready", "nothing yet", false)
	}}
	r := connectTo(t, serve(t, f)).Read(t.Context(), "a", 0)
	for range 2 {
		if _, err := r.Read(make([]byte, 1)); client.CodeOf(err) != "result.not_ready" {
			t.Errorf("Read: %v", err)
		}
	}
	if err := r.Close(); err != nil {
		t.Error(err)
	}
}

func TestReadEndsWithItsContext(t *testing.T) {
	f := newReadServer(0)
	f.read = func(ctx context.Context, _ int64, send func([]byte)) error {
		send(content[:1])
		<-ctx.Done()
		return ctx.Err()
	}
	ctx, cancel := context.WithCancel(t.Context())
	r := connectTo(t, serve(t, f)).Read(ctx, "a", 0)
	defer r.Close()
	if _, err := r.Read(make([]byte, 1)); err != nil {
		t.Fatal(err)
	}
	cancel()
	if _, err := r.Read(make([]byte, 1)); !errors.Is(err, context.Canceled) {
		t.Errorf("Read: %v", err)
	}
}
