package web

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"godwit/internal/hostgate"
	"godwit/internal/network"
	"godwit/storage/backend"
	"godwit/storage/backend/webtest"
	"godwit/transfer/errcode"
	"godwit/transfer/hostlimit"
	"godwit/transfer/place"
)

const (
	siteHost  = "files.example"
	roundTrip = 100 * time.Millisecond
)

// gauge counts things that are in progress.
type gauge struct {
	mu             sync.Mutex
	now, peak, all int
}

func (g *gauge) add(n int) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.now += n
	g.all += max(n, 0)
	g.peak = max(g.peak, g.now)
}

func (g *gauge) counts() (now, peak, all int) {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.now, g.peak, g.all
}

// site is a distant HTTPS server in virtual time, and a client with a host limiter.
type site struct {
	onlyHTTP1 bool
	size      int
	// firewall, if not nil, may refuse a dial, given the number of open connections. ETIMEDOUT drops it.
	firewall func(open int) error
	// fault, if not nil, may answer a request instead of the server.
	fault  func(w http.ResponseWriter, r *http.Request, body []byte) bool
	change func(*backend.Request)
	limits hostlimit.Limits

	conns, requests  gauge
	streams, refused atomic.Int32
	sockets          sync.Map
	client           *Client
	gates            *hostgate.Gates
}

// siteConn is the client's end of a connection. While it is silent, nothing arrives.
type siteConn struct {
	net.Conn
	silent atomic.Bool
	closed func()
}

func (c *siteConn) Read(p []byte) (int, error) {
	for {
		if n, err := c.Conn.Read(p); err != nil || !c.silent.Load() {
			return n, err
		}
	}
}

func (c *siteConn) Close() error {
	c.closed()
	return c.Conn.Close()
}

func (s *site) content(path string) []byte {
	size := cmp.Or(s.size, 1000)
	return bytes.Repeat([]byte(path), size/len(path)+1)[:size]
}

func (s *site) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.requests.add(1)
	time.Sleep(roundTrip)
	s.requests.add(-1)
	if r.ProtoMajor == 2 {
		s.streams.Add(1)
	}
	body := s.content(r.URL.Path)
	if s.fault == nil || !s.fault(w, r, body) {
		http.ServeContent(w, r, "f.bin", time.Time{}, bytes.NewReader(body))
	}
}

func (s *site) start(t *testing.T) {
	t.Helper()
	server := httptest.NewTestServer(t, s)
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.TLS = &tls.Config{NextProtos: []string{"h2", "http/1.1"}}
	if s.onlyHTTP1 {
		server.TLS.NextProtos = []string{"http/1.1"}
	}
	transport := server.Client().Transport.(*http.Transport)
	var dialing sync.Mutex
	s.gates = hostgate.New()
	s.client = newClient(t, nil, func(c *network.Config) {
		c.Lookup = func(context.Context, string) ([]netip.Addr, error) {
			return []netip.Addr{netip.MustParseAddr("192.0.2.1")}, nil
		}
		c.Dial = func(ctx context.Context, network, address string) (net.Conn, error) {
			time.Sleep(roundTrip)
			dialing.Lock()
			open, _, _ := s.conns.counts()
			var err error
			if s.firewall != nil {
				err = s.firewall(open)
			}
			if err == nil {
				s.conns.add(1)
			}
			dialing.Unlock()
			if err == syscall.ETIMEDOUT { //nolint:errorlint // not wrapped
				<-ctx.Done()
			}
			if err != nil {
				s.refused.Add(1)
				return nil, &net.OpError{Op: "dial", Err: err}
			}
			time.Sleep(roundTrip)
			secured, _ := transport.DialTLSContext(ctx, network, address)
			conn := &siteConn{Conn: secured.(*tls.Conn).NetConn(), closed: sync.OnceFunc(func() { s.conns.add(-1) })}
			s.sockets.Store(conn.LocalAddr().String(), conn)
			return conn, nil
		}
	})
	t.Cleanup(func() { time.Sleep(time.Minute) }) // for dials and responses that nobody waits for
}

// connOf returns the connection of a request.
func (s *site) connOf(r *http.Request) *siteConn {
	conn, _ := s.sockets.Load(r.RemoteAddr)
	return conn.(*siteConn)
}

