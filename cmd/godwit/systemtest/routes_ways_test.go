//go:build integration || race

package systemtest

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"google.golang.org/protobuf/types/known/durationpb"

	"godwit"
	"godwit/client"
	"godwit/cmd/godwit/internal/cli"
	"godwit/internal/speedtest"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/place"
)

// way is how the work of a route reaches a node.
type way string

const (
	// foreground is a command that waits, and byService one that has --server too.
	foreground way = ""
	byService  way = "service"
	// detached is a command with --detach and without a service. Its result is what --then gets.
	detached way = "detach"
	// crashed is like detached, but the background worker is killed, and "godwit background" resumes the work.
	crashed way = "crash"
	// byAPI is a request to a service, without an id and without the rules of the command.
	byAPI way = "api"
	// byPackage is a request of an application that has opened the data folder with package godwit.
	byPackage way = "package"
)

// unwatchedWays are the ways in which no command sees the end of the work.
var unwatchedWays = []way{detached, crashed, byAPI, byPackage}

// isRequest reports whether a way has no command.
func (w way) isRequest() bool { return w == byAPI || w == byPackage }

// sampledWays returns the unwatched ways of one row of the table below the long tier. They start processes or a
// service, so the default tier has only one; shift varies its choice.
func sampledWays(tier speedtest.Tier, shift int) []way {
	if tier >= speedtest.TierIntegration {
		return unwatchedWays
	}
	return []way{unwatchedWays[shift%len(unwatchedWays)]}
}

// heldAfter is how many bytes a source sends before it waits for the crash. A command that only inspects the source gets enough.
const heldAfter = 64 << 10

// work runs a command in the way of the route, and returns when its work has ended.
func (p *trip) work(args ...string) (exit int, output string) {
	if p.way != detached && p.way != crashed {
		return p.godwit(args...)
	}
	p.Cleanup(func() { killWorker(p.T, p.data) })
	eventFile := filepath.Join(p.TempDir(), "event")
	exit, output = p.process(slices.Concat(args, []string{"--detach", "--then", "cat >" + cli.QuoteAll([]string{eventFile})})...)
	if p.way == crashed {
		killWorker(p.T, p.data)
	}
	p.release()
	if exit != 0 {
		return exit, output
	}
	if exit, waited := p.process("background"); exit != 0 || waited != "" {
		p.Errorf("godwit background has exited with %d:\n%s", exit, waited)
	}
	text, _ := os.ReadFile(eventFile)
	var event struct{ Data struct{ Status string } }
	if err := json.Unmarshal(text, &event); err != nil {
		log, _ := os.ReadFile(filepath.Join(p.data, "background", "log"))
		p.Fatalf("--then has got %q: %v\n%s%s", text, err, output, log)
	}
	return exitOfStatus(event.Data.Status), string(text) + "\n" + output
}

// process is like [trip.godwit] in a process of its own, because a background worker is the same program as its command.
// It inherits the cloud settings of the [routeWorld].
func (p *trip) process(args ...string) (exit int, output string) {
	ctx, cancel := context.WithTimeout(p.Context(), hangTime)
	defer cancel()
	cmd := exec.CommandContext(ctx, "godwit", append(args, "--data-dir", p.data)...)
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState == nil {
		p.Fatal(err)
	}
	return cmd.ProcessState.ExitCode(), string(out)
}

// exitOfStatus returns the exit code of a command that has waited for work with a status, but 1 for any failure.
func exitOfStatus(status string) int {
	switch status {
	case "COMPLETED":
		return 0
	case "INCOMPLETE":
		return 7
	}
	return 1
}

func (p *trip) client() *client.Client {
	c, err := client.New(client.Config{Servers: []string{p.server}})
	p.must(err)
	return c
}

