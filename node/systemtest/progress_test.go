//go:build integration || race

package systemtest

import (
	"context"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"godwit/node/config"
	"godwit/node/nodetest"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/s3/s3test"
)

// stuckAfter is how many bytes of each body a stuck server reads or sends.
const stuckAfter = 256 << 10

// startStuckServer starts an S3 server that stops in the middle of each upload, and of the download of /source. It
// needs real sockets, because the kernel counts the sent bytes. uploads counts the requests that are stuck.
func startStuckServer(t *testing.T) (url string, uploads *atomic.Int64) {
	uploads = new(atomic.Int64)
	bucket := s3test.NewServer(t)
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.URL.Path == "/source":
			w.Header().Set("Content-Length", "24000000")
			w.Write(make([]byte, stuckAfter))
			w.(http.Flusher).Flush()
			<-t.Context().Done()
		case r.ContentLength > stuckAfter:
			uploads.Add(1)
			io.CopyN(io.Discard, r.Body, stuckAfter)
			<-t.Context().Done()
			w.WriteHeader(http.StatusForbidden)
		default:
			bucket.ServeHTTP(w, r)
		}
	}))
	server.Config.ConnContext = func(ctx context.Context, conn net.Conn) context.Context {
		conn.(*net.TCPConn).SetReadBuffer(stuckAfter / 2)
		return ctx
	}
	server.Start()
	t.Cleanup(server.Close)
	t.Setenv("AWS_ACCESS_KEY_ID", s3test.AccessKey)
	t.Setenv("AWS_SECRET_ACCESS_KEY", s3test.SecretKey)
	t.Setenv("AWS_ENDPOINT_URL", server.URL)
	return server.URL, uploads
}

func TestProgressCountsSentBytes(t *testing.T) {
	for name, tc := range map[string]struct {
		// size is that of a local source. Without it, the source is on the server.
		size        int64
		sync, plain bool
		limit       int64
		totalRate   string
		// countsReads means that progress must advance before anything is sent.
		countsReads bool
	}{
		"one request to a bucket":      {size: 4 << 20},
		"parts to a bucket":            {size: 40 << 20},
		"PUT to a web server":          {size: 8 << 20, plain: true},
		"small file of a sync":         {size: 4 << 20, sync: true},
		"large file of a sync":         {size: 20 << 20, sync: true},
		"download to a bucket":         {countsReads: true},
		"one request with a limit":     {size: 4 << 20, limit: 32 << 10, countsReads: true},
		"parts with a limit":           {size: 40 << 20, limit: 32 << 10, countsReads: true},
		"parts with a total rate":      {size: 40 << 20, totalRate: "32K", countsReads: true},
		"small file with a limit":      {size: 4 << 20, sync: true, limit: 128 << 10, countsReads: true},
		"small file with a total rate": {size: 4 << 20, sync: true, totalRate: "128K", countsReads: true},
	} {
		t.Run(name, func(t *testing.T) {
			url, uploads := startStuckServer(t)
			root := t.TempDir()
			job := nodetest.Between("t1", url+"/source", "s3://lake/f")
			if tc.size > 0 {
				job.Source.Url = "file://" + oldFile(t, filepath.Join(root, "f"), tc.size)
			}
			if tc.plain {
				job.Destination.Url = url + "/lake/f"
			}
			job.LimitRate = tc.limit
			job.TotalRate = tc.totalRate
			position := startJob(t, root, job, tc.sync)

			var shown int64
			for deadline := time.Now().Add(time.Minute); shown == 0 || (!tc.countsReads && shown < stuckAfter/2); shown = position() {
				if time.Now().After(deadline) {
					t.Fatalf("progress stays at %d bytes", shown)
				}
				time.Sleep(20 * time.Millisecond)
			}
			switch stuck := uploads.Load(); {
			case tc.countsReads && stuck > 0:
				t.Errorf("no progress before %d requests began", stuck)
			case !tc.countsReads && shown > (stuck+2)*3*stuckAfter: // the server's kernel accepts more than it reads
				t.Errorf("%d bytes shown, but the server read only %d", shown, stuck*stuckAfter)
			}
		})
	}
}

// oldFile creates a sparse file that has not changed for an hour, and returns its path.
func oldFile(t *testing.T, path string, size int64) string {
	hourAgo := time.Now().Add(-time.Hour)
	for _, err := range []error{os.WriteFile(path, nil, 0o600), os.Truncate(path, size), os.Chtimes(path, hourAgo, hourAgo)} {
		if err != nil {
			t.Fatal(err)
		}
	}
	return path
}

// startJob runs a transfer, or a sync of its folder, on a new node. It returns a function that reads the progress.
func startJob(t *testing.T, root string, job *pb.Transfer, sync bool) (position func() int64) {
	c := nodetest.ClientAs(t, startNode(t, config.Config{FileRoots: []string{root}, EgressAllow: []string{"127.0.0.0/8"}}), "", "")
	if !sync {
		nodetest.Must(c.Create(t.Context(), job, true))(t)
		t.Cleanup(func() { c.Cancel(context.WithoutCancel(t.Context()), job.GetId(), "") }) // or the node would wait for the part
		return func() int64 {
			p := nodetest.Must(c.Get(t.Context(), job.GetId()))(t).GetProgress()
			return max(p.GetBytesDone(), p.GetBytesInFlight())
		}
	}
	job.Id = ""
	job.Source.Url = strings.TrimSuffix(job.Source.Url, "f")
	job.Destination.Url = strings.TrimSuffix(job.Destination.Url, "f")
	nodetest.Must(c.CreateSync(t.Context(), &pb.CreateSyncRequest{Sync: &pb.Sync{Name: "s", Template: job}, Run: true}))(t)
	return func() int64 { return nodetest.Must(c.Sync(t.Context(), "s"))(t).GetProgress().GetBytesDone() }
}
