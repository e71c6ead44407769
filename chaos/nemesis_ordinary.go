package chaos

import (
	"context"
	"errors"
	"fmt"
	mathrand "math/rand/v2"
	"slices"
	"sync"
	"time"

	"godwit/chaos/history"
	"godwit/chaos/nodes"
	"godwit/client"
	"godwit/transfer/errcode"
)

// An "ordinary day" is a routine event in a healthy installation that a safety check could mistake for a fault. It is
// scheduled like a fault, but waits until the cluster has recovered from earlier faults, so that any problem can be
// attributed to it. The workload continues meanwhile.

const (
	// faultOrdinary is the prefix of the fault kinds that represent routine events.
	faultOrdinary = "ordinary"
	// recoveredFor is how long the cluster must be healthy before a routine event, because a node may report a fault
	// after it is over. The event is skipped if that does not happen within turnTimeout.
	recoveredFor = 5 * time.Second
	// dayLength is how long the cluster is observed after a routine event. It is long enough for a node to become
	// degraded or raise a warning.
	dayLength = 25 * time.Second
	// probesPerNode is the number of transfer IDs looked up on each node after a routine event, enough to cover shards
	// on all nodes.
	probesPerNode = 16
)

// ordinaryNemeses lists the routine events.
var ordinaryNemeses = []Nemesis{
	ordinary("certificate", "a node gets a certificate that is valid for a day", needSecured, shortenCertificate),
	ordinary("addresses", "two nodes restart with each other's addresses, and DNS is late", needSimulation|needMany, swapAddresses),
	ordinary("cleanup", "old files are removed from the share while a node restarts", 0, cleanByAge),
	ordinary("hidden", "the hidden files at the top of the share are removed", 0, removeMarkers),
	ordinary("url", "a URL that only one node reaches is downloaded", needMachines|needMany, admitOneNode),
}

// ordinary returns the nemesis for a routine event. begin is called with a random node, and the cluster is observed for
// dayLength after it returns. No other fault is injected during that time.
func ordinary(name, about string, needs need, begin injector) Nemesis {
	return Nemesis{
		Kind:   faultOrdinary + "." + name,
		About:  about,
		Needs:  needs,
		Weight: 3,
		Plan: func(m *mix, dice *mathrand.Rand) *plannedFault {
			n := m.c.Nodes()[dice.IntN(m.opts.Nodes)]
			roll := dice.IntN(1 << 20)
			return &plannedFault{
				ordinary: true,
				nodes:    []*nodes.Node{n},
				begin:    func(ctx context.Context) (undo, error) { return begin(ctx, m, n, roll) },
			}
		},
	}
}

func shortenCertificate(_ context.Context, m *mix, n *nodes.Node, _ int) (undo, error) {
	return func(context.Context) error { return m.c.RenewCertificate(n) }, m.c.ShortenCertificate(n, 24*time.Hour)
}

// dnsLag is how long DNS keeps returning stale addresses. If it lasted twice as long, nodes would legitimately be
// considered unreachable.
const dnsLag = 5 * time.Second

func swapAddresses(ctx context.Context, m *mix, n *nodes.Node, _ int) (undo, error) {
	pair := []*nodes.Node{n, m.c.Nodes()[n.Number%m.opts.Nodes]}
	restart := &history.Fault{Kind: history.FaultRestart, Nodes: []string{pair[0].Name, pair[1].Name}, Graceful: true}
	began := m.rec.Now()
	for _, one := range pair {
		if err := m.terminate(ctx, one); err != nil {
			return nil, err
		}
	}
	time.AfterFunc(dnsLag, m.simulation.Swap(pair[0], pair[1]))
	err := m.c.Each(ctx, pair, (*nodes.Node).Start)
	m.rec.Add(history.Event{At: began, End: m.rec.Now(), Fault: restart})
	return nil, err
}

// spendDay runs a routine event and records any problems that it causes. No fault may be active.
func (m *mix) spendDay(ctx context.Context, s *plannedFault) error {
	if trouble := m.awaitRecovery(ctx); trouble != nil {
		m.opts.Logf("%s is left out: %q", s.kind, trouble)
		return nil
	}
	m.opts.Logf("%s [%s]", s.kind, s.nodes[0].Name)
	began := m.rec.Now()
	var alarms []string
	var watcher sync.WaitGroup
	watching, stop := context.WithCancel(ctx)
	watcher.Go(func() {
		for nodes.Idle(watching, watchEvery) == nil {
			alarms = union(alarms, m.alarms(watching))
		}
	})
	end, err := s.begin(ctx)
	if err == nil {
		err = nodes.Idle(ctx, dayLength)
	}
	stop()
	watcher.Wait()
	day := &history.Day{Kind: s.kind, Harm: slices.Concat(union(alarms, m.troubles(ctx)), s.harm)}
	if end != nil {
		err = errors.Join(err, end(context.WithoutCancel(ctx)))
	}
	m.rec.Add(history.Event{At: began, End: m.rec.Now(), Day: day})
	m.mu.Lock()
	defer m.mu.Unlock()
	m.faults[s.kind]++
	return err
}

// awaitRecovery waits until the cluster has been healthy for recoveredFor. After turnTimeout, it gives up and returns
// the remaining problems.
func (m *mix) awaitRecovery(ctx context.Context) []string {
	began := time.Now()
	for since := began; time.Since(since) < recoveredFor; {
		if troubles := union(m.alarms(ctx), m.troubles(ctx)); len(troubles) > 0 {
			if time.Since(began) > turnTimeout {
				return troubles
			}
			since = time.Now()
		}
		if err := nodes.Idle(ctx, 2*watchEvery); err != nil {
			return []string{err.Error()}
		}
	}
	return nil
}

// alarms returns the degraded conditions and warnings that the nodes report. A routine event must not cause any, even
// briefly.
func (m *mix) alarms(ctx context.Context) (found []string) {
	for _, n := range m.c.Live() {
		members, _ := n.Members(ctx) // the node may be restarting
		for name, member := range members {
			if member.Impairment != "" && member.State != "DEAD" {
				found = append(found, fmt.Sprintf("%s has the impairment %s", name, member.Impairment))
			}
			if len(member.Warnings) > 0 && member.State != "DEAD" {
				found = append(found, fmt.Sprintf("%s has the warnings %v", name, member.Warnings))
			}
		}
	}
	return found
}

// troubles returns any membership or shard problems that prevent nodes from running jobs. None may remain after a
// routine event.
func (m *mix) troubles(ctx context.Context) (found []string) {
	live := m.c.Live()
	for _, n := range live {
		members, _ := n.Members(ctx) // empty on error
		if slices.ContainsFunc(live, func(other *nodes.Node) bool { return members[other.Name].State != "ALIVE" }) {
			found = append(found, n.Name+" does not see all nodes as ALIVE")
		}
		if members[n.Name].Shards == 0 {
			found = append(found, n.Name+" has no shards")
		}
		if err := probeShards(ctx, n); err != nil {
			found = append(found, fmt.Sprintf("%s does not reach all shards: %v", n.Name, err))
		}
	}
	return found
}

// probeShards checks that a node can reach the shards by looking up nonexistent transfers. Only a shard's owner can
// report that a transfer does not exist.
func probeShards(ctx context.Context, n *nodes.Node) error {
	for i := range probesPerNode {
		_, err := n.Get(ctx, fmt.Sprint("absent-", i))
		if refusal, ok := errors.AsType[*client.Error](err); !ok || refusal.Code != string(errcode.NotFound) {
			return err
		}
	}
	return nil
}
