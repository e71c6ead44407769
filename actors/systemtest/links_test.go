package systemtest

import (
	"cmp"
	"slices"
	"strings"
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
func (b *Bubble) withLink(l link.Link, timetable string) func() *admission.Links {
	b.Helper()
	var links *admission.Links
	b.Config = func(c *actors.Config) {
		RareRenewals(c)
		links = cmp.Or(c.Links, admission.NewLinks())
		if timetable != "" {
			b.SetLink(links, l, timetable)
		}
		c.Links = links
	}
	return func() *admission.Links { return links }
}

// waits checks that a transfer waits for the given reason only.
func (b *Bubble) waits(sys *actors.System, id string, reason transfer.PauseReason, words string) transfer.State {
	b.Helper()
	s := b.Want(sys, id, transfer.PhasePaused).State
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
			InBubble(t, 4, func(b *Bubble) { // from Saturday at midnight
				b.withLink(link.Link{}, "00:00,2K 00:01,0 02:00,off")
				sys := b.Node()
				began := time.Now()
				b.Create(sys, b.Spec("a"), true)
				Settle(time.Hour)
				s := b.waits(sys, "a", transfer.PauseSystemPolicy, "network link lte is closed, until 02:00 UTC")
				if s.OnWire < 100<<10 || s.OnWire > 140<<10 {
					b.Errorf("%d bytes in a minute at 2 KiB/s", s.OnWire)
				}
				b.Create(sys, b.Spec("later"), true)
				Settle(time.Second)
				b.waits(sys, "later", transfer.PauseSystemPolicy, "02:00")
				if n := TransferActors(sys); n > 0 {
					b.Errorf("%d actors while the link is closed", n)
				}
				if killed {
					sys.Abandon()
					sys = b.Node()
				}
				Settle(time.Until(began.Add(2*time.Hour)) - time.Second)
				b.Want(sys, "a", transfer.PhasePaused)
				Settle(2 * time.Second)
				b.Want(sys, "a", transfer.PhaseCompleted)
				b.Want(sys, "later", transfer.PhaseCompleted)
				b.CheckResult("a")
			})
		})
	}
}

// TestCostPolicy makes transfers wait for a different policy, a different link and a user.
func TestCostPolicy(t *testing.T) {
	t.Parallel()
	InBubble(t, 1, func(b *Bubble) {
		links := b.withLink(link.Link{Class: link.Metered}, "off")
		sys := b.Node()
		for _, id := range []string{"changed", "paused", "patient"} {
			b.Create(sys, b.Spec(id, func(s *request.Spec) { s.Cost = request.CostUnrestrictedOnly }), true)
		}
		b.Create(sys, b.Spec("default"), true)
		Settle(time.Hour)
		b.Want(sys, "default", transfer.PhaseCompleted)
		for _, id := range []string{"changed", "paused", "patient"} {
			b.waits(sys, id, transfer.PauseCostedNetwork, "is metered")
		}
		usual := request.CostDefault
		b.Command(sys, "changed", transfer.Update{Cost: &usual})
		b.Command(sys, "paused", transfer.Pause{})
		b.Command(sys, "patient", transfer.Resume{})
		Settle(time.Second)
		b.Want(sys, "changed", transfer.PhaseCompleted)
		b.waits(sys, "patient", transfer.PauseCostedNetwork, "is metered")
		b.SetLink(links(), link.Link{Class: link.Free}, "off")
		Settle(time.Second)
		b.Want(sys, "patient", transfer.PhaseCompleted)
		if s := b.Want(sys, "paused", transfer.PhasePaused).State; !slices.Equal(s.Pauses, []transfer.PauseReason{transfer.PauseApplication}) {
			b.Errorf("paused because %v", s.Pauses)
		}
		b.Command(sys, "paused", transfer.Resume{})
		b.Completed(sys, "paused")
	})
}

