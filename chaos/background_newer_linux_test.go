//go:build integration

package chaos

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync/atomic"
	"testing"

	"golang.org/x/net/webdav"

	library "godwit"
	"godwit/chaos/nodes"
	"godwit/internal/speedtest"
	pb "godwit/protos/godwit/v1"
)

// These tests change files while background work waits. A disk dates each write exactly, so they need no pauses.

// waits hands over a command whose server is behind a portal, and returns when the work needs attention for that.
func (l *laptop) waits(command string) {
	l.t.Helper()
	l.run(command + ` --detach --then 'echo $GODWIT_STATUS $GODWIT_ATTENTION >ended' >name`)
	l.until("the work waits", func() bool { return strings.Contains(l.run("godwit status"), "Needs attention") })
}

// reboots ends the background work as a loss of power does, and lets it run to its end after the next login.
func (l *laptop) reboots(meanwhile func()) {
	l.t.Helper()
	l.crash()
	meanwhile()
	l.run("godwit background")
}

func TestWaitingWorkKeepsALaterEdit(t *testing.T) {
	for command, ended := range map[string]string{
		"godwit get $SITE/a mirror/a --if-exists overwrite": "FAILED dest.changed\n",
		"godwit sync $SITE/ mirror/":                        "INCOMPLETE sync.incomplete\n",
	} {
		t.Run(command, func(t *testing.T) {
			l := newLaptop(t)
			login := l.behindPortal()
			l.writeText("mirror/a", "old")
			l.waits(command)
			l.writeText("mirror/a", "a day's work")
			l.reboots(login)
			l.reads("mirror/a", "a day's work")
			l.reads("ended", ended)
			l.says(l.run("godwit status"), "Needs attention")

			l.run(command)
			l.has("mirror/a")
		})
	}
}

func TestStatusChangeDoesNotFailDelayedDownload(t *testing.T) {
	for name, meanwhile := range map[string]string{
		"chmod of the destination":     "chmod 700 mirror/a",
		"hard link to the destination": "ln mirror/a snapshot",
		"destination renamed and back": "mv mirror/a b; mv b mirror/a",
	} {
		t.Run(name, func(t *testing.T) {
			l := newLaptop(t)
			login := l.behindPortal()
			l.writeText("mirror/a", "old")
			l.waits("godwit get $SITE/a mirror/a --if-exists overwrite")
			l.run(meanwhile)
			l.reboots(login)
			l.has("mirror/a")
		})
	}
}

// The records of release 0.7.0 lack the time at which a job was submitted.
func TestWorkOfAnOldReleaseKeepsALaterEdit_Long(t *testing.T) {
	speedtest.Long(t)
	old, err := nodes.BuildCommit(t.Context(), t.TempDir(), "b4a1031")
	if errors.Is(err, nodes.ErrNoHistory) {
		t.Skip(err)
	}
	l := newLaptop(t)
	l.check(err)
	login := l.behindPortal()
	l.run(old + " sync $SITE/ mirror/ --delete=all --detach")
	l.until("the sync waits", func() bool { return strings.Contains(l.run(old+" status"), "Needs attention") })
	l.run(old + " get $SITE/a a --if-exists overwrite --detach")
	l.writeText("a", "a day's work")
	l.writeText("mirror/a", "a day's work")
	l.write("mirror/notes")
	l.reboots(login)
	l.reads("a", "a day's work")
	l.reads("mirror/a", "a day's work")
	l.has("mirror/b", "mirror/notes")
}

func TestWorkOfAProgramKeepsAnEditAfterACrash(t *testing.T) {
	l := newLaptop(t)
	m, err := library.Open(t.Context(), l.data, &library.Options{Program: binary(t)})
	l.check(err)
	_, err = m.Start(t.Context(), library.Request{ID: "a", URL: l.URL + "/a", Path: l.path("a"), Overwrite: true})
	l.check(errors.Join(err, m.Close()))
	l.awaitHeld("a")
	l.reboots(func() {
		l.writeText("a", "a day's work")
		l.release()
	})
	l.reads("a", "a day's work")
	l.wantStatus("a", pb.Transfer_FAILED)
}

// One file is copied at a time, so the second has no transfer yet when the work is interrupted.
func TestSyncOfLargeFilesAfterACrash(t *testing.T) {
	for name, edits := range map[string]bool{"nothing happens": false, "the second is edited": true} {
		t.Run(name, func(t *testing.T) {
			l := newLaptop(t)
			l.writeText("index/big1", "")
			l.writeText("index/big2", "")
			site := http.NewServeMux()
			site.Handle("/{$}", http.FileServer(http.Dir(l.path("index"))))
			site.Handle("/", l.heldOrigin)
			server := httptest.NewServer(site)
			t.Cleanup(server.Close)
			t.Cleanup(l.release)
			l.writeText("to/big1", "old")
			l.writeText("to/big2", "old")
			l.run("godwit sync " + server.URL + "/ to/ --backup-dir kept/ --connections 1 --detach --then 'echo $GODWIT_STATUS >ended'")
			l.until("the first file is being copied", func() bool { return strings.Contains(l.run("godwit transfer ls -o json"), "RUNNING") })
			l.reboots(func() {
				if edits {
					l.run("rm to/big2; printf mine >to/big2")
				}
				l.release()
			})
			l.has("to/big1")
			if edits {
				l.reads("to/big2", "mine")
				return
			}
			l.has("to/big2")
			l.reads("ended", "COMPLETED\n")
		})
	}
}

