//go:build integration || race

package systemtest

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"godwit/internal/speedtest"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/placetest"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// routeFile is the name of the file that every trip copies.
const routeFile = "data.bin"

// hangTime ends a command that hangs. It says nothing about speed: two dozen trips share one process with their
// servers, so on a busy machine a trip with a large file may get too little CPU time to end within a minute.
const hangTime = 5 * time.Minute

// trip sends one fault through one route.
type trip struct {
	*testing.T
	*routeWorld
	route
	fault *fault
	// name is unique. It is the name of the source's folder on its server.
	name string
	// top is the folder that a file server serves, to is the destination folder, and data is the
	// data folder.
	top, to, data string
	// url is the source's folder. source is that folder as the command names it, with a trailing
	// slash or colon.
	url, source string
	// target is the destination as the command names it, with a trailing slash.
	target string
	// server is the URL of the service, or "".
	server string
	hasSet bool
	// modified is the time of the first version of a repeated command's source.
	modified time.Time

	// later reports that the source has the new version.
	later   atomic.Bool
	trouble atomic.Int32
	// struck reports that a request has met the trouble; busyUntil is when busyAtFirst ends.
	struck     atomic.Bool
	busyOnce   sync.Once
	busyUntil  time.Time
	removeOnce sync.Once
	// holds means that the source sends only the beginning of the file until release is called.
	holds    atomic.Bool
	released <-chan struct{}
	release  func()
}

func (w *routeWorld) trip(t *testing.T, f *fault, r route) *trip {
	root := t.TempDir()
	p := &trip{T: t, routeWorld: w, route: r, fault: f, name: fmt.Sprint("trip", w.serial.Add(1)), data: speedtest.MemoryDir(t)}
	held, release := context.WithCancel(t.Context())
	p.released = held.Done()
	p.release = release
	p.top = filepath.Join(root, "from")
	p.to = filepath.Join(root, "to")
	p.must(os.MkdirAll(filepath.Join(p.top, p.name), 0o700))
	p.must(os.Mkdir(p.to, 0o700))
	w.trips.Store(p.name, p)
	url, login, flags := p.startSource()
	p.url = url
	p.target = p.startDestination()
	if r.command == "warm" || r.way == byService || r.way == byAPI {
		p.server = serveHere(t, root, "--known-hosts", w.knownHosts())
	}
	if !r.byRemote {
		p.source = url
		if r.backend == "folder" && (r.command == "cp" || r.command == "sync") {
			p.source, _ = place.FilePath(url)
			p.source = filepath.Clean(p.source) + "/"
		}
		if login != "" {
			p.source = strings.Replace(url, "://", "://"+login+"@", 1)
		}
		return p
	}
	if login != "" {
		secret := filepath.Join(root, "secret")
		p.must(os.WriteFile(secret, []byte(login), 0o600))
		flags = append(flags, "--secret-file", secret)
	}
	if code, output := p.godwit(slices.Concat([]string{"remote", "create", "far", url}, flags)...); code != 0 {
		t.Fatalf("remote create: exit code %d\n%s", code, output)
	}
	p.source = "far:"
	return p
}

func (p *trip) must(err error) {
	p.Helper()
	if err != nil {
		p.Fatal(err)
	}
}

// godwit runs a command in the process, and returns its exit code and output.
func (p *trip) godwit(args ...string) (int, string) {
	where := []string{"--data-dir", p.data}
	if p.server != "" {
		where = []string{"--server", p.server}
	}
	ctx, cancel := context.WithTimeout(p.Context(), hangTime)
	defer cancel()
	var output lockedBuffer
	exit := run(ctx, slices.Concat(args, where), strings.NewReader(""), &output, &output)
	return exit, output.String()
}

var printedCode = regexp.MustCompile(`"code": ?"([a-z_]+\.[a-z_]+)"|\[([a-z_]+\.[a-z_]+)\]`)

// retryWarning matches the warning of a sync that waits and tries again. Its code is not the outcome.
var retryWarning = regexp.MustCompile(`(?m)^godwit: warning: .* will be retried: .*$`)

