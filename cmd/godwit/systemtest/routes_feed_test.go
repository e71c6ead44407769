//go:build integration || race

package systemtest

import (
	"slices"
	"strings"
	"testing"
	"time"

	"godwit/internal/speedtest"
)

// TestFeedRoutes runs a feed from each backend and to each backend. The long tier adds large files.
func TestFeedRoutes(t *testing.T) {
	speedtest.Full(t)
	if speedtest.Fork(t) {
		return
	}
	world := newRouteWorld(t)
	sizes := routeSizes[:1]
	if speedtest.Current() == speedtest.TierLong {
		sizes = routeSizes
	}
	for _, size := range sizes {
		routes := []route{{backend: "s3", destination: "s3"}}
		for _, backend := range allBackends {
			routes = append(routes, route{backend: backend})
		}
		for _, destination := range slices.Concat(fileBackends, bucketBackends, []string{"webdav"}) {
			routes = append(routes, route{backend: "folder", destination: destination})
		}
		for _, r := range routes {
			r.command = "sync"
			r.size = size
			t.Run(r.String(), func(t *testing.T) {
				t.Parallel()
				world.trip(t, &fault{sameSecond: true}, r).feed()
			})
		}
	}
}

// feed delivers two versions of one size.
func (p *trip) feed() {
	run := func(after, want string) {
		p.Helper()
		exit, output := p.godwit("sync", p.source, p.target, "--outbox", "--include", routeFile)
		if got := p.result(); exit != 0 || got != want || strings.Contains(output, "earlier runs") {
			p.Fatalf("after %s, the exit code is %d and the destination has %s; want 0 and %s\n%s", after, exit, got, want, output)
		}
	}
	p.modified = time.Now().Add(-time.Hour)
	p.later.Store(true)
	p.put(p.old(), p.modified)
	run("the first version", "old")
	run("no change", "old")
	p.removeCopy()
	run("its collection", "nothing")
	p.put(p.old(), p.modified.Add(time.Second))
	run("a change of its time", "nothing")
	p.put(p.newVersion[:p.size], time.Now())
	run("the second version", "new")
	p.removeCopy()
	run("its collection", "nothing")
}