// TestNextNodeMayTake makes transfers wait for a resource that only their node lacks, and moves
// them to another node. Transfers that may run there start, and the rest are unchanged.
func TestNextNodeMayTake(t *testing.T) {
	t.Parallel()
	InBubble(t, 1, func(b *Bubble) {
		b.withLink(link.Link{Class: link.Expensive}, "off")
		sys := b.Node()
		b.Create(sys, b.Spec("a"), true)
		later := b.Create(sys, b.Spec("later", func(s *request.Spec) { s.Start = time.Now().Add(time.Hour) }), true)
		Settle(time.Second)
		b.waits(sys, "a", transfer.PauseCostedNetwork, "is marked expensive")
		sys.Abandon()
		b.withLink(link.Link{Class: link.Free}, "off")
		sys = b.Node()
		Settle(10 * time.Second)
		b.Want(sys, "a", transfer.PhaseCompleted)
		if b.Get(sys, "later").ETag != later.ETag {
			b.Error("what must wait was written more than once")
		}
		Settle(time.Hour)
		b.Want(sys, "later", transfer.PhaseCompleted)
	})
}

// TestBudget exhausts a daily budget with ten transfers on a node that is killed twice. The budget
// is exceeded by at most the bytes in flight at the kills. The rest is transferred on the next day.
func TestBudget(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	InBubble(t, 32, func(b *Bubble) {
		const budget, inFlight = 8 << 20, 10 * PartSize
		b.withLink(link.Link{Class: link.Free, Budget: link.Budget{Bytes: budget, Period: link.Day}}, "256K")
		sys := b.Node()
		ids := strings.Split("abcdefghij", "")
		for _, id := range ids {
			b.Create(sys, b.Spec(id, func(s *request.Spec) { s.Connections = 1 }), true)
		}
		for range 2 {
			Settle(10 * time.Second)
			sys.Abandon()
			sys = b.Node()
		}
		Settle(time.Hour)
		if n := b.Meter.Count("received"); n > budget+inFlight || n < budget*7/10 {
			b.Errorf("%d bytes were moved with a budget of %d", n, budget)
		}
		for _, id := range ids {
			if b.Get(sys, id).State.Phase != transfer.PhaseCompleted {
				b.waits(sys, id, transfer.PauseCostedNetwork, "has exhausted its data budget, until Sun 2 Jan 00:00 UTC")
			}
		}
		Settle(72 * time.Hour)
		for _, id := range ids {
			b.Want(sys, id, transfer.PhaseCompleted)
		}
	})
}

// TestStartTime creates transfers that are scheduled to start tomorrow. It resumes one of them
// early and changes another.
func TestStartTime(t *testing.T) {
	t.Parallel()
	InBubble(t, 1, func(b *Bubble) {
		b.Config = RareRenewals
		sys := b.Node()
		tomorrow := time.Now().Add(24 * time.Hour)
		ids := []string{"later", "resumed", "changed", "paused"}
		for _, id := range ids {
			b.Create(sys, b.Spec(id, func(s *request.Spec) { s.Start = tomorrow }), true)
		}
		Settle(23 * time.Hour)
		for _, id := range ids {
			if s := b.waits(sys, id, transfer.PauseSystemPolicy, "transfer is scheduled to start at"); !s.WakeAt().Equal(tomorrow) {
				b.Errorf("%s wakes at %s", id, s.WakeAt())
			}
		}
		b.Command(sys, "resumed", transfer.Resume{})
		b.Command(sys, "changed", transfer.Update{Start: &time.Time{}})
		b.Command(sys, "paused", transfer.Pause{})
		b.Command(sys, "paused", transfer.Resume{})
		Settle(time.Second)
		b.Want(sys, "resumed", transfer.PhaseCompleted)
		b.Want(sys, "changed", transfer.PhaseCompleted)
		b.Want(sys, "later", transfer.PhasePaused)
		b.Want(sys, "paused", transfer.PhasePaused)
		Settle(time.Hour)
		b.Want(sys, "later", transfer.PhaseCompleted)
		b.Want(sys, "paused", transfer.PhaseCompleted)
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
				InBubble(t, 1, func(b *Bubble) { // from midnight
					timetable := "00:00,0 02:00,off"
					start := time.Time{}
					if id == "start" {
						timetable = ""
						start = time.Now().Add(2 * time.Hour)
					}
					b.withLink(link.Link{}, timetable)
					step := b.WithClock()
					sys := b.Node()
					b.Create(sys, b.Spec(id, func(s *request.Spec) { s.Start = start }), true)
					Settle(30 * time.Minute)
					step(tt.jump)
					Settle(after - time.Second)
					if after != soon {
						b.Want(sys, id, transfer.PhasePaused)
					}
					Settle(2 * time.Second)
					b.Want(sys, id, transfer.PhaseCompleted)
				})
			})
		}
	}
}