func TestWaitingWorkReplacesWhatItsCommandHasFound(t *testing.T) {
	for _, command := range []string{"godwit get $SITE/a mirror/a --if-exists overwrite", "godwit sync $SITE/ mirror/"} {
		t.Run(command, func(t *testing.T) {
			l := newLaptop(t)
			login := l.behindPortal()
			l.writeText("mirror/a", "old")
			l.waits(command)
			l.writeText("mirror/a", "an edit before the command is repeated")
			l.run(command + " --detach --then 'echo $GODWIT_STATUS >ended'")
			l.reboots(login)
			l.has("mirror/a")
			l.reads("ended", "COMPLETED\n")
		})
	}
}

func TestWaitingMirrorHoldsTheDeletionOfForeignFiles(t *testing.T) {
	l := newLaptop(t)
	login := l.behindPortal()
	l.write("photos/wedding")
	l.waits("mkdir mirror; godwit sync $SITE/ mirror/ --delete=all")
	l.run("mv photos mirror/") // this changes no time of a file
	l.reboots(login)
	l.has("mirror/a", "mirror/photos/wedding")
	l.reads("ended", "NEEDS_APPROVAL sync.needs_approval\n")
	l.run("godwit sync approve $(cat name)")
	l.lacks("mirror/photos/wedding")
}

func TestWaitingMoveLeavesLaterFiles(t *testing.T) {
	l := newLaptop(t)
	l.write("card/a", "card/b")
	const command = "godwit mv -r card/ $DAV/to/"
	start := l.laterServer()
	l.waits(command + " --retries 0 --retry-for 1h")
	l.write("card/later")
	l.reboots(start)
	l.has("served/to/a", "served/to/b", "card/later")
	l.lacks("card/a", "served/to/later")
	l.reads("ended", "INCOMPLETE sync.incomplete\n")
	l.run(command)
	l.has("served/to/later")
}

// laterServer serves the folder "served" by WebDAV as $DAV. Until start is called, it responds with status 502.
func (l *laptop) laterServer() (start func()) {
	var started atomic.Bool
	l.check(os.Mkdir(l.path("served"), 0o700))
	files := &webdav.Handler{FileSystem: webdav.Dir(l.path("served")), LockSystem: webdav.NewMemLS()}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !started.Load() {
			w.WriteHeader(http.StatusBadGateway)
			return
		}
		files.ServeHTTP(w, r)
	}))
	l.t.Cleanup(server.Close)
	l.env = append(l.env, "DAV=webdav://"+server.Listener.Addr().String())
	return func() { started.Store(true) }
}

// startHeldMirror hands over a sync with --delete=all, whose listing gets no response until release is called.
func (l *laptop) startHeldMirror() (release func()) {
	l.write("served/b")
	var requests atomic.Int64
	released := make(chan struct{})
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requests.Add(1)
		select {
		case <-released:
			http.FileServer(http.Dir(l.path("served"))).ServeHTTP(w, r)
		case <-r.Context().Done():
		}
	}))
	l.t.Cleanup(server.Close)
	l.t.Cleanup(l.crash) // the server waits for its requests
	l.run("godwit sync " + server.URL + "/ mirror/ --delete=all --detach --then 'echo $GODWIT_STATUS >ended'")
	l.until("the sync lists its source", func() bool { return requests.Load() > 0 })
	return func() { close(released) }
}

// The background worker of the later command has the same settings, and so takes over the work of the one that has died.
func TestSyncThatAnotherCommandRevivesHasWaited(t *testing.T) {
	l := newLaptop(t)
	release := l.startHeldMirror()
	l.crash()
	l.writeText("mirror/b", "a day's work")
	release()
	l.run("godwit get $URL/free --detach --then true")
	l.awaitQuiet()
	l.reads("mirror/b", "a day's work")
	l.reads("ended", "INCOMPLETE\n")
}

func TestSyncThatOutlivesAnotherCommandHasNotWaited(t *testing.T) {
	l := newLaptop(t)
	l.writeText("mirror/stale", "old")
	first := l.start("exec godwit get $URL/a")
	l.awaitHeld("a")
	release := l.startHeldMirror()
	l.release()
	wait(t, first)
	release()
	l.awaitQuiet()
	l.reads("ended", "COMPLETED\n")
	l.lacks("mirror/stale")
}
