//go:build integration

package chaos

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"godwit/internal/speedtest"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/sftp/sftptest"
)

// The tests of this file hand work to the background of a machine on which nothing fails.

func TestDetachKeepsNoDescriptorAndNoFolder(t *testing.T) {
	speedtest.Program(t, "flock")
	l := newLaptop(t)
	l.run(`mkdir stick; cd stick; id=$(flock ../lock godwit get --detach $URL/a ../a 2>&1 7>open); test -n "$id"`)
	l.run("flock --nonblock lock true")
	l.wantKeepers(1)
	open, _ := filepath.Glob(fmt.Sprintf("/proc/%d/fd/*", l.keepers()[0]))
	for _, link := range append(open, fmt.Sprintf("/proc/%d/cwd", l.keepers()[0])) {
		if target, _ := os.Readlink(link); strings.HasPrefix(target, l.path("stick")) {
			t.Errorf("%s leads to %s, which therefore could not be unmounted", link, target)
		}
	}
}

func TestDetachOverSSH(t *testing.T) {
	speedtest.Program(t, "ssh")
	speedtest.Program(t, "sshd")
	l := newLaptop(t)
	sshd, err := sftptest.StartOpenSSH(t.TempDir())
	l.check(err)
	defer sshd.Close()
	l.writeText("key", sshd.Key)
	l.writeText("remote", "cd "+l.home+"; env -i '"+strings.Join(l.env, "' '")+"' godwit get --detach "+l.URL+"/a")
	l.run(fmt.Sprintf("ssh -F none -i key -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null ssh://%s@%s sh <remote", sshd.User, sshd.Addr))
	l.awaitHeld("a")
	l.release()
	l.awaitQuiet()
	l.has("a")
}

func TestParallelSubmissionsShareOneKeeper(t *testing.T) {
	l := newLaptop(t)
	names := numbered("f", speedtest.Cases(t, 40, 40, 200))
	l.run("for name in " + strings.Join(names, " ") + `; do godwit get -q --detach $URL/$name & all="$all $!"; done
		for pid in $all; do wait $pid; done`)
	l.wantKeepers(1)
	l.release()
	l.awaitQuiet()
	l.has(names...)
}

func TestSubmissionWhileTheKeeperExits(t *testing.T) {
	l := newLaptop(t)
	names := numbered("free", 5)
	for _, name := range names {
		l.run("godwit get --detach $URL/" + name)
		// A background worker that has decided to exit removes its lock first, and then stops its node.
		l.until("the keeper begins to exit", func() bool {
			locks, _ := filepath.Glob(filepath.Join(l.data, "background/*.lock"))
			return len(locks) == 1
		})
	}
	l.awaitQuiet()
	l.has(names...)
}

func TestKeeperRepeatsNoRequest(t *testing.T) {
	l := newLaptop(t)
	// The first link works once. The second download belongs to a command that outlasts the background job.
	l.run("godwit get --detach --id once $URL/stream-once ./stream-once")
	l.awaitHeld("stream-once")
	guest := l.start("exec godwit get $URL/stream-guest ./stream-guest")
	l.awaitHeld("stream-guest")
	l.run("godwit transfer cancel once")
	l.awaitQuiet()
	l.release()
	if r := wait(t, guest); r.code != 0 {
		t.Errorf("the guest has exited with %d: %s", r.code, r.stderr)
	}
	l.has("stream-guest")
	for _, name := range []string{"stream-once", "stream-guest"} {
		if n := l.file(name).requests.Load(); n != 1 {
			t.Errorf("%s was requested %d times, want once", name, n)
		}
	}
}

func TestForegroundWorkStopsBesideAKeeper(t *testing.T) {
	l := newLaptop(t)
	l.run("godwit get --detach $URL/background")
	l.write("tree/big")
	for name, sig := range map[string]syscall.Signal{"interrupted": syscall.SIGINT, "killed": syscall.SIGKILL} {
		get := l.start(fmt.Sprintf("exec godwit get $URL/%s --id %[1]s", name))
		sync := l.start(fmt.Sprintf("godwit sync create %s tree/ %[1]s-tree/ --limit-rate 100K; exec godwit sync run %[1]s", name))
		l.awaitHeld(name)
		l.until("the sync copies", func() bool { return l.exists(name+"-tree") && len(files(t, l.path(name+"-tree"))) > 0 })
		l.check(get.Signal(sig))
		l.check(sync.Signal(sig))
		l.until(name+" is paused", func() bool {
			return l.transfer(name).GetStatus() == pb.Transfer_PAUSED && strings.Contains(l.run("godwit sync show -o json "+name), `"PAUSED"`)
		})
	}
	l.release()
	l.awaitQuiet()
	l.run("godwit background")
	l.has("background")
	l.lacks("interrupted", "killed", "interrupted-tree/big", "killed-tree/big")
}

