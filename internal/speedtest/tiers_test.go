package speedtest

import "testing"

func TestTierOf(t *testing.T) {
	for _, c := range []struct {
		short     bool
		all, long string
		want      Tier
	}{
		{want: TierDefault},
		{short: true, all: "1", long: "1", want: TierShort},
		{all: "1", want: TierAll},
		{long: "1", want: TierLong},
		{all: "1", long: "1", want: TierLong},
		{long: "0", want: TierDefault},
	} {
		env := map[string]string{"GODWIT_TEST_ALL": c.all, "GODWIT_TEST_LONG": c.long}
		if got := tierOf(c.short, func(name string) string { return env[name] }); got != c.want {
			t.Errorf("short %t, environment %v: tier %d, want %d", c.short, env, got, c.want)
		}
	}
}