// request returns the request for a copy of a file, or of the whole folder if name is "".
func (p *trip) request(name string) *pb.Transfer {
	endpoint := func(folder string) *pb.Endpoint {
		if filepath.IsAbs(folder) {
			folder = strings.TrimSuffix(place.FileURL(folder), "/") + "/"
		}
		bare, login := place.CutLogin(folder + name)
		e := &pb.Endpoint{Url: bare}
		if login != "" {
			e.Headers = []*pb.Header{{Name: "Authorization", Value: "Basic " + base64.StdEncoding.EncodeToString([]byte(login))}}
		}
		return e
	}
	t := &pb.Transfer{Source: endpoint(p.source), Destination: endpoint(p.target)}
	if p.fault.retries > 0 {
		t.Retries = new(int32(p.fault.retries))
	}
	return t
}

// createTransfer creates a transfer through the API and, if it is started, waits for its end.
func (p *trip) createTransfer(request *pb.Transfer, start bool) (exit int, output string) {
	ctx, cancel := context.WithTimeout(p.Context(), hangTime)
	defer cancel()
	if p.way == byPackage {
		return p.startInApplication(ctx, request, start)
	}
	c := p.client()
	t, err := c.Create(ctx, request, start)
	if err != nil {
		return refusalOf(err)
	}
	if !start {
		return 0, ""
	}
	for t, err = range c.Watch(ctx, t.GetId()) {
		p.must(err)
	}
	return exitOfStatus(t.GetStatus().String()), cli.CompactJSON(t)
}

// startInApplication is createTransfer through package godwit. It uses Edit only for what a Request cannot say.
func (p *trip) startInApplication(ctx context.Context, want *pb.Transfer, start bool) (exit int, output string) {
	p.Cleanup(func() { killWorker(p.T, p.data) })
	m, err := godwit.Open(ctx, p.data, nil)
	p.must(err)
	defer m.Close()
	if !start { // the package starts all its transfers
		_, err := m.Client().Create(ctx, want, false)
		p.must(err)
		return 0, ""
	}
	r := godwit.Request{URL: want.GetSource().GetUrl(), Overwrite: want.GetIfExists() == pb.ExistsPolicy_OVERWRITE}
	r.Path = filepath.Join(p.to, routeFile)
	if p.backend == "folder" && p.destination != "" {
		r.Upload = true
		r.URL = want.GetDestination().GetUrl()
		r.Path = p.path()
	}
	r.Edit = func(t *pb.Transfer) {
		if !r.Upload && p.destination != "" {
			t.Destination.Url = want.GetDestination().GetUrl()
		}
		t.Source.Headers = want.GetSource().GetHeaders()
		t.Destination.Headers = want.GetDestination().GetHeaders()
		t.RemoveSource = want.GetRemoveSource()
		t.Retries = want.Retries
		if p.fault.trouble == sendsPage { // as for the other background work in [trip.copy]
			t.RetryFor = durationpb.New(0)
		}
	}
	t, err := m.Start(ctx, r)
	if err != nil {
		return refusalOf(err)
	}
	t, err = t.Wait(ctx)
	p.must(t.Acknowledge(ctx))
	if err != nil {
		return refusalOf(err)
	}
	return 0, ""
}

// runSync creates the sync of the trip through the API unless it exists, and waits for a run.
func (p *trip) runSync() (exit int, output string) {
	ctx, cancel := context.WithTimeout(p.Context(), hangTime)
	defer cancel()
	c := p.client()
	m, err := c.CreateSync(ctx, &pb.CreateSyncRequest{Sync: &pb.Sync{Name: "sync", Template: p.request("")}})
	if err == nil {
		m, err = c.RunSync(ctx, m.GetName(), false)
	}
	if err != nil {
		return refusalOf(err)
	}
	for m, err = range c.WatchSync(ctx, m.GetName(), m.GetRun()) {
		p.must(err)
	}
	return exitOfStatus(m.GetStatus().String()), cli.CompactJSON(m)
}

// refusalOf returns what a command would print for an error of the API.
func refusalOf(err error) (exit int, output string) {
	return 1, fmt.Sprintf("[%s] %v", client.CodeOf(err), err)
}
