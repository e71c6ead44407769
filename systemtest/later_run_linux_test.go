//go:build integration

package systemtest

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"godwit"
	"godwit/client"
)

// powerCut closes a manager, and kills the background processes.
func (w *world) powerCut(m *godwit.Manager) {
	m.Close()
	w.signal(syscall.SIGKILL, "")
}

func (w *world) tickets() []string { return must(filepath.Glob(w.dir + "/state/background/tickets/*")) }

// resumeAtLogin runs the command of a login unit, which exits when all work has ended.
func (w *world) resumeAtLogin() {
	w.Helper()
	if output, err := exec.CommandContext(w.ctx, "godwit", "background", "--data-dir", w.dir+"/state").CombinedOutput(); err != nil {
		w.Fatalf("%v\n%s", err, output)
	}
}

func TestWorkResumesWithoutItsApplication(t *testing.T) {
	w := newWorld(t)
	m := w.open()
	must(m.Start(w.ctx, w.get("/held", "film")))
	w.startAlbum(m, "finish", "/held")
	w.awaitRequest()
	w.powerCut(m)
	w.release()
	w.resumeAtLogin()
	w.wantEnds("album COMPLETED\n", "2 ready\n")
	if got := readFile(w.dir+"/film") + readFile(w.dir+"/b"); got != content+content {
		t.Errorf("the files have %q", got)
	}
}

func TestOpenAdoptsWorkWithoutTicket(t *testing.T) {
	w := newWorld(t)
	m := w.open()
	film := must(m.Start(w.ctx, w.get("/held", "film")))
	paused := must(m.Start(w.ctx, w.get("/held", "paused")))
	check(t, paused.Pause(w.ctx))
	w.powerCut(m)
	for _, ticket := range w.tickets() {
		check(t, os.Remove(ticket))
	}
	w.release()
	m = w.open()
	must(must(m.Get(w.ctx, film.ID)).Wait(w.ctx))
	if got := must(m.Get(w.ctx, paused.ID)).Status; got != godwit.Paused {
		t.Errorf("the paused transfer is %s", got)
	}
}

func TestQueueKeepsItsOrderAfterAReboot(t *testing.T) {
	for _, opens := range []bool{false, true} {
		t.Run(fmt.Sprint("opens=", opens), func(t *testing.T) {
			w := newWorld(t)
			var mu sync.Mutex
			var got []string
			back := make(chan struct{})
			server := httptest.NewServer(http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
				select {
				case <-back:
				default:
					<-r.Context().Done()
					return
				}
				mu.Lock()
				defer mu.Unlock()
				got = append(got, r.URL.RawQuery)
				fmt.Fprint(rw, content)
			}))
			t.Cleanup(server.Close)
			t.Cleanup(func() { w.signal(syscall.SIGKILL, "") })
			m := w.open()
			var want []string
			add := func() *godwit.Transfer {
				name := fmt.Sprint(len(want))
				want = append(want, name)
				return must(m.Start(w.ctx, godwit.Request{URL: server.URL + "?" + name, Path: w.dir + "/" + name, Queue: "playlist"}))
			}
			var tracks []*godwit.Transfer
			for range 30 {
				tracks = append(tracks, add())
			}
			check(t, tracks[10].MakeCurrent(w.ctx))
			want = append(want[10:], want[:10]...)
			w.await("the turn of the current track", func() bool { return must(m.Get(w.ctx, tracks[10].ID)).Status == godwit.Running })
			w.powerCut(m)
			server.CloseClientConnections()
			close(back)
			if opens {
				m = w.open()
				add()
				m.Close()
				w.awaitQuiet()
			} else {
				w.resumeAtLogin()
			}
			mu.Lock()
			defer mu.Unlock()
			if !slices.Equal(slices.Compact(got), want) {
				t.Errorf("got the order %v, want %v", got, want)
			}
		})
	}
}

// TestKeeperRetriesAGroup leaves a ticket as a relay does that dies during RetryGroup.
func TestKeeperRetriesAGroup(t *testing.T) {
	w := newWorld(t)
	m := w.open()
	w.startAlbum(m, "finish", "/flaky")
	w.awaitRuns(1)
	m.Close()
	w.awaitQuiet()
	w.release()
	machine := strings.TrimSpace(readFile("/etc/machine-id"))
	ticket := `{"transfers": ["album.1", "album.2"], "then": "echo $GODWIT_STATUS >>runs", "dir": "` + w.dir + `",
		"group": {"id": "album-r1", "retries": "album", "success": "` + w.dir + ` {total} again"},
		"environment": {"machine": "` + machine + `", "umask": 18, "variables": {"PATH": "` + bin + `"}}}`
	check(t, os.WriteFile(w.dir+"/state/background/tickets/a-b.gone", []byte(ticket), 0o600))
	w.resumeAtLogin()
	w.wantEnds("album FAILED\nCOMPLETED\n", "album lacks 1+0\n1 again\n")
}

