package peers

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"

	"godwit/internal/speedtest"
	"godwit/storage/backend/webtest"
)

func TestMain(m *testing.M) {
	if os.Getenv(processAddr) != "" {
		serveProcess()
		return
	}
	goleak.VerifyTestMain(m)
}

// node is a server with a client.
type node struct {
	*Server
	*Client
	addr, incarnation string
	close             func()
}

// echo responds with the caller, the kind and the body of the request.
func echo(_ context.Context, from, kind string, body []byte) ([]byte, error) {
	return fmt.Appendf(nil, "%s %s: %s", from, kind, body), nil
}

// start runs a node until the test ends.
func start(t testing.TB, name string, handler Handler) *node {
	t.Helper()
	return startAt(t, name, "127.0.0.1:0", handler, slog.New(slog.NewTextHandler(t.Output(), nil)))
}

func startAt(t testing.TB, name, addr string, handler Handler, log *slog.Logger) *node {
	t.Helper()
	listener, err := net.Listen("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	n := &node{Server: Serve(listener, nil, nil, name+"-1", handler, log), Client: NewClient(name, nil, nil), addr: listener.Addr().String(), incarnation: name + "-1"}
	n.close = sync.OnceFunc(func() {
		n.Client.Close()
		n.Server.Close()
	})
	t.Cleanup(n.close)
	return n
}

func (n *node) ask(ctx context.Context, to *node, kind, body string) (string, error) {
	answer, err := n.Call(ctx, to.addr, to.incarnation, kind, []byte(body))
	return string(answer), err
}

func answers(t *testing.T, from, to *node, body, want string) {
	t.Helper()
	if got, err := from.ask(t.Context(), to, "kind", body); err != nil || got != want {
		t.Fatalf("%q, %v instead of %q", got, err, want)
	}
}

// refused makes a call, and expects an error that contains text and reports that nothing was
// executed.
func refused(t *testing.T, from, to *node, text string) {
	t.Helper()
	if _, err := from.ask(t.Context(), to, "kind", ""); !errors.Is(err, ErrNotCarriedOut) || !strings.Contains(err.Error(), text) {
		t.Fatalf("error is %v", err)
	}
}

// all runs calls concurrently and expects no error.
func all(t *testing.T, n int, f func(int) error) {
	t.Helper()
	var group sync.WaitGroup
	for i := range n {
		group.Go(func() {
			if err := f(i); err != nil {
				t.Error(err)
			}
		})
	}
	group.Wait()
}

func TestNodesAskEachOther(t *testing.T) {
	a := start(t, "a", echo)
	b := start(t, "b", echo)
	for range 3 {
		answers(t, a, b, "hello", "a kind: hello")
		answers(t, b, a, "", "b kind: ")
		answers(t, a, a, "itself", "a kind: itself")
	}
	_, port, _ := net.SplitHostPort(b.addr)
	b.addr = net.JoinHostPort("localhost", port)
	answers(t, a, b, "by another name", "a kind: by another name")
}

func TestManyRequestsAtOnce(t *testing.T) {
	speedtest.Slow(t)
	a := start(t, "a", echo)
	b := start(t, "b", echo)
	// Open the connections first. Otherwise each request would open its own.
	answers(t, a, b, "", "a kind: ")
	answers(t, b, a, "", "b kind: ")
	padding := strings.Repeat("x", 8000)
	all(t, maxRequests, func(i int) error {
		from := a
		to := b
		name := "a"
		if i%2 == 1 {
			from = b
			to = a
			name = "b"
		}
		body := fmt.Sprint(i, padding)
		got, err := from.ask(t.Context(), to, "kind", body)
		if want := name + " kind: " + body; err == nil && got != want {
			err = fmt.Errorf("%d is answered by %.20q", i, got)
		}
		return err
	})
}

func TestSizes(t *testing.T) {
	speedtest.Slow(t)
	a := start(t, "a", echo)
	b := start(t, "b", func(_ context.Context, _, kind string, body []byte) ([]byte, error) {
		if kind == "more" {
			body = append(body, 'x')
		}
		return body, nil
	})
	largest := string(make([]byte, maxBody))
	answers(t, a, b, largest, largest)
	if _, err := a.ask(t.Context(), b, "kind", largest+"x"); !errors.Is(err, ErrNotCarriedOut) {
		t.Errorf("a larger request: %v", err)
	}
	if _, err := a.ask(t.Context(), b, "more", largest); err == nil || errors.Is(err, ErrNotCarriedOut) {
		t.Errorf("a larger answer: %v", err)
	}
}

func TestErrorsOfTheHandler(t *testing.T) {
	var log bytes.Buffer
	a := start(t, "a", echo)
	b := startAt(t, "b", "127.0.0.1:0", func(_ context.Context, _, kind string, _ []byte) ([]byte, error) {
		if kind == "panic" {
			panic("a defect")
		}
		return nil, errors.New("no such " + kind)
	}, slog.New(slog.NewTextHandler(&log, nil)))
	for kind, want := range map[string]string{"kind": "no such kind", "bin\xffary": "no such binary", "panic": "internal error"} {
		if _, err := a.ask(t.Context(), b, kind, ""); err == nil || err.Error() != want || errors.Is(err, ErrNotCarriedOut) {
			t.Errorf("%q: error is %v", kind, err)
		}
	}
	if text := log.String(); strings.Count(text, "\n") != 1 || !strings.Contains(text, "a defect") {
		t.Errorf("logged %q", text)
	}
}

func TestIncarnations(t *testing.T) {
	a := start(t, "a", echo)
	b := start(t, "b", echo)
	answers(t, a, b, "", "a kind: ")
	b.SetIncarnation("b-2")
	refused(t, a, b, "different node instance")
	b.incarnation = "b-2"
	answers(t, a, b, "", "a kind: ")
}

// A name still has its former address, at which another node now runs.
func TestMisdirectedCallIsDialedAgain(t *testing.T) {
	lastRelease := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, "the node is not the incarnation that was meant", http.StatusMisdirectedRequest)
	}))
	lastRelease.Config.Protocols = onlyHTTP2()
	lastRelease.Start()
	defer lastRelease.Close()
	for name, wrong := range map[string]string{"this version": start(t, "wrong", echo).addr, "the last release": lastRelease.Listener.Addr().String()} {
		t.Run(name, func(t *testing.T) { misdirect(t, wrong) })
	}
}

