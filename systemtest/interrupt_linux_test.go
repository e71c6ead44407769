//go:build integration

package systemtest

import (
	"context"
	"fmt"
	"io"
	"log"
	"math/rand/v2"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"google.golang.org/protobuf/proto"

	"godwit"
	"godwit/client"
	"godwit/internal/apirevision"
	"godwit/internal/seedtest"
	"godwit/node"
	"godwit/node/background"
	"godwit/node/background/handover"
	pb "godwit/protos/godwit/v1"
)

// fault is what happens to a call at one of its requests.
type fault string

const (
	canceledBefore fault = "canceled before the request"
	canceledDuring fault = "canceled while the request goes on"
	canceledAfter  fault = "canceled before the response"
	deadline       fault = "deadline"
	lostResponse   fault = "lost response"
	killed         fault = "killed before the response"
)

// tripwire stands between the managers of a world and a relay, and lets a fault happen at one request.
type tripwire struct {
	*world
	// direct is a manager that no fault reaches.
	direct  *godwit.Manager
	program string
	forward http.Handler
	// late has the requests that go on after their call has ended.
	late sync.WaitGroup

	mu sync.Mutex
	// left counts the requests until the fault, and is negative afterwards.
	left   int
	fault  fault
	cancel func()
	// dead reports that the program counts as killed, so that none of its requests arrive.
	dead bool
}

func newTripwire(w *world) *tripwire {
	direct, socket := w.openWithSocket()
	tw := &tripwire{world: w, direct: direct, left: -1}
	tw.forward = &httputil.ReverseProxy{
		Rewrite: func(r *httputil.ProxyRequest) {
			r.Out.URL.Scheme = "http"
			r.Out.URL.Host = "localhost"
		},
		Transport: &http.Transport{DialContext: func(context.Context, string, string) (net.Conn, error) {
			return net.Dial("unix", socket())
		}},
		ErrorLog: log.New(io.Discard, "", 0),
	}
	server := &http.Server{Handler: tw}
	go server.Serve(must(net.Listen("unix", w.dir+"/wire")))
	w.Cleanup(func() { server.Close() })
	greeting := fmt.Sprintf(`{"revision": %d, "socket": "%s/wire"}`, apirevision.Current, w.dir)
	tw.program = w.script("wired", `read -r line; echo '`+greeting+`'; cat >/dev/null`)
	return tw
}

func (tw *tripwire) ServeHTTP(rw http.ResponseWriter, r *http.Request) {
	tw.mu.Lock()
	tw.left--
	trips := tw.left == 0
	dead := tw.dead
	f := tw.fault
	cancel := tw.cancel
	tw.dead = dead || (trips && f == killed)
	if trips {
		tw.late.Add(1)
		defer tw.late.Done()
	}
	tw.mu.Unlock()
	switch {
	case dead:
		http.Error(rw, "", http.StatusBadRequest)
		return
	case !trips:
		tw.forward.ServeHTTP(rw, r)
		return
	}
	late := r.Clone(tw.ctx)
	late.Body = io.NopCloser(strings.NewReader(string(must(io.ReadAll(r.Body)))))
	if f == deadline {
		late.Header.Set("Connect-Timeout-Ms", "0")
	}
	if f == canceledDuring {
		cancel()
	}
	if f != canceledBefore {
		tw.forward.ServeHTTP(httptest.NewRecorder(), late)
	}
	if f != lostResponse {
		cancel()
	}
	panic(http.ErrAbortHandler)
}

func (tw *tripwire) open() *godwit.Manager {
	return must(godwit.Open(tw.ctx, tw.dir+"/state", &godwit.Options{Program: tw.program}))
}

// interrupt makes a call with a fault at its nth request, and reports whether the call has had so many.
func (tw *tripwire) interrupt(n int, f fault, call func(context.Context) error) (reached bool, _ error) {
	ctx, cancel := context.WithCancel(tw.ctx)
	defer cancel()
	tw.mu.Lock()
	tw.left = n
	tw.fault = f
	tw.cancel = cancel
	tw.mu.Unlock()
	err := call(ctx)
	tw.mu.Lock()
	defer tw.mu.Unlock()
	reached = tw.left <= 0
	tw.left = -1
	tw.dead = false
	return reached, err
}

