//go:build integration || race

package systemtest

import (
	"bytes"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"golang.org/x/time/rate"

	"godwit/internal/speedtest"
	"godwit/node/config"
	"godwit/node/nodetest"
	pb "godwit/protos/godwit/v1"
)

// slow is a slow response.
type slow struct {
	http.ResponseWriter
	limit *rate.Limiter
	r     *http.Request
}

func (s slow) Write(p []byte) (int, error) {
	if err := s.limit.WaitN(s.r.Context(), len(p)); err != nil {
		return 0, err
	}
	return s.ResponseWriter.Write(p)
}

// TestPlayers has ffprobe and curl read a film long before its download completes. The data that
// ffprobe needs is at the end of the film.
func TestPlayers(t *testing.T) {
	t.Parallel()
	run := func(name string, args ...string) []byte {
		t.Helper()
		out, err := exec.CommandContext(t.Context(), name, args...).CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v, want exit code 0\n%s", name, err, out)
		}
		return out
	}
	for _, program := range []string{"ffmpeg", "ffprobe", "curl"} {
		speedtest.Program(t, program)
	}
	film := filepath.Join(t.TempDir(), "film.mov")
	run("ffmpeg", "-v", "error", "-f", "lavfi", "-i", "sine", "-t", "600", "-c:a", "pcm_s16le", film)
	content, err := os.ReadFile(film)
	if err != nil {
		t.Fatal(err)
	}
	origin := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("ETag", `"1"`)
		http.ServeFile(slow{w, rate.NewLimiter(64<<10, 64<<10), r}, r, film)
	}))
	t.Cleanup(origin.Close)

	files := t.TempDir()
	n := startNode(t, config.Config{FileRoots: []string{files}, EgressAllow: []string{"127.0.0.0/8"}})
	_, err = nodetest.RPC(n).CreateTransfer(t.Context(), &pb.CreateTransferRequest{Transfer: &pb.Transfer{
		Id: "t1", Source: &pb.Endpoint{Url: origin.URL + "/film.mov"}, Destination: &pb.Endpoint{Url: "file://" + files + "/film.mov"}, RandomAccess: true,
	}})
	if err != nil {
		t.Fatal(err)
	}
	link, err := nodetest.RPC(n).LinkContent(t.Context(), &pb.LinkContentRequest{Id: "t1"})
	if err != nil {
		t.Fatal(err)
	}
	url := "http://" + n.Addr() + link.GetPath()
	if got := run("ffprobe", "-v", "error", "-show_entries", "format=duration", "-of", "csv=p=0", url); string(got) != "600.000000\n" {
		t.Errorf("ffprobe prints %q", got)
	}
	got := run("curl", "-sS", "-r", "0-99,30000000-30000099,-100", url)
	for _, from := range []int{0, 30000000, len(content) - 100} {
		if !bytes.Contains(got, content[from:from+100]) {
			t.Errorf("curl got other bytes from %d on", from)
		}
	}
	state, err := nodetest.RPC(n).GetTransfer(t.Context(), &pb.GetTransferRequest{Id: "t1"})
	if err != nil || state.GetStatus() != pb.Transfer_RUNNING {
		t.Errorf("the download is %s: %v", state.GetStatus(), err)
	}
}
