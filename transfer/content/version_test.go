package content

import (
	"fmt"
	"testing"
	"time"
)

var fetchTime = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

func TestCompareVersions(t *testing.T) {
	at := func(offset, precision time.Duration) Version {
		return Version{Size: 5, ModTime: fetchTime.Add(offset), Precision: precision}
	}
	tagged := func(tag string, v Version) Version {
		v.ETag = tag
		return v
	}
	changed := func(offset time.Duration) Version {
		v := at(0, time.Nanosecond)
		v.Changed = fetchTime.Add(offset)
		return v
	}
	const second = time.Second
	for name, c := range map[string]struct {
		a, b Version
		want Match
	}{
		"same tag, other time":      {tagged("a", at(0, second)), tagged("a", at(time.Hour, second)), Equal},
		"other tag, same time":      {tagged("a", at(0, second)), tagged("b", at(0, second)), Unequal},
		"one tag, same time":        {tagged("a", at(0, second)), at(0, second), Equal},
		"same tag, other size":      {Version{Size: 1, ETag: "a"}, Version{Size: 2, ETag: "a"}, Unequal},
		"same tag, one size":        {Version{Size: 1, ETag: "a"}, Version{Size: UnknownSize, ETag: "a"}, Equal},
		"only sizes":                {Version{Size: 1}, Version{Size: 1}, Incomparable},
		"time in minutes":           {at(0, time.Minute), at(0, second), Incomparable},
		"within the coarser second": {at(0, second), at(time.Millisecond, time.Nanosecond), Equal},
		"two precise times":         {at(0, time.Nanosecond), at(time.Millisecond, time.Nanosecond), Unequal},
		"time was set back":         {changed(0), changed(second), Unequal},
		"link and file":             {Version{Kind: Link, ETag: "a"}, Version{ETag: "a"}, Unequal},
		"same link":                 {Version{Kind: Link, ETag: "a"}, Version{Kind: Link, ETag: "a"}, Equal},
	} {
		got := c.a.Compare(&c.b)
		back := c.b.Compare(&c.a)
		if got != c.want || back != c.want {
			t.Errorf("%s: got %d and %d, want %d", name, got, back, c.want)
		}
	}
}

func TestHasFineTag(t *testing.T) {
	fine := fetchTime.Add(123456 * time.Microsecond)
	for tag, want := range map[string]bool{
		fmt.Sprintf("a-%x", fine.UnixMicro()):      true,
		fmt.Sprintf("%xa", fine.UnixNano()):        true,
		fmt.Sprintf("a-%x", fetchTime.UnixMicro()): false,
		fmt.Sprintf("%x-a", fine.Unix()):           false,
		"9e107d9d372bb6826bd81d3542a419d6":         false,
	} {
		if got := (&Version{ETag: tag, ModTime: fetchTime}).HasFineTag(); got != want {
			t.Errorf("HasFineTag with the ETag %s = %t, want %t", tag, got, want)
		}
	}
}
