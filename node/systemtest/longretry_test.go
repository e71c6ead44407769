//go:build integration || race

package systemtest

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"godwit/client"
	"godwit/cluster/clustertest"
	"godwit/internal/speedtest"
	"godwit/node/config"
	"godwit/node/nodetest"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// longRetryNode is a node whose transfers are long-retry by default.
type longRetryNode struct {
	*testing.T
	*client.Client
	root string
}

func startLongRetryNode(t *testing.T) *longRetryNode {
	root := speedtest.MemoryDir(t)
	n := startNode(t, config.Config{FileRoots: []string{root}, EgressAllow: []string{"127.0.0.0/8"}, RetryFor: request.BackgroundRetryFor})
	c, err := client.New(client.Config{Servers: []string{n.Addr()}, HTTPClient: nodetest.HTTPClient(n)})
	if err != nil {
		t.Fatal(err)
	}
	return &longRetryNode{T: t, Client: c, root: root}
}

func (n *longRetryNode) download(id, url string) *pb.Transfer {
	return &pb.Transfer{Id: id, Source: &pb.Endpoint{Url: url}, Destination: &pb.Endpoint{Url: "file://" + filepath.Join(n.root, id)}}
}

func (n *longRetryNode) start(want *pb.Transfer) *pb.Transfer {
	n.Helper()
	m, err := n.Create(n.Context(), want, true)
	if err != nil {
		n.Fatal(err)
	}
	return m
}

// expect checks the status of a transfer, and whether it needs attention.
func (n *longRetryNode) expect(id string, status pb.Transfer_Status, attention bool) *pb.Transfer {
	n.Helper()
	m, err := n.Get(n.Context(), id)
	if err != nil || m.GetStatus() != status || (m.GetAttention() != nil) != attention {
		n.Fatalf("want %s, attention %t: %v, %v", status, attention, m, err)
	}
	return m
}

// unsteadyServer serves one content under all names, unless another handler responds in its place.
type unsteadyServer struct {
	url      string
	content  []byte
	instead  atomic.Pointer[http.HandlerFunc]
	requests atomic.Int64
}

func startUnsteadyServer(t *testing.T, size int, instead http.HandlerFunc) *unsteadyServer {
	s := &unsteadyServer{content: bytes.Repeat([]byte("godwit\x00\x01"), size/8)}
	s.instead.Store(&instead)
	s.url = nodetest.StartServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		s.requests.Add(1)
		if instead := s.instead.Load(); instead != nil {
			(*instead)(w, r)
			return
		}
		s.serve(w, r)
	})).URL
	return s
}

func (s *unsteadyServer) serve(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("ETag", `"1"`)
	http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(s.content))
}

func respondWith(status int) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(status) }
}

func hangUp(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }

func portalPage(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "text/html")
	_, _ = io.WriteString(w, "<!doctype html><html><title>Hotel</title><body>Accept the terms.</body></html>")
}

func portalRedirect(w http.ResponseWriter, r *http.Request) {
	if r.URL.Path == "/welcome" {
		portalPage(w, r)
		return
	}
	http.Redirect(w, r, "/welcome", http.StatusFound)
}

func TestWaitingTransfersShareOneProbe(t *testing.T) {
	speedtest.Full(t)
	const mostRequests = 300
	transfers := speedtest.Cases(t, 60, 60, 1000)
	for name, c := range map[string]struct {
		instead      http.HandlerFunc
		away, within time.Duration
	}{
		"a day":      {hangUp, 24 * time.Hour, 10 * time.Minute},
		"59 minutes": {respondWith(http.StatusBadGateway), 59 * time.Minute, time.Minute},
		"busy":       {respondWith(http.StatusServiceUnavailable), 3 * time.Hour, 10 * time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			nodetest.InVirtualTime(t, func(t *testing.T) {
				server := startUnsteadyServer(t, 80, c.instead)
				n := startLongRetryNode(t)
				for i := range transfers {
					n.start(n.download(fmt.Sprint(i), fmt.Sprint(server.url, "/", i)))
				}
				time.Sleep(c.away)
				t.Logf("%d requests", server.requests.Load())
				if got := server.requests.Load() - int64(transfers); got > mostRequests-int64((24*time.Hour-c.away)/(10*time.Minute)) {
					t.Errorf("the server has had %d requests after the first attempts", got)
				}
				for i := range transfers {
					if m, err := n.Get(t.Context(), fmt.Sprint(i)); m.GetAttention() == nil || client.Terminal(m.GetStatus()) {
						t.Fatalf("while the server is away: %v, %v", m, err)
					}
				}
				server.instead.Store(nil)
				time.Sleep(c.within)
				for i := range transfers {
					n.expect(fmt.Sprint(i), pb.Transfer_COMPLETED, false)
				}
			})
		})
	}
}

