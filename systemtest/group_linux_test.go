//go:build integration

package systemtest

import (
	"compress/gzip"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"godwit"
	"godwit/client"
	"godwit/embedded"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/request"
)

func (w *world) awaitRuns(n int) {
	w.Helper()
	w.await("a run of the command", func() bool { return strings.Count(readFile(w.dir+"/runs"), "\n") >= n })
}

func TestGroupOfAnEngineEndsOnce(t *testing.T) {
	w := newWorld(t)
	engine := must(embedded.Open(w.ctx, w.dir+"/state", &embedded.Options{Background: "godwit", Commands: w.commands()}))
	w.startAlbum(godwit.New(engine.Client), "finish", "/held")
	check(t, engine.Close())
	w.release()
	w.wantEnds("album COMPLETED\n", "2 ready\n")
}

func TestBackgroundLogTellsOfAGroup(t *testing.T) {
	w := newWorld(t)
	m := must(godwit.Open(w.ctx, w.dir+"/state", &godwit.Options{Commands: map[string][]string{"fail": {"false"}}}))
	r := w.get("/file", "a")
	r.Edit = func(t *pb.Transfer) {
		t.Notifications = []*pb.Notification{{Channel: "log", Success: "it has arrived"}}
	}
	must(m.StartGroup(w.ctx, godwit.Group{ID: "album", Run: "fail"}, r))
	m.Close()
	w.awaitQuiet()
	log := readFile(w.dir + "/state/background/log")
	for _, want := range []string{"it has arrived", "command for group album exited with code 1"} {
		if !strings.Contains(log, want) {
			t.Errorf("the log lacks %q", want)
		}
	}
	if lines := strings.Count(log, "\n"); lines != 2 {
		t.Errorf("the log has %d lines", lines)
	}
}

// TestCancelEndsAPausedGroup also covers a group with a notification alone.
func TestCancelEndsAPausedGroup(t *testing.T) {
	w := newWorld(t)
	m := w.open()
	members := w.startAlbum(m, "", "/held")
	w.pause(members[1])
	m.Close()
	w.awaitQuiet() // a background worker that has just parked the ticket would look at it once more
	m = w.open()
	check(t, must(m.Get(w.ctx, members[1].ID)).Cancel(w.ctx))
	w.await("the notification", func() bool {
		_, shown := w.ends()
		return shown != ""
	})
	m.Close()
	w.wantEnds("", "album lacks 0+1\n")
}

func TestCanceledGroupRunsNothing(t *testing.T) {
	w := newWorld(t)
	m := w.open()
	w.startAlbum(m, "finish", "/held")
	check(t, m.CancelGroup(w.ctx, "album"))
	check(t, m.CancelGroup(w.ctx, "album"))
	check(t, m.Client().DeleteCompletionGroup(w.ctx, "album"))
	wantKind(t, "removed group", m.CancelGroup(w.ctx, "album"), godwit.ErrUnknown)
	m.Close()
	w.release()
	w.wantEnds("", "")
	if _, err := os.Stat(w.dir + "/b"); err != nil {
		t.Errorf("the member did not continue: %v", err)
	}
}

func TestMemberIsPausedRightAfterStartGroup(t *testing.T) {
	w := newWorld(t)
	m := w.open()
	defer m.Close()
	var requests []godwit.Request
	for i := range 99 {
		requests = append(requests, w.get("/held", strconv.Itoa(i)))
	}
	last := must(m.StartGroup(w.ctx, w.group(""), requests...))[98]
	check(t, last.Pause(w.ctx))
	if got := must(m.Get(w.ctx, last.ID)).Status; got != godwit.Paused {
		t.Errorf("the member is %v", got)
	}
	w.release()
}

// TestStartedProgramDoesNotStartItself kills the background worker while the command runs, and then acts as that command.
func TestStartedProgramDoesNotStartItself(t *testing.T) {
	w := newWorld(t)
	first := w.open()
	w.startAlbum(first, "stay", "/file")
	first.Close()
	w.awaitRuns(1)
	if _, shown := w.ends(); shown == "" {
		t.Error("the notification waits for the command")
	}
	w.signal(syscall.SIGKILL, "")
	m := w.open()
	w.startAlbum(m, "stay", "/file")
	check(t, os.WriteFile(w.dir+"/go", nil, 0o600))

	// The record of the group expires, but not those of its members.
	w.await("the removal of the ticket", func() bool { return len(must(os.ReadDir(w.dir+"/state/background/tickets"))) == 0 })
	check(t, m.Client().DeleteCompletionGroup(w.ctx, "album"))
	w.startAlbum(m, "stay", "/file")
	m.Close()
	w.wantEnds("album COMPLETED\n", "2 ready\n")
}

