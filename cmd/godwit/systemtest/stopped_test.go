//go:build (integration || race) && linux

package systemtest

import (
	"os"
	"os/exec"
	"os/signal"
	"syscall"
	"testing"

	"godwit/client"
	"godwit/embedded"
	"godwit/internal/speedtest"
	pb "godwit/protos/godwit/v1"
)

// newStalledWorld returns a folder with a server that never sends the end of a file.
func newStalledWorld(t *testing.T) *released {
	program, err := exec.LookPath("godwit")
	if err != nil {
		t.Fatal(err)
	}
	r := newReleased(t, program, true)
	if err := os.Mkdir(r.path("files"), 0o755); err != nil {
		t.Fatal(err)
	}
	return r
}

func TestStoppedWorkStaysPaused_Long(t *testing.T) {
	speedtest.Long(t)
	t.Parallel()
	for _, sig := range []syscall.Signal{syscall.SIGINT, syscall.SIGKILL} {
		t.Run(sig.String(), func(t *testing.T) {
			r := newStalledWorld(t)
			r.stopMove(sig)
			r.interrupt(sig, "moves", "one", "get", releasedURL("one"), here+"files/one", "--data-dir", "moves")
			r.checkStaysPaused(1)
		})
	}
}

func TestHangupPausesTheMoveInAnotherCommand_Long(t *testing.T) {
	speedtest.Long(t)
	t.Parallel()
	// Under nohup, commands would inherit that SIGHUP is ignored. They do not inherit a handler.
	hangups := make(chan os.Signal, 1)
	signal.Notify(hangups, syscall.SIGHUP)
	defer signal.Stop(hangups)
	r := newStalledWorld(t)
	host := r.command("get", releasedURL("one"), here+"files/one", "--data-dir", "moves")
	if err := host.Start(); err != nil {
		t.Fatal(err)
	}
	defer host.Wait()
	defer host.Process.Kill()
	r.awaitFiles(true, "moves/node.sock")
	r.stopMove(syscall.SIGHUP)
	var list pb.ListSyncsResponse
	r.decode(&list, "sync", "ls", "--data-dir", "moves")
	if len(list.GetSyncs()) != 1 || !list.GetSyncs()[0].GetPaused() {
		t.Errorf("the syncs are %v", &list)
	}
}

// checkStaysPaused opens the data folder of a stopped move, which also has some transfers, with an embedded
// engine and then twice with a service.
func (r *released) checkStaysPaused(transfers int) {
	engine, err := embedded.Open(r.Context(), r.path("moves"), nil)
	if err != nil {
		r.Fatal(err)
	}
	r.checkPaused(engine.Client, transfers)
	if err := engine.Close(); err != nil {
		r.Fatal(err)
	}
	for range 2 {
		c, stop := r.serve("--data-dir", "moves")
		r.checkPaused(c, transfers)
		stop(syscall.SIGTERM)
	}
	r.checkFolder(partnerFolder+"/batch", movedNames...)
}

func (r *released) checkPaused(c *client.Client, transfers int) {
	r.Helper()
	paused := 0
	for m, err := range c.Syncs(r.Context()) {
		if err != nil || m.GetStatus() != pb.Sync_PAUSED {
			r.Errorf("the move is %v, %v", m, err)
		}
		paused++
	}
	for t, err := range c.List(r.Context(), &pb.ListTransfersRequest{}) {
		if err != nil || t.GetStatus() != pb.Transfer_PAUSED {
			r.Errorf("the transfer is %v, %v", t, err)
		}
		paused++
	}
	if paused != 1+transfers {
		r.Errorf("there are %d records, want a move and %d transfers", paused, transfers)
	}
}
