//go:build integration || race

package node

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"godwit/client"
	"godwit/internal/speedtest"
	"godwit/node/config"
	"godwit/node/health/fileroot"
	"godwit/node/nodetest"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/webtest"
)

// The faults of a mount, named by the words with which a node reports them.
const (
	mounted       = ""
	unmounted     = "is not mounted"
	frozenMount   = "is not responding"
	readOnlyMount = "is read-only"
	copiedMount   = "differs between nodes"
)

// acceptance is the name of the file with which an operator accepts a folder.
const acceptance = fileroot.MarkerPrefix + "accept"

// mount is a host whose file root can have a fault.
type mount struct {
	config.Host
	// local is the folder that the host sees without the mount.
	local string
	// only is the root that has the fault, or "" for all.
	only  string
	fault atomic.Value
}

func newMount(t *testing.T) *mount {
	m := &mount{local: t.TempDir()}
	t.Cleanup(func() { m.fault.Store(mounted) })
	return m
}

func (m *mount) attach(cfg *config.Config) {
	m.Host = cfg.Host
	cfg.Host = m
}

func (m *mount) Mount(root string, write bool) (string, error) {
	if m.only != "" && root != m.only {
		return root, nil
	}
	for m.fault.Load() == frozenMount {
		time.Sleep(time.Second)
	}
	switch {
	case m.fault.Load() == unmounted, m.fault.Load() == copiedMount:
		return m.local, nil
	case m.fault.Load() == readOnlyMount && write:
		return "", syscall.EROFS
	}
	return root, nil
}

// startOnAllShards starts enough downloads and mirrors that each node gets some. The result checks that all
// have completed.
func (c *trio) startOnAllShards() (wantDone func()) {
	api := c.Client(nodetest.IP1 + ":7480")
	root := "file://" + c.Shared.Root
	c.writeInRoot("source/f")
	const n = 9
	for i := range n {
		id := fmt.Sprint("job", i)
		c.After(api, 0, nodetest.Between(id, c.origin.URL("/"+id), root+"/"+id))
		c.runSync(api, &pb.Sync{Name: id, Template: nodetest.Between("", root+"/source/", root+"/copy-"+id+"/")})
	}
	return func() {
		c.Helper()
		for i := range n {
			id := fmt.Sprint("job", i)
			if got := c.Get(api, id); got.GetStatus() != pb.Transfer_COMPLETED {
				c.Errorf("the download is %v, want it completed", got)
			}
			c.wantSynced(api, id, "copy-"+id+"/f")
		}
	}
}

// wantFailover checks that a client which asks the last node first can create a copy of a local file.
func (c *trio) wantFailover() {
	c.Helper()
	req := &pb.CreateTransfersRequest{Transfers: []*pb.Transfer{nodetest.Between("copy", "file://"+c.Shared.Root+"/source/f", "s3://results/f")}}
	results, err := c.Client(nodetest.IP3+":7480", nodetest.IP1+":7480").CreateMany(c.Context(), req)
	if err != nil || results[0].GetError() != nil {
		c.Errorf("creating a copy: %v, %v; want it accepted by some node", results, err)
	}
}

func (s *simulation) runSync(api *client.Client, m *pb.Sync) {
	s.Helper()
	if _, err := api.CreateSync(s.Context(), &pb.CreateSyncRequest{Sync: m, Run: true}); err != nil {
		s.Fatal(err)
	}
}

func (s *simulation) wantSynced(api *client.Client, name, file string) {
	s.Helper()
	if got, err := api.Sync(s.Context(), name); got.GetStatus() != pb.Sync_COMPLETED {
		s.Errorf("the sync is %v, %v; want it completed", got, err)
	}
	if _, err := os.Stat(filepath.Join(s.Shared.Root, file)); err != nil {
		s.Errorf("after the sync %s: %v", name, err)
	}
}

// wantFault checks how the first node lists a node.
func (s *simulation) wantFault(ip, fault string) {
	s.Helper()
	got, err := s.Client(nodetest.IP1+":7480").Node(s.Context(), ip)
	if err != nil || (got.GetImpairment() == "no-root") != (fault != mounted) || !strings.Contains(got.GetCause(), fault) {
		s.Errorf("the node is %v, %v; want the fault %q", got, err, fault)
	}
}

func (s *simulation) writeInRoot(name string) {
	s.Helper()
	path := filepath.Join(s.Shared.Root, name)
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, nil, 0o600)); err != nil {
		s.Fatal(err)
	}
}

