package client_test

import (
	"bytes"
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"

	"connectrpc.com/connect/v2"

	"godwit/client"
	"godwit/node/api/rpctest"
	pb "godwit/protos/godwit/v1"
)

func TestSpoolSendsEverything(t *testing.T) {
	for _, size := range []int{0, 1, 256 << 10, 256<<10 + 1, 1 << 20} {
		content := bytes.Repeat([]byte("0123456789abcdef"), size/16+1)[:size]
		f := &fakeServer{spool: func(got []byte) (*pb.SpoolSourceResponse, error) {
			if !bytes.Equal(got, content) {
				t.Errorf("%d bytes arrived of %d", len(got), size)
			}
			return &pb.SpoolSourceResponse{Url: "file:///spool/x", Size: int64(len(got))}, nil
		}}
		url, n, err := connectTo(t, unusedURL(t), serve(t, f)).Spool(t.Context(), iotest.HalfReader(bytes.NewReader(content)))
		if err != nil || url != "file:///spool/x" || n != int64(size) || f.callCount("spool") != 1 {
			t.Errorf("%d bytes: %q, %d (%v) in %d calls", size, url, n, err, f.callCount("spool"))
		}
	}
}

func TestSpoolKeepsNothingOfASourceThatFails(t *testing.T) {
	f := &fakeServer{spool: func([]byte) (*pb.SpoolSourceResponse, error) { return &pb.SpoolSourceResponse{}, nil }}
	// A truncated HTTP response or gzip file fails with io.ErrUnexpectedEOF.
	for _, broken := range []error{errors.New("broken"), io.ErrUnexpectedEOF} {
		source := io.MultiReader(strings.NewReader(strings.Repeat("x", 300<<10)), iotest.ErrReader(broken))
		_, _, err := connectTo(t, serve(t, f)).Spool(t.Context(), source)
		if client.CodeOf(err) != client.CodeInvalid || !errors.Is(err, broken) {
			t.Errorf("got %v, want %v", err, broken)
		}
	}
}

// bodyReader is an HTTP client that reads a request's body before it notices a cancellation, and sends the error.
type bodyReader chan error

func (b bodyReader) Do(r *http.Request) (*http.Response, error) {
	_, err := io.Copy(io.Discard, r.Body)
	b <- err
	return nil, r.Context().Err()
}

func TestSpoolOfAFailedSourceNeverEndsNormally(t *testing.T) {
	bodyErr := make(bodyReader, 1)
	c, err := client.New(client.Config{Servers: []string{"node"}, HTTPClient: bodyErr})
	if err != nil {
		t.Fatal(err)
	}
	broken := errors.New("broken")
	source := io.MultiReader(strings.NewReader(strings.Repeat("x", 300<<10)), iotest.ErrReader(broken))
	if _, _, err := c.Spool(t.Context(), source); !errors.Is(err, broken) {
		t.Errorf("got %v, want %v", err, broken)
	}
	if <-bodyErr == nil {
		t.Error("the request ended normally, so a server would keep the truncated content")
	}
}

func TestSpoolRepeatsOnlyWhatItHas(t *testing.T) {
	for size, calls := range map[int]int{1000: 2, 1 << 20: 1} {
		f := &fakeServer{}
		f.spool = func(got []byte) (*pb.SpoolSourceResponse, error) {
			if f.callCount("spool") == 1 {
				return nil, refusal(connect.CodeUnavailable, "server.stopping", "stopping", true)
			}
			return &pb.SpoolSourceResponse{Url: "u", Size: int64(len(got))}, nil
		}
		_, n, err := connectTo(t, serve(t, f)).Spool(t.Context(), strings.NewReader(strings.Repeat("x", size)))
		if (calls == 2 && (err != nil || n != int64(size))) || (calls == 1 && client.CodeOf(err) != "server.stopping") || f.callCount("spool") != calls {
			t.Errorf("%d bytes: %d (%v) in %d calls", size, n, err, f.callCount("spool"))
		}
	}
}

// slowSource waits before each read.
type slowSource struct {
	io.Reader
	pause time.Duration
}

func (s slowSource) Read(p []byte) (int, error) {
	<-time.After(s.pause)
	return s.Reader.Read(p)
}

// timeoutBody fails after a read that took as long as a server's timeout.
type timeoutBody struct{ io.ReadCloser }

func (b timeoutBody) Read(p []byte) (int, error) {
	start := time.Now()
	n, err := b.ReadCloser.Read(p)
	if time.Since(start) >= 30*time.Second {
		return 0, errors.New("timed out")
	}
	return n, err
}

func TestSpoolOutlastsASlowSource(t *testing.T) {
	start := strings.Repeat("x", 300<<10)
	const end = "0123456789"
	for name, rest := range map[string]io.Reader{
		"pause":   slowSource{strings.NewReader(end), time.Hour},
		"trickle": slowSource{iotest.OneByteReader(strings.NewReader(end)), 5 * time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			var got string
			f := &fakeServer{spool: func(content []byte) (*pb.SpoolSourceResponse, error) {
				got = string(content)
				return &pb.SpoolSourceResponse{}, nil
			}}
			server := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				r.Body = timeoutBody{r.Body}
				rpctest.Handler(f).ServeHTTP(w, r)
			})
			c, err := client.New(client.Config{Servers: []string{"node"}, HTTPClient: inMemory{"node": server}})
			if err != nil {
				t.Fatal(err)
			}
			if _, _, err := c.Spool(t.Context(), io.MultiReader(strings.NewReader(start), rest)); err != nil || got != start+end {
				t.Errorf("%s: %d of %d bytes arrived (%v)", name, len(got), len(start+end), err)
			}
		})
	}
}