func misdirect(t *testing.T, wrong string) {
	right := start(t, "right", echo)
	var dials atomic.Int32
	a := &node{Client: NewClient("a", nil, func(ctx context.Context, _ string) (net.Conn, error) {
		if dials.Add(1) == 1 {
			return new(net.Dialer).DialContext(ctx, "tcp", wrong)
		}
		return new(net.Dialer).DialContext(ctx, "tcp", right.addr)
	})}
	defer a.Client.Close()
	if _, err := a.ask(t.Context(), right, "kind", ""); Unanswered(err) == nil || !errors.Is(err, ErrNotCarriedOut) {
		t.Errorf("the call to the wrong node: %v, want no response and ErrNotCarriedOut", err)
	}
	answers(t, a, right, "", "a kind: ")
}

func TestRequestsInProgressAreBounded(t *testing.T) {
	begun := make(chan struct{})
	finish := make(chan struct{})
	a := start(t, "a", echo)
	b := start(t, "b", func(context.Context, string, string, []byte) ([]byte, error) {
		begun <- struct{}{}
		<-finish
		return nil, nil
	})
	// This call opens a connection. Otherwise each request would open its own.
	go func() {
		<-begun
		finish <- struct{}{}
	}()
	answers(t, a, b, "", "")
	done := make(chan struct{})
	go func() {
		defer close(done)
		all(t, maxRequests, func(int) error {
			_, err := a.ask(t.Context(), b, "kind", "")
			return err
		})
	}()
	for range maxRequests {
		<-begun
	}
	refused(t, a, b, "too many requests")
	close(finish)
	<-done
	go func() { <-begun }()
	answers(t, a, b, "", "")
}

// TestCallerGivesUp ends a call by its deadline and by its context. The handler's context ends too,
// and the caller learns that the request may have been executed.
func TestCallerGivesUp(t *testing.T) {
	// The buffers have capacity for every call, because several calls may reach the handler after
	// their deadline.
	begun := make(chan struct{}, 64)
	ended := make(chan error, 64)
	a := start(t, "a", echo)
	b := start(t, "b", func(ctx context.Context, _, _ string, _ []byte) ([]byte, error) {
		if _, ok := ctx.Deadline(); !ok {
			t.Error("a request without deadline")
		}
		begun <- struct{}{}
		<-ctx.Done()
		ended <- ctx.Err()
		return nil, ctx.Err()
	})
	ctx, cancel := context.WithCancel(t.Context())
	go func() {
		<-begun
		cancel()
	}()
	if _, err := a.ask(ctx, b, "kind", ""); !errors.Is(err, context.Canceled) || errors.Is(err, ErrNotCarriedOut) {
		t.Errorf("a canceled call: %v", err)
	}
	<-ended
	// A call with a long enough timeout eventually reaches the handler.
	for timeout := 10 * time.Millisecond; len(begun) == 0; timeout *= 2 {
		ctx, cancel := context.WithTimeout(t.Context(), timeout)
		if _, err := a.ask(ctx, b, "kind", ""); err == nil {
			t.Error("it was answered")
		}
		cancel()
	}
	if err := <-ended; err == nil {
		t.Error("the handler continues")
	}
}