// TestOpenedLink opens a link for an hour. Waiting transfers run, and wait again afterwards.
func TestOpenedLink(t *testing.T) {
	t.Parallel()
	InBubble(t, 1, func(b *Bubble) {
		b.withLink(link.Link{Class: link.Expensive}, "00:00,0")
		sys := b.Node()
		b.Create(sys, b.Spec("a"), true)
		Settle(time.Hour)
		b.waits(sys, "a", transfer.PauseSystemPolicy, "is closed")
		opened, err := sys.OpenLink(b.Context(), "lte", time.Hour, "ann")
		if err != nil || opened.Now.Down == 0 || opened.Openings[0].By != "ann" {
			b.Errorf("opened: %+v, %v", opened, err)
		}
		Settle(time.Second)
		b.Want(sys, "a", transfer.PhaseCompleted)
		sys.Abandon()
		sys = b.Node()
		Settle(10 * time.Second)
		if l := sys.Links(); l[0].Now.Down == 0 {
			b.Error("it is closed after a death of the node")
		}
		Settle(time.Hour)
		b.Create(sys, b.Spec("b"), true)
		Settle(time.Second)
		b.waits(sys, "b", transfer.PauseSystemPolicy, "is closed")
		_, err = sys.OpenLink(b.Context(), "dsl", time.Hour, "ann")
		b.Code(err, errcode.LinkNotFound)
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
	InBubble(t, 400, func(b *Bubble) {
		const rate = 1 << 20
		b.withLink(link.Link{}, "1M")
		b.Config = func(with func(*actors.Config)) func(*actors.Config) {
			return func(c *actors.Config) {
				with(c)
				c.LeaseRenewal = 0
				c.LeaseTimeout = 0
			}
		}(b.Config)
		c := &Cluster{Bubble: b, Systems: map[string]*actors.System{}, members: map[string]*actors.Member{}, Calls: map[string]int{}}
		for _, name := range []string{"n1", "n2", "n3"} {
			c.Start(name)
		}
		ids := c.CreateMany(9, OneConnection)
		if owners := c.Owners(ids); len(owners) != 3 {
			b.Fatalf("owned by %v, want all three", owners)
		}
		Settle(time.Second)
		moved := []int{b.Meter.Count("received")}
		for second := range 40 {
			if second == 15 {
				c.Kill(killed, true)
			}
			Settle(time.Second)
			moved = append(moved, b.Meter.Count("received"))
		}
		for i := 10; i < len(moved); i++ {
			if n := moved[i] - moved[i-10]; n < 10*rate*95/100 || n > 10*rate*105/100 {
				b.Errorf("%d bytes in ten seconds until second %d, want %d", n, i, 10*rate)
			}
		}
		for _, id := range ids {
			_, _ = c.Any(0).Command(b.Context(), id, transfer.Cancel{}, "")
		}
	})
}

// TestGroupWindow has the members of a group run from 2 to 3 o'clock only.
func TestGroupWindow(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	InBubble(t, 4, func(b *Bubble) { // from midnight
		b.Config = RareRenewals
		sys := b.Node()
		local := time.Now().Local()
		opens := local.Add(2 * time.Hour)
		spec, e := group.Normalize(group.Spec{Name: "nightly", Timetable: opens.Format("15:04") + ",off " + opens.Add(time.Hour).Format("15:04") + ",0"})
		if e != nil {
			b.Fatalf("Normalize of the group with a timetable: %v", e)
		}
		if _, _, err := sys.CreateGroup(b.Context(), spec); err != nil {
			b.Fatal(err)
		}
		b.Create(sys, b.Spec("a", func(s *request.Spec) { s.Group = "nightly" }), true)
		Settle(2*time.Hour - time.Second)
		b.Want(sys, "a", transfer.PhaseQueued)
		Settle(2 * time.Second)
		b.Want(sys, "a", transfer.PhaseCompleted)
		Settle(time.Hour)
		b.Create(sys, b.Spec("b", func(s *request.Spec) { s.Group = "nightly" }), true)
		Settle(time.Minute)
		b.Want(sys, "b", transfer.PhaseQueued)
	})
}
