package chaos

import (
	"bytes"
	"path/filepath"
	"testing"
)

func TestDetachedWorkOutlastsItsTerminal(t *testing.T) {
	l := newLaptop(t)
	l.write("up", "original/copied", "inbox/moved", "tree/a", "tree/sub/b")
	// The first three are still under way when the terminal closes.
	l.runOnTerminal(`
		godwit get --detach $URL/down
		godwit put --detach up $URL/up
		godwit cp --detach --limit-rate 1K --id cp original/copied .
		godwit mv --detach --start-at +2s inbox/moved .
		godwit sync --detach tree/ mirror/`)
	l.awaitHeld("down")
	l.awaitHeld("up")
	l.wantKeepers(1)
	l.run("godwit transfer set cp --limit-rate 1G")
	l.release()
	l.awaitQuiet()
	l.has("down", "copied", "moved", "mirror/a", "mirror/sub/b")
	l.lacks("inbox/moved")
	if got := l.file("up").uploaded.Load(); got == nil || !bytes.Equal(*got, heldContent("up")) {
		t.Error("the server has not received the upload")
	}
	if left := files(t, filepath.Join(l.data, "background")); len(left) != 2 {
		t.Errorf("the background folder has %q, want only the log and the start lock", left)
	}
}
