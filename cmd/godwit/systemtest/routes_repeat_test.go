//go:build integration || race

package systemtest

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"godwit/internal/speedtest"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/placetest"
	"godwit/transfer/errcode"
)

// The second half of the table of routes repeats put, cp and mv after a change of the source or of the
// copy. All versions of the file have the same size.

// change is a row of the table: what happens between two equal commands.
type change struct {
	name string
	// fromServers adds the routes whose source is on a server.
	fromServers bool
	// fresh dates the source so that its size and time do not identify it. unfinished means that the
	// first command only creates its transfer.
	fresh, unfinished bool
	happen            func(*trip)
	// source is the version at the source afterwards. copied is the version at the destination, or "".
	source, copied string
}

var changes = []change{
	{name: "unchanged", fromServers: true, happen: func(*trip) {}, source: "old", copied: "old"},
	{name: "unchanged and fresh", fromServers: true, fresh: true, happen: func(*trip) {}, source: "old", copied: "old"},
	{name: "edited", fromServers: true, happen: (*trip).edit, source: "new", copied: "old"},
	{name: "edited in the same second", fromServers: true, fresh: true, happen: (*trip).rewrite, source: "new", copied: "old"},
	{name: "edited with the time restored", happen: (*trip).rewrite, source: "new", copied: "old"},
	{name: "replaced with the same size and time", happen: (*trip).replace, source: "new", copied: "old"},
	{name: "replaced while unfinished", unfinished: true, happen: (*trip).replace, source: "new"},
	{name: "copy removed", fromServers: true, happen: (*trip).removeCopy, source: "old"},
	{name: "copy replaced with the same size and time", fromServers: true, happen: (*trip).replaceCopy, source: "old", copied: "new"},
}

// repetition is a route of a repeated command.
type repetition struct {
	route
	// form is how the command is given: "one", "list", "wildcard", or "detach" for --detach with --server.
	form      string
	overwrite bool
}

func (r repetition) String() string {
	return fmt.Sprintf("%s-%s-overwrite=%t", r.route, r.form, r.overwrite)
}

// exists reports whether godwit has such a command.
func (r repetition) exists() bool {
	switch {
	case r.command == "put" && (r.destination == "" || r.backend != "folder" || r.form == "wildcard"):
		return false
	case r.command != "put" && r.form == "list", r.form == "detach" && r.way != byService:
		return false
	case r.way.isRequest() && (r.form != "one" || (r.command == "put" && r.destination != "http")): // the request is that of cp
		return false
	case slices.Contains(unwatchedWays, r.way) && r.size != routeSizes[0]:
		return false
	case r.destination == "http" && (r.command == "mv" || r.overwrite):
		return false
	case r.backend != "folder" && (r.command != "cp" || r.form != "one"):
		return false
	}
	return r.size == routeSizes[0] || r.form == "one"
}

// routes returns all routes of a change in the long tier. Otherwise it returns one with a small file for each
// of some destinations, and one for each sampled way; shift varies their choice.
func (c *change) routes(tier speedtest.Tier, shift int) (routes []repetition) {
	backends := []string{"folder"}
	if c.fromServers {
		backends = append(backends, "http", "sftp", "s3")
	}
	destinations := slices.Concat([]string{"", "http", "webdav"}, fileBackends, bucketBackends)
	if tier == speedtest.TierLong {
		for _, destination := range destinations {
			routes = append(routes, repetitions(backends, destination, foreground, byService, detached, crashed, byAPI, byPackage)...)
		}
		return routes
	}
	sample := func(i int, ways ...way) repetition {
		found := repetitions(backends, destinations[i%len(destinations)], ways...)
		found = slices.DeleteFunc(found, func(r repetition) bool { return r.size != routeSizes[0] })
		return found[(7*shift+11*i)%len(found)]
	}
	for i := shift % 2; i < len(destinations); i += 2 {
		routes = append(routes, sample(i, foreground, byService))
	}
	for i, w := range sampledWays(tier, shift) {
		routes = append(routes, sample(shift+3*i, w))
	}
	return routes
}

// repetitions returns the routes to one destination.
func repetitions(backends []string, destination string, ways ...way) (routes []repetition) {
	for _, backend := range backends {
		for _, command := range []string{"put", "cp", "mv"} {
			for _, size := range routeSizes {
				for _, form := range []string{"one", "list", "wildcard", "detach"} {
					for _, w := range ways {
						r := route{command: command, backend: backend, size: size, destination: destination, way: w}
						routes = append(routes, repetition{route: r, form: form}, repetition{route: r, form: form, overwrite: true})
					}
				}
			}
		}
	}
	return slices.DeleteFunc(routes, func(r repetition) bool { return !r.exists() })
}

// repeatedCalls is the heading under which the manual says how the API differs from a repeated command.
var repeatedCalls = difference{page: "client.md", heading: "Repeated calls"}

