package clock

import (
	"testing"
	"time"
)

const day = 24 * time.Hour

var (
	noon  = time.Date(2030, 6, 1, 12, 0, 0, 0, time.UTC)
	epoch = time.Unix(100, 0)
)

func TestMissed(t *testing.T) {
	at := noon.Add
	running := Gaps{{To: at(-day)}}
	slept := running.After(at(time.Minute), at(time.Minute+8*time.Hour))
	setBack := slept.After(at(9*time.Hour), epoch)
	for name, c := range map[string]struct {
		gaps              Gaps
		changed, due, now time.Time
		want              time.Duration
	}{
		"sleep":                 {slept, noon, at(9 * time.Minute), at(9 * time.Hour), 8 * time.Hour},
		"two sleeps":            {slept.After(at(9*time.Hour), at(10*time.Hour)), noon, noon, at(day), 9 * time.Hour},
		"set back after waking": {slept.After(at(8*time.Hour+2*time.Minute), at(8*time.Hour)), noon, noon, at(9 * time.Hour), 8*time.Hour - time.Minute},
		"set back after a boot": {Gaps{{To: at(14 * day)}}.After(at(14*day), at(13*day)), noon, noon, at(15 * day), 13 * day},
		"shutdown":              {Gaps{{To: at(14 * day)}}, noon, at(time.Hour), at(15 * day), 14*day - time.Hour},
		"shutdown in attempt":   {Gaps{{To: at(14 * day)}}, noon, time.Time{}, at(15 * day), 14 * day},
		"clock is set":          {Gaps{{To: epoch}}.After(epoch, noon), epoch, epoch, at(time.Hour), noon.Sub(epoch)},
		"clock is reset":        {setBack, noon, noon, epoch, epoch.Sub(noon)},
		"boot without a clock":  {Gaps{{To: epoch}}, noon, noon, epoch, epoch.Sub(noon)},
		"awake":                 {running, noon, noon, at(20 * day), 0},
		"restart before due":    {Gaps{{To: at(5 * time.Minute)}}, noon, at(9 * time.Minute), at(day), 0},
		"changed after sleep":   {slept, at(9 * time.Hour), noon, at(day), 0},
		"changed after a reset": {setBack, epoch, epoch, epoch.Add(time.Hour), 0},
		"reset and set again":   {setBack.After(epoch, at(9*time.Hour)), at(9 * time.Hour), noon, at(day), 0},
	} {
		if got := c.gaps.Missed(c.changed, c.due, c.now); got != c.want {
			t.Errorf("%s: missed %s, want %s", name, got, c.want)
		}
	}
}

func TestWasUnset(t *testing.T) {
	for name, c := range map[string]struct {
		recorded, now time.Time
		want          bool
	}{
		"1970":            {epoch, noon, true},
		"2000":            {time.Date(2000, 1, 1, 0, 1, 0, 0, time.UTC), noon, true},
		"five years ago":  {noon.AddDate(-5, 0, 0), noon, false},
		"future":          {noon, epoch, false},
		"clock never set": {epoch, epoch.Add(30 * day), false},
		"nothing":         {time.Time{}, noon, false},
	} {
		if got := WasUnset(c.recorded, c.now); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}
