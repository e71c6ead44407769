//go:build integration || race

package node

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"godwit/cluster/placement"
	"godwit/internal/network"
	"godwit/internal/speedtest"
	"godwit/node/config"
	"godwit/node/health/reach"
	"godwit/node/nodetest"
	"godwit/node/secret"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/webtest"
)

// faults are those of the last node of a trio.
type faults struct {
	// noRoute fails new connections to the servers. smallPackets stalls a connection to or from another
	// node at its first large write.
	noRoute, smallPackets atomic.Bool
}

func (f *faults) install(cfg *config.Config) { cfg.Host = faultyHost{cfg.Host, cfg.Name, f} }

type faultyHost struct {
	config.Host
	ip     string
	faults *faults
}

func (h faultyHost) Dial(ctx context.Context, addr string) (net.Conn, error) {
	if h.ip == nodetest.IP3 && strings.HasPrefix(addr, nodetest.ServersIP) && h.faults.noRoute.Load() {
		return nil, &net.OpError{Op: "dial", Err: syscall.ENETUNREACH}
	}
	conn, err := h.Host.Dial(ctx, addr)
	if err == nil && (addr == nodetest.IP3+":7481" || (h.ip == nodetest.IP3 && strings.HasSuffix(addr, ":7481"))) {
		conn = &narrowConn{Conn: conn, faults: h.faults}
	}
	return conn, err
}

type narrowConn struct {
	net.Conn
	faults  *faults
	stalled atomic.Bool
}

func (c *narrowConn) Write(p []byte) (int, error) {
	if c.stalled.Load() || (len(p) > 1300 && c.faults.smallPackets.Load()) {
		c.stalled.Store(true)
		return len(p), nil
	}
	return c.Conn.Write(p)
}

// wantImpaired checks that the last node has lost its shards, and that all nodes name the cause.
func (c *trio) wantImpaired(want placement.Impairment, cause string) {
	c.Helper()
	got := nodetest.Must(c.simulation.Nodes[nodetest.IP1].engine.Nodes(c.Context()))(c)[2]
	if got.Impairment != want || !strings.Contains(got.Trouble(), cause) || got.Shards > 0 {
		c.Errorf("the last node is %+v, want %s because of %q, and no shards", got, want, cause)
	}
	for ip, n := range c.simulation.Nodes {
		d := &doctor{}
		d.impairments(n.cfg)
		named := slices.ContainsFunc(d.report.Findings, func(f Finding) bool { return f.Check == nodetest.IP3 && strings.Contains(f.Detail, cause) })
		healthy := ip != nodetest.IP3
		if !named || d.report.Safe() != healthy || (n.readiness.check() == nil) != healthy {
			c.Errorf("at %s doctor finds %v and the readiness is %v, want %q for the last node only", ip, d.report, n.readiness.check(), cause)
		}
	}
}

func (c *trio) wantRecovered() {
	c.Helper()
	time.Sleep(25 * time.Second)
	for _, got := range nodetest.Must(c.simulation.Nodes[nodetest.IP1].engine.Nodes(c.Context()))(c) {
		if got.Trouble() != "" || got.Shards < 200 {
			c.Errorf("after the repair a node is %+v, want no fault and its shards", got)
		}
	}
}

// createMany creates transfers without retries, enough of them for each node to get some.
func (c *trio) createMany(source string, webhook *pb.Webhook) (ids []string) {
	c.Helper()
	for range 12 {
		c.made++
		id := fmt.Sprint("t", c.made)
		t := nodetest.Between(id, source+id, "file://"+c.Shared.Root+"/"+id)
		t.Retries = new(int32(0))
		t.Webhook = webhook
		t.Headers = []*pb.Header{{Name: "Authorization", Value: "Basic dTpw"}}
		c.After(c.Client(nodetest.IP1+":7480"), 0, t)
		ids = append(ids, id)
	}
	return ids
}

// createAtTwoServers is createMany for two servers on the same machine.
func (c *trio) createAtTwoServers() []string {
	c.Helper()
	second := webtest.New(c, webtest.Options{Size: 1, Addr: ":81", Listen: c.Servers.Listen})
	return slices.Concat(c.createMany(c.origin.URL("/"), nil), c.createMany(second.URL("/"), nil))
}

