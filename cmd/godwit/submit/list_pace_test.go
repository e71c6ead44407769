package submit

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// linesOf returns a list with a run of lines for each of some hosts.
func linesOf(name string, hosts, each int) (all []*outcome) {
	for i := range hosts * each {
		all = append(all, &outcome{index: i, want: &Request{Source: fmt.Sprintf("http://%s%d.example/%d", name, i/each, i)}})
	}
	return all
}

func TestStuckHostsHaveABoundedBacklogAndHoldUpNoOther(t *testing.T) {
	for name, tc := range map[string]struct{ hosts, each, maxStuck, sound int }{
		"one host":          {1, 20_000, 1000, 3000},
		"a hundred hosts":   {100, 500, 10_000, 3000},
		"a host every line": {20_000, 1, maxBacklog, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
			defer cancel()
			b := newBacklog()
			var stuck, sound int
			for chunk := range b.chunks(ctx, append(linesOf("stuck", tc.hosts, tc.each), linesOf("sound", 1, 3000)...)) {
				before := stuck
				for _, o := range chunk {
					if strings.Contains(o.want.Source, "stuck") {
						stuck++
						continue
					}
					if o.index != sound {
						t.Fatalf("%s: the sound host got its line %d, want line %d", name, o.index, sound)
					}
					sound++
					b.remove(o)
				}
				if stuck == before {
					b.finish(chunk)
				}
			}
			if stuck > tc.maxStuck || sound != tc.sound {
				t.Errorf("%s: %d stuck and %d sound lines were submitted, want at most %d and exactly %d", name, stuck, sound, tc.maxStuck, tc.sound)
			}
		})
	}
}
