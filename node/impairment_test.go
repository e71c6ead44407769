//go:build integration || race

package node

import (
	"fmt"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"godwit/internal/speedtest"
	"godwit/node/api/rpctest"
	"godwit/node/config"
	"godwit/node/nodetest"
	pb "godwit/protos/godwit/v1"
	"godwit/protos/godwit/v1/godwitv1connect"
	"godwit/storage/backend/webtest"
)

// trio is a cluster of three nodes, each of which reaches the state store at an address of its own.
type trio struct {
	*simulation
	origin *webtest.Origin
	// refuses has for each node the function that selects the requests which its store denies.
	refuses map[string]*atomic.Pointer[func(*http.Request) bool]
	mounts  map[string]*mount
	// tableWrites counts the attempts to write the table of owners, and made the transfers.
	tableWrites atomic.Int32
	made        int
}

// storeOf returns the address at which a node reaches the state store.
func storeOf(ip string) string { return strings.Replace(ip, "10.0.0.", "10.0.3.", 1) }

// inTrio runs a test with a cluster that has become idle.
func inTrio(t *testing.T, test func(*trio), change ...func(*config.Config)) {
	simulate(t, func(s *simulation) {
		c := &trio{simulation: s, refuses: map[string]*atomic.Pointer[func(*http.Request) bool]{}}
		c.mounts = map[string]*mount{}
		c.origin = webtest.New(s, webtest.Options{Size: 1, Addr: ":80", Listen: s.Servers.Listen})
		for _, ip := range []string{nodetest.IP1, nodetest.IP2, nodetest.IP3} {
			c.start(ip, change...)
		}
		time.Sleep(30 * time.Second)
		c.tableWrites.Store(0)
		test(c)
		if n := c.tableWrites.Load(); n > 60 {
			c.Errorf("the table of owners was written %d times", n)
		}
	})
}

func (c *trio) start(ip string, change ...func(*config.Config)) {
	refuses := &atomic.Pointer[func(*http.Request) bool]{}
	c.refuses[ip] = refuses
	gate := c.Network.Host(storeOf(ip))
	addr, err := gate.Serve(":9000", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		time.Sleep(20 * time.Millisecond)
		if writesTable(r) {
			c.tableWrites.Add(1)
		}
		if f := refuses.Load(); f != nil && (*f)(r) {
			http.Error(w, "<Error><Code>AccessDenied</Code></Error>", http.StatusForbidden)
			return
		}
		c.Store.ServeHTTP(w, r)
	}))
	if err != nil {
		c.Fatal(err)
	}
	c.Kills[addr] = gate.Kill
	c.mounts[ip] = newMount(c.T)
	c.simulation.Start(ip, c.mounts[ip].attach, func(cfg *config.Config) {
		cfg.StateStore = "s3://state/cluster?endpoint=http://" + addr
		cfg.MinFreeDisk = 1 << 20
		for _, f := range change {
			f(cfg)
		}
	})
}

func (c *trio) deny(ip string, which func(*http.Request) bool) { c.refuses[ip].Store(&which) }
func (c *trio) allow(ip string)                                { c.refuses[ip].Store(nil) }

func everything(*http.Request) bool { return true }
func writes(r *http.Request) bool   { return r.Method != http.MethodGet }

func writesTable(r *http.Request) bool { return writes(r) && strings.HasSuffix(r.URL.Path, "/owners") }

// nodes returns the members as the first node sees them.
func (c *trio) nodes() map[string]*pb.Node {
	c.Helper()
	list, err := c.Client(nodetest.IP1 + ":7480").Nodes(c.Context())
	if err != nil {
		c.Fatal(err)
	}
	nodes := map[string]*pb.Node{}
	for _, n := range list {
		nodes[n.GetName()] = n
	}
	return nodes
}

func (c *trio) isReady(ip string) bool {
	c.Helper()
	res, err := c.Servers.Client().Get("http://" + ip + ":7480/readyz")
	if err != nil {
		c.Fatal(err)
	}
	defer res.Body.Close()
	return res.StatusCode == http.StatusOK
}

// work creates transfers at each of the given nodes, all at once and with one attempt each, and
// checks that they complete.
func (c *trio) work(ips ...string) {
	c.Helper()
	var all sync.WaitGroup
	for _, ip := range ips {
		for range 6 {
			c.made++
			id := fmt.Sprint("t", c.made)
			all.Go(func() { c.complete(ip, id) })
		}
	}
	all.Wait()
}

func (c *trio) complete(ip, id string) {
	api := godwitv1connect.NewTransferServiceClient(rpctest.Client(c.Servers.Client(), "http://"+ip+":7480"))
	transfer := nodetest.Between(id, c.origin.URL("/"+id), "file://"+c.Shared.Root+"/"+id)
	_, err := api.CreateTransfer(c.Context(), &pb.CreateTransferRequest{Transfer: transfer})
	if err != nil {
		c.Errorf("create %s at %s: %v", id, ip, err)
		return
	}
	time.Sleep(5 * time.Second)
	if got, err := c.Client(ip+":7480").Get(c.Context(), id); got.GetStatus() != pb.Transfer_COMPLETED {
		c.Errorf("%s at %s: %v, %v", id, ip, got, err)
	}
}

