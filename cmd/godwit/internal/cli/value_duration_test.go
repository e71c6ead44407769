package cli

import (
	"testing"
	"time"

	"github.com/spf13/pflag"
)

func TestParseDuration(t *testing.T) {
	const day = 24 * time.Hour
	for text, want := range map[string]time.Duration{
		"90m": 90 * time.Minute, "24h": day, "7d": 7 * day, "1w": 7 * day, "1w2d12h": 9*day + 12*time.Hour, "0.5h": 30 * time.Minute, "1.5d": 36 * time.Hour,
		"": 0, "0s": 0, "-1h": 0, "1d-1h": 0, "d": 0, "10": 0, "1y": 0, "2d1w": 0, "99999999d": 0, "9999999h": 0, "9999w99999d": 0,
	} {
		got, err := ParseDuration(text)
		if got != want || (err != nil) != (want == 0) {
			t.Errorf("ParseDuration(%q) = %v, %v; want %v and an error: %t", text, got, err, want, want == 0)
		}
	}
}

func TestOnlyTimeoutsMayOmitTheUnit(t *testing.T) {
	var timeout, retention time.Duration
	fs := pflag.NewFlagSet("", pflag.ContinueOnError)
	fs.Var(TimeoutValue(&timeout), "timeout", "")
	fs.Var(DurationValue(&retention), "retention", "")
	if err := fs.Parse([]string{"--timeout=2.5", "--retention=2d"}); err != nil || timeout != 2500*time.Millisecond || retention != 48*time.Hour {
		t.Errorf("timeout %v, retention %v: %v", timeout, retention, err)
	}
	if fs.Set("retention", "7") == nil {
		t.Error("--retention 7 was accepted")
	}
}

func FuzzParseDuration(f *testing.F) {
	for _, seed := range []string{"90m", "1w2d12h", "1.5d", "9999w99999d", "10", "-1d"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		d, err := ParseDuration(text)
		if again, _ := ParseDuration(d.String()); err == nil && (d <= 0 || again != d) {
			t.Errorf("%q is %v, which is read as %v", text, d, again)
		}
	})
}
