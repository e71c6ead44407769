//go:build (integration || race) && linux

package systemtest

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"os/signal"
	"sync"
	"syscall"
	"testing"

	"godwit/client"
	"godwit/embedded"
	"godwit/internal/speedtest"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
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

// The lease of a killed command is still valid when the service starts, and its record says that the transfer is queued or
// running.
func TestServiceShowsTheTransferOfAKilledCommandAsPaused(t *testing.T) {
	speedtest.Full(t)
	t.Parallel()
	for name, args := range map[string]func(url string) []string{
		"download": func(url string) []string { return []string{"get", url, here + "files/copy"} },
		"upload":   func(url string) []string { return []string{"put", here + "files/source", url} },
	} {
		t.Run(name, func(t *testing.T) {
			speedtest.Linux(t, "/proc")
			r := &released{T: t, program: "godwit", folder: t.TempDir()}
			r.writeFiles("files", "source")
			arrived := make(chan struct{})
			arrive := sync.OnceFunc(func() { close(arrived) })
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
				if req.Method != http.MethodGet && req.Method != http.MethodPut {
					w.WriteHeader(http.StatusNotFound)
					return
				}
				_, _ = io.Copy(io.Discard, req.Body)
				arrive()
				<-req.Context().Done()
			}))
			t.Cleanup(server.Close)
			cmd := r.command(append(args(server.URL+"/file"), "--data-dir", "data")...)
			if err := cmd.Start(); err != nil {
				t.Fatal(err)
			}
			<-arrived
			_ = cmd.Process.Kill()
			_ = cmd.Wait()

			c, stop := r.serve("--data-dir", "data")
			defer stop(syscall.SIGTERM)
			r.checkPausedTransfers(c, 1)
		})
	}
}

func TestHangupPausesTheMoveAndNoOtherCommand_Long(t *testing.T) {
	speedtest.Long(t)
	t.Parallel()
	// Under nohup, commands would inherit that SIGHUP is ignored. They do not inherit a handler.
	hangups := make(chan os.Signal, 1)
	signal.Notify(hangups, syscall.SIGHUP)
	defer signal.Stop(hangups)
	r := newStalledWorld(t)
	other := r.command("get", releasedURL("one"), here+"files/one", "--data-dir", "moves")
	if err := other.Start(); err != nil {
		t.Fatal(err)
	}
	stopOther := sync.OnceFunc(func() {
		_ = other.Process.Signal(syscall.SIGINT)
		_ = other.Wait()
	})
	defer stopOther()
	r.awaitParts("moves", "one")

	if ended := r.stopMove(syscall.SIGHUP); ended.ExitCode() != 130 {
		t.Errorf("the move ended with %v, want exit code 130 as after Ctrl-C", ended)
	}
	var list pb.ListSyncsResponse
	r.decode(&list, "sync", "ls", "--data-dir", "moves")
	if len(list.GetSyncs()) != 1 {
		t.Fatalf("the syncs are %v", &list)
	}
	move := list.GetSyncs()[0]
	if move.GetStatus() != pb.Sync_PAUSED || move.GetAttention().GetCode() != string(errcode.WorkInterrupted) {
		t.Errorf("the move is %v", move)
	}
	if !r.hasParts("moves", "one") {
		t.Error("the download of the other command is not running")
	}
	stopOther()
	r.checkStaysPaused(1)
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
	moves := 0
	for m, err := range c.Syncs(r.Context()) {
		if err != nil || m.GetStatus() != pb.Sync_PAUSED {
			r.Errorf("the move is %v, %v", m, err)
		}
		moves++
	}
	if moves != 1 {
		r.Errorf("there are %d moves, want 1", moves)
	}
	r.checkPausedTransfers(c, transfers)
}

func (r *released) checkPausedTransfers(c *client.Client, want int) {
	r.Helper()
	transfers := 0
	for t, err := range c.List(r.Context(), &pb.ListTransfersRequest{}) {
		if err != nil || t.GetStatus() != pb.Transfer_PAUSED {
			r.Errorf("the transfer is %v, %v", t, err)
		}
		transfers++
	}
	if transfers != want {
		r.Errorf("there are %d transfers, want %d", transfers, want)
	}
}
