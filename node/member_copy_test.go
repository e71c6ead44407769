//go:build integration || race

package node

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"godwit/node/config"
	"godwit/node/nodetest"
	"godwit/node/statestore"
)

func inFolder(state string) func(*config.Config) {
	return func(c *config.Config) { c.StateStore = "dir://" + state }
}

func named(name string) func(*config.Config) {
	return func(c *config.Config) { c.Name = name }
}

// copyOf returns a copy of a state store in a folder.
func (s *simulation) copyOf(state string) string {
	copied := s.TempDir()
	s.Check(os.CopyFS(copied, os.DirFS(state)))
	return copied
}

// importOf returns a state store with an imported backup of the store of a node. It has no leases.
func (s *simulation) importOf(n *Node) string {
	var backup bytes.Buffer
	s.Must(statestore.ExportRecords(s.Context(), n.records, n.records, "test", &backup))
	folder := s.TempDir()
	state, err := config.ParseStateStore("dir://" + folder)
	s.Check(err)
	records, err := state.OpenRecords()
	s.Check(err)
	s.Must(statestore.ImportRecords(s.Context(), records, bytes.NewReader(backup.Bytes()), statestore.ImportConfig{}))
	return folder
}

// wantLeases checks the number of leases in a state store, so that a leftover probe is noticed.
func (s *simulation) wantLeases(n *Node, want int) {
	s.Helper()
	if keys, err := n.records.List(context.Background(), "nodes/", "", 10); len(keys) != want {
		s.Errorf("the store has the leases %q, %v; want %d", keys, err, want)
	}
}

func TestNodeOnACopyOfTheStoreDoesNotStart(t *testing.T) {
	for name, tc := range map[string]struct {
		change              func(*config.Config)
		restarted, imported bool
	}{
		"without seeds":               {change: joining()},
		"with a seed":                 {change: joining(nodetest.IP1)},
		"with the name of the holder": {change: named(nodetest.IP1)},
		"the holder was restarted":    {change: joining(), restarted: true},
		"an import with a seed":       {change: joining(nodetest.IP1), imported: true},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(s *simulation) {
				original := s.TempDir()
				api := s.Client(s.Start(nodetest.IP1, joining(), inFolder(original)))
				time.Sleep(time.Minute)
				copied := s.copyOf(original)
				if tc.imported {
					copied = s.importOf(s.Nodes[nodetest.IP1])
				}
				if tc.restarted {
					s.Kills[nodetest.IP1]()
					api = s.Client(s.Start(nodetest.IP1, joining(), inFolder(original)))
				}
				for range 2 { // a supervisor starts the node again
					_, err := s.Try(nodetest.IP2, tc.change, inFolder(copied))
					if refusal, ok := errors.AsType[*config.Error](err); !ok || refusal.Key != "state-store" || !strings.Contains(err.Error(), "store is a copy") {
						s.Fatalf("start on the copy: %v, want a refusal", err)
					}
					time.Sleep(15 * time.Second)
				}
				if nodes, err := api.Nodes(s.Context()); len(nodes) != 1 {
					s.Errorf("the original lists %v, %v; want only itself", nodes, err)
				}

				s.Kills[nodetest.IP1]()
				s.Start(nodetest.IP2, tc.change, inFolder(copied))
				time.Sleep(15 * time.Second)
				s.wantMembers(nodetest.IP2)
			})
		})
	}
}