func TestNodeWithAFaultyRootLosesItsWork(t *testing.T) {
	speedtest.Full(t)
	for _, fault := range []string{unmounted, frozenMount, readOnlyMount} {
		t.Run(fault, func(t *testing.T) {
			inTrio(t, func(c *trio) {
				c.mounts[nodetest.IP3].fault.Store(fault)
				wantDone := c.startOnAllShards()
				time.Sleep(35 * time.Second)
				wantDone()
				c.wantFault(nodetest.IP3, fault)
				c.wantShards(false)
				c.wantFailover()

				c.mounts[nodetest.IP3].fault.Store(mounted)
				time.Sleep(20 * time.Second)
				c.wantFault(nodetest.IP3, mounted)
				c.wantShards(true)
				c.work(nodetest.IP3)
			})
		})
	}
}

func TestDrainEndsDespiteAFrozenRoot(t *testing.T) {
	speedtest.Full(t)
	inTrio(t, func(c *trio) {
		c.mounts[nodetest.IP3].fault.Store(frozenMount)
		wantDone := c.startOnAllShards()
		ctx, cancel := context.WithTimeout(c.Context(), 25*time.Second)
		defer cancel()
		if _, err := c.Client(nodetest.IP1+":7480").Drain(ctx, nodetest.IP3); err != nil {
			c.Fatalf("the drain has not ended: %v", err)
		}
		time.Sleep(10 * time.Second)
		wantDone()
	})
}

func TestFaultOfAllRootsMovesNoShard(t *testing.T) {
	speedtest.Full(t)
	inTrio(t, func(c *trio) {
		for _, fault := range []string{unmounted, mounted, frozenMount, mounted, readOnlyMount} {
			for _, ip := range []string{nodetest.IP1, nodetest.IP2, nodetest.IP3} {
				c.mounts[ip].fault.Store(fault)
				time.Sleep(time.Second)
			}
			time.Sleep(25 * time.Second)
			if fault != readOnlyMount {
				c.wantFault(nodetest.IP2, fault)
			}
		}
		c.wantFault(nodetest.IP2, mounted) // a root may be read-only on purpose
		if n := c.tableWrites.Load(); n > 0 {
			c.Errorf("the table of owners was written %d times, want never", n)
		}
	})
}

// The nodes are in the middle of a rolling restart that adds or removes a root.
func TestRootThatOthersLackMovesNoShard(t *testing.T) {
	for name, hasShare := range map[string]bool{"only root": false, "second root": true} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(s *simulation) {
				roots := func(cfg *config.Config) {
					if !hasShare {
						cfg.FileRoots = nil
					}
				}
				m := newMount(s.T)
				m.only = s.TempDir()
				s.Start(nodetest.IP1, roots)
				s.Start(nodetest.IP2, roots, m.attach, func(cfg *config.Config) { cfg.FileRoots = append(cfg.FileRoots, m.only+"/") })
				for _, fault := range []string{readOnlyMount, unmounted, frozenMount} {
					m.fault.Store(fault)
					time.Sleep(25 * time.Second)
					if got, err := s.Client(nodetest.IP1+":7480").Node(s.Context(), nodetest.IP2); got.GetShards() == 0 {
						s.Errorf("the node whose own root %s is %v, %v; want it to have shards", fault, got, err)
					}
					if fault == readOnlyMount {
						s.wantFault(nodetest.IP2, mounted)
					} else {
						s.wantFault(nodetest.IP2, fault)
					}
				}
			})
		})
	}
}

func TestFaultOfAnotherRootHidesNoLostShare(t *testing.T) {
	simulate(t, func(s *simulation) {
		extra := newMount(s.T)
		extra.only = s.TempDir()
		share := newMount(s.T)
		s.Start(nodetest.IP1, extra.attach, func(cfg *config.Config) { cfg.FileRoots = append(cfg.FileRoots, extra.only) })
		s.Start(nodetest.IP2, share.attach)
		extra.fault.Store(unmounted)
		share.fault.Store(unmounted)
		time.Sleep(25 * time.Second)
		if got, err := s.Client(nodetest.IP1+":7480").Node(s.Context(), nodetest.IP2); err != nil || got.GetShards() > 0 {
			s.Errorf("the node without the share is %v, %v; want it to have no shards", got, err)
		}
	})
}

