package placement_test

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"godwit/cluster/placement"
)

// shards is how many a cluster has.
const shards = 1024

// nodes returns candidates of weight 1, named like hosts of one rack: names
// that differ in their last digits only are the hard case for a hash.
func nodes(n int) []placement.Member {
	candidates := make([]placement.Member, n)
	for i := range candidates {
		candidates[i] = placement.Member{Name: fmt.Sprintf("node-%d", i+1), Weight: 1}
	}
	return candidates
}

// count returns how many entries of a table each name has.
func count(table []string) map[string]int {
	counts := make(map[string]int)
	for _, owner := range table {
		counts[owner]++
	}
	return counts
}

func TestBalance(t *testing.T) {
	for _, tc := range []struct {
		nodes int
		// least and most are how far a node may be from its fair share: 1.2 is 20 % more.
		least, most float64
	}{
		{2, 0.9, 1.1},
		{3, 0.9, 1.1},
		{5, 0.85, 1.15},
		{10, 0.75, 1.25},
		{50, 0.4, 1.7},
	} {
		t.Run(fmt.Sprint(tc.nodes), func(t *testing.T) {
			fair := float64(shards) / float64(tc.nodes)
			counts := count(placement.Table(nodes(tc.nodes), shards))
			if len(counts) != tc.nodes {
				t.Errorf("%d of %d nodes own something", len(counts), tc.nodes)
			}
			for name, n := range counts {
				if share := float64(n) / fair; share < tc.least || share > tc.most {
					t.Errorf("%s has %d shards, %.2f of its fair share", name, n, share)
				}
			}
		})
	}
}

func TestBalanceByWeight(t *testing.T) {
	candidates := nodes(5)
	total := 0
	for i := range candidates {
		candidates[i].Weight = i + 1
		total += i + 1
	}
	const many = 16 * shards
	counts := count(placement.Table(candidates, many))
	for _, c := range candidates {
		fair := float64(many) * float64(c.Weight) / float64(total)
		if share := float64(counts[c.Name]) / fair; share < 0.93 || share > 1.07 {
			t.Errorf("%s of weight %d has %d shards, %.2f of its fair share", c.Name, c.Weight, counts[c.Name], share)
		}
	}
}

func TestWeightOfZeroCountsAsOne(t *testing.T) {
	candidates := nodes(4)
	want := placement.Table(candidates, shards)
	candidates[0].Weight = 0
	candidates[1].Weight = -7
	if got := placement.Table(candidates, shards); !slices.Equal(got, want) {
		t.Error("weights of 0 and less change the table")
	}
}

func TestKeysAreBalancedAndIndependentOfShards(t *testing.T) {
	candidates := nodes(4)
	counts := make(map[string]int)
	same := 0
	table := placement.Table(candidates, 4*shards)
	for i := range 4 * shards {
		owner := placement.OwnerOfKey(candidates, fmt.Sprintf("host%d.example.org", i))
		counts[owner]++
		if owner == table[i] {
			same++
		}
	}
	for name, n := range counts {
		if n < shards*9/10 || n > shards*11/10 {
			t.Errorf("%s owns %d keys of %d", name, n, 4*shards)
		}
	}
	if same < shards*9/10 || same > shards*11/10 {
		t.Errorf("%d of %d keys lie with the shard of their number, a quarter is chance", same, 4*shards)
	}
}

// TestPlacementNeverChanges pins the hash, because nodes of two versions must agree.
func TestPlacementNeverChanges(t *testing.T) {
	candidates := []placement.Member{{Name: "a"}, {Name: "b", Weight: 2}, {Name: "c"}}
	got := fmt.Sprint(placement.Table(candidates, 16), placement.OwnerOfKey(candidates, "example.org"), placement.OwnerOfKey(candidates, ""))
	if want := "[b a c b b c a b c c c a b b c c]ba"; got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

func TestEligible(t *testing.T) {
	ready := placement.Member{Name: "ready"}
	held := placement.Member{Name: "held", Held: true}
	cordoned := placement.Member{Name: "cordoned", Cordoned: true}
	draining := placement.Member{Name: "draining", Draining: true}
	lost := placement.Member{Name: "lost", Held: true, Cordoned: true}
	short := placement.Member{Name: "short", Impairment: placement.Shortage}
	noStore := placement.Member{Name: "no-store", Impairment: placement.NoStore}
	outdated := placement.Member{Name: "outdated", Impairment: placement.Outdated}
	for _, tc := range []struct {
		name       string
		candidates []placement.Member
		want       string
	}{
		{"nobody is there", nil, "[]"},
		{"one is ready", []placement.Member{draining, held, ready, cordoned}, "[ready]"},
		{"some are held", []placement.Member{held, cordoned, draining}, "[held]"},
		{"who is held and cordoned is not merely held", []placement.Member{lost, held}, "[held]"},
		{"all that stay are cordoned", []placement.Member{cordoned, lost, draining}, "[cordoned lost]"},
		{"one has a shortage", []placement.Member{short, held}, "[held]"},
		{"a shortage does not undo a cordon", []placement.Member{short, cordoned}, "[short]"},
		{"only a cordoned one can work", []placement.Member{noStore, cordoned, outdated}, "[cordoned]"},
		{"an earlier version does not announce an outage", []placement.Member{noStore, outdated}, "[no-store]"},
		{"nobody may be given anything", []placement.Member{draining}, "[]"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			names := []string{}
			for _, c := range placement.Eligible(tc.candidates) {
				names = append(names, c.Name)
			}
			if got := fmt.Sprint(names); got != tc.want {
				t.Errorf("got %s, want %s", got, tc.want)
			}
			if len(names) == 0 {
				if owner := placement.Table(tc.candidates, 1)[0] + placement.OwnerOfKey(tc.candidates, "k"); owner != "" {
					t.Errorf("%s owns something", owner)
				}
			}
		})
	}
}

