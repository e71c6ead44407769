package systemtest

import (
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"godwit/actors"
	"godwit/internal/faulttest"
	"godwit/internal/speedtest"
	"godwit/storage"
	"godwit/storage/storagetest"
)

// startWith starts nodes whose requests to the stores pass through hook.
func (c *Cluster) startWith(hook func(storagetest.Call) storagetest.Fault, names ...string) {
	c.Hook = hook
	for _, name := range names {
		c.Start(name)
	}
}

// misjudge makes the other nodes believe that a living node is dead.
func (c *Cluster) misjudge(name string, refused bool) {
	c.Mu.Lock()
	c.members[name].State = actors.MemberDead
	c.members[name].Gone = refused
	c.Mu.Unlock()
	c.announceTopologyExceptTo(name)
}

// revocations counts the leases that nodes have revoked.
func (c *Cluster) revocations() (n int) {
	for _, line := range c.log.all() {
		if strings.Contains(line, "lease revoked") && !strings.Contains(line, "failed to renew") { // skip the report by the lease holder
			n++
		}
	}
	return n
}

// TestIdleClusterOnlyReads checks that three idle nodes write nothing and stay within 40 reads per
// minute, and that a transfer still starts immediately.
func TestIdleClusterOnlyReads(t *testing.T) {
	t.Parallel()
	InCluster(t, 1, 0, func(c *Cluster) {
		var reads, others atomic.Int32
		c.startWith(func(call storagetest.Call) storagetest.Fault {
			if call.Op == storagetest.OpGet {
				faulttest.Hit(t)
				reads.Add(1)
			} else {
				others.Add(1)
			}
			return storagetest.Fault{}
		}, "n1", "n2", "n3")
		Settle(time.Minute)
		reads.Store(0)
		others.Store(0)
		Settle(10 * time.Minute)
		if reads.Load() > 400 || others.Load() > 0 {
			c.Errorf("%d reads and %d other requests in 10 minutes", reads.Load(), others.Load())
		}
		began := time.Now()
		c.Create(c.Any(0), c.Spec("a"), true)
		if took := time.Since(began); took > 0 {
			c.Errorf("creating a transfer took %v", took)
		}
		c.Completed(c.Any(0), "a")
	})
}

// TestIdleNodes checks that an unreachable idle node keeps its lease while it is alive. After its
// death, it loses the lease as quickly as a working node would.
func TestIdleNodes(t *testing.T) {
	speedtest.Full(t)
	t.Parallel()
	InCluster(t, 1, 3, func(c *Cluster) {
		Settle(time.Minute)
		c.misjudge("n1", false)
		Settle(2 * time.Minute)
		if n := c.revocations(); n > 0 {
			c.Fatalf("%d leases of living nodes were revoked", n)
		}
		c.Kill("n2", false)
		Settle(8500 * time.Millisecond)
		if n := c.revocations(); n != 1 {
			c.Errorf("%d leases were revoked 8.5 s after the death of a node", n)
		}
	})
}

// TestMisleadingRefusal checks that a live node whose port refuses connections loses its lease only
// once.
func TestMisleadingRefusal(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	InCluster(t, 60, 2, func(c *Cluster) {
		c.Slow()
		ids := c.CreateMany(6, OneConnection)
		for range 3 {
			c.misjudge("n1", true)
			Settle(15 * time.Second)
		}
		if n := c.revocations(); n != 1 {
			c.Errorf("the lease was revoked %d times", n)
		}
		c.Kill("n1", true)
		for _, id := range ids {
			c.Completed(c.Any(0), id)
		}
	})
}

// TestOutageForAllNodes makes the store unavailable to all nodes for 30 s. Afterwards no node may
// revoke a lease, not even the lease of an unreachable node, and no transfer may be claimed or read
// again.
func TestOutageForAllNodes(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	for name, refuses := range map[string]func(storagetest.Call) bool{
		"all requests": func(storagetest.Call) bool { return true },
		"writes":       func(call storagetest.Call) bool { return call.Op != storagetest.OpGet },
	} {
		t.Run(name, func(t *testing.T) {
			InCluster(t, 30, 0, func(c *Cluster) {
				var away, back atomic.Bool
				c.Slow()
				c.startWith(func(call storagetest.Call) storagetest.Fault {
					isRecord := call.Name == "owners" || strings.HasPrefix(call.Name, "nodes/") || strings.HasPrefix(call.Name, "shards/")
					if away.Load() && isRecord && refuses(call) {
						return storagetest.Refused()
					}
					if back.Load() && strings.HasPrefix(call.Name, "shards/") && (call.Op == storagetest.OpGet || call.Op == storagetest.OpList) {
						c.Errorf("%s %s after the outage", call.Op, call.Name)
					}
					return storagetest.Fault{}
				}, "n1", "n2", "n3")
				ids := c.CreateMany(6, OneConnection)
				Settle(5 * time.Second)
				away.Store(true)
				c.misjudge("n1", false)
				Settle(30 * time.Second)
				back.Store(true)
				away.Store(false)
				Settle(15 * time.Second)
				back.Store(false)
				for _, id := range ids {
					if view := c.Completed(c.Any(1), id); view.Epoch != 1 {
						c.Errorf("%s completed in epoch %d", id, view.Epoch)
					}
				}
				if n := c.revocations(); n > 0 {
					c.Errorf("%d leases were revoked", n)
				}
			})
		})
	}
}

// TestStoreErrorsAreNoFailures has the store reject reads while a node takes over: the records are
// read when it accepts them again.
func TestStoreErrorsAreNoFailures(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	for _, kind := range []storage.Kind{storage.ErrDenied, storage.ErrInvalid, storage.ErrUnsupported} {
		t.Run(string(kind), func(t *testing.T) {
			InCluster(t, 10, 0, func(c *Cluster) {
				var rejects atomic.Bool
				c.Slow()
				c.startWith(func(call storagetest.Call) storagetest.Fault {
					if rejects.Load() && call.Op == storagetest.OpGet && strings.HasPrefix(call.Name, "shards/") {
						return storagetest.Fault{Kind: kind}
					}
					return storagetest.Fault{}
				}, "n1", "n2")
				ids := c.CreateMany(6, OneConnection)
				Settle(2 * time.Second)
				rejects.Store(true)
				c.Kill("n1", true)
				Settle(5 * time.Second)
				rejects.Store(false)
				for _, id := range ids {
					c.Completed(c.Any(0), id)
				}
			})
		})
	}
}