// get downloads a file once, and checks that it gets all of it or an error.
func (s *site) get(t *testing.T, path string) error {
	req := first("https://" + siteHost + path)
	req.Network.InsecureTLS = true
	if s.change != nil {
		s.change(&req)
	}
	r, err := s.client.Open(hostgate.WithLimits(s.gates.Context(t.Context(), hostgate.Call{NoRepeats: true}), "job", s.limits), req)
	if err != nil {
		return err
	}
	defer r.Body.Close()
	got, err := io.ReadAll(r.Body)
	if err == nil && !bytes.Equal(got, s.content(path)[req.Offset:]) {
		t.Errorf("%s has %d wrong bytes, and no error", path, len(got))
	}
	return err
}

// getAll downloads files concurrently, and returns the errors.
func (s *site) getAll(t *testing.T, files int) []error {
	errs := make(chan error, files)
	for i := range files {
		go func() { errs <- s.get(t, "/"+strconv.Itoa(i)) }()
	}
	var failed []error
	for range files {
		if err := <-errs; err != nil {
			failed = append(failed, err)
		}
	}
	return failed
}

func (s *site) mustGetAll(t *testing.T, files int) {
	t.Helper()
	if errs := s.getAll(t, files); len(errs) > 0 {
		t.Errorf("%d of %d files failed, the first with: %v", len(errs), files, errs[0])
	}
}

func allowConns(most int, refusal error) func(int) error {
	return func(open int) error {
		if open >= most {
			return refusal
		}
		return nil
	}
}

func TestOnlySmallReadsShareConnections(t *testing.T) {
	const conns, streams = hostlimit.ServerConnections, hostlimit.ServerStreams
	for name, tc := range map[string]struct {
		site  *site
		files int
		// requests is the expected peak. usesHTTP2 is set if any request may use it.
		requests  int
		usesHTTP2 bool
	}{
		"small files":     {&site{}, 300, streams, true},
		"stated limit":    {&site{limits: hostlimit.Limits{Connections: 5}}, 40, 5, true},
		"large files":     {&site{size: network.SmallResponse + 1}, 80, conns, true},
		"one file":        {&site{}, 1, 1, false},
		"only HTTP/1.1":   {&site{onlyHTTP1: true}, 150, conns, false},
		"ranges":          {&site{change: func(r *backend.Request) { r.Offset = 1 }}, 100, conns, false},
		"listed as large": {&site{change: func(r *backend.Request) { r.KnownSize = 1 << 20 }}, 100, conns, false},
		"one-time link":   {&site{change: func(r *backend.Request) { r.URL += "?ticket=1" }}, 100, conns, false},
		"signed link":     {&site{change: func(r *backend.Request) { r.URL += "?Signature=1" }}, 300, streams, true},
		"POST":            {&site{change: func(r *backend.Request) { r.Method = http.MethodPost }}, 100, conns, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := tc.site
				s.start(t)
				s.mustGetAll(t, tc.files)
				_, peak, all := s.requests.counts()
				_, open, _ := s.conns.counts()
				isExpected := tc.requests/2 <= peak && peak <= tc.requests
				if !isExpected || all != tc.files || open > min(tc.requests, conns) || (s.streams.Load() > 0) != tc.usesHTTP2 {
					t.Errorf("%d requests, %d of them over HTTP/2 and %d at once, on %d connections", all, s.streams.Load(), peak, open)
				}
			})
		})
	}
}

func cutAfterHalf(w http.ResponseWriter, body []byte) {
	_, _ = w.Write(body[:len(body)/2])
	_ = http.NewResponseController(w).Flush()
	time.Sleep(roundTrip)
}