// transfers returns the transfers whose files are in a folder.
func (w *world) transfers(m *godwit.Manager, folder string) (found []*pb.Transfer) {
	for t, err := range m.Client().List(w.ctx, &pb.ListTransfersRequest{Search: folder + "/"}) {
		found = append(found, must(t, err))
	}
	return found
}

func proceeds(t *pb.Transfer) bool {
	return t.GetStatus() != pb.Transfer_IDLE && !client.Terminal(t.GetStatus())
}

// trial is one call that is interrupted and repeated. Its files are in a folder of its own.
type trial struct {
	*tripwire
	name, folder string
	// id is the name, or "" for a call without an ID.
	id     string
	random *rand.Rand
	// call makes the call under test, and verify checks the result of its repetition.
	call   func(context.Context, *godwit.Manager) error
	verify func()
}

// upload returns the request for a POST, and a function that counts its arrivals.
func (tr *trial) upload() (godwit.Request, func() int32) {
	var count atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if body, _ := io.ReadAll(r.Body); r.Method == http.MethodPost && string(body) == content {
			count.Add(1)
		}
	}))
	tr.Cleanup(server.Close)
	check(tr.T, os.WriteFile(tr.folder+"/up", []byte(content), 0o600))
	return godwit.Request{Upload: true, Method: http.MethodPost, URL: server.URL, Path: tr.folder + "/up"}, count.Load
}

// wantCompleted waits for the transfers of the trial, and checks their number and their files.
func (tr *trial) wantCompleted(n int) (group string) {
	tr.Helper()
	all := tr.transfers(tr.direct, tr.folder)
	if len(all) != n {
		tr.Fatalf("%s: got %d transfers, want %d", tr.name, len(all), n)
	}
	for _, state := range all {
		t, err := must(tr.direct.Get(tr.ctx, state.GetId())).Wait(tr.ctx)
		if err != nil || readFile(t.Path) != content {
			tr.Fatalf("%s: %s has %q and the error %v", tr.name, t.Path, readFile(t.Path), err)
		}
		group = t.Group
	}
	return group
}

func (tr *trial) wantOnce(count func() int32) {
	if got := count(); got != 1 {
		tr.Errorf("%s: the upload has arrived %d times", tr.name, got)
	}
}

func (tr *trial) start(r godwit.Request) {
	r.ID = tr.id
	tr.call = func(ctx context.Context, m *godwit.Manager) error {
		_, err := m.Start(ctx, r)
		return err
	}
}

