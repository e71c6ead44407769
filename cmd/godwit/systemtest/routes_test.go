//go:build integration || race

package systemtest

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"godwit/internal/speedtest"
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
)

// The table of routes sends every fault of a source through every way of copying a file. The size of
// the file, the command, the naming of the source and the way to the node must not change the outcome,
// unless the manual says so.

var (
	routeCommands = []string{"get", "cp", "sync", "warm"}
	routeSizes    = []int{100 << 10, plan.LargeFile + 1}

	// The backend "index" is a web server whose listing has neither sizes nor times.
	webBackends    = []string{"http", "index", "webdav", "hub"}
	fileBackends   = []string{"sftp", "ftp"}
	bucketBackends = []string{"s3", "az", "gs"}
	allServers     = slices.Concat(webBackends, fileBackends, bucketBackends)
	busyBackends   = slices.Concat(webBackends, bucketBackends, []string{"ftp"}) // SFTP has no such status
	allBackends    = slices.Concat(allServers, []string{"folder"})
)

// fault is a row of the table.
type fault struct {
	name     string
	backends []string
	// trouble is what the source does, after it has received a new version of the file.
	trouble trouble
	// firstCopy means that the destination has no earlier copy. sameSecond means that both versions
	// have the same size and the same time, at which the first is read.
	firstCopy, sameSecond bool
	// retries is the value of --retries; 0 for the default.
	retries int

	// want is the outcome of every route. codes replaces its code for some backends; "bucket" stands for all object stores.
	want  outcome
	codes map[string]errcode.Code
	// differences are the routes that have another outcome.
	differences []difference
}

// outcome is the result of a command.
type outcome struct {
	// code is "" if the command has succeeded.
	code errcode.Code
	// file is what the destination has: "old", "new", "page" or "nothing".
	file string
}

// difference is an outcome that the manual states under a heading of a page.
type difference struct {
	commands      []string
	want          outcome
	page, heading string
}

var faults = []fault{
	{
		name: "missing", backends: allBackends, trouble: removed,
		want:  outcome{errcode.SourceMissing, "old"},
		codes: map[string]errcode.Code{"http": errcode.Status, "index": errcode.Status},
		differences: []difference{
			{commands: []string{"sync"}, want: outcome{"", "old"}, page: "sync.md", heading: "Deleting"},
		},
	},
	{
		name: "listed but missing", backends: allServers, trouble: notFound,
		want:  outcome{errcode.SourceMissing, "old"},
		codes: map[string]errcode.Code{"http": errcode.Status, "index": errcode.Status},
	},
	{
		name: "forbidden", backends: allBackends, trouble: forbidden,
		want: outcome{errcode.Status, "old"},
		codes: map[string]errcode.Code{
			"folder": errcode.StoreDenied,
			"bucket": errcode.StoreDenied,
			"hub":    errcode.HubDenied,
			"ftp":    errcode.SourceMissing, // FTP has one reply for both
		},
	},
	{
		name: "web page", backends: webBackends, trouble: sendsPage,
		want:  outcome{errcode.WebPage, "old"},
		codes: map[string]errcode.Code{"hub": errcode.Status}, // the page names no commit
	},
	{
		name: "web page at first", backends: []string{"http", "index", "webdav"}, trouble: sendsPage, firstCopy: true,
		want: outcome{errcode.WebPage, "nothing"},
	},
	{
		name: "same second", backends: allBackends, sameSecond: true,
		want: outcome{"", "new"},
	},
	{
		name: "cut once", backends: allServers, trouble: cutsOnce,
		want: outcome{"", "new"},
	},
	{
		name: "always cut", backends: allServers, trouble: cuts, retries: 1,
		want:  outcome{errcode.Reset, "old"},
		codes: map[string]errcode.Code{"bucket": errcode.StoreUnavailable},
	},
	{
		name: "503 for a while", backends: busyBackends, trouble: busyAtFirst,
		want: outcome{"", "new"},
	},
	{
		name: "503 at first", backends: append([]string{"http"}, bucketBackends...), trouble: busyAtFirst, firstCopy: true,
		want: outcome{"", "new"},
	},
	{
		name: "always 503", backends: busyBackends, trouble: busy, retries: 1,
		want:  outcome{errcode.StatusRetry, "old"},
		codes: map[string]errcode.Code{"bucket": errcode.StoreUnavailable},
	},
	{
		name: "slow", backends: allServers, trouble: stalls,
		want: outcome{"", "new"},
	},
	{
		// A run reads the hub at one commit, from which nothing vanishes.
		name: "vanished", backends: append([]string{"http", "index", "webdav", "sftp", "ftp"}, bucketBackends...), trouble: vanishes,
		want:  outcome{errcode.SourceMissing, "old"},
		codes: map[string]errcode.Code{"http": errcode.Status, "index": errcode.Status},
		differences: []difference{
			{commands: []string{"sync"}, want: outcome{"", "old"}, page: "sync.md", heading: "Missing files and disks"},
		},
	},
}

