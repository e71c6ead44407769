package chaos

import (
	"context"
	"errors"
	"fmt"
	mathrand "math/rand/v2"
	"slices"
	"time"

	"godwit/chaos/history"
	"godwit/chaos/nodes"
	"godwit/chaos/proxy"
	"godwit/client"
	pb "godwit/protos/godwit/v1"
)

// processNemeses inject faults into node processes.
var processNemeses = []Nemesis{
	{Kind: "kill", About: "kill -9 a node, and start it again", Weight: 30, Plan: planKillFault(false)},
	{
		Kind:   "kill.fresh",
		About:  "the same, with an empty data folder, as on another machine",
		Weight: 6,
		Plan:   planKillFault(true),
	},
	{
		Kind:   history.FaultMachine,
		About:  "a machine disappears with its node: nothing answers at its address",
		Needs:  needLinks | needMany,
		Weight: 2,
		Plan:   lasting(14, 20, unplug),
	},
	{
		Kind:   "kill.all",
		About:  "kill -9 all nodes at once, and start them in random order",
		Weight: 10,
		Plan:   planKillAllFault,
	},
	{
		Kind:   "kill.call",
		About:  "a node dies at a call to the store: the first, the second and so on, done or not",
		Needs:  needObjects,
		Weight: 16,
		Plan:   planCallFault,
	},
	{
		Kind:   "stop",
		About:  "stop a process for 1 s to 20 s, and let it go on",
		Needs:  needProcesses,
		Weight: 10,
		Plan: lasting(1, 20, func(_ context.Context, _ *mix, n *nodes.Node, _ int) (undo, error) {
			return func(ctx context.Context) error {
				if err := n.Continue(); err != nil {
					return err
				}
				if err := n.AwaitReady(ctx); err != nil && !n.Process().Ended() {
					return err
				}
				return nil
			}, n.Pause()
		}),
	},
	{Kind: "restart", About: "end a node in good order, and start it again", Weight: 4, Plan: planRestartFault},
	{
		Kind:   "drain",
		About:  "drain a node by command, and take it back",
		Needs:  needMany,
		Weight: 3,
		Plan:   planOperateFault((*client.Client).Drain),
	},
	{
		Kind:   "drain.cordon",
		About:  "keep new work off a node for a while",
		Needs:  needMany,
		Weight: 2,
		Plan:   planOperateFault((*client.Client).Cordon),
	},
	{Kind: "join", About: "one more node joins, and leaves again or is killed", Weight: 3, Plan: planJoinFault},
	{
		Kind:      "disk.full",
		About:     "a node finds its disk full",
		Needs:     needSimulation,
		Weight:    3,
		Permanent: true,
		Plan: lasting(3, 15, func(_ context.Context, m *mix, n *nodes.Node, _ int) (undo, error) {
			return m.simulation.Fill(n.Number), nil
		}),
	},
}

// linkNemeses disturb the network between nodes, and between nodes and the store.
var linkNemeses = []Nemesis{
	{
		Kind:   history.FaultSlow,
		About:  "a node gets a tenth of the rate of one connection from the origin",
		Needs:  needSimulation,
		Weight: 3,
		Plan:   lasting(5, 20, slowDown),
	},
	{
		Kind:   "cut.full",
		About:  "cut a node, or half of them, off from all others",
		Needs:  needLinks | needMany,
		Weight: 6,
		Plan:   planCutFault(true, true),
	},
	{
		Kind:      "cut.oneway",
		About:     "make the others deaf to a node, which hears them",
		Needs:     needLinks | needMany,
		Weight:    4,
		Permanent: true,
		Plan:      planCutFault(true, false),
	},
	{
		Kind:      "cut.deaf",
		About:     "make a node deaf to the others, which hear it",
		Needs:     needLinks | needMany,
		Weight:    3,
		Permanent: true,
		Plan:      planCutFault(false, true),
	},
	{
		Kind:   "cut.partial",
		About:  "cut two nodes off from each other while all others see both",
		Needs:  needLinks | needMany,
		Weight: 4,
		Plan: lasting(2, 20, func(ctx context.Context, m *mix, n *nodes.Node, roll int) (undo, error) {
			others := slices.DeleteFunc(m.c.Nodes(), func(o *nodes.Node) bool { return o == n || o == m.guest })
			other := others[roll%len(others)]
			return m.cut(ctx, [][2]int{{n.Number, other.Number}, {other.Number, n.Number}})
		}),
	},
	{
		Kind:      "cut.store",
		About:     "cut a node off from the store: nothing passes, or connections are refused",
		Needs:     needObjects,
		Weight:    6,
		Permanent: true,
		Plan: lasting(1, 18, func(_ context.Context, m *mix, n *nodes.Node, roll int) (undo, error) {
			return func(context.Context) error { return m.proxy.Cut(n.Name, proxy.Open) }, m.proxy.Cut(n.Name, []proxy.Cut{proxy.Silent, proxy.Refused}[roll%2])
		}),
	},
	{
		Kind:   "link.lossy",
		About:  "lose 1, 5, 20 or 50 percent of what arrives at a node",
		Needs:  needLinks,
		Weight: 5,
		Plan: lasting(3, 20, func(ctx context.Context, m *mix, n *nodes.Node, roll int) (undo, error) {
			return m.links.Lose(ctx, []int{1, 5, 20, 50}[roll%4], n.Number)
		}),
	},
}