func TestFirstNodeOfANewClusterLacksTheShare(t *testing.T) {
	simulate(t, func(s *simulation) {
		m := newMount(s.T)
		m.fault.Store(unmounted)
		s.Start(nodetest.IP1, m.attach)
		s.Start(nodetest.IP2)
		s.Start(nodetest.IP3)
		time.Sleep(15 * time.Second)
		s.wantFault(nodetest.IP2, unmounted)
		if left, err := os.ReadDir(s.Shared.Root); len(left) > 0 {
			s.Errorf("the share has %v, %v; want it unused while the first node uses its own disk", left, err)
		}

		s.writeInRoot(acceptance)
		time.Sleep(15 * time.Second)
		s.wantFault(nodetest.IP1, unmounted)
		s.wantFault(nodetest.IP2, mounted)
		s.wantFault(nodetest.IP3, mounted)
		if left, err := os.ReadDir(s.Shared.Root); len(left) != 1 {
			s.Errorf("the share has %v, %v; want one marker", left, err)
		}

		// A majority does not replace the identity.
		other := &mount{local: m.local}
		other.fault.Store(unmounted)
		s.Kills[nodetest.IP2]()
		s.Start(nodetest.IP2, other.attach)
		time.Sleep(15 * time.Second)
		s.wantFault(nodetest.IP2, unmounted)
		s.wantFault(nodetest.IP3, mounted)
	})
}

func TestSingleNodeWaitsUntilAReplacedRootIsAccepted(t *testing.T) {
	simulate(t, func(s *simulation) {
		origin := webtest.New(s, webtest.Options{Size: 1, Addr: ":80", Listen: s.Servers.Listen})
		api := s.Client(s.Start(nodetest.IP1))
		root := "file://" + s.Shared.Root + "/"
		marker := filepath.Base(s.marker())
		s.writeInRoot("f")
		s.runSync(api, &pb.Sync{Name: "out", Template: nodetest.Between("", root, "s3://results/"), Delete: pb.Sync_ALL, MaxDelete: "off"})
		time.Sleep(10 * time.Second)
		if _, copied := s.Store.Objects()["results/"+marker]; copied {
			s.Error("the sync has copied the marker")
		}

		s.Kills[nodetest.IP1]()
		if err := errors.Join(os.RemoveAll(s.Shared.Root), os.Mkdir(s.Shared.Root, 0o700)); err != nil {
			s.Fatal(err)
		}
		s.Start(nodetest.IP1)
		if _, err := api.RunSync(s.Context(), "out", false); err != nil {
			s.Fatal(err)
		}
		s.After(api, 5*time.Minute, nodetest.Between("t", origin.URL("/t"), root+"t"))
		s.wantFault(nodetest.IP1, unmounted)
		if _, reasons, err := api.Explain(s.Context(), "t"); !strings.Contains(fmt.Sprint(reasons), acceptance) {
			s.Errorf("the transfer is explained with %q, %v; want the repair", reasons, err)
		}
		if got, err := api.ExplainSync(s.Context(), "out"); !strings.Contains(got.String(), unmounted) {
			s.Errorf("the sync is explained with %v, %v; want the lost root", got, err)
		}
		if _, kept := s.Store.Objects()["results/f"]; !kept {
			s.Error("the sync has taken the lost root for an empty folder")
		}
		if left, _ := os.ReadDir(s.Shared.Root); len(left) > 0 {
			s.Errorf("the node has written %v to the wrong folder", left)
		}

		s.writeInRoot("f")
		s.writeInRoot(acceptance)
		time.Sleep(15 * time.Second)
		s.wantFault(nodetest.IP1, mounted)
		s.wantSynced(api, "out", "t")
		s.runSync(api, &pb.Sync{Name: "in", Template: nodetest.Between("", "s3://results/", root), Delete: pb.Sync_ALL, MaxDelete: "off"})
		time.Sleep(10 * time.Second)
		s.wantSynced(api, "in", "f")
		s.wantFault(nodetest.IP1, mounted)
	})
}

func TestAcceptedRootDiffersFromItsMountPoint(t *testing.T) {
	simulate(t, func(s *simulation) {
		m := newMount(s.T)
		m.fault.Store(unmounted)
		s.Start(nodetest.IP1, m.attach)
		hidden, err := os.ReadDir(m.local)
		if len(hidden) != 1 {
			s.Fatalf("the mount point has %v, %v; want one marker", hidden, err)
		}
		s.writeInRoot(acceptance)
		for _, fault := range []string{mounted, unmounted, mounted} {
			m.fault.Store(fault)
			time.Sleep(15 * time.Second)
			s.wantFault(nodetest.IP1, fault)
		}
	})
}

func TestDoctorNamesALostRoot(t *testing.T) {
	nodetest.InVirtualTime(t, func(t *testing.T) {
		p := nodetest.NewPair(t)
		cfg := p.Config("n1")
		cfg.DataDir = t.TempDir()
		startNode(t, cfg)
		if err := errors.Join(os.RemoveAll(p.Root), os.Mkdir(p.Root, 0o700)); err != nil {
			t.Fatal(err)
		}
		report := Doctor(t.Context(), DoctorConfig{Config: cfg})
		if report.Safe() || !strings.Contains(fmt.Sprint(report), unmounted) {
			t.Errorf("without the marker, the doctor finds %v; want an error that says %q", report, unmounted)
		}
	})
}