// outcomeOf returns the outcome of the second command: the destination has the version of the source,
// unless the command may not replace another version.
//
// Only the command knows that it is repeated. A request of the API is refused instead; see [repeatedCalls].
func (c *change) outcomeOf(r repetition) outcome {
	if r.way.isRequest() && c.unfinished {
		return outcome{errcode.DestBusy, "nothing"}
	}
	recognized := c.copied == c.source && (!r.way.isRequest() || r.command == "mv")
	if c.copied == "" || recognized || r.overwrite || r.destination == "http" {
		return outcome{"", c.source}
	}
	return outcome{errcode.DestExists, c.copied}
}

// repeat runs a command before and after a change.
func (w *routeWorld) repeat(t *testing.T, c *change, r repetition) {
	p := w.trip(t, &fault{sameSecond: true}, r.route)
	p.modified = time.Now().Add(-time.Hour)
	if c.fresh {
		p.modified = time.Now().Add(hangTime)
	} else {
		p.later.Store(true) // the clock of the source is an hour past the time of the file
	}
	p.put(p.old(), p.modified)
	// The crash must precede the write, because a file server is not read to recognize a late one; see TestRepeatAfterLateWrite.
	p.holds.Store(r.way == crashed && r.backend == "sftp")
	first := outcome{"", "old"}
	var options []string
	if c.unfinished {
		first.file = "nothing"
		options = []string{"--no-start"}
	}
	if got, output := p.send(r, options...); got != first {
		t.Fatalf("the first command: %+v\n%s", got, output)
	}
	if r.command == "mv" && !c.unfinished {
		p.put(p.old(), p.modified) // a new file with the same name
	}
	if c.fresh && c.copied != c.source && r.overwrite {
		p.backdateCopyBeforeCrash()
	}
	p.later.Store(true)
	c.happen(p)
	got, output := p.send(r)
	if want := c.outcomeOf(r); got != want {
		t.Errorf("got %+v, want %+v\n%s", got, want, output)
	}
	if _, err := os.Stat(p.path()); r.command == "mv" && os.IsNotExist(err) != (got.code == "") {
		t.Errorf("after %+v, the source: %v", got, err)
	}
	unproven := r.backend == "sftp" && (r.overwrite || r.destination == "http") // size and time are all that it has
	printsResult := r.form == "one" && !slices.Contains(unwatchedWays, r.way)
	skips := c.copied == c.source && r.command != "mv" && printsResult && !c.fresh && !unproven
	if skips && !strings.Contains(output, "already complete") && !strings.Contains(output, "unchanged on the server") {
		t.Errorf("an unchanged file was copied again\n%s", output)
	}
}

// send runs the command of a repetition once, and waits for its transfer.
func (p *trip) send(r repetition, options ...string) (outcome, string) {
	starts := len(options) == 0
	if r.way.isRequest() {
		request := p.request(routeFile)
		request.RemoveSource = r.command == "mv"
		if r.overwrite {
			request.IfExists = pb.ExistsPolicy_OVERWRITE
		}
		exit, output := p.createTransfer(request, starts)
		return outcome{codeOfCommand(exit, output), p.result()}, output
	}
	from := []string{p.source + routeFile}
	if p.backend == "folder" {
		from = []string{p.path()}
	}
	switch r.form {
	case "list":
		other := filepath.Join(p.top, "other")
		if _, err := os.Stat(other); err != nil {
			p.must(os.WriteFile(other, []byte("other"), 0o600))
		}
		from = []string{"-i", fileWith(p.T, p.path()+"\n"+other+"\n")}
	case "wildcard":
		from = []string{filepath.Join(p.top, p.name, "*")}
	case "detach":
		options = append(options, "--detach")
	}
	if r.overwrite {
		options = append(options, "--if-exists=overwrite")
	}
	run := p.work
	if !starts { // --then needs work that runs
		run = p.godwit
	}
	exit, output := run(slices.Concat([]string{r.command}, from, []string{p.target}, options)...)
	if exit == 0 && starts && r.form == "detach" {
		exit, output = p.godwit("transfer", "watch", strings.TrimSpace(output))
	}
	return outcome{codeOfCommand(exit, output), p.result()}, output
}

func (p *trip) edit() { p.put(p.newVersion[:p.size], p.modified.Add(time.Minute)) }

func (p *trip) rewrite() { p.put(p.newVersion[:p.size], p.modified) }

func (p *trip) replace() {
	next := filepath.Join(p.top, "next")
	writeDated(p.T, next, string(p.newVersion[:p.size]), p.modified)
	p.must(os.Rename(next, p.path()))
}

func (p *trip) removeCopy() {
	switch p.destination {
	case "s3":
		p.askS3(http.MethodDelete, "to-"+p.name)
	case "az", "gs":
		p.stores[p.destination].Delete("to-" + p.name + "/" + routeFile)
	default:
		p.must(os.Remove(filepath.Join(p.to, routeFile)))
	}
}

func (p *trip) replaceCopy() {
	content := p.newVersion[:p.size]
	switch p.destination {
	case "s3":
		placetest.PutObject(p.T, p.s3, "bucket/to-"+p.name+"/"+routeFile, content)
	case "az", "gs":
		p.stores[p.destination].Put("to-"+p.name+"/"+routeFile, content)
	default:
		file := filepath.Join(p.to, routeFile)
		info, err := os.Stat(file)
		p.must(err)
		writeDated(p.T, file, string(content), info.ModTime())
	}
}
