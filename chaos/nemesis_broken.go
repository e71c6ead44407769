package chaos

import (
	"context"
	"maps"
	"slices"
	"time"

	"godwit/chaos/nodes"
)

// faultBroken is the prefix of fault kinds that break one component of a node but leave it running.
const faultBroken = "broken"

// brokenNemeses each break one component of a running node.
var brokenNemeses = []Nemesis{
	broken("share", "a node finds an empty folder in place of the share", 0, breakShare(nodes.Unmounted)),
	broken("frozen", "the share does not respond to a node", 0, breakShare(nodes.Frozen)),
	broken("readonly", "a node cannot write to the share", 0, breakShare(nodes.ReadOnly)),
	broken("certificate", "the certificate of a node expires", needSecured, expireCertificate),
	broken("packets", "large packets between a node and the others are dropped", 0, dropLargePackets),
	broken("route", "a node reaches only the other nodes and the store", 0, removeRoute),
	broken("proxy", "the proxy of a node is down", needSecured, stopProxy),
	broken("clock", "a node restarts with a clock that is an hour ahead or behind", needClocks, missetClock),
}

func broken(part, about string, needs need, inject injector) Nemesis {
	return Nemesis{
		Kind:      faultBroken + "." + part,
		About:     about,
		Needs:     needs | needMachines | needMany,
		Weight:    3,
		Permanent: true,
		Plan:      lasting(3, 45, inject),
		inject:    inject,
	}
}

func breakShare(how nodes.ShareFault) injector {
	return func(ctx context.Context, m *mix, n *nodes.Node, _ int) (undo, error) {
		return m.machines.BreakShare(ctx, n, how)
	}
}

func expireCertificate(ctx context.Context, m *mix, n *nodes.Node, _ int) (undo, error) {
	renew := func(context.Context) error { return m.c.RenewCertificate(n) }
	if err := m.c.ExpireCertificate(ctx, n); err != nil {
		return renew, err
	}
	// Reset the node's connections too. Certificates are checked only during the handshake, so existing connections
	// would hide the expired one.
	return renew, m.machines.Disconnect(ctx, n)
}

func dropLargePackets(ctx context.Context, m *mix, n *nodes.Node, _ int) (undo, error) {
	return m.machines.DropLarge(ctx, n)
}

func removeRoute(ctx context.Context, m *mix, n *nodes.Node, roll int) (undo, error) {
	servers := slices.Collect(maps.Keys(m.sides))
	if m.opts.Secured {
		servers = append(servers, m.forwards[n.Number].Addr())
	}
	return m.machines.Unroute(ctx, n, servers, roll%2 == 0)
}

func stopProxy(_ context.Context, m *mix, n *nodes.Node, _ int) (undo, error) {
	forward := m.forwards[n.Number]
	forward.Stop()
	return func(context.Context) error { return forward.Start() }, nil
}

// missetClock restarts a node with a wrong clock. The restart is needed because virtual time has no monotonic clock, so
// a running node would see a jump in every duration that it measures.
func missetClock(ctx context.Context, m *mix, n *nodes.Node, roll int) (undo, error) {
	restart := func(ctx context.Context, ahead time.Duration) error {
		if err := m.terminate(ctx, n); err != nil {
			return err
		}
		n.SetClock(ahead)
		m.hooks.SetClock(n.API, ahead)
		return m.revive(ctx, n, false)
	}
	ahead := []time.Duration{time.Hour, -time.Hour}[roll%2]
	m.opts.Logf("the clock of %s is ahead by %v", n.Name, ahead)
	return func(ctx context.Context) error { return restart(ctx, 0) }, restart(ctx, ahead)
}