func TestGroupEndsOnceMoreAfterItsMemberWasRetried(t *testing.T) {
	w := newWorld(t)
	m := w.open()
	flaky := w.startAlbum(m, "finish", "/flaky")[1]
	w.awaitRuns(1)
	w.release()
	must(m.Client().Retry(w.ctx, flaky.ID))
	for _, err := range m.Client().Watch(w.ctx, flaky.ID) {
		check(t, err)
	}
	check(t, m.RetryGroup(w.ctx, "album"))
	w.awaitRuns(2)
	m.Close()
	w.wantEnds("album FAILED\nalbum-r1 COMPLETED\n", "album lacks 1+0\n1 ready\n")
}

func TestRetriedGroupEndsOnceMore(t *testing.T) {
	w := newWorld(t)
	m := w.open()
	w.startAlbum(m, "finish", "/flaky")
	w.awaitRuns(1)
	check(t, m.RetryGroup(w.ctx, "album"))
	w.awaitRuns(2)
	w.release()
	check(t, m.RetryGroup(w.ctx, "album"))
	w.awaitRuns(3)
	if err := m.RetryGroup(w.ctx, "album"); client.CodeOf(err) != "state.conflict" {
		t.Errorf("a retry without a failed member got %v", err)
	}
	if got := w.startAlbum(m, "finish", "/flaky")[1]; got.Status != godwit.Completed || got.Group != "album-r2" {
		t.Errorf("a repeated StartGroup finds %+v", got)
	}
	w.acknowledge(w.startAlbum(m, "finish", "/flaky")...)
	w.startAlbum(m, "finish", "/flaky")
	m.Close()
	w.wantEnds("album FAILED\nalbum-r1 FAILED\nalbum-r2 COMPLETED\nalbum COMPLETED\n", "album lacks 1+0\nalbum-r1 lacks 1+0\n1 ready\n2 ready\n")
}

// acknowledge waits for transfers, acknowledges them, and takes their files.
func (w *world) acknowledge(transfers ...*godwit.Transfer) {
	w.Helper()
	for _, t := range transfers {
		check(w.T, must(t.Wait(w.ctx)).Acknowledge(w.ctx))
		check(w.T, os.Remove(t.Path))
	}
}

func TestAcknowledgedGroupRunsAgain(t *testing.T) {
	w := newWorld(t)
	m := w.open()
	earlier := w.get("/file", "a")
	earlier.ID = "album.1"
	w.acknowledge(must(m.Start(w.ctx, earlier)))
	members := w.startAlbum(m, "finish", "/file")
	for _, member := range members {
		if member.Status != godwit.Queued || member.Attention != nil {
			t.Errorf("StartGroup returns %+v", member)
		}
	}
	w.acknowledge(members[0])
	if got := w.startAlbum(m, "finish", "/file")[0]; got.Status != godwit.Completed {
		t.Errorf("while a member is not acknowledged, StartGroup finds %+v", got)
	}
	w.acknowledge(members[1])
	w.acknowledge(must(m.StartGroup(w.ctx, w.group("finish"), w.get("/other", "c")))...)
	w.startAlbum(m, "finish", "/file")
	m.Close()
	w.wantEnds(strings.Repeat("album COMPLETED\n", 3), "2 ready\n1 ready\n2 ready\n")
}

func TestStartedProgramFindsItsAcknowledgedGroup(t *testing.T) {
	const id = "own"                        // no other test has such a group, so the variable may stay set while they run
	check(t, os.Setenv("GODWIT_GROUP", id)) //nolint:usetesting // t.Setenv does not allow a parallel test
	t.Cleanup(func() { os.Unsetenv("GODWIT_GROUP") })
	w := newWorld(t)
	m := w.open()
	group := godwit.Group{ID: id, Run: "finish"}
	w.acknowledge(must(m.StartGroup(w.ctx, group, w.get("/file", "a")))...)
	w.awaitRuns(1)
	must(m.StartGroup(w.ctx, group, w.get("/file", "a")))
	if _, err := m.StartGroup(w.ctx, group, w.get("/other", "a")); client.CodeOf(err) != "id.conflict" {
		t.Errorf("another request got %v", err)
	}
	m.Close()
	w.wantEnds("own COMPLETED\n", "")
}

func TestGroupKeepsTheOrderOfAQueue(t *testing.T) {
	w := newWorld(t)
	m := w.open()
	var requests []godwit.Request
	var want []string
	for id := range strings.FieldsSeq("h g f e d c b a") {
		requests = append(requests, godwit.Request{ID: id, URL: w.url + "/held?" + id, Path: w.dir + "/" + id, Queue: "playlist"})
		want = append(want, id)
	}
	must(m.StartGroup(w.ctx, godwit.Group{}, requests...))
	w.awaitRequest()
	if got := must(m.Client().Group(w.ctx, "playlist")).GetMembers().GetOrder(); !slices.Equal(got, want) {
		t.Errorf("the queue has the order %v", got)
	}
	w.await("the start of the first transfer", func() bool { return must(m.Get(w.ctx, "h")).Status == godwit.Running })
}