func TestNodeOnTheOnlyStoreStarts(t *testing.T) {
	const newIP = "10.0.0.9"
	killAll := func(s *simulation) {
		s.Kills[nodetest.IP1]()
		s.Kills[nodetest.IP2]()
	}
	// Each case returns the nodes that form the cluster in the end.
	for name, restart := range map[string]func(*simulation) []string{
		"a further node": func(s *simulation) []string {
			s.Start(newIP, joining())
			s.wantLeases(s.Nodes[newIP], 3)
			return []string{nodetest.IP1, nodetest.IP2, newIP}
		},
		"a rolling restart": func(s *simulation) []string {
			for _, ip := range []string{nodetest.IP1, nodetest.IP2} {
				s.Kills[ip]()
				s.Start(ip, joining(nodetest.IP1, nodetest.IP2))
			}
			return []string{nodetest.IP1, nodetest.IP2}
		},
		"a restore": func(s *simulation) []string {
			backup := s.Store.Snapshot("state/")
			killAll(s)
			backup.Restore()
			s.Start(nodetest.IP2)
			s.Start(nodetest.IP1)
			return []string{nodetest.IP1, nodetest.IP2}
		},
		"new addresses": func(s *simulation) []string {
			killAll(s)
			s.Start(newIP, named(nodetest.IP1))
			s.Start(nodetest.IP3, named(nodetest.IP2))
			return []string{newIP, nodetest.IP3}
		},
		"new addresses, and the old ones drop packets": func(s *simulation) []string {
			s.Network.Pause(nodetest.IP1)
			s.Network.Pause(nodetest.IP2)
			killAll(s)
			s.Start(newIP, joining())
			return []string{newIP}
		},
		"exchanged addresses": func(s *simulation) []string {
			killAll(s)
			s.Start(nodetest.IP1, named(nodetest.IP2))
			s.Start(nodetest.IP2, named(nodetest.IP1))
			return []string{nodetest.IP1, nodetest.IP2}
		},
		"a failover that the others have not followed yet": func(s *simulation) []string {
			s.Network.Cut(nodetest.IP1, nodetest.ServersIP)
			s.Network.Cut(nodetest.IP2, nodetest.ServersIP)
			s.Start(newIP)
			s.Network.Uncut(nodetest.IP1, nodetest.ServersIP)
			s.Network.Uncut(nodetest.IP2, nodetest.ServersIP)
			return []string{nodetest.IP1, nodetest.IP2, newIP}
		},
		"a failover to a lagging replica": func(s *simulation) []string {
			replica := s.Store.Snapshot("state/")
			s.Kills[nodetest.IP2]()
			s.Start(nodetest.IP2, expectingRollbacks(s.TempDir()))
			time.Sleep(time.Minute)
			replica.Restore()
			s.Start(newIP, expectingRollbacks(s.TempDir()))
			return []string{nodetest.IP1, nodetest.IP2, newIP}
		},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(s *simulation) {
				s.Start(nodetest.IP1, expectingRollbacks(s.TempDir()))
				s.Start(nodetest.IP2, expectingRollbacks(s.TempDir()))
				time.Sleep(time.Minute)
				members := restart(s)
				time.Sleep(time.Minute)
				s.wantMembers(members...)
			})
		})
	}
}

func TestNodesWithDefaultPortsOnOneMachine(t *testing.T) {
	// Nodes with the same letter have the same state store.
	for _, stores := range []string{"aa", "ab", "abb", "abab"} {
		t.Run(stores, func(t *testing.T) {
			nodetest.InVirtualTime(t, func(t *testing.T) {
				pairs := map[rune]nodetest.Pair{'a': nodetest.NewPair(t), 'b': nodetest.NewPair(t)}
				var nodes []*Node
				for i, store := range stores {
					cfg := pairs[store].Config(fmt.Sprint("n", i))
					cfg.RemoteAddr = config.DefaultRemoteAddr
					cfg.GossipAddr = config.DefaultGossipAddr
					nodes = append(nodes, startNode(t, cfg))
				}
				time.Sleep(15 * time.Second)
				for i, n := range nodes {
					want := strings.Count(stores, stores[i:i+1]) - 1
					if got := len(n.member.others()); got != want || n.readiness.check() != nil {
						t.Errorf("node %d sees %d others and has the readiness %v; want %d and nil", i, got, n.readiness.check(), want)
					}
				}
			})
		})
	}
}
