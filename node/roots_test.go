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
	"godwit/node/fileroot"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/webtest"
)

// The faults of a mount, named by the words with which a node reports them.
const (
	mounted       = ""
	unmounted     = "is not mounted"
	frozenMount   = "does not respond"
	readOnlyMount = "is read-only"
	copiedMount   = "differs among nodes"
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
	api := c.client(ip1 + ":7480")
	root := "file://" + c.shared.root
	c.writeInRoot("source/f")
	const n = 9
	for i := range n {
		id := fmt.Sprint("job", i)
		c.after(api, 0, between(id, c.origin.URL("/"+id), root+"/"+id))
		c.runSync(api, &pb.Sync{Name: id, Template: between("", root+"/source/", root+"/copy-"+id+"/")})
	}
	return func() {
		c.Helper()
		for i := range n {
			id := fmt.Sprint("job", i)
			if got := c.get(api, id); got.GetStatus() != pb.Transfer_COMPLETED {
				c.Errorf("the download is %v, want it completed", got)
			}
			c.wantSynced(api, id, "copy-"+id+"/f")
		}
	}
}

// wantFailover checks that a client which asks the last node first can create a copy of a local file.
func (c *trio) wantFailover() {
	c.Helper()
	req := &pb.CreateTransfersRequest{Transfers: []*pb.Transfer{between("copy", "file://"+c.shared.root+"/source/f", "s3://results/f")}}
	results, err := c.client(ip3+":7480", ip1+":7480").CreateMany(c.Context(), req)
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
	if _, err := os.Stat(filepath.Join(s.shared.root, file)); err != nil {
		s.Errorf("after the sync %s: %v", name, err)
	}
}

// wantFault checks how the first node lists a node.
func (s *simulation) wantFault(ip, fault string) {
	s.Helper()
	got, err := s.client(ip1+":7480").Node(s.Context(), ip)
	if err != nil || (got.GetImpairment() == "no-root") != (fault != mounted) || !strings.Contains(got.GetCause(), fault) {
		s.Errorf("the node is %v, %v; want the fault %q", got, err, fault)
	}
}

// namesIn returns the names in a file root, without its marker.
func namesIn(t testing.TB, root string) (names []string) {
	t.Helper()
	entries, err := os.ReadDir(root)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		if !strings.HasPrefix(e.Name(), fileroot.MarkerPrefix) {
			names = append(names, e.Name())
		}
	}
	return names
}

func (s *simulation) writeInRoot(name string) {
	s.Helper()
	path := filepath.Join(s.shared.root, name)
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, nil, 0o600)); err != nil {
		s.Fatal(err)
	}
}

func TestNodeWithAFaultyRootLosesItsWork(t *testing.T) {
	speedtest.Full(t)
	for _, fault := range []string{unmounted, frozenMount, readOnlyMount} {
		t.Run(fault, func(t *testing.T) {
			inTrio(t, func(c *trio) {
				c.mounts[ip3].fault.Store(fault)
				wantDone := c.startOnAllShards()
				time.Sleep(35 * time.Second)
				wantDone()
				c.wantFault(ip3, fault)
				c.wantShards(false)
				c.wantFailover()

				c.mounts[ip3].fault.Store(mounted)
				time.Sleep(20 * time.Second)
				c.wantFault(ip3, mounted)
				c.wantShards(true)
				c.work(ip3)
			})
		})
	}
}

