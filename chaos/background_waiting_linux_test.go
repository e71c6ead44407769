//go:build integration

package chaos

import (
	"bytes"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync/atomic"
	"testing"

	"godwit/internal/speedtest"
	"godwit/storage/backend/s3/s3test"
)

// behindPortal serves the folder "served" as $SITE. Until login is called, a portal responds with status 511.
func (l *laptop) behindPortal() (login func()) {
	var loggedIn atomic.Bool
	l.write("served/a", "served/b", "served/c")
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !loggedIn.Load() {
			w.WriteHeader(http.StatusNetworkAuthenticationRequired)
			return
		}
		http.FileServer(http.Dir(l.path("served"))).ServeHTTP(w, r)
	}))
	l.t.Cleanup(server.Close)
	l.env = append(l.env, "SITE="+server.URL)
	l.writeText("bin/notify-send", "#!/bin/sh\n"+`echo "$*" >>~/shown`)
	return func() { loggedIn.Store(true) }
}

func (l *laptop) toldOfWaiting() int {
	shown, _ := os.ReadFile(l.path("shown"))
	return strings.Count(string(shown), "will retry automatically")
}

func TestCommandsDoNotWaitForALongRetrySync(t *testing.T) {
	l := newLaptop(t)
	login := l.behindPortal()
	const command = "godwit sync $SITE/ mirror/"
	l.runOnTerminal("DISPLAY=:0 " + command + " --detach --then 'echo $GODWIT_STATUS >>ended' >name")
	for _, script := range []string{"godwit sync watch $(cat name)", command, command + " --limit-rate 9M", "godwit sync resume $(cat name)"} {
		l.says(l.exits(1, script), "511", "retrying automatically")
	}
	l.exits(10, command+" --retry-for 1h --timeout 1s")
	l.says(l.run("godwit status"), "Needs attention", "511")
	l.lacks("ended")
	login()
	l.run(command)
	l.awaitQuiet()
	l.has("mirror/a")
	l.reads("ended", "COMPLETED\n")
	if n := l.toldOfWaiting(); n != 1 {
		t.Errorf("%d notifications say that the work waits, want 1", n)
	}
}

func TestCommandsDoNotWaitForLongRetryTransfers(t *testing.T) {
	l := newLaptop(t)
	login := l.behindPortal()
	const list = "godwit get -i list all/"
	const one = "godwit get $SITE/c ./c --id c --completion-group g"
	l.run(`printf '%s\n' $SITE/a $SITE/b >list; godwit completion create g`)
	l.runOnTerminal("DISPLAY=:0 " + list + " --detach --then 'echo $GODWIT_STATUS >>ended' >/dev/null")
	l.run(one + " --detach; godwit completion enable g")
	for _, script := range []string{"godwit transfer watch c", one, "godwit transfer resume c", "godwit transfer cat c", "godwit completion wait g"} {
		l.says(l.exits(1, script), "511", "retrying automatically")
	}
	l.says(l.exits(7, "godwit transfer watch"), "511", "will retry automatically")
	for _, script := range []string{list, list + " --limit-rate 9M"} {
		l.says(l.exits(7, script), "511", "retrying automatically")
	}
	l.exits(10, "godwit completion wait g --timeout 2s")
	l.exits(10, one+" --retry-for 1h --timeout 1s")
	l.exits(124, "timeout 2 godwit completion wait g") // the user has now asked for patience
	l.lacks("ended")
	login()
	l.run(one)
	l.run(list)
	l.awaitQuiet()
	l.has("all/a", "all/b", "c")
	l.reads("ended", "COMPLETED\n")
	if n := l.toldOfWaiting(); n != 1 {
		t.Errorf("%d notifications say that the work waits, want 1", n)
	}
}

// Work with patience that only a command in the foreground runs stops with that command.
func TestWaitingWorkOutsideTheBackgroundDoesNotClaimToContinue(t *testing.T) {
	l := newLaptop(t)
	login := l.behindPortal()
	l.exits(10, "godwit get $SITE/a a --id a --retry-for 1h --timeout 1s")
	l.says(l.exits(1, "godwit transfer resume a"), "511", "godwit transfer resume a --detach")
	l.run("godwit sync create m $SITE/ mirror/ --retry-for 1h")
	l.says(l.exits(1, "godwit sync run m"), "511", "godwit sync resume m --detach")
	login()
	l.run("godwit transfer resume a --detach; godwit sync resume m --detach")
	l.awaitQuiet()
	l.has("a", "mirror/c")
}

