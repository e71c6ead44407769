//go:build integration || race

package systemtest

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"godwit/node/config"
	"godwit/node/nodetest"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/s3/s3test"
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// breakingServer has one file, f.bin. Until it is repaired, it breaks off downloads and uploads at three quarters.
type breakingServer struct {
	content []byte
	ranges  bool
	// bucket, if not nil, answers all requests that do not break off.
	bucket http.Handler
	// attempts counts the requests that broke off.
	attempts atomic.Int64
	repaired atomic.Bool
}

func (s *breakingServer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	cut := len(s.content) / 4 * 3
	breaks := !s.repaired.Load()
	switch {
	case r.Method == http.MethodPut && breaks && r.ContentLength > int64(cut):
		s.attempts.Add(1)
		_, _ = io.CopyN(io.Discard, r.Body, int64(cut))
		panic(http.ErrAbortHandler)
	case s.bucket != nil:
		s.bucket.ServeHTTP(w, r)
	case r.Method == http.MethodPut, r.Method == http.MethodOptions:
		_, _ = io.Copy(io.Discard, r.Body)
	case r.URL.Path == "/":
		w.Header().Set("Content-Type", "text/html")
		_, _ = io.WriteString(w, `<html><title>Index of /</title><a href="f.bin">f.bin</a></html>`)
	case r.URL.Path != "/f.bin":
		w.WriteHeader(http.StatusNotFound)
	default:
		if s.ranges {
			w.Header().Set("ETag", `"1"`)
			cut /= 20
		} else {
			r.Header.Del("Range")
		}
		if breaks && r.Method == http.MethodGet {
			cutter := &cutWriter{w, cut}
			w = &pausingWriter{ResponseWriter: cutter, request: r.Context()}
			defer func() {
				if cutter.left < 0 {
					s.attempts.Add(1)
				}
			}()
		}
		http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(s.content))
	}
}

// pausingWriter pauses after the first bytes of a body, and sends no more if the client has left by then. A sync opens
// a file of unknown size and closes it if it is large. Without the pause, the simulated network might accept the whole
// body first, and that request would count as an attempt.
type pausingWriter struct {
	http.ResponseWriter
	request context.Context
	written int
}

func (w *pausingWriter) Write(b []byte) (int, error) {
	const pauseAt = 128 << 10
	before := w.written
	w.written += len(b)
	if before < pauseAt && w.written >= pauseAt {
		time.Sleep(time.Second)
	}
	if err := w.request.Err(); err != nil {
		return 0, err
	}
	return w.ResponseWriter.Write(b)
}

// wasteCase is a job that copies the file of a breakingServer.
type wasteCase struct {
	size                 int
	upload, sync, ranges bool
	// every is the interval of a sync, or 0.
	every time.Duration
}

// wasteJob is a running wasteCase.
type wasteJob struct {
	server *breakingServer
	local  *absentPlace
	bucket *s3test.Fake
	// state returns the status and the attention. resume asks for an attempt.
	state  func() (string, *pb.Error)
	resume func()
}

func (c wasteCase) start(t *testing.T) wasteJob {
	job := wasteJob{server: &breakingServer{content: bytes.Repeat([]byte{1}, c.size), ranges: c.ranges}}
	if c.upload && c.sync {
		job.bucket = s3test.NewServer(t)
		job.server.bucket = job.bucket
	}
	url := nodetest.StartServer(t, job.server).URL
	local := newAbsentPlace(t, "file")
	job.local = local
	n := clientOfNode(t, startNode(t, config.Config{FileRoots: []string{local.folder}, EgressAllow: []string{"127.0.0.0/8"}}))
	want := &pb.Transfer{
		Source:      &pb.Endpoint{Url: url + "/"},
		Destination: local.end,
		RetryFor:    durationpb.New(request.BackgroundRetryFor),
	}
	if c.upload {
		local.put("f.bin", job.server.content)
		want.Source = local.end
		want.Destination = &pb.Endpoint{Url: url + "/up/"}
	}
	if c.upload && c.sync {
		want.Destination = &pb.Endpoint{Url: "s3://bucket/", S3: &pb.S3Settings{Endpoint: url}}
	}
	var err error
	if c.sync {
		sync := &pb.Sync{Name: "s", Template: want, StableFor: durationpb.New(0)}
		if c.every > 0 {
			sync.Every = durationpb.New(c.every)
		}
		_, err = n.CreateSync(t.Context(), &pb.CreateSyncRequest{Sync: sync, Run: true})
		job.state = func() (string, *pb.Error) {
			m, _ := n.Sync(t.Context(), "s")
			return m.GetStatus().String(), m.GetAttention()
		}
		job.resume = func() { _, _ = n.ResumeSync(t.Context(), "s") }
	} else {
		want.Id = "t"
		want.Source.Url += "f.bin"
		want.Destination.Url += "f.bin"
		_, err = n.Create(t.Context(), want, true)
		job.state = func() (string, *pb.Error) {
			m, _ := n.Get(t.Context(), "t")
			return m.GetStatus().String(), m.GetAttention()
		}
		job.resume = func() { _, _ = n.Resume(t.Context(), "t") }
	}
	if err != nil {
		t.Fatal(err)
	}
	return job
}

