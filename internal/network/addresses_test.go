package network

import (
	"bufio"
	"context"
	"io"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"godwit/transfer/place"
)

var (
	firstAddress  = netip.MustParseAddr("2001:db8::1")
	secondAddress = netip.MustParseAddr("192.0.2.2")
	thirdAddress  = netip.MustParseAddr("192.0.2.3")
)

const (
	okResponse          = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok"
	timeoutResponse     = "HTTP/1.1 408 Timeout\r\nContent-Length: 0\r\n\r\n"
	unavailableResponse = "HTTP/1.1 503 Unavailable\r\nContent-Length: 0\r\n\r\n"
)

// fakeHost is a host name with several addresses, in virtual time.
type fakeHost struct {
	t      *testing.T
	routes *Routes

	mu        sync.Mutex
	addresses []netip.Addr
	dialed    []netip.Addr
}

// newFakeHost returns a host whose first address is handled by serve. The other addresses work.
func newFakeHost(t *testing.T, serve func(net.Conn)) *fakeHost {
	h := &fakeHost{t: t, addresses: []netip.Addr{firstAddress, secondAddress}}
	var servers sync.WaitGroup
	lookup := func(context.Context, string) ([]netip.Addr, error) {
		h.mu.Lock()
		defer h.mu.Unlock()
		return h.addresses, nil
	}
	dial := func(_ context.Context, _, address string) (net.Conn, error) {
		h.mu.Lock()
		defer h.mu.Unlock()
		to := netip.MustParseAddrPort(address).Addr()
		h.dialed = append(h.dialed, to)
		near, far := net.Pipe()
		servers.Go(func() {
			defer far.Close()
			if to == firstAddress {
				serve(far)
			} else {
				respond(okResponse)(far)
			}
		})
		return near, nil
	}
	h.routes, _ = New(Config{Policy: ForegroundPolicy(), Lookup: lookup, Dial: dial})
	t.Cleanup(servers.Wait)
	t.Cleanup(h.routes.Close)
	return h
}

// respond returns a server that sends the responses in a cycle.
func respond(responses ...string) func(net.Conn) {
	return respondAfter(0, responses...)
}

func respondAfter(delay time.Duration, responses ...string) func(net.Conn) {
	return func(conn net.Conn) {
		in := bufio.NewReader(conn)
		for i := 0; ; i++ {
			r, err := http.ReadRequest(in)
			if err != nil {
				return
			}
			_, _ = io.Copy(io.Discard, r.Body)
			time.Sleep(delay)
			_, _ = io.WriteString(conn, responses[i%len(responses)])
			if r.Close {
				return
			}
		}
	}
}

func closeAfter(delay time.Duration) func(net.Conn) {
	return func(conn net.Conn) {
		_ = conn.SetReadDeadline(time.Now().Add(delay))
		staySilent(conn)
	}
}

func staySilent(conn net.Conn) { _, _ = io.Copy(io.Discard, conn) }

// send sends a request and reads its response. It returns the status, or 0 after an error.
func (h *fakeHost) send(ctx context.Context, method, url string) int {
	x := NewExchange(ctx, "files.example", "")
	defer x.Cancel(nil)
	x.Expect(defaultHeaderTimeout)
	r, _ := http.NewRequestWithContext(x.Context, method, url, nil)
	if method == http.MethodPut {
		r.Body = io.NopCloser(strings.NewReader("content"))
	}
	route, _ := h.routes.Reach(place.Network{}, r.URL)
	response, err := route.Send(x, route.Pooled, r, &Auth{})
	x.Heard()
	if err != nil {
		return 0
	}
	x.Response = response
	body := x.Body(response.ContentLength, h.routes.Config())
	defer body.Close()
	if _, err := io.Copy(io.Discard, body); err != nil {
		return 0
	}
	return response.StatusCode
}

// nextAddress returns the address that a new connection prefers.
func (h *fakeHost) nextAddress() netip.Addr {
	synctest.Wait()
	d := &dialer{config: h.routes.Config()}
	conn, err := d.dial(h.t.Context(), "tcp", "files.example:80")
	if err != nil {
		h.t.Fatal(err)
	}
	_ = conn.Close()
	return innermost(conn).address
}