// lasting returns a Plan function for a fault that affects one node and may overlap other faults. The arguments from
// and to bound the fault's duration, in seconds.
func lasting(from, to float64, begin injector) func(*mix, *mathrand.Rand) *plannedFault {
	return func(m *mix, dice *mathrand.Rand) *plannedFault {
		hold := m.lasts(dice, from, to)
		roll := dice.IntN(1 << 20)
		if !m.room() {
			return nil
		}
		n := m.take(dice)
		if n == nil {
			return nil
		}
		return &plannedFault{
			nodes:  []*nodes.Node{n},
			hold:   hold,
			detail: fmt.Sprintf("for %.1f s", hold.Seconds()),
			begin:  func(ctx context.Context) (undo, error) { return begin(ctx, m, n, roll) },
		}
	}
}

func planKillFault(fresh bool) func(*mix, *mathrand.Rand) *plannedFault {
	return func(m *mix, dice *mathrand.Rand) *plannedFault {
		// The node usually restarts before other nodes take over, but sometimes much later.
		hold := m.lasts(dice, 0, 1)
		if dice.IntN(3) == 0 {
			hold = m.lasts(dice, 1, 12)
		}
		n := m.take(dice)
		if n == nil {
			return nil
		}
		return &plannedFault{
			nodes:  []*nodes.Node{n},
			hold:   hold,
			detail: fmt.Sprintf("for %.1f s", hold.Seconds()),
			begin: func(context.Context) (undo, error) {
				m.kill(n)
				return func(ctx context.Context) error { return m.revive(ctx, n, fresh) }, nil
			},
		}
	}
}

func unplug(ctx context.Context, m *mix, n *nodes.Node, _ int) (undo, error) {
	plug, err := m.links.Unplug(ctx, n.Number)
	m.kill(n)
	return func(ctx context.Context) error {
		if err := plug(ctx); err != nil {
			return err
		}
		return m.revive(ctx, n, false)
	}, err
}

func planKillAllFault(m *mix, dice *mathrand.Rand) *plannedFault {
	hold := m.lasts(dice, 0, 2)
	all := m.takeAll()
	if all == nil {
		return nil
	}
	dice.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	return &plannedFault{
		nodes: all,
		hold:  hold,
		begin: func(ctx context.Context) (undo, error) {
			err := m.c.Each(ctx, all, func(n *nodes.Node, _ context.Context) error { m.kill(n); return nil })
			return func(ctx context.Context) error {
				return m.c.Each(ctx, all, func(n *nodes.Node, ctx context.Context) error {
					// Stagger the starts, but run them concurrently, because a node may wait for
					// another node before it is ready.
					_ = nodes.Idle(ctx, time.Duration(slices.Index(all, n))*200*time.Millisecond)
					return m.revive(ctx, n, false)
				})
			}, err
		},
	}
}

// Some faults kill a node at its nth store request, where n is at most mostCalls. If the node does not make that
// request within killAtCallWithin, it is killed anyway.
const (
	killAtCallWithin = 6 * time.Second
	mostCalls        = 60
)

// planCallFault plans a fault that kills a node just before or after the store executes the node's kth request. k
// increases by one with each such fault.
func planCallFault(m *mix, dice *mathrand.Rand) *plannedFault {
	call := m.calls%mostCalls + 1
	rule := proxy.Rule{Nth: call, Do: oneOf(dice, proxy.Drop, proxy.Lose)}
	s := m.killAt(dice, rule, fmt.Sprintf("%s at call %d", rule.Do, call))
	if s != nil {
		m.calls = call
	}
	return s
}

// killAt plans a fault that kills a node when one of its store calls matches rule.
func (m *mix) killAt(dice *mathrand.Rand, rule proxy.Rule, detail string) *plannedFault {
	n := m.take(dice)
	if n == nil {
		return nil
	}
	rule.Node = n.Name
	return &plannedFault{
		nodes:  []*nodes.Node{n},
		detail: detail,
		begin: func(ctx context.Context) (undo, error) {
			m.ambush(ctx, rule, func() { m.kill(n) })
			return nil, nil // perform restarts the killed node
		},
	}
}

