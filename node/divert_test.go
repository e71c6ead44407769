//go:build integration || race

package node

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"godwit/actors/record"
	"godwit/client"
	"godwit/internal/speedtest"
	"godwit/node/config"
	"godwit/node/nodetest"
	pb "godwit/protos/godwit/v1"
)

// The servers of these tests.
const partnerIP, secondPartnerIP, publicIP = "10.0.1.2", "10.0.1.3", "10.0.1.4"

// allowlist has the only node that can connect to a server, by the address of that server.
type allowlist map[string]string

func (a allowlist) install(cfg *config.Config) { cfg.Host = listedHost{cfg.Host, cfg.Name, a} }

type listedHost struct {
	config.Host
	ip      string
	allowed allowlist
}

func (h listedHost) Dial(ctx context.Context, addr string) (net.Conn, error) {
	server, _, _ := net.SplitHostPort(addr)
	if only, listed := h.allowed[server]; listed && only != h.ip {
		return nil, &net.OpError{Op: "dial", Err: syscall.ECONNREFUSED}
	}
	return h.Host.Dial(ctx, addr)
}

// slowServer sends a byte per second, and cannot resume. It accepts any upload.
type slowServer struct {
	url      string
	requests atomic.Int32
}

func (c *trio) serveAt(ip string, seconds int) *slowServer {
	server := &slowServer{url: "http://" + ip + "/"}
	host := c.Network.Host(ip)
	c.Kills[ip] = host.Kill
	nodetest.Must(host.Serve(":80", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		server.requests.Add(1)
		w.Header().Set("Content-Length", fmt.Sprint(seconds+1))
		io.WriteString(w, "x")
		for i := 0; i < seconds && r.Context().Err() == nil; i++ {
			w.(http.Flusher).Flush()
			time.Sleep(time.Second)
			io.WriteString(w, "x")
		}
	})))(c)
	return server
}

func (s *slowServer) wantRequests(t testing.TB, want int) {
	t.Helper()
	if got := int(s.requests.Load()); got != want {
		t.Errorf("%s has got %d requests, want %d", s.url, got, want)
	}
}

// ownerOf asks the last node, from which the shards move. An idle node may have an older table.
func (c *trio) ownerOf(id string) string {
	return c.simulation.Nodes[nodetest.IP3].member.system.Load().Internals().Router.OwnerName(id)
}

// idWhere returns a new id with some property.
func (c *trio) idWhere(fits func(id string) bool) string {
	for {
		c.made++
		if id := fmt.Sprint("t", c.made); fits(id) {
			return id
		}
	}
}

func (c *trio) idAt(ip string) string {
	return c.idWhere(func(id string) bool { return c.ownerOf(id) == ip })
}

func (c *trio) idBeside(other string) string {
	return c.idWhere(func(id string) bool { return record.ShardOf(id) == record.ShardOf(other) })
}

// fetch creates a download without retries, and returns its id.
func (c *trio) fetch(id string, from *slowServer) string {
	c.Helper()
	t := nodetest.Between(id, from.url+id, "file://"+c.Shared.Root+"/"+id)
	t.Retries = new(int32(0))
	c.After(c.Client(nodetest.IP1+":7480"), 0, t)
	return id
}

func (c *trio) wantNobodyImpaired() {
	c.Helper()
	for name, n := range c.nodes() {
		if n.GetImpairment() != "" || n.GetShards() == 0 || !c.isReady(name) {
			c.Errorf("a node is %v, want it ready and with shards", n)
		}
	}
}

func TestOneServerMovesOnlyItsShards(t *testing.T) {
	inTrio(t, func(c *trio) {
		partner := c.serveAt(partnerIP, 0)
		public := c.serveAt(publicIP, 30)
		unrelated := []string{c.fetch(c.idAt(nodetest.IP2), public), c.fetch(c.idAt(nodetest.IP3), public)}
		before := c.nodes()[nodetest.IP1].GetShards()
		ids := []string{c.fetch(c.idAt(nodetest.IP2), partner), c.fetch(c.idAt(nodetest.IP3), partner)}
		c.wantStatus(pb.Transfer_COMPLETED, 10*time.Second, ids)
		c.wantNobodyImpaired()
		if got := c.nodes()[nodetest.IP1].GetShards(); got != before+2 {
			c.Errorf("the first node has %d shards, want %d", got, before+2)
		}
		c.wantStatus(pb.Transfer_COMPLETED, 35*time.Second, unrelated)
		public.wantRequests(c, len(unrelated))
		if got := c.nodes()[nodetest.IP1].GetShards(); got != before {
			c.Errorf("without work the first node has %d shards, want %d again", got, before)
		}
	}, allowlist{partnerIP: nodetest.IP1}.install)
}