// wantShards checks whether the last node has shards, and that the others have the rest.
func (c *trio) wantShards(want bool) {
	c.Helper()
	n := c.nodes()
	if others := n[nodetest.IP1].GetShards() + n[nodetest.IP2].GetShards(); (others < 1024) != want || others+n[nodetest.IP3].GetShards() != 1024 {
		c.Errorf("the last node should have shards: %v; the nodes are %v", want, n)
	}
}

func TestNodeWithoutStoreGivesUpItsShards(t *testing.T) {
	speedtest.Full(t)
	for name, lose := range map[string]func(*trio){
		"silent":    func(c *trio) { c.Network.Cut(nodetest.IP3, storeOf(nodetest.IP3)) },
		"denied":    func(c *trio) { c.deny(nodetest.IP3, everything) },
		"read-only": func(c *trio) { c.deny(nodetest.IP3, writes) },
	} {
		t.Run(name, func(t *testing.T) {
			inTrio(t, func(c *trio) {
				lose(c)
				time.Sleep(20 * time.Second)
				c.work(nodetest.IP1, nodetest.IP2, nodetest.IP3)
				c.wantShards(false)
				if got := c.nodes()[nodetest.IP3]; got.GetImpairment() != "no-store" || c.isReady(nodetest.IP3) || !c.isReady(nodetest.IP1) {
					c.Errorf("the node is %v and ready: %v", got, c.isReady(nodetest.IP3))
				}

				c.Network.Uncut(nodetest.IP3, storeOf(nodetest.IP3))
				c.allow(nodetest.IP3)
				time.Sleep(20 * time.Second)
				c.wantShards(true)
				if got := c.nodes()[nodetest.IP3]; got.GetImpairment() != "" || got.GetEpoch() != 2 || !c.isReady(nodetest.IP3) {
					c.Errorf("with the store, the node is %v and ready: %v", got, c.isReady(nodetest.IP3))
				}
			})
		})
	}
}

// A node that loses the store again and again waits longer for its shards each time.
func TestFlappingNodeIsHeldLonger(t *testing.T) {
	speedtest.Full(t)
	inTrio(t, func(c *trio) {
		for _, want := range []bool{true, false} {
			c.deny(nodetest.IP3, everything)
			time.Sleep(20 * time.Second)
			c.allow(nodetest.IP3)
			time.Sleep(9 * time.Second)
			c.wantShards(want)
		}
	})
}

// The outage begins at different times after the last request, also just before the leases become idle.
func TestIdleNodesReportAnOutageOfTheStore(t *testing.T) {
	speedtest.Full(t)
	for idle := time.Second; idle < 10*time.Second; idle += 2 * time.Second {
		t.Run(idle.String(), func(t *testing.T) {
			inTrio(t, func(c *trio) {
				ips := []string{nodetest.IP1, nodetest.IP2, nodetest.IP3}
				c.work(ips...)
				time.Sleep(idle)
				for _, ip := range ips {
					c.deny(ip, everything)
				}
				time.Sleep(12 * time.Second)
				for _, ip := range ips {
					if got := c.nodes()[ip]; got.GetImpairment() != "no-store" {
						c.Errorf("the node is %v, want no-store", got)
					}
				}
			})
		})
	}
}

func TestListOfNodesChecksTheStore(t *testing.T) {
	speedtest.Full(t)
	inTrio(t, func(c *trio) {
		c.Network.Cut(nodetest.IP1, storeOf(nodetest.IP1))
		began := time.Now()
		got := c.nodes()[nodetest.IP1]
		if got.GetImpairment() != "no-store" || time.Since(began) > 5*time.Second {
			c.Errorf("after %v, the node is %v, want no-store", time.Since(began), got)
		}
		c.Network.Uncut(nodetest.IP1, storeOf(nodetest.IP1))
		time.Sleep(30 * time.Second)
		if got := c.nodes()[nodetest.IP1]; got.GetImpairment() != "" {
			c.Errorf("the node is %v, although the store is back", got)
		}
	})
}

// The nodes get the store back one after the other, which must not give the first one an advantage.
func TestOutageOfTheStoreMovesNothing(t *testing.T) {
	speedtest.Full(t)
	inTrio(t, func(c *trio) {
		before := string(c.Store.Objects()["state/cluster/owners"])
		for _, ip := range []string{nodetest.IP1, nodetest.IP2, nodetest.IP3} {
			c.deny(ip, everything)
		}
		time.Sleep(20 * time.Second)
		if !c.isReady(nodetest.IP1) {
			c.Error("a node is not ready, although no other node is better off")
		}
		for _, ip := range []string{nodetest.IP1, nodetest.IP2, nodetest.IP3} {
			c.allow(ip)
			time.Sleep(2 * time.Second)
		}
		time.Sleep(10 * time.Second)
		if after := string(c.Store.Objects()["state/cluster/owners"]); after != before || before == "" {
			c.Errorf("the table of owners has changed: %v", c.nodes())
		}
	})
}