// TestInterruptedCallIsRepeated lets each fault happen at each request of each call. The seed chooses the options, and
// whether the work of the interrupted call ends before the repetition.
func TestInterruptedCallIsRepeated(t *testing.T) {
	t.Parallel()
	// Each function prepares a trial. It appends the runs of commands that are due to runs.
	for name, prepare := range map[string]func(tr *trial, runs *[]string){
		"download": func(tr *trial, _ *[]string) {
			tr.start(godwit.Request{URL: tr.url + "/file", Path: tr.folder + "/a", Overwrite: tr.random.IntN(2) == 0})
			tr.verify = func() { tr.wantCompleted(1) }
		},
		"upload": func(tr *trial, _ *[]string) {
			r, count := tr.upload()
			tr.start(r)
			tr.verify = func() {
				tr.wantCompleted(1)
				tr.wantOnce(count)
			}
		},
		"group": func(tr *trial, runs *[]string) {
			upload, count := tr.upload()
			rs := []godwit.Request{upload, {URL: tr.url + "/file", Path: tr.folder + "/a"}, {URL: tr.url + "/file", Path: tr.folder + "/b"}}
			for i := range rs[1:] {
				rs[i+1].Overwrite = tr.random.IntN(2) == 0
				if tr.random.IntN(2) == 0 {
					rs[i+1].ID = fmt.Sprint(tr.name, "-member-", i)
				}
			}
			rs[1].Queue = tr.name
			tr.call = func(ctx context.Context, m *godwit.Manager) error {
				_, err := m.StartGroup(ctx, godwit.Group{ID: tr.id, Run: "finish"}, rs...)
				return err
			}
			tr.verify = func() {
				*runs = append(*runs, tr.wantCompleted(3)+" COMPLETED")
				tr.wantOnce(count)
			}
		},
		"retry": func(tr *trial, runs *[]string) {
			// A retry that fails again would allow a second one.
			failures := int32(1 + tr.random.IntN(2))
			var round atomic.Int32
			server := httptest.NewServer(http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
				if round.Load() < failures {
					http.NotFound(rw, r)
				} else {
					io.WriteString(rw, content)
				}
			}))
			tr.Cleanup(server.Close)
			r := godwit.Request{URL: server.URL, Path: tr.folder + "/a"}
			id := must(tr.direct.StartGroup(tr.ctx, godwit.Group{ID: tr.id, Run: "finish"}, r))[0].Group
			tr.await("the first run", func() bool { return strings.Contains(readFile(tr.dir+"/runs"), id+" ") })
			round.Store(1)
			tr.call = func(ctx context.Context, m *godwit.Manager) error { return m.RetryGroup(ctx, id) }
			tr.verify = func() {
				if failures == 2 {
					*runs = append(*runs, id+" FAILED", id+"-r1 FAILED")
					return
				}
				tr.wantCompleted(1)
				*runs = append(*runs, id+" FAILED", id+"-r1 COMPLETED")
			}
		},
	} {
		for i, f := range []fault{canceledBefore, canceledDuring, canceledAfter, deadline, lostResponse, killed} {
			t.Run(name+"/"+string(f), func(t *testing.T) {
				tw := newTripwire(newWorld(t))
				random := rand.New(rand.NewPCG(seedtest.Seed(), uint64(i)))
				var want []string
				for _, withID := range []bool{false, true} {
					for n, reached := 1, true; reached; n++ {
						tr := &trial{tripwire: tw, name: fmt.Sprintf("request%d-id-%t", n, withID), random: random}
						tr.folder = tw.dir + "/" + tr.name
						check(t, os.Mkdir(tr.folder, 0o700))
						if withID {
							tr.id = tr.name
						}
						prepare(tr, &want)
						reached = tr.run(n, f)
					}
				}
				tw.direct.Close()
				tw.awaitQuiet()
				runs, _ := tw.ends()
				got := slices.DeleteFunc(strings.Split(runs, "\n"), func(line string) bool { return line == "" })
				slices.Sort(got)
				slices.Sort(want)
				if !slices.Equal(got, want) {
					t.Errorf("got the runs %q, want %q", got, want)
				}
				if left, _ := os.ReadDir(tw.dir + "/state/background/calls"); len(left) > 0 {
					t.Errorf("the journal still has %v", left)
				}
			})
		}
	}
}

// run interrupts the call at its nth request and repeats it. It reports whether the call has had so many requests.
func (tr *trial) run(n int, f fault) bool {
	m := tr.open()
	defer func() { m.Close() }()
	reached, err := tr.interrupt(n, f, func(ctx context.Context) error { return tr.call(ctx, m) })
	if f == killed {
		m.Close()
		m = tr.open()
	}
	if tr.random.IntN(2) == 0 {
		tr.late.Wait()
		tr.await("the end of the work", func() bool { return !slices.ContainsFunc(tr.transfers(tr.direct, tr.folder), proceeds) })
	}
	if err != nil {
		if again := tr.call(tr.ctx, m); again != nil {
			tr.Fatalf("%s: after %v, the repetition fails with %v", tr.name, err, again)
		}
	}
	tr.late.Wait()
	tr.verify()
	return reached
}

func TestInterruptedStartLeavesATicket(t *testing.T) {
	tw := newTripwire(newWorld(t))
	m := tw.open()
	defer m.Close()
	for i, f := range []fault{canceledDuring, canceledAfter, deadline, killed} {
		r := tw.get("/held", fmt.Sprint(i))
		r.ID = fmt.Sprint("held", i)
		const create = 2 // the first request looks for an acknowledged transfer
		tw.interrupt(create, f, func(ctx context.Context) error {
			_, err := m.Start(ctx, r)
			return err
		})
		tw.late.Wait()
		if (background.Folder{DataDir: tw.dir + "/state"}).ByTransfer()[r.ID] == nil {
			t.Errorf("%s: the transfer has no ticket", f)
		}
	}
}