func TestDivertedWorkWaitsForATransferThatCannotResume(t *testing.T) {
	speedtest.Full(t)
	inTrio(t, func(c *trio) {
		partner := c.serveAt(partnerIP, 0)
		public := c.serveAt(publicIP, 200)
		long := c.fetch(c.idAt(nodetest.IP3), public)
		small := c.fetch(c.idBeside(long), partner)
		c.wantStatus(pb.Transfer_COMPLETED, 15*time.Second, []string{c.fetch(c.idAt(nodetest.IP3), partner)})
		c.wantStatus(pb.Transfer_COMPLETED, 200*time.Second, []string{long, small})
		public.wantRequests(c, 1)
	}, allowlist{partnerIP: nodetest.IP1}.install)
}

// The other nodes have free slots all the time, so load would send the waiting transfers back.
func TestDivertedShardsStayWhileTheyHaveWork(t *testing.T) {
	speedtest.Full(t)
	inTrio(t, func(c *trio) {
		partner := c.serveAt(partnerIP, 40)
		var ids []string
		for range 3 {
			ids = append(ids, c.fetch(c.idAt(nodetest.IP3), partner))
		}
		time.Sleep(30 * time.Second)
		c.tableWrites.Store(0)
		time.Sleep(30 * time.Second)
		if n := c.tableWrites.Load(); n > 0 {
			c.Errorf("the table of owners was written %d times while the transfers waited, want 0", n)
		}
		c.wantStatus(pb.Transfer_COMPLETED, 90*time.Second, ids)
	}, allowlist{partnerIP: nodetest.IP1}.install, func(cfg *config.Config) { cfg.Slots = 1 })
}

func TestShardWithWorkForTwoNodes(t *testing.T) {
	speedtest.Full(t)
	inTrio(t, func(c *trio) {
		first := c.serveAt(partnerIP, 60)
		second := c.serveAt(secondPartnerIP, 60)
		c.fetch(c.idAt(nodetest.IP1), c.serveAt(publicIP, 200))
		one := c.fetch(c.idAt(nodetest.IP3), first)
		other := c.fetch(c.idBeside(one), second)
		time.Sleep(30 * time.Second)
		c.wantNobodyImpaired()
		c.wantStatus(pb.Transfer_COMPLETED, 120*time.Second, []string{one, other})
		first.wantRequests(c, 1)
		second.wantRequests(c, 1)
	}, allowlist{partnerIP: nodetest.IP1, secondPartnerIP: nodetest.IP2}.install)
}

func TestWorkThatNoSingleNodeCanDoFails(t *testing.T) {
	speedtest.Full(t)
	inTrio(t, func(c *trio) {
		second := c.serveAt(secondPartnerIP, 0)
		host := c.Network.Host(partnerIP)
		c.Kills[partnerIP] = host.Kill
		nodetest.Must(host.Serve(":80", http.RedirectHandler(second.url, http.StatusFound)))(c)
		c.fetch(c.idAt(nodetest.IP1), c.serveAt(publicIP, 200))
		id := c.fetch(c.idAt(nodetest.IP3), &slowServer{url: "http://" + partnerIP + "/"})
		c.wantStatus(pb.Transfer_FAILED, 2*time.Minute, []string{id})
	}, allowlist{partnerIP: nodetest.IP1, secondPartnerIP: nodetest.IP2}.install)
}

func TestOnlyWitnessAmongMany(t *testing.T) {
	speedtest.Full(t)
	const last = "10.0.0.7"
	allowed := allowlist{partnerIP: last}
	inTrio(t, func(c *trio) {
		for i := 4; i <= 7; i++ {
			c.start(fmt.Sprint("10.0.0.", i), allowed.install)
		}
		time.Sleep(30 * time.Second)
		c.tableWrites.Store(0)
		c.wantStatus(pb.Transfer_COMPLETED, 15*time.Second, c.createMany(c.serveAt(partnerIP, 0).url, nil))
	}, allowed.install)
}