// cutWriter ends a response after some bytes.
type cutWriter struct {
	http.ResponseWriter
	left int
}

func (w *cutWriter) Write(b []byte) (int, error) {
	w.left -= len(b)
	if w.left < 0 {
		panic(http.ErrAbortHandler)
	}
	return w.ResponseWriter.Write(b)
}

func TestPortalOnlyDelays(t *testing.T) {
	for name, portal := range map[string]http.HandlerFunc{
		"page":     portalPage,
		"redirect": portalRedirect,
		"511":      respondWith(http.StatusNetworkAuthenticationRequired),
	} {
		t.Run(name, func(t *testing.T) {
			nodetest.InVirtualTime(t, func(t *testing.T) {
				server := startUnsteadyServer(t, 12<<20, nil)
				server.instead.Store(new(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
					server.instead.Store(&portal)
					server.serve(&cutWriter{w, 3 << 20}, r)
				})))
				n := startLongRetryNode(t)
				begun := n.download("begun.iso", server.url+"/begun.iso")
				begun.PartSize = 1 << 20
				n.start(begun)
				time.Sleep(time.Minute)
				n.start(n.download("new.iso", server.url+"/new.iso"))
				n.start(n.download("new.swu", server.url+"/new.swu"))
				checked := n.download("checked.iso", server.url+"/checked.iso")
				checked.Checksums = &pb.Checksums{Sha256: fmt.Sprintf("%x", sha256.Sum256(server.content))}
				n.start(checked)
				time.Sleep(20 * time.Minute)
				if m := n.expect("begun.iso", pb.Transfer_QUEUED, true); m.GetProgress().GetBytesDone() == 0 || m.GetAttentionDeadline() == nil {
					t.Errorf("behind the portal: %v", m)
				}
				server.instead.Store(nil)
				time.Sleep(time.Minute)
				for _, id := range []string{"begun.iso", "new.iso", "new.swu", "checked.iso"} {
					m := n.expect(id, pb.Transfer_COMPLETED, false)
					if got, _ := os.ReadFile(filepath.Join(n.root, id)); !bytes.Equal(got, server.content) || m.GetProgress().GetRestarts() > 0 {
						t.Errorf("%s has %d bytes: %v", id, len(got), m)
					}
				}
			})
		})
	}
}

// The resolver of a DOI looks like a portal, but neither a long-retry job nor a repeated request may wait for it.
func TestDOIIsNoPortal(t *testing.T) {
	nodetest.InVirtualTime(t, func(t *testing.T) {
		server := startUnsteadyServer(t, 0, func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("ETag", `"1"`)
			portalRedirect(w, r)
		})
		n := startLongRetryNode(t)
		for range 2 {
			n.start(n.download("paper", server.url+"/10.1000/bmj.n71"))
			time.Sleep(time.Minute)
			n.expect("paper", pb.Transfer_COMPLETED, false)
		}
	})
}

func TestPortalDoesNotSwallowAnUpload(t *testing.T) {
	loginPage := func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, "<html><form><input type=password></form></html>")
	}
	seeLogin := func(w http.ResponseWriter, r *http.Request) { http.Redirect(w, r, "/login", http.StatusSeeOther) }
	for name, c := range map[string]struct {
		portal http.HandlerFunc
		method string
		want   pb.Transfer_Status
	}{
		"redirect":   {portalRedirect, http.MethodPut, pb.Transfer_QUEUED},
		"login page": {loginPage, http.MethodPut, pb.Transfer_QUEUED},
		"see login":  {seeLogin, http.MethodPut, pb.Transfer_QUEUED},
		"other page": {portalPage, http.MethodPut, pb.Transfer_QUEUED},
		"post page":  {portalPage, http.MethodPost, pb.Transfer_FAILED},
		"post":       {seeLogin, http.MethodPost, pb.Transfer_FAILED},
	} {
		t.Run(name, func(t *testing.T) {
			nodetest.InVirtualTime(t, func(t *testing.T) {
				server := startUnsteadyServer(t, 0, func(w http.ResponseWriter, r *http.Request) {
					_, _ = io.Copy(io.Discard, r.Body)
					c.portal(w, r)
				})
				n := startLongRetryNode(t)
				path := filepath.Join(n.root, "a")
				if err := os.WriteFile(path, []byte("content"), 0o600); err != nil {
					t.Fatal(err)
				}
				n.start(&pb.Transfer{Id: "a", Method: c.method, Source: &pb.Endpoint{Url: "file://" + path}, Destination: &pb.Endpoint{Url: server.url + "/a.bin"}})
				time.Sleep(20 * time.Minute)
				n.expect("a", c.want, true)
				if c.want != pb.Transfer_QUEUED {
					return
				}
				var stored atomic.Int64
				server.instead.Store(new(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
					size, _ := io.Copy(io.Discard, r.Body)
					stored.Add(size)
					w.WriteHeader(http.StatusCreated)
				})))
				time.Sleep(time.Minute)
				n.expect("a", pb.Transfer_COMPLETED, false)
				if stored.Load() != int64(len("content")) {
					t.Errorf("the server has got %d bytes", stored.Load())
				}
			})
		})
	}
}

