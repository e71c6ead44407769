package speedtest

import "testing"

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