func TestWhichFailuresChangeTheAddress(t *testing.T) {
	const plain, secure = "http://files.example/", "https://files.example/"
	for name, tc := range map[string]struct {
		serve func(net.Conn)
		url   string
		// The client sends 1+repeats requests, with a pause after each. It cancels after cancelAfter.
		repeats            int
		pause, cancelAfter time.Duration
		changes            bool
	}{
		"silent in the TLS handshake": {serve: staySilent, url: secure, changes: true},
		"silent after the request":    {serve: staySilent, url: plain, changes: true},
		"silent in the body":          {serve: respond(strings.TrimSuffix(okResponse, "k")), url: plain, changes: true},
		"never reads":                 {serve: func(net.Conn) { time.Sleep(2 * time.Minute) }, url: plain, changes: true},
		"server times out":            {serve: closeAfter(time.Minute), url: plain, changes: true},
		"408 after a minute":          {serve: respondAfter(time.Minute, timeoutResponse), url: plain, changes: true},
		"503 for ten seconds":         {serve: respond(unavailableResponse), url: plain, repeats: 2, pause: 5 * time.Second, changes: true},

		"works":                   {serve: respond(okResponse), url: plain, repeats: 5, pause: 5 * time.Second},
		"idle connection expires": {serve: respond(okResponse), url: plain, pause: 2 * defaultIdleTimeout},
		"responds late":           {serve: respondAfter(10*time.Minute, okResponse), url: plain},
		"user cancels":            {serve: staySilent, url: plain, cancelAfter: 5 * time.Minute},
		"closes the connection":   {serve: closeAfter(time.Second), url: plain},
		"408 at once":             {serve: respond(timeoutResponse), url: plain},
		"fails the TLS handshake": {serve: func(net.Conn) {}, url: secure},
		"503 briefly":             {serve: respond(unavailableResponse), url: plain, repeats: 9, pause: time.Second},
		"503 now and then":        {serve: respond(unavailableResponse, okResponse), url: plain, repeats: 9, pause: 20 * time.Second},
		"429 for a minute":        {serve: respond(strings.Replace(unavailableResponse, "503", "429", 1)), url: plain, repeats: 12, pause: 5 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				h := newFakeHost(t, tc.serve)
				ctx, cancel := context.WithCancel(t.Context())
				defer cancel()
				if tc.cancelAfter > 0 {
					time.AfterFunc(tc.cancelAfter, cancel)
				}
				for range 1 + tc.repeats {
					h.send(ctx, http.MethodGet, tc.url)
					time.Sleep(tc.pause)
				}
				if got := h.nextAddress(); h.dialed[0] != firstAddress || (got == secondAddress) != tc.changes {
					t.Errorf("dialed %v, want a change of address: %t", h.dialed, tc.changes)
				}
			})
		})
	}
}

func TestKeptConnectionsLeaveAnUnavailableServerAfterDNSChange(t *testing.T) {
	const kept = 4
	for method, wantRefused := range map[string]int{http.MethodGet: 1, http.MethodPut: 1 + kept} {
		synctest.Test(t, func(t *testing.T) {
			h := newFakeHost(t, respondAfter(time.Millisecond, unavailableResponse))
			h.addresses = []netip.Addr{firstAddress}
			var requests sync.WaitGroup
			for range kept {
				requests.Go(func() { h.send(t.Context(), method, "http://files.example/") })
			}
			requests.Wait()
			h.addresses = []netip.Addr{secondAddress}
			time.Sleep(maxUnavailable)
			refused := 0
			for ; refused < 100; refused++ {
				if status := h.send(t.Context(), method, "http://files.example/"); status == http.StatusOK {
					break
				} else if status != http.StatusServiceUnavailable {
					t.Fatalf("%s failed without a response", method)
				}
				time.Sleep(time.Second)
			}
			if refused != wantRefused {
				t.Errorf("%s reached the new server after %d refusals, want %d", method, refused, wantRefused)
			}
		})
	}
}

func TestOnlyAddressIsStillUsedAfterATimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newFakeHost(t, respond(okResponse))
		h.addresses = []netip.Addr{firstAddress}
		h.routes.Config().failed.add(firstAddress)
		for range 3 {
			time.Sleep(time.Second)
			if status := h.send(t.Context(), http.MethodGet, "http://files.example/"); status != http.StatusOK {
				t.Fatalf("got status %d, want 200", status)
			}
		}
		if len(h.dialed) != 1 {
			t.Errorf("opened %d connections, want 1", len(h.dialed))
		}
	})
}

func TestFailedAddressesTakeTurnsAndAreForgotten(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newFakeHost(t, staySilent)
		h.addresses = []netip.Addr{firstAddress, secondAddress, thirdAddress}
		var got []netip.Addr
		for range 4 {
			address := h.nextAddress()
			got = append(got, address)
			time.Sleep(defaultHeaderTimeout)
			h.routes.Config().failed.add(address)
		}
		time.Sleep(addressMemory)
		got = append(got, h.nextAddress())
		if want := []netip.Addr{firstAddress, secondAddress, thirdAddress, firstAddress, firstAddress}; !slices.Equal(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
	})
}

func TestFailedAddressesAreBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var f failedAddresses
		address := firstAddress
		for range maxFailedAddresses + 10 {
			address = address.Next()
			f.add(address)
			time.Sleep(time.Millisecond)
		}
		if len(f.times) != maxFailedAddresses || !f.lastFailure(firstAddress.Next()).IsZero() || f.lastFailure(address).IsZero() {
			t.Errorf("%d addresses are remembered, want the newest %d", len(f.times), maxFailedAddresses)
		}
	})
}
