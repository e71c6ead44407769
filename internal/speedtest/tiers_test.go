package speedtest

import (
	"slices"
	"testing"
)

func TestTierOf(t *testing.T) {
	for _, c := range []struct {
		integration bool
		long        string
		want        Tier
	}{
		{want: TierDefault},
		{integration: true, want: TierIntegration},
		{long: "1", want: TierLong},
		{integration: true, long: "1", want: TierLong},
		{long: "0", want: TierDefault},
	} {
		if got := tierOf(c.integration, c.long); got != c.want {
			t.Errorf("tag %t, GODWIT_TEST_LONG=%s: tier %d, want %d", c.integration, c.long, got, c.want)
		}
	}
}

func TestOnlyTheSearchRunsAllCases(t *testing.T) {
	cases := []string{"first", "last"}
	t.Setenv("GODWIT_TEST_SEARCH", "")
	if Sample(200) != 20 || !slices.Equal(SampleOf(cases, 1), cases[1:]) {
		t.Errorf("the samples are %d and %q, want 20 and the last case", Sample(200), SampleOf(cases, 1))
	}
	t.Setenv("GODWIT_TEST_SEARCH", "1")
	if Sample(200) != 200 || !slices.Equal(SampleOf(cases, 1), cases) {
		t.Errorf("the search runs %d and %q, want everything", Sample(200), SampleOf(cases, 1))
	}
}