// route is one way of copying a file.
type route struct {
	command, backend string
	size             int
	byRemote         bool
	way              way
	// destination is the kind of server that receives the file, or "" for a folder.
	destination string
}

func (r route) String() string {
	size := "small"
	naming := "url"
	if r.size > plan.LargeFile {
		size = "large"
	}
	if r.byRemote {
		naming = "remote"
	}
	if r.destination != "" {
		naming += "-to-" + r.destination
	}
	if r.way != foreground {
		naming += "-" + string(r.way)
	}
	return strings.Join([]string{r.command, size, r.backend, naming}, "-")
}

// routes returns all routes of a fault in the long tier. Otherwise it returns two or more for each command,
// which between them have each backend; shift varies their choice.
func (f *fault) routes(tier speedtest.Tier, shift int) (routes []route) {
	all := tier == speedtest.TierLong
	pair := 0
	pairs := min(len(routeCommands)*len(routeSizes), len(f.backends))
	for _, command := range routeCommands {
		for _, size := range routeSizes {
			for i, backend := range f.backends {
				namings := []bool{false, true}
				if backend == "hub" { // a repository cannot be a remote
					namings = namings[:1]
				}
				for j, byRemote := range namings {
					if all || (i%pairs == (pair+shift)%pairs && j == (pair/2+pair+shift)%len(namings)) {
						routes = append(routes, route{command: command, backend: backend, size: size, byRemote: byRemote})
					}
				}
			}
			pair++
		}
	}
	if !all {
		// Large files take most of the time, so only one command of each fault keeps its own.
		for i, r := range routes {
			if r.command != routeCommands[shift%len(routeCommands)] {
				routes[i].size = routeSizes[0]
			}
		}
	}
	routes = append(routes, routesToServers(all, shift)...)
	if all {
		return inAllWays(routes)
	}
	return inSomeWays(routes, tier, shift)
}

// inAllWays adds a copy of each route with a small file for each other way. Large files have parts that a crash
// can interrupt, so they get that way too.
func inAllWays(routes []route) []route {
	for _, r := range routes {
		for _, w := range append([]way{byService}, unwatchedWays...) {
			r.way = w
			sameRequest := r.way.isRequest() && r.command == "get" // as that of cp
			hasCommand := r.command != "warm" && (r.way != byPackage || r.command != "sync")
			if hasCommand && !sameRequest && (r.size == routeSizes[0] || r.way == crashed) {
				routes = append(routes, r)
			}
		}
	}
	return routes
}

// inSomeWays adds --server to one of the routes, and adds copies of others for the sampled ways.
func inSomeWays(routes []route, tier speedtest.Tier, shift int) []route {
	commands := slices.DeleteFunc(slices.Clone(routes), func(r route) bool { return r.command == "warm" })
	routes[shift%len(routes)].way = byService
	for i, w := range sampledWays(tier, shift) {
		r := commands[(5*shift+3*i)%len(commands)]
		r.way = w
		if w == byPackage { // it has no syncs
			r.command = "cp"
		}
		r.size = routeSizes[0]
		routes = append(routes, r)
	}
	return routes
}

// routesToServers returns the routes from a web server to other servers; unless all is set, only two.
func routesToServers(all bool, shift int) (routes []route) {
	for _, destination := range append([]string{"sftp", "ftp", "webdav"}, bucketBackends...) {
		for _, command := range []string{"cp", "sync"} {
			for _, size := range routeSizes {
				routes = append(routes, route{command: command, backend: "http", size: size, destination: destination})
			}
		}
	}
	if all {
		return routes
	}
	return []route{routes[5*shift%len(routes)], routes[(5*shift+7)%len(routes)]}
}

