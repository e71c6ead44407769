//go:build integration

package chaos

import (
	"testing"

	"godwit/internal/speedtest"
)

// The tests of this file run commands whose surroundings differ from those of the background process.

func TestCommandWithOtherMounts(t *testing.T) {
	speedtest.Program(t, "unshare")
	l := newLaptop(t)
	l.needNamespaces()
	l.write("opt/outer", "tree/a")
	l.run("godwit get --detach $URL/held; godwit get --detach --id paused $URL/paused opt/; godwit transfer pause paused")
	// The second unshare restores the user's ID.
	l.writeText("inside", `mount -t tmpfs own opt; exec unshare --map-user=$UID_OUTSIDE godwit "$@"`)
	const inside = "UID_OUTSIDE=$(id -u) unshare --map-root-user --mount sh -e inside "
	for _, command := range []string{"get $URL/free opt/", "get --detach $URL/free opt/", "transfer resume paused", "rm opt/outer", "ls opt/"} {
		l.says(l.exits(5, inside+command), "mount namespace", "--data-dir")
	}
	l.says(l.exits(1, inside+"sync --detach tree/ opt/"), "mount namespace", "--data-dir")
	l.lacks("opt/free", "opt/a")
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
	for _, operands := range []string{"$URL/free", "$URL/free ./named", "--detach $URL/free"} {
		l.says(l.exits(5, "unshare --map-current-user --net godwit get "+operands), "network namespace", "--data-dir")
	}
	if n := l.file("free").requests.Load(); n != 0 {
		t.Errorf("%d requests have left through the network of the background process", n)
	}
}
