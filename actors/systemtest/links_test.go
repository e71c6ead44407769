package systemtest

import (
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"godwit/actors"
	"godwit/actors/internal/scheduling/admission"
	"godwit/internal/speedtest"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/group"
	"godwit/transfer/link"
	"godwit/transfer/request"
)

// withLink makes the nodes of a test use the link l, or no link if timetable is empty. Each process
// knows only the recorded state of the link. withLink returns a function that returns the links of
// the most recently started process.
func (b *bubble) withLink(l link.Link, timetable string) func() *admission.Links {
	b.Helper()
	var links *admission.Links
	b.config = func(c *actors.Config) {
		rareRenewals(c)
		links = admission.NewLinks()
		if b.clock != nil {
			links.Now = b.clock
		}
		if timetable != "" {
			b.setLink(links, l, timetable)
		}
		c.Links = links
	}
	return func() *admission.Links { return links }
}

func (b *bubble) setLink(links *admission.Links, l link.Link, timetable string) {
	b.Helper()
	table, err := link.ParseTimetable(timetable)
	if err != nil {
		b.Fatal(err)
	}
	l.Name = "lte"
	l.Timetable = table
	l.Location = time.UTC
	l.Rates = link.Rates{Down: link.Unlimited, Up: link.Unlimited}
	links.Set(admission.LinksConfig{Links: []*link.Link{&l}})
}

// waits checks that a transfer waits for the given reason only.
func (b *bubble) waits(sys *actors.System, id string, reason transfer.PauseReason, words string) transfer.State {
	b.Helper()
	s := b.want(sys, id, transfer.PhasePaused).State
	if !slices.Equal(s.Pauses, []transfer.PauseReason{reason}) || !strings.Contains(s.WaitReason, words) {
		b.Fatalf("%s waits for %v: %s", id, s.Pauses, s.WaitReason)
	}
	_, reasons, err := sys.Explain(b.Context(), id)
	if err != nil || reasons[0] != s.WaitReason {
		b.Fatalf("explained by %q, %v", reasons, err)
	}
	return s
}

// TestWindow closes a transfer's link and opens it again. The first byte arrives within a second,
// even if the node dies in between.
func TestWindow(t *testing.T) {
	t.Parallel()
	for name, killed := range map[string]bool{"alive": false, "killed": true} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, 4, func(b *bubble) { // from Saturday at midnight
				b.withLink(link.Link{}, "00:00,2K 00:01,0 02:00,off")
				sys := b.node()
				began := time.Now()
				b.create(sys, b.spec("a"), true)
				settle(time.Hour)
				s := b.waits(sys, "a", transfer.PauseSystemPolicy, "the link lte is closed, until 02:00 UTC")
				if s.OnWire < 100<<10 || s.OnWire > 140<<10 {
					b.Errorf("%d bytes in a minute at 2 KiB/s", s.OnWire)
				}
				b.create(sys, b.spec("later"), true)
				settle(time.Second)
				b.waits(sys, "later", transfer.PauseSystemPolicy, "02:00")
				if n := transferActors(sys); n > 0 {
					b.Errorf("%d actors while the link is closed", n)
				}
				if killed {
					sys.Abandon()
					sys = b.node()
				}
				settle(time.Until(began.Add(2*time.Hour)) - time.Second)
				b.want(sys, "a", transfer.PhasePaused)
				settle(2 * time.Second)
				b.want(sys, "a", transfer.PhaseCompleted)
				b.want(sys, "later", transfer.PhaseCompleted)
				b.checkResult("a")
			})
		})
	}
}

// TestCostPolicy makes transfers wait for a different policy, a different link and a user.
func TestCostPolicy(t *testing.T) {
	t.Parallel()
	inBubble(t, 1, func(b *bubble) {
		links := b.withLink(link.Link{Class: link.Metered}, "off")
		sys := b.node()
		for _, id := range []string{"changed", "paused", "patient"} {
			b.create(sys, b.spec(id, func(s *request.Spec) { s.Cost = request.CostUnrestrictedOnly }), true)
		}
		b.create(sys, b.spec("default"), true)
		settle(time.Hour)
		b.want(sys, "default", transfer.PhaseCompleted)
		for _, id := range []string{"changed", "paused", "patient"} {
			b.waits(sys, id, transfer.PauseCostedNetwork, "is metered")
		}
		usual := request.CostDefault
		b.command(sys, "changed", transfer.Update{Cost: &usual})
		b.command(sys, "paused", transfer.Pause{})
		b.command(sys, "patient", transfer.Resume{})
		settle(time.Second)
		b.want(sys, "changed", transfer.PhaseCompleted)
		b.waits(sys, "patient", transfer.PauseCostedNetwork, "is metered")
		b.setLink(links(), link.Link{Class: link.Free}, "off")
		settle(time.Second)
		b.want(sys, "patient", transfer.PhaseCompleted)
		if s := b.want(sys, "paused", transfer.PhasePaused).State; !slices.Equal(s.Pauses, []transfer.PauseReason{transfer.PauseApplication}) {
			b.Errorf("paused because %v", s.Pauses)
		}
		b.command(sys, "paused", transfer.Resume{})
		b.completed(sys, "paused")
	})
}