// codeOfCommand returns the error code of a command, or "" if it has succeeded.
func codeOfCommand(exit int, output string) errcode.Code {
	if exit == 0 {
		return ""
	}
	if m := printedCode.FindStringSubmatch(retryWarning.ReplaceAllString(output, "")); m != nil {
		return errcode.Code(m[1] + m[2])
	}
	return errcode.Code(fmt.Sprint("exit code ", exit))
}

// copy runs the command of the route once.
func (p *trip) copy() (outcome, string) {
	from := p.source + routeFile
	to := p.target + routeFile
	options := []string{"-o", "json"}
	if p.fault.retries > 0 {
		options = append(options, "--retries", strconv.Itoa(p.fault.retries))
	}
	// The sources have plain HTTP, where background work takes a page for a portal's and waits; see TestPortalOnlyDelays.
	if p.fault.trouble == sendsPage && (p.way == detached || p.way == crashed) {
		options = append(options, "--retry-for", "0")
	}
	var exit int
	var output string
	switch {
	case p.way == byAPI && p.command == "sync":
		exit, output = p.runSync()
	case p.way.isRequest():
		request := p.request(routeFile)
		request.IfExists = pb.ExistsPolicy_OVERWRITE
		exit, output = p.createTransfer(request, true)
	case p.command == "get":
		exit, output = p.work(slices.Concat([]string{"get", from, to, "--if-newer"}, options)...)
	case p.command == "cp":
		exit, output = p.work(slices.Concat([]string{"cp", from, to, "--if-exists", "overwrite"}, options)...)
	case p.command == "sync":
		exit, output = p.work(slices.Concat([]string{"sync", p.source, p.target}, options)...)
	case p.command == "warm":
		exit, output = p.warm()
	}
	got := outcome{codeOfCommand(exit, output), p.result()}
	if exit != 0 {
		// The trouble of one file must not end a sync. The hub refuses whole repositories.
		if p.command == "sync" && exit != 7 && got.code != errcode.HubDenied {
			p.Errorf("the sync has ended with exit code %d", exit)
		}
	} else if left := placetest.Leftovers(p.to); len(left) > 0 {
		p.Errorf("left behind: %s", left)
	}
	return got, output
}

// warm runs the warm set of the trip.
func (p *trip) warm() (exit int, output string) {
	if !p.hasSet {
		p.createSet()
	}
	exit, output = p.godwit("warm", "run", "set", "--wait")
	_, shown := p.godwit("warm", "show", "set", "-o", "json")
	return exit, shown + output
}

// createSet uses the API, because no flag of the command sets the retries.
func (p *trip) createSet() {
	p.hasSet = true
	download := &pb.Transfer{Destination: &pb.Endpoint{Url: place.FileURL(p.to) + "/"}}
	if p.fault.retries > 0 {
		download.Retries = new(int32(p.fault.retries))
	}
	set := &pb.WarmSet{Name: "set", Download: download}
	if p.byRemote { // the entries of a list use the remote of the list
		download.Source = &pb.Endpoint{Url: p.source + "list"}
	} else {
		set.Manifest = []byte(p.source + routeFile + "\n")
	}
	_, err := p.client().CreateWarmSet(p.Context(), set)
	p.must(err)
}

// result names the content of the destination.
func (p *trip) result() string {
	got, err := p.readDestination()
	switch {
	case os.IsNotExist(err):
		return "nothing"
	case string(got) == routePage:
		return "page"
	case bytes.Equal(got, p.newVersion[:p.size]):
		return "new"
	case bytes.Equal(got, p.old()):
		return "old"
	}
	return fmt.Sprintf("%d other bytes (%v)", len(got), err)
}

// old returns the first version of the file. It is short unless the fault needs equal sizes.
func (p *trip) old() []byte {
	if p.fault.sameSecond {
		return p.oldVersion[:p.size]
	}
	return p.oldVersion[:2000]
}