// TestKeeperEnablesAGroup leaves a ticket as a relay does that dies before it has enabled the group.
func TestKeeperEnablesAGroup(t *testing.T) {
	w := newWorld(t)
	m := w.open()
	keep := map[string]string{request.KeepLabel: "true"}
	must(m.Client().CreateCompletionGroup(w.ctx, &pb.CompletionGroup{
		Id:            "album",
		Exec:          "finish",
		Labels:        keep,
		Notifications: []*pb.Notification{{Channel: "desktop", Success: w.dir + " ready", Failure: w.dir + " failed"}},
	}))
	member := &pb.Transfer{
		Source:          &pb.Endpoint{Url: w.url + "/file"},
		Destination:     &pb.Endpoint{Url: "file://" + w.dir + "/a"},
		Labels:          keep,
		CompletionGroup: "album",
	}
	id := must(m.Client().Create(w.ctx, member, false)).GetId()
	m.Close()
	machine := strings.TrimSpace(readFile("/etc/machine-id"))
	ticket := `{"transfers": ["` + id + `"], "then": "echo ran >runs", "dir": "` + w.dir + `", "group": {"id": "album"},
		"environment": {"machine": "` + machine + `", "umask": 18}}`
	check(t, os.WriteFile(w.dir+"/state/background/tickets/a-b.gone", []byte(ticket), 0o600))
	w.open().Close()
	w.wantEnds("ran\n", "")
}

func TestRefusedGroupStartsNothing(t *testing.T) {
	w := newWorld(t)
	m := w.open()
	good := w.get("/file", "a")
	for code, start := range map[string]func() ([]*godwit.Transfer, error){
		"exec.unknown": func() ([]*godwit.Transfer, error) { return m.StartGroup(w.ctx, godwit.Group{Run: "nothing"}, good) },
		"template.invalid": func() ([]*godwit.Transfer, error) {
			return m.StartGroup(w.ctx, godwit.Group{Success: "{nothing}"}, good)
		},
		"label.invalid": func() ([]*godwit.Transfer, error) {
			return m.StartGroup(w.ctx, godwit.Group{Success: strings.Repeat("a", 257)}, good)
		},
		"url.scheme": func() ([]*godwit.Transfer, error) {
			return m.StartGroup(w.ctx, w.group("finish"), good, godwit.Request{URL: "nothing://a/b", Path: w.dir + "/b"})
		},
	} {
		if _, err := start(); client.CodeOf(err) != code {
			t.Errorf("got %v, want the code %s", err, code)
		}
	}
	w.startAlbum(m, "finish", "/file")
	for code, requests := range map[string][]godwit.Request{
		"id.conflict":        {w.get("/other", "a")},
		"completion.enabled": {good, w.get("/file", "b"), w.get("/file", "c")},
	} {
		if _, err := m.StartGroup(w.ctx, w.group("finish"), requests...); client.CodeOf(err) != code {
			t.Errorf("other members of the same group: got %v, want the code %s", err, code)
		}
	}
	quorum := &pb.CompletionGroup{Exec: "finish", Policy: pb.CompletionGroup_QUORUM, Quorum: 1}
	if _, err := m.Client().CreateCompletionGroup(w.ctx, quorum); client.CodeOf(err) != "field.unsupported" {
		t.Errorf("a group with a quorum got %v", err)
	}
	if got := w.unacknowledged(m); got != "album.1 album.2" {
		t.Errorf("Transfers yields %q", got)
	}
	m.Close()
	w.wantEnds("album COMPLETED\n", "2 ready\n")
}

func TestWarningOfAMemberConcernsOnlyThatMember(t *testing.T) {
	w := newWorld(t)
	packed := httptest.NewServer(http.HandlerFunc(func(rw http.ResponseWriter, _ *http.Request) {
		rw.Header().Set("Content-Encoding", "gzip")
		gzip.NewWriter(rw).Close()
	}))
	defer packed.Close()
	m := must(godwit.Open(w.ctx, w.dir+"/state", nil))
	defer m.Close()
	unclear := w.get("/file", "pub") // neither name says whether the file should stay compressed
	unclear.URL = packed.URL + "/packed"
	members := must(m.StartGroup(w.ctx, godwit.Group{ID: "g"}, unclear, w.get("/file", "b")))
	if got := must(m.Client().WaitCompletionGroup(w.ctx, "g", nil)).GetAttention(); got.GetCode() != "source.encoded" {
		t.Errorf("the group has the attention %v", got)
	}
	for i, want := range []string{"source.encoded", ""} {
		if got := must(members[i].Wait(w.ctx)).Attention; client.CodeOf(got) != want {
			t.Errorf("member %d has the attention %v, want %q", i, got, want)
		}
	}
}