func (f *fault) outcomeOf(r route) outcome {
	for _, d := range f.differences {
		if slices.Contains(d.commands, r.command) {
			return d.want
		}
	}
	want := f.want
	kind := r.backend
	if slices.Contains(bucketBackends, kind) {
		kind = "bucket"
	}
	if code, ok := f.codes[kind]; ok {
		want.code = code
	}
	return want
}

func TestRoutes(t *testing.T) {
	world := newRouteWorld(t)
	// Trips mostly wait, so more of them run at a time than t.Parallel allows. Under the race detector they compete
	// for one processor, and so many would exceed their time limits.
	var trips errgroup.Group
	trips.SetLimit(speedtest.Size(24, 6))
	for i, f := range faults {
		for _, r := range f.routes(speedtest.Current(), i) {
			trips.Go(func() error {
				t.Run(fmt.Sprint(f.name, "/", r), func(t *testing.T) {
					if f.trouble == forbidden && r.backend == "folder" && os.Geteuid() == 0 {
						t.Skip("root may read every file")
					}
					world.trip(t, &f, r).check()
				})
				return nil
			})
		}
	}
	for i, c := range changes {
		for _, r := range c.routes(speedtest.Current(), i) {
			trips.Go(func() error {
				t.Run(fmt.Sprint("repeated/", c.name, "/", r), func(t *testing.T) { world.repeat(t, &c, r) })
				return nil
			})
		}
	}
	_ = trips.Wait() // trips report to t
}

// backdateCopyBeforeCrash is for an old copy that has the time of its source, which is ahead. A file server has no
// other time, so after a crash the copy would count as written while the work waited.
func (p *trip) backdateCopyBeforeCrash() {
	if p.way == crashed && slices.Contains(fileBackends, p.destination) {
		past := time.Now().Add(-time.Hour)
		p.must(os.Chtimes(filepath.Join(p.to, routeFile), past, past))
	}
}

// check copies the old version, then the new version with the fault.
func (p *trip) check() {
	modified := time.Now().Add(-time.Hour)
	if p.fault.sameSecond {
		modified = time.Now().Add(hangTime) // the second must not pass, however slow the test is
	}
	p.put(p.old(), modified)
	if !p.fault.firstCopy {
		p.copyOld()
	}
	if p.fault.sameSecond {
		p.backdateCopyBeforeCrash()
	} else {
		modified = modified.Add(time.Minute)
	}
	p.put(p.newVersion[:p.size], modified)
	p.later.Store(true)
	p.begin(p.fault.trouble)
	p.holds.Store(p.way == crashed)
	got, output := p.copy()
	if want := p.fault.outcomeOf(p.route); got != want {
		p.Errorf("got %+v, want %+v\n%s", got, want, output)
	}
	if p.fault.trouble != none && p.fault.trouble != removed && p.backend != "folder" && !p.struck.Load() {
		p.Error("the route has not met the fault")
	}
}

// copyOld makes the copy that precedes the fault. It saves the processes of the background.
func (p *trip) copyOld() {
	if w := p.way; w == detached || w == crashed {
		p.way = foreground
		defer func() { p.way = w }()
	}
	if got, output := p.copy(); got != (outcome{"", "old"}) {
		p.Fatalf("without the fault: %+v\n%s", got, output)
	}
}

func TestQuickRoutesCoverEachBackend(t *testing.T) {
	for i, f := range faults {
		for _, backend := range f.backends {
			if !slices.ContainsFunc(f.routes(speedtest.TierDefault, i), func(r route) bool { return r.backend == backend }) {
				t.Errorf("%s: no route has the backend %s", f.name, backend)
			}
		}
	}
}

func TestManualStatesTheDifferencesOfRoutes(t *testing.T) {
	all := []difference{repeatedCalls}
	for _, f := range faults {
		all = append(all, f.differences...)
	}
	for _, d := range all {
		page, err := os.ReadFile("../../../docs/" + d.page)
		if err != nil || !strings.Contains(string(page), "# "+d.heading+"\n") {
			t.Errorf("%s has no heading %q (%v)", d.page, d.heading, err)
		}
	}
}