func TestRepeatedCommandAttaches(t *testing.T) {
	l := newLaptop(t)
	l.write("tree/big")
	for _, c := range []struct{ command, attached, list string }{
		{"get $URL/a --id a", "running", "transfer ls"},
		{"sync tree/ mirror/ --limit-rate 10K", "Finishing run 1 first", "sync ls"},
	} {
		l.run("godwit " + c.command + " --detach")
		repeated := l.start("exec godwit " + c.command)
		l.check(repeated.AwaitStderr(afterBuild(t, waitTimeout), c.attached))
		l.check(repeated.Signal(syscall.SIGINT))
		l.says(wait(t, repeated).stderr, "continues in the background")
		l.says(l.run("godwit -o json "+c.list), `"RUNNING"`)
	}
	if n := l.file("a").requests.Load() - l.file("a").checks.Load(); n != 1 {
		t.Errorf("the download was requested %d times, want once", n)
	}
	l.release()
	l.run("godwit get $URL/a --id a")
	l.has("a")
}

func TestLaterCommandIsNotUndone(t *testing.T) {
	l := newLaptop(t)
	l.write("v2/source", "served/other")
	l.writeText("source", strings.Repeat("old", 1<<20))
	l.run("godwit cp source copies/ --limit-rate 10K --detach")
	l.until("the copy has opened its source", func() bool { return l.transfer("copies/source").GetResponse() != nil })
	l.run("mv v2/source source; godwit cp source copies/ --limit-rate 10K")
	l.has("copies/source")

	server := sftptest.New(t, l.path("served"), nil)
	l.writeText(".ssh/known_hosts", server.KnownHost())
	to := fmt.Sprintf(" sftp://%s%s --user %s:%s", server.Addr, l.path("served/name"), sftptest.User, sftptest.Password)
	l.writeText("slow", strings.Repeat("old", 1<<20))
	l.run("godwit put --detach --limit-rate 10K --if-exists overwrite slow" + to)
	l.says(l.exits(5, "godwit mv source"+to), "dest.busy")
	l.has("source")
}

func TestThen(t *testing.T) {
	l := newLaptop(t)
	l.write("tree/a")
	l.run(`mkdir 'a folder'; cd 'a folder'
		then='echo $GODWIT_STATUS $NOTE >>$NOTE; cat >$NOTE.json'
		NOTE=good godwit get --detach --then "$then" $URL/a
		NOTE=good godwit get --detach --then "$then" $URL/a
		NOTE=bad godwit get --detach --then "$then" $URL/missing ./missing
		NOTE=sync godwit sync --detach --then "$then" ../tree/ mirror/
		NOTE=canceled godwit get --detach --then "$then" $URL/b
		godwit transfer pause b`)
	l.release()
	l.awaitQuiet()
	l.lacks("a folder/canceled")
	l.run("NOTE=canceled godwit transfer cancel b")
	l.awaitQuiet()
	l.reads("a folder/good", "COMPLETED good\n")
	l.reads("a folder/bad", "FAILED bad\n")
	l.reads("a folder/sync", "COMPLETED sync\n")
	l.reads("a folder/canceled", "CANCELED canceled\n")
	var event struct {
		Type string
		Data struct{ Transfers []struct{ Status string } }
	}
	text, _ := os.ReadFile(l.path("a folder/good.json"))
	if err := json.Unmarshal(text, &event); err != nil || event.Type == "" || fmt.Sprint(event.Data.Transfers) != "[{COMPLETED}]" {
		t.Errorf("the command got the event %s (%v), want one with a completed transfer", text, err)
	}

	l.run("mkfifo proceed; godwit get --detach --then 'read -r line <proceed; exit 3' $URL/c")
	l.says(l.run("exec 3>proceed; godwit status"), "Running", "--then command is running")
	l.awaitQuiet()
	l.says(l.run("godwit status"), "Needs attention", "--then command exited with code 3")
}

// TestDetachOmitsNoStep covers what a foreground command does before its last transfer, or after it.
func TestDetachOmitsNoStep(t *testing.T) {
	l := newLaptop(t)
	l.write("lib/target", "tree/a")
	l.run("ln -s target lib/link; godwit mv --detach lib/target lib/link moved/")
	l.says(l.run("godwit transfer retry --all --detach --then true"), "skipping --then command")

	l.writeText("kept", "damaged")
	sum := fmt.Sprintf("%x", sha256.Sum256(heldContent("kept")))
	l.run("godwit get --detach --if-exists skip --checksum sha256:" + sum + " $URL/kept")
	l.exits(9, "godwit transfer watch kept")
	l.writeText("list", l.URL+"/kept\n  checksum=sha-256="+sum+"\n"+l.URL+"/free\n")
	l.awaitQuiet()
	l.run("godwit get --detach --if-exists skip -i list ./ --then 'echo $GODWIT_STATUS $GODWIT_ATTENTION >verified'")

	l.run(`printf 'a\nabsent\n' | godwit cp -r --detach --files-from - tree/ copy/ --then 'echo $GODWIT_STATUS >ended; godwit transfer ls >listed'`)
	l.awaitQuiet()
	l.has("moved/target", "copy/a", "free")
	if left := files(t, l.path("lib")); len(left) > 0 || !l.exists("moved/link") {
		t.Errorf("the move has left %q, want that the link has arrived too", left)
	}
	l.reads("verified", "FAILED checksum.mismatch\n")
	l.reads("ended", "INCOMPLETE\n")
	l.says(l.run("cat listed"), "moved/target")
}