// TestNextNodeMayTake makes transfers wait for a resource that only their node lacks, and moves
// them to another node. Transfers that may run there start, and the rest are unchanged.
func TestNextNodeMayTake(t *testing.T) {
	t.Parallel()
	inBubble(t, 1, func(b *bubble) {
		b.withLink(link.Link{Class: link.Expensive}, "off")
		sys := b.node()
		b.create(sys, b.spec("a"), true)
		later := b.create(sys, b.spec("later", func(s *request.Spec) { s.Start = time.Now().Add(time.Hour) }), true)
		settle(time.Second)
		b.waits(sys, "a", transfer.PauseCostedNetwork, "is expensive")
		sys.Abandon()
		b.withLink(link.Link{Class: link.Free}, "off")
		sys = b.node()
		settle(10 * time.Second)
		b.want(sys, "a", transfer.PhaseCompleted)
		if b.get(sys, "later").ETag != later.ETag {
			b.Error("what must wait was written more than once")
		}
		settle(time.Hour)
		b.want(sys, "later", transfer.PhaseCompleted)
	})
}

// TestBudget exhausts a daily budget with ten transfers on a node that is killed twice. The budget
// is exceeded by at most the bytes in flight at the kills. The rest is transferred on the next day.
func TestBudget(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	inBubble(t, 32, func(b *bubble) {
		const budget, inFlight = 8 << 20, 10 * partSize
		b.withLink(link.Link{Class: link.Free, Budget: link.Budget{Bytes: budget, Period: link.Day}}, "256K")
		sys := b.node()
		ids := strings.Split("abcdefghij", "")
		for _, id := range ids {
			b.create(sys, b.spec(id, func(s *request.Spec) { s.Connections = 1 }), true)
		}
		for range 2 {
			settle(10 * time.Second)
			sys.Abandon()
			sys = b.node()
		}
		settle(time.Hour)
		if n := b.meter.count("received"); n > budget+inFlight || n < budget*7/10 {
			b.Errorf("%d bytes were moved with a budget of %d", n, budget)
		}
		for _, id := range ids {
			if b.get(sys, id).State.Phase != transfer.PhaseCompleted {
				b.waits(sys, id, transfer.PauseCostedNetwork, "has used up its budget, until Sun 2 Jan 00:00 UTC")
			}
		}
		settle(72 * time.Hour)
		for _, id := range ids {
			b.want(sys, id, transfer.PhaseCompleted)
		}
	})
}

// TestStartTime creates transfers that are scheduled to start tomorrow. It resumes one of them
// early and changes another.
func TestStartTime(t *testing.T) {
	t.Parallel()
	inBubble(t, 1, func(b *bubble) {
		b.config = rareRenewals
		sys := b.node()
		tomorrow := time.Now().Add(24 * time.Hour)
		ids := []string{"later", "resumed", "changed", "paused"}
		for _, id := range ids {
			b.create(sys, b.spec(id, func(s *request.Spec) { s.Start = tomorrow }), true)
		}
		settle(23 * time.Hour)
		for _, id := range ids {
			if s := b.waits(sys, id, transfer.PauseSystemPolicy, "the transfer is scheduled to start at"); !s.WakeAt().Equal(tomorrow) {
				b.Errorf("%s wakes at %s", id, s.WakeAt())
			}
		}
		b.command(sys, "resumed", transfer.Resume{})
		b.command(sys, "changed", transfer.Update{Start: &time.Time{}})
		b.command(sys, "paused", transfer.Pause{})
		b.command(sys, "paused", transfer.Resume{})
		settle(time.Second)
		b.want(sys, "resumed", transfer.PhaseCompleted)
		b.want(sys, "changed", transfer.PhaseCompleted)
		b.want(sys, "later", transfer.PhasePaused)
		b.want(sys, "paused", transfer.PhasePaused)
		settle(time.Hour)
		b.want(sys, "later", transfer.PhaseCompleted)
		b.want(sys, "paused", transfer.PhaseCompleted)
	})
}

// TestClockJumps sets the clock forward and back at 00:30, while two transfers wait for 02:00. One
// transfer has 02:00 as its start time, and the other uses a link that opens daily at 02:00. Both
// must resume when the clock shows 02:00.
func TestClockJumps(t *testing.T) {
	t.Parallel()
	const soon = 5 * time.Second // a jump is noticed within that time
	for name, tt := range map[string]struct{ jump, start, link time.Duration }{
		"forward":     {time.Hour, 30 * time.Minute, 30 * time.Minute},
		"beyond":      {2 * time.Hour, soon, soon},
		"by two days": {48 * time.Hour, soon, 90 * time.Minute},
		"back":        {-time.Hour, 150 * time.Minute, soon}, // to when the link was open
	} {
		for id, after := range map[string]time.Duration{"start": tt.start, "link": tt.link} {
			t.Run(name+"/"+id, func(t *testing.T) {
				inBubble(t, 1, func(b *bubble) { // from midnight
					var ahead atomic.Int64
					b.clock = func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }
					timetable := "00:00,0 02:00,off"
					start := time.Time{}
					if id == "start" {
						timetable = ""
						start = time.Now().Add(2 * time.Hour)
					}
					b.withLink(link.Link{}, timetable)
					sys := b.node()
					b.create(sys, b.spec(id, func(s *request.Spec) { s.Start = start }), true)
					settle(30 * time.Minute)
					ahead.Store(int64(tt.jump))
					settle(after - time.Second)
					if after != soon {
						b.want(sys, id, transfer.PhasePaused)
					}
					settle(2 * time.Second)
					b.want(sys, id, transfer.PhaseCompleted)
				})
			})
		}
	}
}

