//go:build (integration || race) && linux

package systemtest

import (
	"encoding/json"
	"io"
	"net/http"
	"os"
	"path"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"golang.org/x/net/webdav"

	"godwit/internal/webhook"
	pb "godwit/protos/godwit/v1"
)

// This file covers unfinished moves: that of a command in the data folder "moves", and the inbox of a service.

// partnerFolder is the folder of a state that has the sources of moves. The server offers it with WebDAV.
const partnerFolder = "partner"

// movedNames are the files of each move. The released version is stopped while it works on the last one.
var movedNames = []string{"a", "folder/b", "stalled"}

var interruptedMove = []string{"mv", "-r", partnerURL("batch"), here + "files/moved", "--data-dir", "moves"}

func partnerURL(folder string) string {
	return "webdav://" + releasedAddr + "/" + partnerFolder + "/" + folder
}

// stopMove sends a signal to a move that has copied some of its files.
func (r *released) stopMove(signal syscall.Signal) *os.ProcessState {
	r.writeFiles(partnerFolder+"/batch", movedNames...)
	cmd := r.command(interruptedMove...)
	if err := cmd.Start(); err != nil {
		r.Fatal(err)
	}
	<-r.server.partner.stalled
	r.awaitFiles(true, "files/moved/a", "files/moved/folder/b")
	_ = cmd.Process.Signal(signal)
	_ = cmd.Wait()
	return cmd.ProcessState
}

func (r *released) finishMove() {
	r.checkStaysPaused(0)
	r.must(interruptedMove...)
	r.checkMoved("files/moved")
	if _, err := os.Stat(r.path(partnerFolder + "/batch")); !os.IsNotExist(err) {
		r.Errorf("the source of the move is left: %v", err)
	}
}

// createInbox returns when an inbox has found its source empty.
func (r *released) createInbox(server string) {
	if err := os.MkdirAll(r.path(partnerFolder+"/inbox"), 0o755); err != nil {
		r.Fatal(err)
	}
	r.writeFile("hook.secret", releasedSecret)
	r.must("remote", "create", "partner", partnerURL("inbox/"), "--server", server)
	r.must("sync", "create", "inbox", "partner:", here+"files/in", "--remove-source", "--every", "1h",
		"--webhook", "http://"+releasedAddr+"/arrivals", "--webhook-secret-file", "hook.secret", "--server", server)
	r.must("sync", "watch", "inbox", "--server", server)
}

// fillInbox returns when the inbox has removed some of its sources, and has renamed another for its removal.
func (r *released) fillInbox(server string) {
	r.writeFiles(partnerFolder+"/inbox", movedNames...)
	r.must("sync", "run", "inbox", "--detach", "--server", server)
	<-r.server.partner.stalled
	r.awaitFiles(false, partnerFolder+"/inbox/a", partnerFolder+"/inbox/folder/b")
}

// finishInbox checks that a service ends the run without a request, and names each file in one event.
func (r *released) finishInbox(server string) {
	var inbox pb.Sync
	r.decode(&inbox, "sync", "watch", "inbox", "--server", server)
	if inbox.GetEvery().AsDuration() != time.Hour || !inbox.GetRemoveSource() {
		r.Errorf("the inbox is %v", &inbox)
	}
	r.checkMoved("files/in")
	r.checkFolder(partnerFolder + "/inbox")
	var named []string
	for len(named) < len(movedNames) {
		select {
		case name := <-r.server.partner.arrivals:
			named = append(named, name)
		case <-time.After(time.Minute):
			r.Fatalf("the events have named only %q", named)
		}
	}
	slices.Sort(named)
	if !slices.Equal(named, movedNames) {
		r.Errorf("the events have named %q", named)
	}
}

func (r *released) checkMoved(folder string) {
	r.Helper()
	r.checkFolder(folder, movedNames...)
	for _, name := range movedNames {
		if got, err := os.ReadFile(r.path(folder + "/" + name)); string(got) != name {
			r.Errorf("%s/%s has %q: %v", folder, name, got, err)
		}
	}
}

// awaitFiles waits until all the files exist, or until none does.
func (r *released) awaitFiles(exist bool, names ...string) {
	poll := time.Tick(10 * time.Millisecond)
	for _, name := range names {
		for _, err := os.Stat(r.path(name)); (err == nil) != exist; _, err = os.Stat(r.path(name)) {
			<-poll
		}
	}
}

// releasedPartner serves the sources of moves, and receives the events of the inbox.
type releasedPartner struct {
	// stalled reports a request that gets no response, and arrivals has the paths that events name.
	stalled  chan struct{}
	arrivals chan string
}

// serveReleasedPartner adds the handlers. With half, the last file of the command's move cannot be read, and that
// of the inbox cannot be deleted.
func serveReleasedPartner(mux *http.ServeMux, root string, half bool) releasedPartner {
	p := releasedPartner{stalled: make(chan struct{}), arrivals: make(chan string, 100)}
	files := &webdav.Handler{Prefix: "/" + partnerFolder, FileSystem: webdav.Dir(root), LockSystem: webdav.NewMemLS()}
	for folder, method := range map[string]string{"batch": http.MethodGet, "inbox": http.MethodDelete} {
		report := sync.OnceFunc(func() { p.stalled <- struct{}{} })
		serve := func(w http.ResponseWriter, r *http.Request) {
			if half && r.Method == method && strings.HasPrefix(path.Base(r.URL.Path), "stalled") {
				report()
				<-r.Context().Done()
				return
			}
			files.ServeHTTP(w, r)
		}
		mux.HandleFunc(files.Prefix+"/"+folder, serve)
		mux.HandleFunc(files.Prefix+"/"+folder+"/", serve)
	}
	mux.Handle(files.Prefix+"/", files)
	mux.HandleFunc("POST /arrivals", p.receive)
	return p
}

func (p releasedPartner) receive(w http.ResponseWriter, r *http.Request) {
	var event struct {
		Data struct{ Files []struct{ Path string } }
	}
	body, err := io.ReadAll(r.Body)
	if err != nil || webhook.Verify(releasedSecret, r.Header, body, time.Now()) != nil || json.Unmarshal(body, &event) != nil {
		w.WriteHeader(http.StatusBadRequest)
		return
	}
	for _, file := range event.Data.Files {
		p.arrivals <- file.Path
	}
}
