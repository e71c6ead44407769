package cluster

import (
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

// someInstance is an instance of a name, alive unless changed.
func someInstance(name string, epoch uint64, change ...func(*instance)) instance {
	l := instance{
		id: fmt.Sprintf("%s@%d", name, epoch), name: name, gossip: gossipAlive,
		ip: net.IPv4(10, 0, 0, byte(epoch)), port: 7482,
		meta: Meta{Incarnation: fmt.Sprintf("%s.%d", name, epoch), Epoch: epoch, RemoteAddr: "10.0.0.1:7481"},
	}
	for _, c := range change {
		c(&l)
	}
	return l
}

func died(l *instance)     { l.gossip = gossipDead }
func departed(l *instance) { l.gossip = gossipLeft }
func drains(l *instance)   { l.meta.Draining = true }
func joins(l *instance)    { l.joining = true }

func (l instance) called(id, incarnation string) instance {
	l.id = id
	l.meta.Incarnation = incarnation
	return l
}

// TestStanding covers each combination of gossip state and watcher state.
func TestStanding(t *testing.T) {
	for _, tc := range []struct {
		gossip string
		life   instance
		want   map[connState]string
	}{
		{"alive", someInstance("n1", 1), map[connState]string{
			untried: "ALIVE", connected: "ALIVE", unreachable: "SUSPECT", refused: "DEAD gone",
		}},
		{"draining", someInstance("n1", 1, drains), map[connState]string{
			untried: "DRAINING", connected: "DRAINING", unreachable: "SUSPECT", refused: "DEAD gone",
		}},
		{"dead", someInstance("n1", 1, died), map[connState]string{
			untried: "DEAD", connected: "DEAD", unreachable: "DEAD", refused: "DEAD gone",
		}},
		{"dead while draining", someInstance("n1", 1, died, drains), map[connState]string{
			untried: "DEAD", connected: "DEAD", unreachable: "DEAD", refused: "DEAD gone",
		}},
	} {
		for s, want := range tc.want {
			got := members([]instance{tc.life}, map[connKey]connState{tc.life.key(): s})[0]
			said := string(got.State)
			if got.Gone {
				said += " gone"
			}
			if said != want {
				t.Errorf("%s, seen %d: %s, want %s", tc.gossip, s, said, want)
			}
		}
	}
}

func TestWhichLifeCounts(t *testing.T) {
	for _, tc := range []struct {
		name  string
		lives []instance
		want  string
	}{
		{"nobody", nil, ""},
		{"ordered by name", []instance{someInstance("n2", 1), someInstance("n10", 1), someInstance("n1", 1)}, "n1.1:ALIVE n10.1:ALIVE n2.1:ALIVE"},
		{"the later of two", []instance{someInstance("n1", 2), someInstance("n1", 1)}, "n1.2:ALIVE"},
		{"the later, though it died", []instance{someInstance("n1", 2, died), someInstance("n1", 1)}, "n1.2:DEAD"},
		{"nobody after the later has left", []instance{someInstance("n1", 2, departed), someInstance("n1", 1)}, ""},
		{"the one before one who is joining", []instance{someInstance("n1", 2, joins), someInstance("n1", 1)}, "n1.1:ALIVE"},
		{"nobody but one who is joining", []instance{someInstance("n1", 1, joins)}, ""},
		{"of one epoch who lives", []instance{someInstance("n1", 1, died).called("n1@z", "z"), someInstance("n1", 1).called("n1@a", "a")}, "a:ALIVE"},
		{"of one epoch who lives after another left", []instance{someInstance("n1", 1, departed).called("n1@z", "z"), someInstance("n1", 1).called("n1@a", "a")}, "a:ALIVE"},
		{"of one epoch the greater incarnation", []instance{someInstance("n1", 1).called("n1@a", "z"), someInstance("n1", 1).called("n1@z", "a")}, "z:ALIVE"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			var words []string
			for _, m := range members(tc.lives, nil) {
				words = append(words, m.Incarnation+":"+string(m.State))
			}
			if got := strings.Join(words, " "); got != tc.want {
				t.Errorf("got %s, want %s", got, tc.want)
			}
		})
	}
}

// TestNewIncarnationIsAlive checks that the watcher's state applies only to one incarnation at one
// address.
func TestNewIncarnationIsAlive(t *testing.T) {
	before := someInstance("n1", 1)
	seen := map[connKey]connState{before.key(): refused}
	again := before
	moved := before
	again.meta.Incarnation = "n1.2"
	again.meta.Epoch = 2
	moved.meta.RemoteAddr = "10.0.0.1:9481"
	for _, l := range []instance{again, moved, someInstance("n1", 2)} {
		if got := members([]instance{l}, seen)[0]; got.State != StateAlive || got.Gone {
			t.Errorf("%+v is %s, gone %v", l.meta, got.State, got.Gone)
		}
	}
}

func TestMergeIgnoresOrder(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		one := rapid.Custom(func(t *rapid.T) instance {
			l := someInstance(rapid.SampledFrom([]string{"a", "b", "c"}).Draw(t, "name"), rapid.Uint64Range(1, 3).Draw(t, "epoch"))
			l.id += rapid.StringMatching(`[a-z]{4}`).Draw(t, "id")
			l.gossip = rapid.SampledFrom([]gossipState{gossipLeft, gossipDead, gossipAlive}).Draw(t, "gossip")
			l.joining = rapid.IntRange(0, 3).Draw(t, "joining") == 0
			return l
		})
		lives := rapid.SliceOfNDistinct(one, 0, 8, func(l instance) string { return l.id }).Draw(t, "lives")
		got := members(lives, nil)
		if other := members(rapid.Permutation(lives).Draw(t, "order"), nil); !slices.Equal(got, other) {
			t.Fatalf("%+v and, in another order, %+v", got, other)
		}
		for i, m := range got {
			if i > 0 && got[i-1].Name >= m.Name {
				t.Fatalf("%s comes after %s", m.Name, got[i-1].Name)
			}
		}
	})
}
