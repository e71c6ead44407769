//go:build (integration || race) && unix

package node

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"godwit/internal/speedtest"
	"godwit/node/nodetest"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
)

// TestRepeatedDeathsOfCommands repeatedly ends the node's process when it requests a file. Fatal
// errors quarantine the transfer; signals from a user do not.
func TestRepeatedDeathsOfCommands(t *testing.T) {
	speedtest.Full(t)
	t.Parallel()
	for signal, tc := range map[syscall.Signal]struct {
		deaths int
		want   errcode.Code
	}{syscall.SIGABRT: {6, errcode.Quarantined}, syscall.SIGKILL: {deaths: 6}, syscall.SIGQUIT: {deaths: 1}} {
		want := string(tc.want)
		t.Run(signal.String(), func(t *testing.T) {
			t.Parallel()
			victims := make(chan *os.Process, 1)
			origin := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				select {
				case p := <-victims:
					_ = p.Signal(signal)
					<-r.Context().Done()
				default:
					_, _ = w.Write([]byte("content"))
				}
			}))
			t.Cleanup(origin.Close)
			dir := t.TempDir()
			dest := filepath.Join(t.TempDir(), "f")
			for life := range tc.deaths {
				host := nodetest.StartHost(t, dir)
				client := nodetest.Attached(host)
				victims <- host.Process
				// The process may end before it responds.
				if life == 0 {
					_, _ = client.CreateTransfer(t.Context(), &pb.CreateTransferRequest{
						Transfer: &pb.Transfer{Id: "t1", Source: &pb.Endpoint{Url: origin.URL}, Destination: &pb.Endpoint{Url: "file://" + dest}},
					})
				} else {
					_, _ = client.ResumeTransfer(t.Context(), &pb.ResumeTransferRequest{Id: "t1"})
				}
				<-host.Closed()
			}
			if got := nodetest.FollowToEnd(t, mustAttach(t, dir)); got.GetError().GetCode() != want {
				t.Fatalf("ended as %v, want the error %q", got, want)
			}
			report, _ := os.ReadFile(filepath.Join(dir, lastCrashFile))
			if strings.Contains(string(report), "goroutine") != (want != "") {
				t.Errorf("%s has %.200q", lastCrashFile, report)
			}
		})
	}
}