func TestWastedBytesSlowRetriesDown(t *testing.T) {
	const size = 512 << 10
	for name, c := range map[string]wasteCase{
		"download":          {size: size},
		"upload":            {size: size, upload: true},
		"sync":              {size: size, sync: true},
		"sync of an upload": {size: size, sync: true, upload: true},
		"large file":        {size: plan.LargeFile + 4, sync: true},
	} {
		t.Run(name, func(t *testing.T) {
			nodetest.InVirtualTime(t, func(t *testing.T) {
				job := c.start(t)
				time.Sleep(9 * time.Hour) // the delay reaches its maximum
				first := job.server.attempts.Load()
				time.Sleep(errcode.WastePause)
				later := job.server.attempts.Load() - first
				if job.server.bucket != nil { // the backend sends each request up to four times
					first /= 4
					later /= 4
				}
				t.Logf("%d attempts in the first nine hours, and %d in the next six", first, later)
				// A run of a sync tries its failed files twice: 22 attempts in the first run, and two in nine more.
				if first > 40 || later < 1 || later > 2 {
					t.Error("the retries were not slowed down")
				}
				if status, attention := job.state(); !strings.HasSuffix(attention.GetMessage(), errcode.WasteNote) {
					t.Errorf("the job is %s, with the attention %v", status, attention)
				}
				job.server.repaired.Store(true)
				job.resume()
				time.Sleep(time.Minute)
				if status, attention := job.state(); status != "COMPLETED" {
					t.Errorf("after a request to resume, the job is %s, with the attention %v", status, attention)
				}
			})
		})
	}
}

func TestCheapRetriesAreNotSlowedDown(t *testing.T) {
	for name, c := range map[string]wasteCase{
		"tiny download": {size: 60 << 10},
		"tiny upload":   {size: 60 << 10, upload: true},
		"tiny sync":     {size: 60 << 10, sync: true},
		"resumable":     {size: 1 << 20, ranges: true},
	} {
		t.Run(name, func(t *testing.T) {
			nodetest.InVirtualTime(t, func(t *testing.T) {
				job := c.start(t)
				time.Sleep(30 * time.Minute)
				job.server.repaired.Store(true)
				time.Sleep(2 * time.Minute)
				if status, attention := job.state(); status != "COMPLETED" {
					t.Errorf("the job is %s, with the attention %v", status, attention)
				}
			})
		})
	}
}

func TestScheduledRunsCopyOtherFilesWhileRetriesAreSlowed(t *testing.T) {
	nodetest.InVirtualTime(t, func(t *testing.T) {
		job := wasteCase{size: 512 << 10, sync: true, upload: true, every: 20 * time.Minute}.start(t)
		time.Sleep(5 * time.Hour) // the next attempt is more than three hours away
		before := job.server.attempts.Load()
		for _, name := range []string{"a", "z"} {
			job.local.put(name, []byte("new"))
			time.Sleep(time.Hour)
			if job.bucket.Objects()["bucket/"+name] == nil {
				t.Errorf("the new file %s was not copied", name)
			}
		}
		if n := job.server.attempts.Load() - before; n != 0 {
			t.Errorf("the failed file was sent %d times", n)
		}
		if status, attention := job.state(); !strings.HasSuffix(attention.GetMessage(), errcode.WasteNote) {
			t.Errorf("the sync is %s, with the attention %v", status, attention)
		}
		job.server.repaired.Store(true)
		time.Sleep(3 * time.Hour)
		if job.bucket.Objects()["bucket/f.bin"] == nil {
			t.Error("the failed file was not copied after its delay")
		}
	})
}
