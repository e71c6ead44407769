//go:build integration

package chaos

import (
	"strings"
	"testing"

	"godwit/internal/speedtest"
)

// The tests of this file run commands whose surroundings differ from those of the background process.

func TestCommandWithOtherMounts(t *testing.T) {
	speedtest.Program(t, "unshare")
	l := newLaptop(t)
	l.needNamespaces()
	l.write("opt/outer", "tree/a")
	l.run("godwit get --detach $URL/held")
	// The second unshare restores the user's ID.
	l.writeText("inside", `mount -t tmpfs own opt; exec unshare --map-user=$UID_OUTSIDE godwit "$@"`)
	const inside = "UID_OUTSIDE=$(id -u) unshare --map-root-user --mount sh -e inside "
	for _, command := range []string{"get $URL/free opt/", "get --detach $URL/free2 opt/", "sync tree/ opt/"} {
		l.run(inside + command)
	}
	if output := l.run(inside + "ls opt/"); strings.Contains(output, "outer") {
		t.Errorf("the command sees the files of the background process:\n%s", output)
	}
	l.lacks("opt/free", "opt/free2", "opt/a")
	l.has("opt/outer")
	l.run(inside + "get $URL/free")
	l.has("free")
	l.says(l.run(inside+"status"), "in the background")
	l.run(inside + "transfer cancel held")
}

func TestCommandInAnotherNetwork(t *testing.T) {
	speedtest.Program(t, "unshare")
	l := newLaptop(t)
	l.needNamespaces()
	l.run("godwit get --detach $URL/held")
	l.exits(1, "unshare --map-current-user --net godwit get --retries 0 $URL/free")
	l.run("unshare --map-current-user --net godwit get --detach --id inside $URL/free ./named")
	l.until("the other worker has tried", func() bool { return l.transfer("inside").GetError() != nil })
	l.run("godwit transfer cancel inside")
	if n := l.file("free").requests.Load(); n != 0 {
		t.Errorf("%d requests have left through the network of the background process", n)
	}
}