func (c *trio) wantStatus(want pb.Transfer_Status, after time.Duration, ids []string) {
	c.Helper()
	time.Sleep(after)
	for _, id := range ids {
		if got := c.Get(c.Client(nodetest.IP1+":7480"), id); got.GetStatus() != want {
			c.Errorf("after %v a transfer is %v, want %v", after, got, want)
		}
	}
}

func TestNodeThatLosesLargePacketsIsCutOff(t *testing.T) {
	speedtest.Full(t)
	var f faults
	inTrio(t, func(c *trio) {
		f.smallPackets.Store(true)
		time.Sleep(15 * time.Second)
		if got := c.nodes()[nodetest.IP3]; got.GetShards() == 0 {
			c.Errorf("before the takeover the node is %v, want its shards counted", got)
		}
		time.Sleep(20 * time.Second)
		c.wantImpaired(placement.CutOff, "MTU")
		c.work(nodetest.IP1, nodetest.IP2)
		f.smallPackets.Store(false)
		c.wantRecovered()
	}, f.install)
}

// In a larger cluster, a node tests each path only rarely. The takeover must not wait for the turn of every path.
func TestNodeThatLosesLargePacketsIsCutOffAsSoonAmongEight(t *testing.T) {
	speedtest.Full(t)
	for _, idle := range []time.Duration{0, 24 * time.Second} {
		t.Run(fmt.Sprint("idle for ", idle), func(t *testing.T) {
			simulate(t, func(s *simulation) {
				var f faults
				s.StartNodes(8, f.install)
				time.Sleep(idle)
				f.smallPackets.Store(true)
				time.Sleep(30 * time.Second)
				for _, got := range nodetest.Must(s.Nodes[nodetest.IP1].engine.Nodes(s.Context()))(s) {
					if healthy := got.Name != nodetest.IP3; healthy != (got.Shards > 0) {
						s.Errorf("30 s after the fault of %s, %s has %d shards", nodetest.IP3, got.Name, got.Shards)
					}
				}
			})
		})
	}
}

func TestNodeWithAnotherCAIsCutOff(t *testing.T) {
	speedtest.Full(t)
	keys := t.TempDir() + "/keys"
	newKeys := t.TempDir() + "/new"
	var once sync.Once
	secure := func(cfg *config.Config) {
		once.Do(func() { nodetest.Must(secret.InitAuthority(keys))(t) })
		bundle := nodetest.Must(secret.IssueNode(keys, cfg.Name, []string{cfg.Name}))(t)
		cfg.TLSCA = bundle.Path(secret.AuthorityCert)
		cfg.TLSCert = bundle.Path(secret.NodeCert)
		cfg.TLSKey = bundle.Path(secret.NodeKey)
	}
	inTrio(t, func(c *trio) {
		nodetest.Must(secret.InitAuthority(newKeys))(c)
		renew := func(host string) {
			n := c.simulation.Nodes[host]
			bundle := nodetest.Must(secret.IssueNode(newKeys, host, []string{host}))(c)
			os.Rename(bundle.Path(secret.AuthorityCert), n.cfg.TLSCA)
			os.Rename(bundle.Path(secret.NodeCert), n.cfg.TLSCert)
			os.Rename(bundle.Path(secret.NodeKey), n.cfg.TLSKey)
			if err := n.cert.Reload(); err != nil {
				c.Fatal(err)
			}
		}
		renew(nodetest.IP3)
		for _, n := range c.simulation.Nodes {
			n.member.client.Close()
		}
		time.Sleep(2 * time.Minute)
		for name, n := range c.simulation.Nodes {
			if err := n.readiness.check(); err != nil {
				c.Errorf("%s is not ready while the CA changes: %v", name, err)
			}
		}
		time.Sleep(14 * time.Minute)
		c.wantImpaired(placement.CutOff, "certificate")
		renew(nodetest.IP1)
		renew(nodetest.IP2)
		c.wantRecovered()
	}, secure)
}