// TestOpenedLink opens a link for an hour. Waiting transfers run, and wait again afterwards.
func TestOpenedLink(t *testing.T) {
	t.Parallel()
	inBubble(t, 1, func(b *bubble) {
		b.withLink(link.Link{Class: link.Expensive}, "00:00,0")
		sys := b.node()
		b.create(sys, b.spec("a"), true)
		settle(time.Hour)
		b.waits(sys, "a", transfer.PauseSystemPolicy, "is closed")
		opened, err := sys.OpenLink(b.Context(), "lte", time.Hour, "ann")
		if err != nil || opened.Now.Down == 0 || opened.Openings[0].By != "ann" {
			b.Errorf("opened: %+v, %v", opened, err)
		}
		settle(time.Second)
		b.want(sys, "a", transfer.PhaseCompleted)
		sys.Abandon()
		sys = b.node()
		settle(10 * time.Second)
		if l := sys.Links(); l[0].Now.Down == 0 {
			b.Error("it is closed after a death of the node")
		}
		settle(time.Hour)
		b.create(sys, b.spec("b"), true)
		settle(time.Second)
		b.waits(sys, "b", transfer.PauseSystemPolicy, "is closed")
		_, err = sys.OpenLink(b.Context(), "dsl", time.Hour, "ann")
		b.code(err, errcode.LinkNotFound)
	})
}

// TestClusterSharesALink runs three nodes on one link, and kills one of them. In any ten seconds,
// the throughput is within 5 % of the link's limit.
func TestClusterSharesALink(t *testing.T) {
	speedtest.Full(t)
	t.Parallel()
	for _, killed := range []string{"n1", "n2", "n3"} { // one of them shares out the link
		t.Run(killed, func(t *testing.T) { shareALink(t, killed) })
	}
}

func shareALink(t *testing.T, killed string) {
	inBubble(t, 400, func(b *bubble) {
		const rate = 1 << 20
		b.withLink(link.Link{}, "1M")
		b.config = func(with func(*actors.Config)) func(*actors.Config) {
			return func(c *actors.Config) {
				with(c)
				c.LeaseRenewal = 0
				c.LeaseTimeout = 0
			}
		}(b.config)
		c := &testCluster{bubble: b, systems: map[string]*actors.System{}, members: map[string]*actors.Member{}, calls: map[string]int{}}
		for _, name := range []string{"n1", "n2", "n3"} {
			c.start(name)
		}
		ids := c.createMany(9, oneConnection)
		if owners := c.owners(ids); len(owners) != 3 {
			b.Fatalf("owned by %v, want all three", owners)
		}
		settle(time.Second)
		moved := []int{b.meter.count("received")}
		for second := range 40 {
			if second == 15 {
				c.kill(killed, true)
			}
			settle(time.Second)
			moved = append(moved, b.meter.count("received"))
		}
		for i := 10; i < len(moved); i++ {
			if n := moved[i] - moved[i-10]; n < 10*rate*95/100 || n > 10*rate*105/100 {
				b.Errorf("%d bytes in ten seconds until second %d, want %d", n, i, 10*rate)
			}
		}
		for _, id := range ids {
			_, _ = c.any(0).Command(b.Context(), id, transfer.Cancel{}, "")
		}
	})
}

// TestGroupWindow has the members of a group run from 2 to 3 o'clock only.
func TestGroupWindow(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	inBubble(t, 4, func(b *bubble) { // from midnight
		b.config = rareRenewals
		sys := b.node()
		local := time.Now().Local()
		opens := local.Add(2 * time.Hour)
		spec, e := group.Normalize(group.Spec{Name: "nightly", Timetable: opens.Format("15:04") + ",off " + opens.Add(time.Hour).Format("15:04") + ",0"})
		if e != nil {
			b.Fatalf("Normalize of the group with a timetable: %v", e)
		}
		if _, _, err := sys.CreateGroup(b.Context(), spec); err != nil {
			b.Fatal(err)
		}
		b.create(sys, b.spec("a", func(s *request.Spec) { s.Group = "nightly" }), true)
		settle(2*time.Hour - time.Second)
		b.want(sys, "a", transfer.PhaseQueued)
		settle(2 * time.Second)
		b.want(sys, "a", transfer.PhaseCompleted)
		settle(time.Hour)
		b.create(sys, b.spec("b", func(s *request.Spec) { s.Group = "nightly" }), true)
		settle(time.Minute)
		b.want(sys, "b", transfer.PhaseQueued)
	})
}
