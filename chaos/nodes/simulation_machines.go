package nodes

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"godwit/cluster/clustertest"
)

// brokenShare is the state of a simulated node's file root during a fault.
type brokenShare struct {
	how ShareFault
	// root is the shared folder, and empty is the folder that replaces it while it is unmounted.
	root, empty string
	repaired    chan struct{}
}

// CanBreak implements [Machines].
func (s *Simulation) CanBreak() error { return nil }

// BreakShare implements [Machines].
func (s *Simulation) BreakShare(_ context.Context, n *Node, how ShareFault) (Repair, error) {
	share := &brokenShare{
		how:      how,
		root:     Files(n.folder),
		empty:    filepath.Join(n.folder, "unmounted-"+n.Name),
		repaired: make(chan struct{}),
	}
	if err := os.MkdirAll(share.empty, 0o700); err != nil {
		return nil, err
	}
	p := n.Process().(*simulated)
	p.share.Store(share)
	return func(context.Context) error {
		p.share.Store(nil)
		close(share.repaired)
		return nil
	}, nil
}

// Mount resolves a file root to the folder that the node sees, applying any active share fault.
func (p *simulated) Mount(root string, write bool) (string, error) {
	share := p.share.Load()
	switch {
	case share == nil:
	case share.how == Unmounted:
		return strings.Replace(root, share.root, share.empty, 1), nil
	case share.how == Frozen:
		<-share.repaired
	case write:
		return "", syscall.EROFS
	}
	return root, nil
}

// DropLarge implements [Machines].
func (s *Simulation) DropLarge(_ context.Context, n *Node) (Repair, error) {
	return s.filter(clustertest.Filter{Host: n.ip(), Peers: s.addresses(), Above: largestPacket}), nil
}

// Unroute implements [Machines].
func (s *Simulation) Unroute(_ context.Context, n *Node, servers []string, silent bool) (Repair, error) {
	return s.filter(clustertest.Filter{Host: n.ip(), Peers: servers, Unreachable: !silent}), nil
}

func (s *Simulation) filter(f clustertest.Filter) Repair {
	remove := s.network.AddFilter(f)
	return func(context.Context) error {
		remove()
		return nil
	}
}

// Disconnect implements [Machines].
func (s *Simulation) Disconnect(_ context.Context, n *Node) error {
	s.network.Reset(n.ip(), s.addresses()...)
	return nil
}

// addresses returns the IP addresses of all nodes.
func (s *Simulation) addresses() (all []string) {
	for i := range int(s.nodes.Load()) {
		all = append(all, simulatedAddress(i+1))
	}
	return all
}