// The mount point is writable, so a run that did not wait would fill it.
func TestSyncWaitsForItsDisk(t *testing.T) {
	speedtest.Program(t, "unshare")
	l := newLaptop(t)
	l.needNamespaces()
	l.write("from/a", "from/b")
	l.writeText("script", `
		mkdir disk drawer
		mount -t tmpfs none drawer
		mount --bind drawer disk
		godwit sync from/ disk/to/
		umount disk
		cp from/a from/c
		godwit sync from/ disk/to/ --detach --then 'echo $GODWIT_STATUS >>ended' >name
		godwit sync watch $(cat name) && exit 1
		test -z "$(ls disk)"
		mount --bind drawer disk
		godwit sync resume $(cat name)
		godwit background
		cmp from/c drawer/to/c`)
	l.says(l.run("unshare --map-root-user --mount sh -e script"), "dest.unmounted", "retrying automatically")
	l.awaitQuiet()
	l.reads("ended", "COMPLETED\n")
}

// The disk is unmounted while the move writes to it.
func TestMoveOfAFolderWaitsForItsDisk(t *testing.T) {
	speedtest.Program(t, "unshare")
	l := newLaptop(t)
	l.needNamespaces()
	l.write("from/a", "from/b", "from/c", "from/d")
	l.writeText("script", `
		cp -r from original
		mkdir disk drawer
		mount -t tmpfs none drawer
		mount --bind drawer disk
		godwit mv -r from/ disk/to/ --limit-rate 64K --detach --then 'echo $GODWIT_STATUS >>ended' >name
		until test -n "$(ls disk/to)"; do sleep 0.05; done
		umount --lazy disk
		godwit sync watch $(cat name) && exit 1
		diff -r from original
		mount --bind drawer disk
		godwit sync resume $(cat name)
		godwit background
		diff -r drawer/to original`)
	l.says(l.run("unshare --map-root-user --mount sh -e script"), "dest.unmounted", "retrying automatically")
	l.awaitQuiet()
	l.lacks("from/a")
	l.reads("ended", "COMPLETED\n")
}

func TestCommandsDoNotWaitForALongRetryTransfer(t *testing.T) {
	l := newLaptop(t)
	login := l.behindPortal()
	const command = "godwit get $SITE/a a"
	l.runOnTerminal("DISPLAY=:0 " + command + " --detach --then 'echo $GODWIT_STATUS >>ended' >id")
	for _, script := range []string{"godwit transfer watch $(cat id)", command, command + " --limit-rate 9M", "godwit transfer resume $(cat id)"} {
		l.says(l.exits(1, script), "511", "retrying automatically")
	}
	l.says(l.run("godwit status"), "Needs attention", "511")
	l.lacks("ended")
	login()
	l.run(command)
	l.awaitQuiet()
	l.has("a")
	l.reads("ended", "COMPLETED\n")
}

func TestWorkIsAcceptedWhileItsStoreIsAway(t *testing.T) {
	l := newLaptop(t)
	store := s3test.NewFake(t)
	putObject(t, store, "bucket/down", heldContent("down"))
	putObject(t, store, "bucket/taken", []byte("older"))
	store.SetFaults(func(s3test.Call) s3test.Fault {
		return s3test.Fault{Status: http.StatusNetworkAuthenticationRequired, Code: "Portal"}
	})
	l.env = append(l.env, "AWS_ENDPOINT_URL="+store.Endpoint, "AWS_REGION=us-east-1",
		"AWS_ACCESS_KEY_ID="+s3test.AccessKey, "AWS_SECRET_ACCESS_KEY="+s3test.SecretKey)
	l.write("up")
	l.run(`godwit cp up s3://bucket/up --detach --id up
		godwit put up s3://bucket/taken --detach --id taken
		godwit get s3://bucket/down --detach --id down`)
	store.SetFaults(nil)
	l.run("for id in up taken down; do godwit transfer retry $id --detach || true; done") // it may have ended
	l.awaitQuiet()
	l.has("down")
	objects := store.Objects()
	if !bytes.Equal(objects["bucket/up"], heldContent("up")) || string(objects["bucket/taken"]) != "older" {
		t.Errorf("the new object has %d bytes, and the one that existed has %d", len(objects["bucket/up"]), len(objects["bucket/taken"]))
	}
	l.says(l.run("godwit status"), "dest.exists")
}