func TestBrokenHTTP2FailsNoFile(t *testing.T) {
	type fault = func(s *site, w http.ResponseWriter, r *http.Request, body []byte)
	status := func(code int) fault {
		return func(_ *site, w http.ResponseWriter, _ *http.Request, _ []byte) { w.WriteHeader(code) }
	}
	for name, tc := range map[string]struct {
		// after is the number of streams that succeed.
		after int32
		fault fault
	}{
		"stream reset": {0, func(*site, http.ResponseWriter, *http.Request, []byte) { panic(http.ErrAbortHandler) }},
		"forbidden":    {0, status(http.StatusForbidden)},
		"misdirected":  {50, status(http.StatusMisdirectedRequest)},
		"only pings":   {0, func(_ *site, _ http.ResponseWriter, r *http.Request, _ []byte) { <-r.Context().Done() }},
		"lost":         {50, func(s *site, _ http.ResponseWriter, r *http.Request, _ []byte) { _ = s.connOf(r).Close() }},
		"silent":       {50, func(s *site, _ http.ResponseWriter, r *http.Request, _ []byte) { s.connOf(r).silent.Store(true) }},
		"GOAWAY": {0, func(_ *site, w http.ResponseWriter, r *http.Request, body []byte) {
			w.Header().Set("Connection", "close")
			http.ServeContent(w, r, "f.bin", time.Time{}, bytes.NewReader(body))
		}},
		"body reset": {50, func(_ *site, w http.ResponseWriter, _ *http.Request, body []byte) {
			cutAfterHalf(w, body)
			panic(http.ErrAbortHandler)
		}},
		"body lost": {50, func(s *site, w http.ResponseWriter, r *http.Request, body []byte) {
			cutAfterHalf(w, body)
			_ = s.connOf(r).Close()
		}},
		"body silent": {50, func(s *site, w http.ResponseWriter, r *http.Request, body []byte) {
			cutAfterHalf(w, body)
			s.connOf(r).silent.Store(true)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := &site{}
				var faults atomic.Int32
				s.fault = func(w http.ResponseWriter, r *http.Request, body []byte) bool {
					if r.ProtoMajor == 1 || s.streams.Load() <= tc.after {
						_ = http.NewResponseController(w).Flush() // no length, as in the faulty responses
						_, _ = w.Write(body)
						return true
					}
					faults.Add(1)
					tc.fault(s, w, r, body)
					return true
				}
				s.start(t)
				began := time.Now()
				s.mustGetAll(t, 160)
				if _, open, _ := s.conns.counts(); faults.Load() == 0 || open > hostlimit.ServerConnections || time.Since(began) > 18*time.Second {
					t.Errorf("%d faults and %d connections in %v", faults.Load(), open, time.Since(began))
				}
			})
		})
	}
}

func TestFallbackMixesNoVersions(t *testing.T) {
	for name, second := range map[string]func(w http.ResponseWriter, body []byte){
		"other bytes": func(_ http.ResponseWriter, body []byte) { clear(body) },
		"other ETag":  func(w http.ResponseWriter, _ []byte) { w.Header().Set("Etag", `"2"`) },
		"gone":        func(w http.ResponseWriter, _ []byte) { w.WriteHeader(http.StatusGone) },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var cut sync.Map
				s := &site{}
				s.fault = func(w http.ResponseWriter, r *http.Request, body []byte) bool {
					if r.ProtoMajor == 2 {
						cut.Store(r.URL.Path, true)
						cutAfterHalf(w, body)
						panic(http.ErrAbortHandler)
					}
					if _, again := cut.Load(r.URL.Path); again {
						second(w, body)
					}
					_ = http.NewResponseController(w).Flush()
					_, _ = w.Write(body)
					return true
				}
				s.start(t)
				errs := s.getAll(t, 8)
				if len(errs) == 0 || len(errs) != int(s.streams.Load()) || code(errs[0]) != errcode.Reset {
					t.Errorf("%d streams were cut, and the errors are %v", s.streams.Load(), errs)
				}
			})
		})
	}
}

func TestSlowResponseKeepsItsStream(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &site{fault: func(http.ResponseWriter, *http.Request, []byte) bool {
			time.Sleep(30 * time.Second)
			return false
		}}
		s.start(t)
		s.mustGetAll(t, 8)
		if _, _, all := s.requests.counts(); all != 8 || s.streams.Load() == 0 {
			t.Errorf("%d requests for 8 files, %d of them over HTTP/2", all, s.streams.Load())
		}
	})
}

func TestPasswordIsNotTriedOverHTTP2(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &site{change: func(r *backend.Request) { r.Headers = []place.Header{place.LoginHeader("bob:wrong")} }}
		s.fault = func(w http.ResponseWriter, _ *http.Request, _ []byte) bool {
			w.WriteHeader(http.StatusForbidden)
			return true
		}
		s.start(t)
		// Another request is in progress, or the first one would not be offered HTTP/2 anyway.
		other, _ := hostgate.Enter(s.gates.Context(t.Context(), hostgate.Call{Host: siteHost}), hostgate.Request{})
		defer other.Leave()
		err := s.get(t, "/0")
		if _, _, all := s.requests.counts(); all != 1 || code(err) != errcode.Status {
			t.Errorf("the password was sent %d times: %v", all, err)
		}
	})
}

