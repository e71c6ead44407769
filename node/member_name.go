package node

import (
	"context"
	"errors"
	"log/slog"
	"syscall"

	"google.golang.org/protobuf/proto"

	"godwit/actors"
	"godwit/cluster"
	"godwit/node/internal/peers"
	clusterpb "godwit/protos/godwit/cluster/v1"
	recordpb "godwit/protos/godwit/record/v1"
)

// checkName returns an error if a running process holds the lease for this node's name. lease may be nil.
//
// A starting node replaces that lease, which makes its holder exit. Gossip also rejects a second node with the same
// name, but not if a firewall separates the two.
func (n *Node) checkName(ctx context.Context, lease *recordpb.Lease) error {
	addr := lease.GetRemoteAddr()
	if addr == "" || lease.GetReleased() || n.holderIsGone(ctx, lease) {
		return nil
	}
	// The previous process may still respond even though it no longer holds the name, so check whether its lease is
	// still being renewed.
	n.cfg.Logger.InfoContext(ctx, "checking whether a previous process with this node name is still running", slog.String("addr", addr))
	held, err := actors.LeaseIsHeld(ctx, n.records, lease)
	if held {
		return joinError(&cluster.NameTakenError{Name: n.cfg.Name, Addr: lease.GetGossipAddr()})
	}
	return err
}

// holderIsGone calls a lease's holder and reports whether it has evidently exited. This avoids watching a dead
// process's lease, which takes seconds and would delay each restart after a crash.
func (n *Node) holderIsGone(ctx context.Context, lease *recordpb.Lease) bool {
	_, err := n.askHolder(ctx, lease)
	ownAddr := lease.GetRemoteAddr() == n.cfg.AdvertisedAddr(n.cfg.RemoteAddr)
	return errors.Is(err, syscall.ECONNREFUSED) || (err != nil && ownAddr)
}

// askHolder sends a Hello to a lease's holder.
func (n *Node) askHolder(ctx context.Context, lease *recordpb.Lease) (*clusterpb.HelloResult, error) {
	return n.sayHello(ctx, actors.Member{Incarnation: lease.GetIncarnation(), RemoteAddr: lease.GetRemoteAddr()})
}

func (n *Node) sayHello(ctx context.Context, to actors.Member) (*clusterpb.HelloResult, error) {
	hello, err := keyHello(n.sealer)
	if err != nil {
		return nil, err
	}
	res := &clusterpb.HelloResult{}
	return res, n.call(ctx, to, kindHello, hello, res)
}

// call sends one request to another node, and decodes the response into res. This node need not be a member.
func (n *Node) call(ctx context.Context, to actors.Member, kind string, req, res proto.Message) error {
	body, err := proto.Marshal(req)
	if err != nil {
		return err
	}
	client := peers.NewClient(n.cfg.Name, n.cert.ForNodes(), n.cfg.Dialer())
	defer client.Close()
	ctx, cancel := context.WithTimeout(ctx, helloTimeout)
	defer cancel()
	answer, err := client.Call(ctx, to.RemoteAddr, to.Incarnation, kind, body)
	if err != nil {
		return err
	}
	return proto.Unmarshal(answer, res)
}