// TestCloseOfAnEngineLeavesATicket ends a context after the node has done the call. No relay shields an engine from that.
func TestCloseOfAnEngineLeavesATicket(t *testing.T) {
	w := newWorld(t)
	n := must(handover.Join(w.ctx, "godwit", node.EmbedConfig{DataDir: w.dir + "/state"}, nil))
	plain := godwit.New(must(client.New(client.Config{Servers: []string{node.AttachedURL}, HTTPClient: n})))
	ctx, cancel := context.WithCancel(w.ctx)
	defer cancel()
	var id string
	n.Intercept(ctx, &pb.CreateTransferRequest{}, func() (proto.Message, error) {
		id = must(plain.Start(ctx, w.get("/held", "film"))).ID
		cancel()
		return nil, ctx.Err()
	})
	check(t, n.Close())
	if (background.Folder{DataDir: w.dir + "/state"}).ByTransfer()[id] == nil {
		t.Error("the transfer has no ticket")
	}
}

func TestDeliberateCallsStayApart(t *testing.T) {
	tw := newTripwire(newWorld(t))
	tr := &trial{tripwire: tw, folder: tw.dir + "/files"}
	check(t, os.Mkdir(tr.folder, 0o700))
	r, count := tr.upload()
	m := tw.open()
	defer m.Close()
	// The first of these uploads is interrupted and repeated. A manager without a folder remembers that too.
	for _, m := range []*godwit.Manager{m, godwit.New(m.Client())} {
		if _, err := tw.interrupt(2, canceledAfter, func(ctx context.Context) error {
			_, err := m.Start(ctx, r)
			return err
		}); err == nil {
			t.Fatal("the call was not interrupted")
		}
		must(m.Start(tw.ctx, r))
		must(m.Start(tw.ctx, r))
		must(m.StartGroup(tw.ctx, godwit.Group{}, r))
		must(m.StartGroup(tw.ctx, godwit.Group{}, r))
	}
	var calls sync.WaitGroup
	for _, m := range []*godwit.Manager{m, m, tw.direct, tw.direct} {
		calls.Go(func() { must(m.Start(tw.ctx, r)) })
	}
	calls.Wait()
	tr.wantCompleted(12)
	if got := count(); got != 12 {
		t.Errorf("12 uploads have arrived %d times", got)
	}
}

func TestCallWithoutIDFindsUnfinishedDownloads(t *testing.T) {
	w := newWorld(t)
	m := w.open()
	later := godwit.New(m.Client())
	r := w.get("/held", "film")
	first := must(m.Start(w.ctx, r))
	if got := must(later.Start(w.ctx, r)); got.ID != first.ID {
		t.Errorf("an equal request finds %s, want %s", got.ID, first.ID)
	}
	w.awaitRequest()
	if _, err := later.Start(w.ctx, w.get("/held?other", "film")); client.CodeOf(err) != "dest.busy" {
		t.Errorf("another URL got %v", err)
	}
	rs := []godwit.Request{w.get("/file", "a"), w.get("/held", "b")}
	members := must(m.StartGroup(w.ctx, godwit.Group{Run: "finish"}, rs...))
	must(members[0].Wait(w.ctx))
	if got := must(later.StartGroup(w.ctx, godwit.Group{Run: "finish"}, rs...)); got[1].ID != members[1].ID {
		t.Errorf("an equal group finds %s, want %s", got[1].ID, members[1].ID)
	}
	w.release()
	must(first.Wait(w.ctx))
	if _, err := m.Start(w.ctx, r); client.CodeOf(err) != "dest.exists" {
		t.Errorf("after the end, an equal request got %v", err)
	}
	r.Overwrite = true
	second := must(w.run(m, r))
	if third := must(w.run(m, r)); third.ID == second.ID {
		t.Error("after the end, a request with Overwrite is no new work")
	}
	m.Close()
	w.wantEnds(members[0].Group+" COMPLETED\n", "")
}