func TestCommandAfterAnUpgrade(t *testing.T) {
	for name, tc := range map[string]struct {
		// removes is whether the old program is gone, and late whether the new one is opened only after the group's end.
		removes, late bool
		// exit is the exit code of the old program.
		exit int
		want string
	}{
		"moved":                {removes: true, want: "v2\n"},
		"moved, and not found": {removes: true, late: true, want: "v2\n"},
		"still there":          {want: "v1\n"},
		"has failed":           {late: true, exit: 1, want: "v1\n"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			open := func(version string, exit int) *godwit.Manager {
				program := w.script(version, fmt.Sprintf("echo %s >>%s/runs; exit %d", version, w.dir, exit))
				return must(godwit.Open(w.ctx, w.dir+"/state", &godwit.Options{Commands: map[string][]string{"finish": {program}}}))
			}
			m := open("v1", tc.exit)
			member := w.startAlbum(m, "finish", "/held")[1]
			if tc.removes {
				check(t, os.Remove(w.dir+"/v1"))
			}
			if tc.late {
				w.release()
				w.await("the attention", func() bool { return client.CodeOf(must(m.Get(w.ctx, member.ID)).Attention) == "exec.failed" })
				for listed, err := range m.Transfers(w.ctx) {
					if must(listed, err).Attention == nil || must(listed.Wait(w.ctx)).Attention == nil {
						t.Errorf("Transfers or Wait shows no attention for %s", listed.ID)
					}
				}
				os.Remove(w.dir + "/v1")
			}
			m.Close()
			open("v2", 0).Close()
			w.release()
			w.wantEnds(tc.want, "2 ready\n")
			m = open("v2", 0)
			if got := must(m.Get(w.ctx, member.ID)).Attention; (got != nil) != (tc.exit != 0) {
				t.Errorf("at the end, the attention is %v", got)
			}
			m.Close()
			w.wantEnds(tc.want, "2 ready\n")
		})
	}
}

func TestCommandKeepsItsArgumentsUnlessOneIsGone(t *testing.T) {
	for name, tc := range map[string]struct {
		existed bool
		want    string
	}{
		"a script that has moved":       {existed: true, want: "second\n"},
		"a destination that is to come": {want: "first\n"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			open := func(file string) *godwit.Manager {
				command := []string{"sh", "-c", `echo "${1##*/}" >>"$0/runs"`, w.dir, w.dir + "/" + file}
				return must(godwit.Open(w.ctx, w.dir+"/state", &godwit.Options{Commands: map[string][]string{"finish": command}}))
			}
			file := w.dir + "/other"
			if tc.existed {
				file = w.dir + "/first"
			}
			check(t, os.WriteFile(file, nil, 0o600))
			m := open("first")
			w.startAlbum(m, "finish", "/held")
			m.Close()
			check(t, os.Rename(file, w.dir+"/second"))
			open("second").Close()
			w.release()
			w.wantEnds(tc.want, "2 ready\n")
		})
	}
}

func TestCommandRunsInTheFolderOfItsProgram(t *testing.T) {
	for _, removed := range []bool{false, true} {
		t.Run(fmt.Sprint("removed=", removed), func(t *testing.T) {
			w := newWorld(t)
			want := w.dir + "/home"
			check(t, os.Mkdir(want, 0o700))
			m := must(godwit.Open(w.ctx, w.dir+"/state", &godwit.Options{
				Program:  w.script("elsewhere", "cd "+want+`; exec godwit "$@"`),
				Commands: map[string][]string{"finish": {"sh", "-c", `pwd >>"$0/runs"`, w.dir}},
			}))
			w.startAlbum(m, "finish", "/held")
			m.Close()
			if removed {
				check(t, os.Remove(want))
				want = "/"
			}
			w.release()
			w.wantEnds(want+"\n", "2 ready\n")
		})
	}
}

func TestGroupWithoutRequests(t *testing.T) {
	w := newWorld(t)
	m := w.open()
	for _, g := range []godwit.Group{{Run: "finish"}, w.group("finish"), w.group("finish")} {
		if members, err := m.StartGroup(w.ctx, g); len(members) > 0 || err != nil {
			t.Errorf("got the members %v and the error %v", members, err)
		}
	}
	w.startAlbum(m, "finish", "/file")
	m.Close()
	w.wantEnds("album COMPLETED\n", "2 ready\n")
}

func TestAcknowledgedMemberIsComparedLikeAnyOther(t *testing.T) {
	w := newWorld(t)
	m := w.open()
	rs := []godwit.Request{w.get("/file?day=1", "a"), w.get("/file", "b")}
	w.acknowledge(must(m.StartGroup(w.ctx, w.group(""), rs...))[0])
	must(m.StartGroup(w.ctx, w.group(""), rs...))
	for name, change := range map[string]func(*godwit.Request){
		"query":    func(r *godwit.Request) { r.URL = w.url + "/file?day=2" },
		"checksum": func(r *godwit.Request) { r.SHA256 = strings.Repeat("ab", 32) },
		"header":   func(r *godwit.Request) { r.Header = http.Header{"Accept-Language": {"fr"}} },
	} {
		other := rs[0]
		change(&other)
		if _, err := m.StartGroup(w.ctx, w.group(""), other, rs[1]); client.CodeOf(err) != "id.conflict" {
			t.Errorf("another %s got %v", name, err)
		}
	}
}
