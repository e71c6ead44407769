package submit

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	"godwit/node/config"
	pb "godwit/protos/godwit/v1"
)

// linesOf returns a list with consecutive entries for each of the given hosts.
func linesOf(name string, hosts, each int) (all []*outcome) {
	for i := range hosts * each {
		all = append(all, &outcome{index: i, want: &Request{Source: fmt.Sprintf("http://%s%d.example/%d", name, i/each, i)}})
	}
	return all
}

func TestBacklogPreservesOrderAcrossHosts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBacklog()
		b.ordered = true
		var queued []*outcome
		for chunk := range b.chunks(t.Context(), linesOf("host", 2, 1500)) {
			for _, o := range chunk {
				if o.index != len(queued) {
					t.Fatalf("got line %d, want line %d", o.index, len(queued))
				}
				queued = append(queued, o)
				time.AfterFunc(time.Second, func() { b.remove(o) })
			}
		}
	})
}

func TestStalledHostDoesNotBlockOtherHosts(t *testing.T) {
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

func TestListMemoryLimit(t *testing.T) {
	const most = 100
	download := &Request{Source: "http://h/a"}
	member := &Request{Source: "http://h/a", Options: &pb.Transfer{Group: "g"}}
	local := &Request{Source: "file:///a"}
	detached := Runner{Target: session.Target{Detach: session.Detach{On: true}}}
	small := config.Memory{Limit: most * config.MemoryPerQueued, Machine: 1 << 40}
	for name, tc := range map[string]struct {
		runner  *Runner
		request *Request
		lines   int
		server  bool
		memory  config.Memory
		want    string
	}{
		"foreground":           {&Runner{}, download, most + 1, false, small, "paced"},
		"short pipe":           {&Runner{PipedList: true}, download, most, false, small, "at once"},
		"long pipe":            {&Runner{PipedList: true}, download, most + 1, false, small, "paced"},
		"short background":     {&detached, download, most, false, small, "at once"},
		"long background":      {&detached, download, most + 1, false, small, "refused"},
		"not started":          {&Runner{NoStart: true}, download, most + 1, false, small, "refused"},
		"group":                {&Runner{}, member, most + 1, false, small, "refused"},
		"local files":          {&Runner{}, local, most + 1, false, small, "refused"},
		"one at a time":        {&Runner{InOrder: true}, local, most + 1, false, small, "at once"},
		"unknown memory":       {&detached, download, most + 1, false, config.Memory{}, "at once"},
		"a million in 4 GiB":   {&detached, download, 1_000_000, false, config.Memory{Machine: 4 << 30}, "at once"},
		"a million, server":    {&Runner{}, download, 1_000_000, true, small, "at once"},
		"four million, server": {&Runner{}, download, 4_000_000, true, small, "warned"},
	} {
		var stderr strings.Builder
		tc.runner.App = &cli.App{Stderr: &stderr}
		paced, err := tc.runner.isPaced(slices.Repeat([]*Request{tc.request}, tc.lines), !tc.server, tc.memory)
		got := "at once"
		if err != nil {
			got = "refused"
		} else if paced {
			got = "paced"
		} else if stderr.Len() > 0 {
			got = "warned"
		}
		if got != tc.want {
			t.Errorf("%s: the list is %s (%v), want %s", name, got, err, tc.want)
		}
	}
}