func TestOneNotificationForAList(t *testing.T) {
	l := newLaptop(t)
	const hostile = "missing$(touch${IFS}executed)"
	names := numbered("free", 999)
	l.writeText("list", l.URL+"/"+strings.Join(append(names, hostile), "\n"+l.URL+"/"))
	l.writeText("bin/notify-send", "#!/bin/sh\n"+`echo "$*" >>~/shown`)
	l.run("DISPLAY=:0 godwit get --detach $URL/free-from-a-script")
	l.runOnTerminal("DISPLAY=:0 godwit get --detach -i list all/ >/dev/null")
	l.awaitQuiet()
	shown, _ := os.ReadFile(l.path("shown"))
	if bytes.Count(shown, []byte("\n")) != 1 {
		t.Errorf("the notifications are %q, want one", shown)
	}
	l.says(string(shown), "999 of 1000 completed", hostile)
	l.lacks("executed")
	l.has("all/free0", "all/free998")
	l.says(l.run("godwit status"), "Needs attention", hostile, "404")
}

func TestDetachRefusals(t *testing.T) {
	l := newLaptop(t)
	for flags, want := range map[string]string{
		"- --detach":                             "standard output",
		"--detach --save-cookies jar":            "--save-cookies",
		"--detach --while-attached":              "--while-attached",
		"--then true":                            "requires --detach",
		"--detach --then true --server " + l.URL: "cannot be used with --server",
	} {
		l.says(l.exits(2, "godwit get $URL/a "+flags), want)
	}
	l.wantKeepers(0)
	l.says(l.exits(4, "godwit cp -r --detach absent/ copy/"), "does not exist")
	if n := l.file("a").requests.Load(); n != 0 {
		t.Errorf("the refused commands have sent %d requests", n)
	}
}

func TestDetachWhereNothingCouldContinue(t *testing.T) {
	speedtest.Program(t, "unshare")
	l := newLaptop(t)
	l.needNamespaces()
	l.says(l.exits(2, "unshare --map-root-user --pid --fork godwit get --detach $URL/a"), "PID 1")
	l.says(l.exits(1, `mkdir full; unshare --map-root-user --mount sh -ec '
		mount -t tmpfs -o size=16k none full
		godwit get --detach --data-dir full $URL/a'`), "no space left", "Free up disk space")
	if n := l.file("a").requests.Load(); n != 0 {
		t.Errorf("the refused commands have sent %d requests", n)
	}
}

func TestAmbiguousNameCancelsNothing(t *testing.T) {
	l := newLaptop(t)
	l.run("godwit get --detach $URL/a one/; godwit get --detach $URL/a two/")
	l.says(l.exits(2, "godwit transfer cancel a"), "one/a", "two/a")
	l.release()
	l.awaitQuiet()
	l.has("one/a", "two/a")
}

func TestStatusSaysHowLong(t *testing.T) {
	l := newLaptop(t)
	l.write("tree/big")
	l.run("godwit get --detach --id download --limit-rate 100K $URL/free-big; godwit sync tree/ copy/ --detach --limit-rate 100K")
	l.until("both rows have a speed and the time left", func() bool {
		return strings.Count(l.run("godwit status"), "iB/s, ETA ") == 2
	})
}

func TestStatusSaysHowToGiveAFreshLink(t *testing.T) {
	l := newLaptop(t)
	l.run("godwit get --detach --id plain $URL/missing ./plain; godwit get --detach --id signed $URL/missing?sig=1 ./free")
	l.awaitQuiet()
	status := l.run("godwit status")
	l.says(status, "godwit transfer set signed --url NEW_URL")
	if strings.Contains(status, "set plain") {
		t.Errorf("a URL that has never worked and has no signature counts as expired:\n%s", status)
	}
	l.run("godwit transfer set signed --url $URL/free?sig=2; godwit transfer retry signed")
	l.has("free")
}

// TestLoginFindsTheProgram runs the shell commands of the systemd unit and the launchd agent after "go install".
func TestLoginFindsTheProgram(t *testing.T) {
	l := newLaptop(t)
	l.writeText("go/bin/godwit", "#!/bin/sh\necho found \"$@\"")
	// The folders of the system are left out, because godwit may be installed there.
	expand := strings.NewReplacer("%h", l.home, "$$", "$", "/usr/", "/none/", "/opt/", "/none/")
	for _, name := range []string{"systemd/godwit-background.service", "launchd/godwit.background.plist"} {
		text, err := os.ReadFile("../deploy/" + name)
		l.check(err)
		l.writeText("login", expand.Replace(regexp.MustCompile(`PATH=.* exec godwit background`).FindString(string(text))))
		l.says(l.run("env -i HOME=$HOME PATH=/none /bin/sh login"), "found background")
	}
}