func TestRequestsGoAroundACut(t *testing.T) {
	speedtest.Full(t)
	inTrio(t, func(c *trio) {
		c.Network.Cut(nodetest.IP1, nodetest.IP3)
		time.Sleep(20 * time.Second)
		c.work(nodetest.IP1, nodetest.IP3)
		c.wantShards(true)
	})
}

func TestNodeThatIsCutOffGivesUpItsShards(t *testing.T) {
	speedtest.Full(t)
	for name, cuts := range map[string][][2]string{
		"hears nothing": {{nodetest.IP1, nodetest.IP3}, {nodetest.IP2, nodetest.IP3}},
		"is not heard":  {{nodetest.IP3, nodetest.IP1}, {nodetest.IP3, nodetest.IP2}},
	} {
		t.Run(name, func(t *testing.T) {
			inTrio(t, func(c *trio) {
				for _, cut := range cuts {
					c.Network.Cut(cut[0], cut[1])
				}
				time.Sleep(20 * time.Second)
				c.work(nodetest.IP1, nodetest.IP2)
				c.wantShards(false)
				if c.isReady(nodetest.IP3) {
					c.Error("the node is ready")
				}
				for _, cut := range cuts {
					c.Network.Uncut(cut[0], cut[1])
				}
				time.Sleep(20 * time.Second)
				c.wantShards(true)
				if !c.isReady(nodetest.IP3) {
					c.Error("the node is not ready again")
				}
			})
		})
	}
}

func TestNodeThatIsCutOffTakesNoFreeShards(t *testing.T) {
	speedtest.Full(t)
	inTrio(t, func(c *trio) {
		const ip4 = "10.0.0.4"
		c.start(ip4)
		for _, ip := range []string{nodetest.IP1, nodetest.IP2, ip4} {
			c.Network.Cut(ip, nodetest.IP3)
		}
		time.Sleep(25 * time.Second)
		// The node that is cut off gets the first chance to write the table.
		for _, ip := range []string{nodetest.IP1, nodetest.IP2} {
			c.deny(ip, writesTable)
		}
		c.Kills[ip4]()
		time.Sleep(3 * time.Second)
		c.allow(nodetest.IP1)
		c.allow(nodetest.IP2)
		time.Sleep(2 * time.Second)
		c.wantShards(false)
	})
}

// No node is better off than another, and each still serves its own shards.
func TestNodesThatAreAllCutOffStayReady(t *testing.T) {
	speedtest.Full(t)
	inTrio(t, func(c *trio) {
		for _, pair := range [][2]string{{nodetest.IP1, nodetest.IP2}, {nodetest.IP2, nodetest.IP3}, {nodetest.IP3, nodetest.IP1}} {
			c.Network.Cut(pair[0], pair[1])
			c.Network.Cut(pair[1], pair[0])
		}
		time.Sleep(25 * time.Second)
		for _, ip := range []string{nodetest.IP1, nodetest.IP2, nodetest.IP3} {
			if !c.isReady(ip) {
				c.Errorf("%s is not ready", ip)
			}
		}
		if n := c.tableWrites.Load(); n > 0 {
			c.Errorf("the table of owners was written %d times", n)
		}
	})
}

func TestNodeWithAFullDiskGivesUpItsShards(t *testing.T) {
	speedtest.Full(t)
	inTrio(t, func(c *trio) {
		// No node is better off if the disk is full for all.
		for _, ip := range []string{nodetest.IP1, nodetest.IP2, nodetest.IP3} {
			c.Network.SetFreeSpace(ip, 0)
		}
		time.Sleep(15 * time.Second)
		c.wantShards(true)
		api := c.Client(nodetest.IP3 + ":7480")
		for i := range 12 {
			id := fmt.Sprint("waiting", i)
			c.After(api, 0, nodetest.Between(id, c.origin.URL("/"+id), "file://"+c.Shared.Root+"/"+id))
		}

		c.Network.SetFreeSpace(nodetest.IP1, 1<<30)
		c.Network.SetFreeSpace(nodetest.IP2, 1<<30)
		time.Sleep(20 * time.Second)
		for i := range 12 {
			if got := c.Get(api, fmt.Sprint("waiting", i)); got.GetStatus() != pb.Transfer_COMPLETED {
				c.Errorf("20 seconds after space was freed the transfer is %v, want COMPLETED", got)
			}
		}
		if got := c.nodes()[nodetest.IP3]; got.GetImpairment() != "shortage" || got.GetShards() > 0 || !c.isReady(nodetest.IP3) {
			c.Errorf("the node is %v and ready: %v", got, c.isReady(nodetest.IP3))
		}

		c.Network.SetFreeSpace(nodetest.IP3, 1<<30)
		time.Sleep(40 * time.Second)
		c.wantShards(true)
	})
}
