package evidence_test

import (
	"testing"
	"time"

	"godwit/transfer/content"
	"godwit/transfer/evidence"
)

func TestOrderYields(t *testing.T) {
	ordered := time.Unix(1_800_000_000, 0)
	now := ordered.Add(10 * time.Minute)
	local := func(modified, changed time.Duration) content.Version {
		return content.Version{ModTime: ordered.Add(modified), Changed: ordered.Add(changed), Precision: time.Nanosecond}
	}
	// The clock of the server is ahead by skew.
	onServer := func(written, skew time.Duration) content.Version {
		return content.Version{ModTime: ordered.Add(written + skew), Precision: time.Second, Seen: now.Add(skew)}
	}
	for name, c := range map[string]struct {
		file   content.Version
		yields bool
	}{
		"an edit":                            {local(time.Minute, time.Minute), true},
		"an edit just after the command":     {local(time.Millisecond, time.Millisecond), true},
		"a copy that keeps its old time":     {local(-time.Hour, time.Minute), true},
		"an upload":                          {onServer(3*time.Second, 0), true},
		"an upload to a server that is slow": {onServer(time.Minute, -time.Hour), true},
		"an upload to a server without date": {content.Version{ModTime: ordered.Add(time.Minute), Precision: time.Second}, true},

		"an edit just before the command":       {local(-time.Millisecond, -time.Millisecond), false},
		"an old file that is dated ahead":       {local(time.Minute, -time.Hour), false},
		"an upload within the server's second":  {onServer(time.Second, 0), false},
		"an old file on a server that is fast":  {onServer(-time.Minute, time.Hour), false},
		"a file on a server, dated years ahead": {onServer(10000*time.Hour, 0), false},
		"a file without a time":                 {content.Version{Size: 1}, false},
	} {
		if got := (evidence.Order{Time: ordered, Waited: true}).Yields(&c.file, now); got != c.yields {
			t.Errorf("%s: Yields = %t, want %t", name, got, c.yields)
		}
		if (evidence.Order{Time: ordered}).Yields(&c.file, now) {
			t.Errorf("%s: work that has not waited yields", name)
		}
	}
}