// A caller whose own timer is late must not get what the handler made of the timeout as a response.
func TestNoResponseAfterTheTimeout(t *testing.T) {
	n := start(t, "a", func(ctx context.Context, _, _ string, _ []byte) ([]byte, error) {
		<-ctx.Done()
		return []byte("the store is unavailable"), nil
	})
	synctest.Test(t, func(t *testing.T) {
		req := httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/kind", nil)
		req.Header.Set(incarnationHeader, n.incarnation)
		req.Header.Set(timeoutHeader, "3s")
		res := httptest.NewRecorder()
		n.serve(res, req)
		if res.Code != http.StatusInternalServerError {
			t.Errorf("the response is %d %q, want a failure", res.Code, res.Body)
		}
	})
}

func TestNobodyThere(t *testing.T) {
	a := start(t, "a", echo)
	nobody := &node{addr: webtest.FreeAddress()}
	for range 100 {
		refused(t, a, nobody, "connection refused")
	}
	for _, addr := range []string{"host:no port", "", "%"} {
		refused(t, a, &node{addr: addr}, "")
	}
}

// serveStranger runs a server that is not a node until the test ends, and returns its address.
func serveStranger(t *testing.T, serve func(net.Conn)) string {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	served := make(chan struct{})
	go func() {
		defer close(served)
		conn, err := listener.Accept()
		if err != nil {
			return
		}
		serve(conn)
		<-t.Context().Done()
		conn.Close()
	}()
	t.Cleanup(func() {
		listener.Close()
		<-served
	})
	return listener.Addr().String()
}

func TestStrangers(t *testing.T) {
	a := start(t, "a", echo)
	for name, serve := range map[string]func(net.Conn){
		"ends at once":  func(c net.Conn) { c.Close() },
		"says nothing":  func(net.Conn) {},
		"talks HTTP/1":  func(c net.Conn) { _, _ = io.WriteString(c, "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n") },
		"talks garbage": func(c net.Conn) { _, _ = c.Write(bytes.Repeat([]byte{0xff}, 100)) },
	} {
		t.Run(name, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
			defer cancel()
			client := NewClient("a", nil, nil)
			defer client.Close()
			if _, err := client.Call(ctx, serveStranger(t, serve), "", "kind", nil); !errors.Is(err, ErrNotCarriedOut) {
				t.Errorf("error is %v", err)
			}
		})
	}
	answers(t, a, a, "", "a kind: ")
}

// TestStrangeRequests sends requests that no node would send.
func TestStrangeRequests(t *testing.T) {
	a := start(t, "a", func(context.Context, string, string, []byte) ([]byte, error) {
		t.Error("it was carried out")
		return nil, nil
	})
	for name, tc := range map[string]struct {
		header http.Header
		status int
	}{
		"nothing":         {http.Header{}, http.StatusMisdirectedRequest},
		"no timeout":      {http.Header{incarnationHeader: {"a-1"}}, http.StatusBadRequest},
		"a past deadline": {http.Header{incarnationHeader: {"a-1"}, timeoutHeader: {"-1s"}}, http.StatusBadRequest},
	} {
		req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, "http://"+a.addr+"/kind", nil)
		if err != nil {
			t.Fatal(err)
		}
		req.Header = tc.header
		res, err := a.transport.RoundTrip(req)
		if err != nil {
			t.Fatal(err)
		}
		res.Body.Close()
		if res.StatusCode != tc.status {
			t.Errorf("%s: status %d", name, res.StatusCode)
		}
	}
}

// TestCloseEndsWhatIsInProgress closes a node while it is serving many requests.
func TestCloseEndsWhatIsInProgress(t *testing.T) {
	const calls = 64
	begun := make(chan struct{}, calls)
	a := start(t, "a", echo)
	b := start(t, "b", func(ctx context.Context, _, _ string, _ []byte) ([]byte, error) {
		begun <- struct{}{}
		<-ctx.Done()
		return nil, ctx.Err()
	})
	unconnected := start(t, "c", echo)
	ended := make(chan error, calls)
	for range calls {
		go func() {
			_, err := a.ask(t.Context(), b, "kind", "")
			ended <- err
		}()
	}
	for range calls {
		<-begun
	}
	b.close()
	for range calls {
		if err := <-ended; err == nil || errors.Is(err, ErrNotCarriedOut) {
			t.Errorf("error is %v", err)
		}
	}
	refused(t, a, b, "") // the cause depends on whether a spare connection is left in the pool
	refused(t, unconnected, b, "connection refused")
}