func TestRefusedConnectionsLowerTheLimit(t *testing.T) {
	for _, onlyHTTP1 := range []bool{false, true} {
		for _, most := range []int{1, 4, 10} {
			t.Run(fmt.Sprint(most, " connections, only HTTP/1.1: ", onlyHTTP1), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					s := &site{onlyHTTP1: onlyHTTP1, firewall: allowConns(most, syscall.ECONNREFUSED)}
					s.start(t)
					s.mustGetAll(t, 20*most)
					_, peak, _ := s.requests.counts()
					// All requests may have dialed before the first refusal arrives, and the first few to be refused dial again.
					if s.refused.Load() > hostlimit.ServerConnections+8 || (!onlyHTTP1 && most > 1 && peak <= most) {
						t.Errorf("%d refused connections, and %d requests at once", s.refused.Load(), peak)
					}
					s.firewall = nil
					for range 80 {
						time.Sleep(time.Second)
						s.mustGetAll(t, 1)
					}
					if learned := s.gates.UsageOf(siteHost).Logins[0].Learned; learned.Connections != 0 {
						t.Errorf("the limit is still %+v", learned)
					}
				})
			})
		}
	}
}

func TestDroppedConnectionsDelayNoFile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &site{firewall: allowConns(4, syscall.ETIMEDOUT)}
		s.start(t)
		began := time.Now()
		s.mustGetAll(t, 100)
		if took := time.Since(began); took > 10*time.Second {
			t.Errorf("the files waited for their dials, and took %v", took)
		}
	})
}

func TestOutageLeavesNoLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &site{onlyHTTP1: true, firewall: allowConns(2, syscall.ECONNREFUSED)}
		s.start(t)
		s.mustGetAll(t, 20) // as if the server were shutting down
		s.client.Close()
		s.firewall = allowConns(0, syscall.ECONNREFUSED)
		s.refused.Store(0)
		if errs := s.getAll(t, 8); len(errs) != 8 || code(errs[0]) != errcode.Connect || s.refused.Load() != 8 {
			t.Errorf("8 files at a server that is down: %d dials, %v", s.refused.Load(), errs)
		}
		if learned := s.gates.UsageOf(siteHost).Logins[0].Learned; learned.Connections != 0 {
			t.Errorf("the limit is still %+v", learned)
		}
	})
}

func TestOccasionalRefusalLeavesNoLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dials := 0
		s := &site{onlyHTTP1: true, firewall: func(int) error {
			dials++
			if dials == 3 || dials == 20 {
				return syscall.ECONNRESET
			}
			return nil
		}}
		s.start(t)
		s.mustGetAll(t, 100)
		if learned := s.gates.UsageOf(siteHost).Logins[0].Learned; learned.Connections != 0 || s.refused.Load() != 2 {
			t.Errorf("the limit is %+v after %d refusals", learned, s.refused.Load())
		}
	})
}

func TestHTTP2ThroughAProxyWithLogins(t *testing.T) {
	certificate, key := selfSigned(t)
	const files = 8
	var arrived sync.WaitGroup
	arrived.Add(files)
	var streams atomic.Int32
	handler := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasPrefix(r.URL.Path, "/together") {
			arrived.Done()
			arrived.Wait()
		}
		if r.ProtoMajor == 2 {
			streams.Add(1)
		}
		_, _ = io.WriteString(w, r.URL.Path)
	})
	server := httptest.NewUnstartedServer(webtest.DigestLogin("bob", "pw", false, handler))
	server.TLS = &tls.Config{NextProtos: []string{"h2", "http/1.1"}, ClientAuth: tls.RequireAnyClientCert}
	server.StartTLS()
	t.Cleanup(server.Close)
	proxy := webtest.NewProxy(t, true)
	c := newClient(t, nil)
	gates := hostgate.New()
	get := func(path string) {
		req := first(server.URL + path)
		req.Headers = []place.Header{place.LoginHeader("bob:pw")}
		req.Network = place.Network{Proxy: proxy.URL, ProxyInsecure: true, InsecureTLS: true, Certificate: certificate, Key: key}
		r, err := c.Open(gates.Context(t.Context(), hostgate.Call{NoRepeats: true}), req)
		if err != nil {
			t.Error(err)
			return
		}
		defer r.Body.Close()
		if got, err := io.ReadAll(r.Body); string(got) != path || err != nil {
			t.Errorf("%s has %q, %v", path, got, err)
		}
	}
	get("/login")
	var group sync.WaitGroup
	for i := range files {
		group.Go(func() { get(fmt.Sprint("/together/", i)) })
	}
	group.Wait()
	if streams.Load() == 0 || len(proxy.Requests()) < 2 {
		t.Errorf("%d requests over HTTP/2, through %d tunnels", streams.Load(), len(proxy.Requests()))
	}
}
