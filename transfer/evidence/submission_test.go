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
		if got := (evidence.Submission{Time: ordered, Delayed: true}).Yields(&c.file, now); got != c.yields {
			t.Errorf("%s: Yields = %t, want %t", name, got, c.yields)
		}
		if (evidence.Submission{Time: ordered}).Yields(&c.file, now) {
			t.Errorf("%s: work that has not waited yields", name)
		}
	}
}

func TestOrderForDestination(t *testing.T) {
	submitted := time.Unix(1_800_000_000, 0)
	now := submitted.Add(10 * time.Minute)
	order := evidence.Submission{Time: submitted}
	local := func(modified, changed time.Duration) content.Version {
		return content.Version{ModTime: submitted.Add(modified), Changed: submitted.Add(changed), Precision: time.Nanosecond}
	}
	onServer := func(modified time.Duration) content.Version {
		return content.Version{ModTime: submitted.Add(modified), Precision: time.Second, Seen: now}
	}
	for name, c := range map[string]struct {
		file content.Version
		want bool
	}{
		"edit":                          {local(time.Minute, time.Minute), true},
		"upload":                        {onServer(time.Minute), true},
		"upload just now":               {onServer(10 * time.Minute), true},
		"chmod":                         {local(-time.Hour, time.Minute), false},
		"old file dated ahead":          {local(2*time.Hour, -time.Hour), false},
		"old upload":                    {onServer(-time.Minute), false},
		"file on a server, dated ahead": {onServer(2 * time.Hour), false},
	} {
		if got := order.ForDestination(time.Hour, now).Yields(&c.file, now); got != c.want {
			t.Errorf("%s: Yields = %t, want %t", name, got, c.want)
		}
	}
	for name, o := range map[string]evidence.Submission{
		"new job":         order.ForDestination(time.Hour, submitted.Add(time.Second)),
		"no retry period": order.ForDestination(0, now),
		"scheduled run":   evidence.Submission{}.ForDestination(time.Hour, now),
	} {
		if o.Delayed {
			t.Errorf("%s: presumed to be delayed", name)
		}
	}
}

func TestOrderYieldsByClock(t *testing.T) {
	submitted := time.Unix(1_800_000_000, 0)
	now := submitted.Add(3 * time.Hour)
	order := evidence.Submission{Time: submitted, Delayed: true}
	const day = 24 * time.Hour
	for _, offset := range []time.Duration{0, -5 * time.Hour, time.Hour, 90 * time.Second, -90 * time.Second, 400 * day, -9000 * day} {
		for written, want := range map[time.Duration]bool{
			5 * time.Second: true,
			3 * time.Hour:   true,
			time.Second:     false,
			-time.Minute:    false,
			-time.Hour:      false,
		} {
			if got := order.YieldsByClock(submitted.Add(written+offset), offset, now); got != want {
				t.Errorf("offset %v, written %v after submission: got %t, want %t", offset, written, got, want)
			}
		}
	}
	// On a server that is behind, the dates that clients set lie in the future.
	for date, want := range map[time.Duration]bool{-time.Minute: false, time.Minute: true, 5 * time.Hour: false} {
		if got := order.YieldsByClock(submitted.Add(date), -5*time.Hour, now); got != want {
			t.Errorf("client's date %v after submission: got %t, want %t", date, got, want)
		}
	}
}

func TestOrderYieldsToWrite(t *testing.T) {
	submitted := time.Unix(1_800_000_000, 0)
	order := evidence.Submission{Time: submitted, Delayed: true}
	const before, after = -time.Hour, time.Minute
	for name, c := range map[string]struct {
		created, modified, changed time.Duration
		want                       bool
	}{
		"new file":              {after, after, after, true},
		"edit":                  {before, after, after, true},
		"copy with an old date": {after, before, after, true},
		"untouched":             {before, before, before, false},
		"chmod or hard link":    {before, before, after, false},
		"dated ahead":           {before, after, before, false},
	} {
		file := content.Version{ModTime: submitted.Add(c.modified), Changed: submitted.Add(c.changed), Precision: time.Nanosecond}
		created := func() time.Time { return submitted.Add(c.created) }
		if got := order.YieldsToWrite(&file, created, submitted.Add(time.Hour)); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
	for date, want := range map[time.Duration]bool{before: false, after: true, 2 * time.Hour: false} {
		onServer := content.Version{ModTime: submitted.Add(date), Precision: time.Second}
		if got := order.YieldsToWrite(&onServer, nil, submitted.Add(time.Hour)); got != want {
			t.Errorf("on a server, dated %v after submission: got %t, want %t", date, got, want)
		}
	}
}
