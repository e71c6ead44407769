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

	"connectrpc.com/connect"

	"godwit/internal/speedtest"
	"godwit/node/config"
	pb "godwit/protos/godwit/v1"
	"godwit/protos/godwit/v1/godwitv1connect"
	"godwit/storage/backend/webtest"
)

// The nodes of a trio. Faults affect the last one.
const ip1, ip2, ip3 = "10.0.0.1", "10.0.0.2", "10.0.0.3"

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
		c.origin = webtest.New(s, webtest.Options{Size: 1, Addr: ":80", Listen: s.servers.Listen})
		for _, ip := range []string{ip1, ip2, ip3} {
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
	gate := c.network.Host(storeOf(ip))
	addr, err := gate.Serve(":9000", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		time.Sleep(20 * time.Millisecond)
		if writesTable(r) {
			c.tableWrites.Add(1)
		}
		if f := refuses.Load(); f != nil && (*f)(r) {
			http.Error(w, "<Error><Code>AccessDenied</Code></Error>", http.StatusForbidden)
			return
		}
		c.store.ServeHTTP(w, r)
	}))
	if err != nil {
		c.Fatal(err)
	}
	c.kills[addr] = gate.Kill
	c.mounts[ip] = newMount(c.T)
	c.simulation.start(ip, c.mounts[ip].attach, func(cfg *config.Config) {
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
	list, err := c.client(ip1 + ":7480").Nodes(c.Context())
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
	res, err := c.servers.Client().Get("http://" + ip + ":7480/readyz")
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
	api := godwitv1connect.NewTransferServiceClient(c.servers.Client(), "http://"+ip+":7480")
	transfer := between(id, c.origin.URL("/"+id), "file://"+c.shared.root+"/"+id)
	_, err := api.CreateTransfer(c.Context(), connect.NewRequest(&pb.CreateTransferRequest{Transfer: transfer}))
	if err != nil {
		c.Errorf("create %s at %s: %v", id, ip, err)
		return
	}
	time.Sleep(5 * time.Second)
	if got, err := c.client(ip+":7480").Get(c.Context(), id); got.GetStatus() != pb.Transfer_COMPLETED {
		c.Errorf("%s at %s: %v, %v", id, ip, got, err)
	}
}

// wantShards checks whether the last node has shards, and that the others have the rest.
func (c *trio) wantShards(want bool) {
	c.Helper()
	n := c.nodes()
	if others := n[ip1].GetShards() + n[ip2].GetShards(); (others < 1024) != want || others+n[ip3].GetShards() != 1024 {
		c.Errorf("the last node should have shards: %v; the nodes are %v", want, n)
	}
}

func TestNodeWithoutStoreGivesUpItsShards(t *testing.T) {
	speedtest.Full(t)
	for name, lose := range map[string]func(*trio){
		"silent":    func(c *trio) { c.network.Cut(ip3, storeOf(ip3)) },
		"denied":    func(c *trio) { c.deny(ip3, everything) },
		"read-only": func(c *trio) { c.deny(ip3, writes) },
	} {
		t.Run(name, func(t *testing.T) {
			inTrio(t, func(c *trio) {
				lose(c)
				time.Sleep(20 * time.Second)
				c.work(ip1, ip2, ip3)
				c.wantShards(false)
				if got := c.nodes()[ip3]; got.GetImpairment() != "no-store" || c.isReady(ip3) || !c.isReady(ip1) {
					c.Errorf("the node is %v and ready: %v", got, c.isReady(ip3))
				}

				c.network.Uncut(ip3, storeOf(ip3))
				c.allow(ip3)
				time.Sleep(20 * time.Second)
				c.wantShards(true)
				if got := c.nodes()[ip3]; got.GetImpairment() != "" || got.GetEpoch() != 2 || !c.isReady(ip3) {
					c.Errorf("with the store, the node is %v and ready: %v", got, c.isReady(ip3))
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
			c.deny(ip3, everything)
			time.Sleep(20 * time.Second)
			c.allow(ip3)
			time.Sleep(9 * time.Second)
			c.wantShards(want)
		}
	})
}

// The nodes get the store back one after the other, which must not give the first one an advantage.
func TestOutageOfTheStoreMovesNothing(t *testing.T) {
	speedtest.Full(t)
	inTrio(t, func(c *trio) {
		before := string(c.store.Objects()["state/cluster/owners"])
		for _, ip := range []string{ip1, ip2, ip3} {
			c.deny(ip, everything)
		}
		time.Sleep(20 * time.Second)
		if !c.isReady(ip1) {
			c.Error("a node is not ready, although no other node is better off")
		}
		for _, ip := range []string{ip1, ip2, ip3} {
			c.allow(ip)
			time.Sleep(2 * time.Second)
		}
		time.Sleep(10 * time.Second)
		if after := string(c.store.Objects()["state/cluster/owners"]); after != before || before == "" {
			c.Errorf("the table of owners has changed: %v", c.nodes())
		}
	})
}

func TestRequestsGoAroundACut(t *testing.T) {
	speedtest.Full(t)
	inTrio(t, func(c *trio) {
		c.network.Cut(ip1, ip3)
		time.Sleep(20 * time.Second)
		c.work(ip1, ip3)
		c.wantShards(true)
	})
}

func TestNodeThatIsCutOffGivesUpItsShards(t *testing.T) {
	speedtest.Full(t)
	for name, cuts := range map[string][][2]string{
		"hears nothing": {{ip1, ip3}, {ip2, ip3}},
		"is not heard":  {{ip3, ip1}, {ip3, ip2}},
	} {
		t.Run(name, func(t *testing.T) {
			inTrio(t, func(c *trio) {
				for _, cut := range cuts {
					c.network.Cut(cut[0], cut[1])
				}
				time.Sleep(20 * time.Second)
				c.work(ip1, ip2)
				c.wantShards(false)
				if c.isReady(ip3) {
					c.Error("the node is ready")
				}
				for _, cut := range cuts {
					c.network.Uncut(cut[0], cut[1])
				}
				time.Sleep(20 * time.Second)
				c.wantShards(true)
				if !c.isReady(ip3) {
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
		for _, ip := range []string{ip1, ip2, ip4} {
			c.network.Cut(ip, ip3)
		}
		time.Sleep(25 * time.Second)
		// The node that is cut off gets the first chance to write the table.
		for _, ip := range []string{ip1, ip2} {
			c.deny(ip, writesTable)
		}
		c.kills[ip4]()
		time.Sleep(3 * time.Second)
		c.allow(ip1)
		c.allow(ip2)
		time.Sleep(2 * time.Second)
		c.wantShards(false)
	})
}

// No node is better off than another, and each still serves its own shards.
func TestNodesThatAreAllCutOffStayReady(t *testing.T) {
	speedtest.Full(t)
	inTrio(t, func(c *trio) {
		for _, pair := range [][2]string{{ip1, ip2}, {ip2, ip3}, {ip3, ip1}} {
			c.network.Cut(pair[0], pair[1])
			c.network.Cut(pair[1], pair[0])
		}
		time.Sleep(25 * time.Second)
		for _, ip := range []string{ip1, ip2, ip3} {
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
		for _, ip := range []string{ip1, ip2, ip3} {
			c.network.SetFreeSpace(ip, 0)
		}
		time.Sleep(15 * time.Second)
		c.wantShards(true)
		api := c.client(ip3 + ":7480")
		for i := range 12 {
			id := fmt.Sprint("waiting", i)
			c.after(api, 0, between(id, c.origin.URL("/"+id), "file://"+c.shared.root+"/"+id))
		}

		c.network.SetFreeSpace(ip1, 1<<30)
		c.network.SetFreeSpace(ip2, 1<<30)
		time.Sleep(20 * time.Second)
		for i := range 12 {
			if got := c.get(api, fmt.Sprint("waiting", i)); got.GetStatus() != pb.Transfer_COMPLETED {
				c.Errorf("20 seconds after space was freed the transfer is %v, want COMPLETED", got)
			}
		}
		if got := c.nodes()[ip3]; got.GetImpairment() != "shortage" || got.GetShards() > 0 || !c.isReady(ip3) {
			c.Errorf("the node is %v and ready: %v", got, c.isReady(ip3))
		}

		c.network.SetFreeSpace(ip3, 1<<30)
		time.Sleep(40 * time.Second)
		c.wantShards(true)
	})
}