func TestWorkLeavesANodeWithoutARoute(t *testing.T) {
	var f faults
	inTrio(t, func(c *trio) {
		f.noRoute.Store(true)
		c.wantStatus(pb.Transfer_COMPLETED, 15*time.Second, c.createAtTwoServers())
		c.wantImpaired(placement.NoRoute, "no route to")
		nodetest.Must(c.Client(nodetest.IP1+":7480").Create(c.Context(), nodetest.Between("idle", c.origin.URL("/f"), "s3://results/f"), false))(c)
		if _, reasons, _ := c.simulation.Nodes[nodetest.IP1].engine.Explain(c.Context(), "idle"); !strings.Contains(fmt.Sprint(reasons), "no route to") {
			c.Errorf("explain says %q, want the fault of the last node", reasons)
		}
		f.noRoute.Store(false)
		c.wantRecovered()
	}, f.install)
}

// The two servers may merely admit some addresses, so the node must not stay out for longer than they are in use.
func TestImpairmentEndsWhenTheNodeMayReachSomething(t *testing.T) {
	speedtest.Full(t)
	for name, then := range map[string]func(*trio){
		"no work is left":        func(*trio) { time.Sleep(time.Minute) },
		"another server is used": func(c *trio) { c.createMany(c.serveAt("10.0.1.2", 0).url, nil) },
	} {
		t.Run(name, func(t *testing.T) {
			var f faults
			inTrio(t, func(c *trio) {
				f.noRoute.Store(true)
				c.wantStatus(pb.Transfer_COMPLETED, 15*time.Second, c.createAtTwoServers())
				c.wantImpaired(placement.NoRoute, "no route to")
				then(c)
				c.wantRecovered()
			}, f.install)
		})
	}
}

// No dial fails here, because the connections are already open.
func TestWorkLeavesANodeWhoseConnectionsFallSilent(t *testing.T) {
	speedtest.Full(t)
	inTrio(t, func(c *trio) {
		const ip = "10.0.1.2"
		host := c.Network.Host(ip)
		c.Kills[ip] = host.Kill
		nodetest.Must(host.Serve(":80", http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			time.Sleep(5 * time.Second)
			io.WriteString(w, "content")
		})))(c)
		ids := c.createMany("http://"+ip+"/", nil)
		time.Sleep(time.Second)
		c.Network.Cut(nodetest.IP3, ip)
		c.Network.Cut(ip, nodetest.IP3)
		c.wantStatus(pb.Transfer_COMPLETED, 55*time.Second, ids)
		c.wantNobodyImpaired()
	})
}

func TestWorkLeavesANodeWithADeadProxy(t *testing.T) {
	speedtest.Full(t)
	for name, port := range map[string]string{"refuses": ":3128", "hangs": ":3129"} {
		t.Run(name, func(t *testing.T) {
			inTrio(t, func(c *trio) {
				nodetest.Must(c.Servers.Serve(":3129", http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() })))(c)
				c.wantStatus(pb.Transfer_COMPLETED, 50*time.Second, c.createAtTwoServers())
				c.wantImpaired(placement.NoRoute, "the proxy "+nodetest.ServersIP+port)
			}, func(cfg *config.Config) {
				if cfg.Name == nodetest.IP3 {
					cfg.Proxy = "http://" + nodetest.ServersIP + port
				}
			})
		})
	}
}

// After two failed attempts, a webhook would wait for five minutes.
func TestWebhooksLeaveANodeWithoutARoute(t *testing.T) {
	speedtest.Full(t)
	var f faults
	inTrio(t, func(c *trio) {
		origin := webtest.New(c, webtest.Options{Size: 1, Addr: ":80", Listen: c.Network.Host("10.0.1.2").Listen})
		var events atomic.Int32
		addr := nodetest.Must(c.Servers.Serve(":8080", http.HandlerFunc(func(http.ResponseWriter, *http.Request) { events.Add(1) })))(c)
		f.noRoute.Store(true)
		ids := c.createMany(origin.URL("/"), &pb.Webhook{Url: "http://" + addr})
		time.Sleep(30 * time.Second)
		if got := int(events.Load()); got != len(ids) {
			c.Errorf("%d events have arrived, want %d", got, len(ids))
		}
		c.wantNobodyImpaired()
	}, f.install)
}