func TestDrainEndsDespiteAFrozenRoot(t *testing.T) {
	speedtest.Full(t)
	inTrio(t, func(c *trio) {
		c.mounts[ip3].fault.Store(frozenMount)
		wantDone := c.startOnAllShards()
		ctx, cancel := context.WithTimeout(c.Context(), 25*time.Second)
		defer cancel()
		if _, err := c.client(ip1+":7480").Drain(ctx, ip3); err != nil {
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
			for _, ip := range []string{ip1, ip2, ip3} {
				c.mounts[ip].fault.Store(fault)
				time.Sleep(time.Second)
			}
			time.Sleep(25 * time.Second)
			if fault != readOnlyMount {
				c.wantFault(ip2, fault)
			}
		}
		c.wantFault(ip2, mounted) // a root may be read-only on purpose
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
				s.start(ip1, roots)
				s.start(ip2, roots, m.attach, func(cfg *config.Config) { cfg.FileRoots = append(cfg.FileRoots, m.only+"/") })
				for _, fault := range []string{readOnlyMount, unmounted, frozenMount} {
					m.fault.Store(fault)
					time.Sleep(25 * time.Second)
					if got, err := s.client(ip1+":7480").Node(s.Context(), ip2); got.GetShards() == 0 {
						s.Errorf("the node whose own root %s is %v, %v; want it to have shards", fault, got, err)
					}
					if fault == readOnlyMount {
						s.wantFault(ip2, mounted)
					} else {
						s.wantFault(ip2, fault)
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
		s.start(ip1, extra.attach, func(cfg *config.Config) { cfg.FileRoots = append(cfg.FileRoots, extra.only) })
		s.start(ip2, share.attach)
		extra.fault.Store(unmounted)
		share.fault.Store(unmounted)
		time.Sleep(25 * time.Second)
		if got, err := s.client(ip1+":7480").Node(s.Context(), ip2); err != nil || got.GetShards() > 0 {
			s.Errorf("the node without the share is %v, %v; want it to have no shards", got, err)
		}
	})
}

func TestFirstNodeOfANewClusterLacksTheShare(t *testing.T) {
	simulate(t, func(s *simulation) {
		m := newMount(s.T)
		m.fault.Store(unmounted)
		s.start(ip1, m.attach)
		s.start(ip2)
		s.start(ip3)
		time.Sleep(15 * time.Second)
		s.wantFault(ip2, unmounted)
		if left, err := os.ReadDir(s.shared.root); len(left) > 0 {
			s.Errorf("the share has %v, %v; want it unused while the first node uses its own disk", left, err)
		}

		s.writeInRoot(acceptance)
		time.Sleep(15 * time.Second)
		s.wantFault(ip1, unmounted)
		s.wantFault(ip2, mounted)
		s.wantFault(ip3, mounted)
		if left, err := os.ReadDir(s.shared.root); len(left) != 1 {
			s.Errorf("the share has %v, %v; want one marker", left, err)
		}

		// A majority does not replace the identity.
		other := &mount{local: m.local}
		other.fault.Store(unmounted)
		s.kills[ip2]()
		s.start(ip2, other.attach)
		time.Sleep(15 * time.Second)
		s.wantFault(ip2, unmounted)
		s.wantFault(ip3, mounted)
	})
}

func TestSingleNodeWaitsUntilAReplacedRootIsAccepted(t *testing.T) {
	simulate(t, func(s *simulation) {
		origin := webtest.New(s, webtest.Options{Size: 1, Addr: ":80", Listen: s.servers.Listen})
		api := s.client(s.start(ip1))
		root := "file://" + s.shared.root + "/"
		marker := filepath.Base(s.marker())
		s.writeInRoot("f")
		s.runSync(api, &pb.Sync{Name: "out", Template: between("", root, "s3://results/"), Delete: pb.Sync_ALL, MaxDelete: "off"})
		time.Sleep(10 * time.Second)
		if _, copied := s.store.Objects()["results/"+marker]; copied {
			s.Error("the sync has copied the marker")
		}

		s.kills[ip1]()
		if err := errors.Join(os.RemoveAll(s.shared.root), os.Mkdir(s.shared.root, 0o700)); err != nil {
			s.Fatal(err)
		}
		s.start(ip1)
		if _, err := api.RunSync(s.Context(), "out", false); err != nil {
			s.Fatal(err)
		}
		s.after(api, 5*time.Minute, between("t", origin.URL("/t"), root+"t"))
		s.wantFault(ip1, unmounted)
		if _, reasons, err := api.Explain(s.Context(), "t"); !strings.Contains(fmt.Sprint(reasons), acceptance) {
			s.Errorf("the transfer is explained with %q, %v; want the repair", reasons, err)
		}
		if got, err := api.ExplainSync(s.Context(), "out"); !strings.Contains(got.String(), unmounted) {
			s.Errorf("the sync is explained with %v, %v; want the lost root", got, err)
		}
		if _, kept := s.store.Objects()["results/f"]; !kept {
			s.Error("the sync has taken the lost root for an empty folder")
		}
		if left, _ := os.ReadDir(s.shared.root); len(left) > 0 {
			s.Errorf("the node has written %v to the wrong folder", left)
		}

		s.writeInRoot("f")
		s.writeInRoot(acceptance)
		time.Sleep(15 * time.Second)
		s.wantFault(ip1, mounted)
		s.wantSynced(api, "out", "t")
		s.runSync(api, &pb.Sync{Name: "in", Template: between("", "s3://results/", root), Delete: pb.Sync_ALL, MaxDelete: "off"})
		time.Sleep(10 * time.Second)
		s.wantSynced(api, "in", "f")
		s.wantFault(ip1, mounted)
	})
}

func TestAcceptedRootDiffersFromItsMountPoint(t *testing.T) {
	simulate(t, func(s *simulation) {
		m := newMount(s.T)
		m.fault.Store(unmounted)
		s.start(ip1, m.attach)
		hidden, err := os.ReadDir(m.local)
		if len(hidden) != 1 {
			s.Fatalf("the mount point has %v, %v; want one marker", hidden, err)
		}
		s.writeInRoot(acceptance)
		for _, fault := range []string{mounted, unmounted, mounted} {
			m.fault.Store(fault)
			time.Sleep(15 * time.Second)
			s.wantFault(ip1, fault)
		}
	})
}

func TestDoctorNamesALostRoot(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		p := newPair(t)
		cfg := p.config("n1")
		cfg.DataDir = t.TempDir()
		startNode(t, cfg)
		if err := errors.Join(os.RemoveAll(p.root), os.Mkdir(p.root, 0o700)); err != nil {
			t.Fatal(err)
		}
		report := Doctor(t.Context(), DoctorConfig{Config: cfg})
		if report.Safe() || !strings.Contains(fmt.Sprint(report), unmounted) {
			t.Errorf("without the marker, the doctor finds %v; want an error that says %q", report, unmounted)
		}
	})
}