func TestResumeTriesAtOnce(t *testing.T) {
	nodetest.InVirtualTime(t, func(t *testing.T) {
		server := startUnsteadyServer(t, 8<<20, hangUp)
		n := startLongRetryNode(t)
		slow := n.download("a", server.url+"/a")
		slow.LimitRate = 100 << 10
		n.start(slow)
		time.Sleep(2 * time.Hour)
		n.expect("a", pb.Transfer_QUEUED, true)
		server.instead.Store(nil)
		if _, err := n.Resume(t.Context(), "a"); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second)
		n.expect("a", pb.Transfer_RUNNING, false)
	})
}

func TestAttentionEndsWhenBytesFlow(t *testing.T) {
	nodetest.InVirtualTime(t, func(t *testing.T) {
		server := startUnsteadyServer(t, 8<<20, hangUp)
		n := startLongRetryNode(t)
		slow := n.download("a", server.url+"/a")
		slow.LimitRate = 50 << 10
		n.start(slow)
		time.Sleep(20 * time.Minute)
		n.expect("a", pb.Transfer_QUEUED, true)
		server.instead.Store(nil)
		time.Sleep(time.Minute)
		n.expect("a", pb.Transfer_RUNNING, false)
	})
}

func TestErrorsThatEndLongRetry(t *testing.T) {
	nodetest.InVirtualTime(t, func(t *testing.T) {
		refusing := startUnsteadyServer(t, 8, respondWith(http.StatusUnauthorized))
		away := startUnsteadyServer(t, 8, hangUp)
		n := startLongRetryNode(t)
		n.start(n.download("login", refusing.url+"/a"))
		counted := n.download("retries", away.url+"/a")
		counted.Retries = new(int32(request.DefaultRetries))
		n.start(counted)
		brief := n.download("brief", away.url+"/b")
		n.start(brief)
		brief.RetryFor = durationpb.New(10 * time.Minute)
		n.start(brief)
		time.Sleep(15 * time.Minute)
		for _, id := range []string{"login", "retries", "brief"} {
			n.expect(id, pb.Transfer_FAILED, true)
		}
		if got := refusing.requests.Load(); got > 2 { // with and without a range
			t.Errorf("the login was tried %d times", got)
		}
	})
}

func TestUnknownNameWaits(t *testing.T) {
	nodetest.InVirtualTime(t, func(t *testing.T) {
		network := clustertest.NewNetwork(t, 1)
		host := network.Host("127.0.0.1")
		nodetest.SetHost(t, host)
		t.Cleanup(host.Kill)
		network.SetName("public.test", "127.0.0.1")
		server := startUnsteadyServer(t, 8, nil)
		server.instead.Store(nil)
		named := func(name string) string { return strings.Replace(server.url, "127.0.0.1", name, 1) }
		n := startLongRetryNode(t)
		n.start(n.download("public", named("public.test")+"/a"))
		n.start(n.download("direct", named("internal.test")+"/a"))
		proxied := n.download("proxied", "http://outside.test/a")
		proxied.Source.Network = &pb.Network{Proxy: named("proxy.test")}
		n.start(proxied)
		noLongRetry := n.download("impatient", named("internal.test")+"/b")
		noLongRetry.RetryFor = durationpb.New(0)
		n.start(noLongRetry)
		for _, pause := range []time.Duration{time.Second, 24 * time.Hour} {
			time.Sleep(pause)
			n.expect("public", pb.Transfer_COMPLETED, false)
			n.expect("impatient", pb.Transfer_FAILED, true)
			for _, id := range []string{"direct", "proxied"} {
				if m := n.expect(id, pb.Transfer_QUEUED, true); m.GetError().GetCode() != string(errcode.DNS) {
					t.Errorf("%s waits with the error %v, want %s", id, m.GetError(), errcode.DNS)
				}
			}
		}
		network.SetName("internal.test", "127.0.0.1")
		network.SetName("proxy.test", "127.0.0.1")
		time.Sleep(10 * time.Minute)
		n.expect("direct", pb.Transfer_COMPLETED, false)
		n.expect("proxied", pb.Transfer_COMPLETED, false)
	})
}
