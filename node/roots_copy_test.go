//go:build integration || race

package node

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"godwit/node/config"
	"godwit/node/health/fileroot"
	"godwit/node/nodetest"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/webtest"
)

// copyOfShare returns a mount of a copy of the share, with its marker.
func (s *simulation) copyOfShare() *mount {
	m := newMount(s.T)
	if err := os.CopyFS(m.local, os.DirFS(s.Shared.Root)); err != nil {
		s.Fatal(err)
	}
	m.fault.Store(copiedMount)
	return m
}

// again returns a mount of the same folder for another node.
func (m *mount) again() *mount {
	other := &mount{local: m.local}
	other.fault.Store(m.fault.Load())
	return other
}

// wantWriters checks which nodes may write to the root.
func (s *simulation) wantWriters(want map[string]bool) {
	s.Helper()
	for ip, may := range want {
		if err := s.Nodes[ip].roots.Check(s.Shared.Root, true); (err == nil) != may {
			s.Errorf("a write of %s gets %v; want it allowed: %v", ip, err, may)
		}
	}
}

func (s *simulation) marker() string {
	s.Helper()
	markers, err := filepath.Glob(filepath.Join(s.Shared.Root, fileroot.MarkerPrefix+"*"))
	if len(markers) != 1 {
		s.Fatalf("the root has the markers %v, %v; want one", markers, err)
	}
	return markers[0]
}

func TestMountsChangeToACopyOneAtATime(t *testing.T) {
	simulate(t, func(s *simulation) {
		s.StartNodes(2)
		m := s.copyOfShare()
		s.Kills[nodetest.IP2]()
		s.Start(nodetest.IP2, m.attach)
		s.wantWriters(map[string]bool{nodetest.IP1: true, nodetest.IP2: false})
		time.Sleep(15 * time.Second)
		s.wantFault(nodetest.IP2, copiedMount)

		// No node is left to object, but the copy lacks what the first node has written meanwhile.
		s.Kills[nodetest.IP1]()
		s.Start(nodetest.IP1, m.again().attach, func(cfg *config.Config) { cfg.Join = []string{nodetest.IP2 + ":7482"} })
		time.Sleep(15 * time.Second)
		s.wantWriters(map[string]bool{nodetest.IP1: false, nodetest.IP2: false})

		if err := os.WriteFile(filepath.Join(m.local, acceptance), nil, 0o600); err != nil {
			s.Fatal(err)
		}
		time.Sleep(5 * time.Second)
		if left, err := os.ReadDir(m.local); len(left) != 1 {
			s.Errorf("the accepted folder has %v, %v; want only its new marker", left, err)
		}
		s.Kills[nodetest.IP2]()
		s.Kills[nodetest.IP1]()
		s.Start(nodetest.IP1)
		s.Start(nodetest.IP2, m.again().attach)
		s.wantWriters(map[string]bool{nodetest.IP1: false, nodetest.IP2: true})
	})
}

func TestStoppedClusterMovesToACopy(t *testing.T) {
	simulate(t, func(s *simulation) {
		s.StartNodes(2)
		s.Kills[nodetest.IP1]()
		s.Kills[nodetest.IP2]()
		m := s.copyOfShare()
		s.Start(nodetest.IP1, m.attach)
		s.Start(nodetest.IP2, m.again().attach)
		time.Sleep(5 * time.Second)
		s.wantWriters(map[string]bool{nodetest.IP1: true, nodetest.IP2: true})
	})
}

// A stale copy cannot be told from a planned move, so the node with the share must not be told that it has the copy.
func TestFirstNodeOfAStoppedClusterHasAStaleCopy(t *testing.T) {
	simulate(t, func(s *simulation) {
		s.StartNodes(2)
		s.Kills[nodetest.IP1]()
		s.Kills[nodetest.IP2]()
		s.Start(nodetest.IP1, s.copyOfShare().attach)
		s.Start(nodetest.IP2)
		time.Sleep(15 * time.Second)
		s.wantWriters(map[string]bool{nodetest.IP1: true, nodetest.IP2: false})
		s.wantFault(nodetest.IP2, copiedMount+": mount one folder on all")
		if err := s.Nodes[nodetest.IP2].roots.Check(s.Shared.Root, true); !strings.Contains(fmt.Sprint(err), acceptance) {
			s.Errorf("a write gets %v; want to be told how to accept the folder", err)
		}

		s.writeInRoot(acceptance)
		time.Sleep(15 * time.Second)
		s.wantWriters(map[string]bool{nodetest.IP1: false, nodetest.IP2: true})
	})
}

func TestCopyIsMountedUnderARunningNode(t *testing.T) {
	simulate(t, func(s *simulation) {
		m := newMount(s.T)
		s.Start(nodetest.IP1, m.attach) // the oldest node has no privilege
		s.Start(nodetest.IP2)
		if err := os.CopyFS(m.local, os.DirFS(s.Shared.Root)); err != nil {
			s.Fatal(err)
		}
		m.fault.Store(copiedMount)
		for range 15 {
			s.wantWriters(map[string]bool{nodetest.IP1: false, nodetest.IP2: true})
			time.Sleep(time.Second)
		}
		s.wantFault(nodetest.IP1, copiedMount)
		m.fault.Store(mounted)
		time.Sleep(5 * time.Second)
		s.wantWriters(map[string]bool{nodetest.IP1: true, nodetest.IP2: true})
	})
}