func TestSyncsLeaveANodeThatCannotReachABucket(t *testing.T) {
	speedtest.Full(t)
	var f faults
	simulate(t, func(s *simulation) {
		s.Shared.State = "dir://" + s.TempDir()
		c := &trio{simulation: s}
		for _, ip := range []string{nodetest.IP1, nodetest.IP2, nodetest.IP3} {
			s.Start(ip, f.install)
		}
		time.Sleep(10 * time.Second)
		api := s.Client(nodetest.IP1 + ":7480")
		settings := &pb.S3Settings{Endpoint: "http://" + nodetest.ServersIP + ":9000"}
		nodetest.Must(api.CreateRemote(s.Context(), &pb.Remote{Name: "lake", Url: "s3://results", S3: settings, Secret: nodetest.AccessKey("lake")}))(s)
		f.noRoute.Store(true)
		os.Mkdir(s.Shared.Root+"/src", 0o700)
		os.WriteFile(s.Shared.Root+"/src/f", []byte("content"), 0o600)
		const syncs = 9
		for i := range syncs {
			name := fmt.Sprint("s", i)
			template := nodetest.Between("", "file://"+s.Shared.Root+"/src/", "lake:"+name+"/")
			template.Retries = new(int32(0))
			nodetest.Must(api.CreateSync(s.Context(), &pb.CreateSyncRequest{Sync: &pb.Sync{Name: name, Template: template}, Run: true}))(s)
		}
		time.Sleep(30 * time.Second)
		for i := range syncs {
			got := nodetest.Must(api.Sync(s.Context(), fmt.Sprint("s", i)))(s)
			if got.GetStatus() != pb.Sync_COMPLETED || string(s.Store.Objects()["results/"+got.GetName()+"/f"]) != "content" {
				s.Errorf("a sync is %v, want its file in the bucket", got)
			}
		}
		c.wantNobodyImpaired()
	})
}

func TestServersThatAreDownForAllMoveNothing(t *testing.T) {
	speedtest.Full(t)
	inTrio(t, func(c *trio) {
		const silent = "10.0.1.2"
		c.wantStatus(pb.Transfer_FAILED, time.Second, c.createMany("http://"+nodetest.ServersIP+":8080/", nil))
		c.Network.Pause(silent)
		for i := range 12 {
			id := fmt.Sprint("dead", i)
			host := []string{silent, nodetest.ServersIP, "unknown.test"}[i%3]
			c.After(c.Client(nodetest.IP1+":7480"), 0, nodetest.Between(id, fmt.Sprintf("http://%s:%d/f", host, 8000+i), "s3://results/"+id))
		}
		time.Sleep(10 * time.Minute)
		if n := c.tableWrites.Load(); n > 0 {
			c.Errorf("the table of owners was written %d times, want 0", n)
		}
	})
}

// The server speaks none of these protocols, so each transfer fails, but only at a node that reaches it.
func TestConnectionsOfAllProtocolsAreCompared(t *testing.T) {
	speedtest.Full(t)
	for _, scheme := range []string{"https", "webdav", "ftp", "sftp"} {
		t.Run(scheme, func(t *testing.T) {
			var f faults
			inTrio(t, func(c *trio) {
				f.noRoute.Store(true)
				nodetest.Must(c.Servers.Serve(":8080", http.NotFoundHandler()))(c)
				ids := c.createMany(scheme+"://"+nodetest.ServersIP+":8080/", nil)
				time.Sleep(20 * time.Second)
				for _, id := range ids {
					got := c.Get(c.Client(nodetest.IP1+":7480"), id)
					if c.ownerOf(id) == nodetest.IP3 || strings.Contains(got.GetError().GetMessage(), "no route") {
						c.Errorf("a transfer is %v, want it to have left the last node without an attempt", got)
					}
				}
			}, f.install)
		})
	}
}

func TestConnectionForAnotherNodeObeysEgressRules(t *testing.T) {
	simulate(t, func(s *simulation) {
		s.Start(nodetest.IP1)
		server := network.Target{Scheme: "http", Address: nodetest.ServersIP + ":9000"}
		for ns, want := range map[string]bool{"default": true, "other": false} {
			if err := s.Nodes[nodetest.IP1].member.ConnectFrom(s.Context(), nodetest.IP1, reach.Target{Namespace: ns, Target: server}); (err == nil) != want {
				s.Errorf("a connection for the namespace %s gives %v, want success: %v", ns, err, want)
			}
		}
	})
}