// Without the only node that reaches it, the server is down for all, and the work gets its error.
func TestOnlyWitnessLeaves(t *testing.T) {
	speedtest.Full(t)
	for name, leave := range map[string]func(*trio){
		"drains": func(c *trio) { nodetest.Must(c.Client(nodetest.IP1+":7480").Drain(c.Context(), nodetest.IP2))(c) },
		"dies":   func(c *trio) { c.Kills[nodetest.IP2]() },
	} {
		t.Run(name, func(t *testing.T) {
			inTrio(t, func(c *trio) {
				partner := c.serveAt(partnerIP, 300)
				public := c.serveAt(publicIP, 100)
				long := c.fetch(c.idAt(nodetest.IP3), public)
				ids := []string{c.fetch(c.idBeside(long), partner), c.fetch(c.idAt(nodetest.IP3), partner)}
				time.Sleep(15 * time.Second)
				if got := []string{c.ownerOf(ids[0]), c.ownerOf(ids[1])}; !slices.Equal(got, []string{nodetest.IP3, nodetest.IP2}) {
					c.Fatalf("the transfers are at %v, want one that waits and one that has moved", got)
				}
				leave(c)
				if name == "drains" { // the drain has waited for the download without ranges that had moved there
					c.wantStatus(pb.Transfer_COMPLETED, time.Second, ids[1:])
					ids = ids[:1]
				}
				c.wantStatus(pb.Transfer_FAILED, 40*time.Second, ids)
				c.wantStatus(pb.Transfer_COMPLETED, time.Minute, []string{long})
				public.wantRequests(c, 1)
			}, allowlist{partnerIP: nodetest.IP2}.install)
		})
	}
}

func TestLookupGoesToAnotherNode(t *testing.T) {
	speedtest.Full(t)
	inTrio(t, func(c *trio) {
		req := &pb.InspectSourceRequest{Transfer: nodetest.Between("", c.serveAt(partnerIP, 0).url+"f", "file://"+c.Shared.Root+"/f")}
		nodetest.Must(c.Client(nodetest.IP3+":7480", nodetest.IP1+":7480").Inspect(c.Context(), req))(c)
		if _, err := c.Client(nodetest.IP3+":7480").Inspect(c.Context(), req); !strings.Contains(fmt.Sprint(err), "but node "+nodetest.IP1+" can") {
			c.Errorf("a lookup at the last node alone gives %v, want the name of the node that can do it", err)
		}
		nameless := nodetest.Between("", "http://"+partnerIP+"/get?id=1", "file://"+c.Shared.Root+"/")
		results := nodetest.Must(c.Client(nodetest.IP3+":7480", nodetest.IP1+":7480").CreateMany(c.Context(), &pb.CreateTransfersRequest{Transfers: []*pb.Transfer{nameless}}))(c)
		if results[0].GetError() != nil {
			c.Errorf("a call for many transfers gives %v, want it to go on to the first node", results)
		}
	}, allowlist{partnerIP: nodetest.IP1}.install)
}

// A load balancer chooses a node for each connection, as a Service of Kubernetes does.
func TestLookupBehindALoadBalancer(t *testing.T) {
	inTrio(t, func(c *trio) {
		var dials atomic.Int32
		transport := &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return c.Servers.Dial(ctx, []string{nodetest.IP1, nodetest.IP3}[dials.Add(1)%2]+":7480")
		}}
		defer transport.CloseIdleConnections()
		api := nodetest.Must(client.New(client.Config{Servers: []string{nodetest.IP3 + ":7480"}, HTTPClient: &http.Client{Transport: transport}}))(c)
		req := &pb.InspectSourceRequest{Transfer: nodetest.Between("", c.serveAt(partnerIP, 0).url+"f", "file://"+c.Shared.Root+"/f")}
		nodetest.Must(api.Inspect(c.Context(), req))(c)
	}, allowlist{partnerIP: nodetest.IP1}.install)
}

func TestTwoListedServersImpairNoIdleNode(t *testing.T) {
	speedtest.Full(t)
	inTrio(t, func(c *trio) {
		c.wantStatus(pb.Transfer_COMPLETED, 10*time.Minute, c.createMany(c.serveAt(publicIP, 0).url, nil))
		ids := []string{c.fetch(c.idAt(nodetest.IP3), c.serveAt(partnerIP, 0)), c.fetch(c.idAt(nodetest.IP3), c.serveAt(secondPartnerIP, 0))}
		c.wantStatus(pb.Transfer_COMPLETED, 30*time.Second, ids)
		c.wantNobodyImpaired()
	}, allowlist{partnerIP: nodetest.IP1, secondPartnerIP: nodetest.IP1}.install)
}