// anyone draws up to ten candidates with different names, weights and states.
func anyone(t *rapid.T) []placement.Member {
	one := rapid.Custom(func(t *rapid.T) placement.Member {
		return placement.Member{
			Name:     rapid.StringMatching(`[a-z0-9-]{1,12}`).Draw(t, "name"),
			Weight:   rapid.IntRange(-1, 8).Draw(t, "weight"),
			Draining: rapid.IntRange(0, 5).Draw(t, "draining") == 0,
			Cordoned: rapid.IntRange(0, 5).Draw(t, "cordoned") == 0,
			Held:     rapid.IntRange(0, 5).Draw(t, "held") == 0,
		}
	})
	return rapid.SliceOfNDistinct(one, 0, 10, func(c placement.Member) string { return c.Name }).Draw(t, "candidates")
}

func TestOrderDoesNotMatter(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		candidates := anyone(t)
		other := rapid.Permutation(candidates).Draw(t, "other order")
		key := rapid.String().Draw(t, "key")
		if !slices.Equal(placement.Table(candidates, 64), placement.Table(other, 64)) {
			t.Fatal("the table depends on the order")
		}
		if placement.OwnerOfKey(candidates, key) != placement.OwnerOfKey(other, key) {
			t.Fatal("the owner of a key depends on the order")
		}
	})
}

// TestMovesAreMinimal checks that only the shards of a departing member move, and conversely for a
// joining member. This holds for death, drain and cordon, unless all members are cordoned.
func TestMovesAreMinimal(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		candidates := anyone(t)
		eligible := placement.Eligible(candidates)
		if len(eligible) == 0 {
			t.Skip("nobody is there")
		}
		goes := rapid.SampledFrom(eligible).Draw(t, "goes")
		before := placement.Table(eligible, 64)
		without := slices.Clone(eligible)
		i := slices.Index(without, goes)
		how := rapid.SampledFrom([]string{"death", "drain", "cordon"}).Draw(t, "how")
		switch how {
		case "death":
			without = slices.Delete(without, i, i+1)
		case "drain":
			without[i].Draining = true
		case "cordon":
			without[i].Cordoned = true
		}
		stays := how == "cordon" && !slices.ContainsFunc(without, func(m placement.Member) bool { return !m.Cordoned })
		for shard, owner := range placement.Table(without, 64) {
			if before[shard] != goes.Name && owner != before[shard] {
				t.Fatalf("shard %d moved from %s to %s when %s went", shard, before[shard], owner, goes.Name)
			}
			if owner == goes.Name && !stays {
				t.Fatalf("shard %d is with %s, who went", shard, owner)
			}
		}
	})
}

func TestMoreWeightOnlyTakes(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		candidates := placement.Eligible(anyone(t))
		if len(candidates) == 0 {
			t.Skip("nobody is there")
		}
		before := placement.Table(candidates, 64)
		grows := rapid.IntRange(0, len(candidates)-1).Draw(t, "grows")
		candidates[grows].Weight = max(candidates[grows].Weight, 1) + rapid.IntRange(1, 8).Draw(t, "by")
		for shard, owner := range placement.Table(candidates, 64) {
			if owner != before[shard] && owner != candidates[grows].Name {
				t.Fatalf("shard %d moved from %s to %s when %s grew", shard, before[shard], owner, candidates[grows].Name)
			}
		}
	})
}

func BenchmarkTable(b *testing.B) {
	candidates := nodes(50)
	b.ReportAllocs()
	for b.Loop() {
		placement.Table(candidates, shards)
	}
}