// ambush waits for a store request that matches rule, and blocks that request while it calls do. If no request matches
// within killAtCallWithin, it calls do anyway.
func (m *mix) ambush(ctx context.Context, rule proxy.Rule, do func()) {
	reached := make(chan struct{})
	done, release := context.WithCancel(ctx)
	defer release()
	rule.Then = func() {
		select {
		case reached <- struct{}{}:
			<-done.Done()
		case <-done.Done():
		}
	}
	end := m.disturb(rule)
	select {
	case <-reached:
	case <-time.After(killAtCallWithin):
	case <-ctx.Done():
	}
	do()
	_ = end(ctx) // removing a rule cannot fail
}

func planRestartFault(m *mix, dice *mathrand.Rand) *plannedFault {
	hold := m.lasts(dice, 0, 3)
	n := m.take(dice)
	if n == nil {
		return nil
	}
	return &plannedFault{
		nodes:    []*nodes.Node{n},
		hold:     hold,
		graceful: true,
		begin: func(ctx context.Context) (undo, error) {
			return func(ctx context.Context) error { return m.revive(ctx, n, false) }, m.terminate(ctx, n)
		},
	}
}

// operation drains, cordons or uncordons the named node.
type operation func(c *client.Client, ctx context.Context, name string) (*pb.Node, error)

// operateTimeout limits an operation. A drain waits for the small files that a sync is copying, and if the store never
// responds to a server-side copy of one of them, that request takes two minutes to time out.
const operateTimeout = 2*time.Minute + nodes.StartTimeout

// operate retries an operation until it succeeds on some node or times out.
func (m *mix) operate(ctx context.Context, verb operation, n *nodes.Node) error {
	ctx, cancel := context.WithTimeout(ctx, operateTimeout)
	defer cancel()
	for {
		// Retry on errors, because the node that receives the command may be affected by another fault.
		_, err := nodes.AskAny(ctx, m.c, func(ctx context.Context, asked *nodes.Node) (*pb.Node, error) {
			return verb(asked.Client, ctx, n.Name)
		})
		if err == nil || nodes.Idle(ctx, time.Second) != nil {
			return err
		}
	}
}

// planOperateFault drains or cordons a node.
func planOperateFault(verb operation) func(*mix, *mathrand.Rand) *plannedFault {
	decide := lasting(2, 10, func(ctx context.Context, m *mix, n *nodes.Node, _ int) (undo, error) {
		return func(ctx context.Context) error { return m.operate(ctx, (*client.Client).Uncordon, n) }, m.operate(ctx, verb, n)
	})
	return func(m *mix, dice *mathrand.Rand) *plannedFault {
		s := decide(m, dice)
		if s != nil {
			s.graceful = true
		}
		return s
	}
}

func planJoinFault(m *mix, dice *mathrand.Rand) *plannedFault {
	hold := m.lasts(dice, 5, 15)
	leaves := dice.IntN(2) == 0
	if !m.room() || (m.guest != nil && m.isHeld(m.guest)) {
		return nil
	}
	if m.guest == nil {
		guest, err := m.c.Add()
		if err != nil {
			m.fail(err)
			return nil
		}
		m.guest = guest
	}
	n := m.guest
	m.mu.Lock()
	m.held[n] = true
	m.mu.Unlock()
	return &plannedFault{
		nodes:  []*nodes.Node{n},
		hold:   hold,
		mayEnd: true,
		begin: func(ctx context.Context) (undo, error) {
			return func(ctx context.Context) error {
				if leaves {
					return m.terminate(ctx, n)
				}
				m.kill(n)
				return nil
			}, m.revive(ctx, n, true)
		},
	}
}

// planCutFault plans a network partition that blocks a node's outgoing traffic, incoming traffic, or both. Unless the
// fault is permanent, up to half of the nodes may be cut off together.
func planCutFault(outward, inward bool) func(*mix, *mathrand.Rand) *plannedFault {
	return lasting(1, 15, func(ctx context.Context, m *mix, n *nodes.Node, roll int) (undo, error) {
		side := []*nodes.Node{n}
		for _, other := range m.c.Nodes() {
			if roll%2 == 0 && !m.crippled && other != n && len(side) < len(m.c.Nodes())/2 {
				side = append(side, other)
			}
		}
		var links [][2]int
		for _, a := range side {
			for _, b := range m.c.Nodes() {
				if slices.Contains(side, b) {
					continue
				}
				if outward {
					links = append(links, [2]int{a.Number, b.Number})
				}
				if inward {
					links = append(links, [2]int{b.Number, a.Number})
				}
			}
		}
		return m.cut(ctx, links)
	})
}

// cut severs the given network links and returns a function that restores them.
func (m *mix) cut(ctx context.Context, links [][2]int) (undo, error) {
	var heals []undo
	for _, l := range links {
		one, err := m.links.Cut(ctx, l[0], l[1])
		heals = append(heals, one)
		if err != nil {
			return undoAll(heals), err
		}
	}
	return undoAll(heals), nil
}

// undoAll returns a function that undoes several faults.
func undoAll(heals []undo) undo {
	return func(ctx context.Context) (failed error) {
		for _, heal := range heals {
			failed = errors.Join(failed, heal(ctx))
		}
		return failed
	}
}