func TestNodeWithACopyMeetsTheOthersLater(t *testing.T) {
	simulate(t, func(s *simulation) {
		s.Start(nodetest.IP1)
		time.Sleep(time.Minute)
		s.Start(nodetest.IP2, s.copyOfShare().attach, func(cfg *config.Config) { cfg.Join = nil })
		s.Start(nodetest.IP3, func(cfg *config.Config) { cfg.Join = []string{nodetest.IP1 + ":7482", nodetest.IP2 + ":7482"} })
		time.Sleep(20 * time.Second)
		s.wantWriters(map[string]bool{nodetest.IP1: true, nodetest.IP2: false, nodetest.IP3: true})
	})
}

// The second node has the share, but a cache hides its files from the first for a while.
func TestShareThatLookedLikeACopyIsUsedLater(t *testing.T) {
	simulate(t, func(s *simulation) {
		s.Start(nodetest.IP1)
		m := s.copyOfShare()
		s.Start(nodetest.IP2, m.attach)
		time.Sleep(10 * time.Second)
		s.wantWriters(map[string]bool{nodetest.IP1: true, nodetest.IP2: false})
		hidden, _ := filepath.Glob(filepath.Join(m.local, fileroot.MarkerPrefix+"*-fresh-*"))
		for _, path := range hidden {
			s.writeInRoot(filepath.Base(path))
		}
		time.Sleep(5 * time.Second)
		s.wantWriters(map[string]bool{nodetest.IP1: true, nodetest.IP2: true})
		if left, err := os.ReadDir(m.local); len(left) != 1 {
			s.Errorf("the folder has %v, %v; want only its marker", left, err)
		}
	})
}

func TestCleanupsStopNothing(t *testing.T) {
	simulate(t, func(s *simulation) {
		s.Start(nodetest.IP1)
		s.writeInRoot("result")
		marker := s.marker()
		old := time.Now().Add(-2 * time.Hour)
		if err := os.Chtimes(marker, old, old); err != nil {
			s.Fatal(err)
		}
		time.Sleep(3 * time.Second)
		if info, err := os.Stat(marker); err != nil || info.ModTime().Equal(old) {
			s.Errorf("the old marker was not written again (%v)", err)
		}

		if err := os.Remove(marker); err != nil {
			s.Fatal(err)
		}
		s.wantWriters(map[string]bool{nodetest.IP1: true})
		time.Sleep(3 * time.Second)
		s.Kills[nodetest.IP1]()
		s.Start(nodetest.IP1)
		s.wantWriters(map[string]bool{nodetest.IP1: true})

		// A node that was stopped during the cleanup cannot tell the folder from another one.
		s.Kills[nodetest.IP1]()
		if err := os.Remove(marker); err != nil {
			s.Fatal(err)
		}
		s.Start(nodetest.IP1)
		s.wantWriters(map[string]bool{nodetest.IP1: false})
	})
}

func TestRootIsAddedInARollingRestart(t *testing.T) {
	for name, isFirst := range map[string]bool{"first root": true, "second root": false} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(s *simulation) {
				origin := webtest.New(s, webtest.Options{Size: 1, Addr: ":80", Listen: s.Servers.Listen})
				var before []string
				if !isFirst {
					before = []string{s.TempDir()}
				}
				add := func(cfg *config.Config) { cfg.FileRoots = append(cfg.FileRoots, before...) }
				s.StartNodes(2, func(cfg *config.Config) { cfg.FileRoots = before })
				s.Kills[nodetest.IP2]()
				api := s.Client(s.Start(nodetest.IP2, add))
				time.Sleep(15 * time.Second)

				const n = 8
				root := "file://" + s.Shared.Root
				s.writeInRoot("source/f")
				for i := range n {
					id := fmt.Sprint("job", i)
					s.After(api, 0, nodetest.Between(id, origin.URL("/"+id), root+"/"+id))
					s.runSync(api, &pb.Sync{Name: id, Template: nodetest.Between("", root+"/source/", root+"/copy-"+id+"/")})
				}
				time.Sleep(2 * time.Minute)
				s.wantFault(nodetest.IP1, mounted)
				if s.Nodes[nodetest.IP1].warnings.names() != warnRoots || s.Nodes[nodetest.IP2].warnings.names() != "" {
					s.Errorf("the warnings are %v and %v, want one at the first node", s.Nodes[nodetest.IP1].warnings.get(), s.Nodes[nodetest.IP2].warnings.get())
				}
				var explanations string
				for i := range n {
					_, reasons, err := api.Explain(s.Context(), fmt.Sprint("job", i))
					explanations += fmt.Sprint(reasons, err)
				}
				if !strings.Contains(explanations, "is missing file root "+s.Shared.Root) {
					s.Errorf("no transfer waits for the root: %s", explanations)
				}

				s.Kills[nodetest.IP1]()
				s.Start(nodetest.IP1, add, func(cfg *config.Config) { cfg.Join = []string{nodetest.IP2 + ":7482"} })
				time.Sleep(30 * time.Second)
				for i := range n {
					id := fmt.Sprint("job", i)
					if got := s.Get(api, id); got.GetStatus() != pb.Transfer_COMPLETED {
						s.Errorf("the download is %v, want it completed", got)
					}
					s.wantSynced(api, id, "copy-"+id+"/f")
				}
			})
		})
	}
}
