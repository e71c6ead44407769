//go:build integration

package chaos

import (
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"

	"godwit/internal/faulttest"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/s3/s3test"
)

// The tests of this file give a command whose destination belongs to earlier work.

const recordsEnd = ` --detach --then 'echo $GODWIT_STATUS >>ended'`

// unsteadyServers are a web server for the folder "served", as $SITE, and a bucket. The web server also takes the
// folder of a file from the query. Each of the folders 1 and 2 has a file "dump" with that digit.
type unsteadyServers struct {
	store *s3test.Fake
	// away makes requests fail, and hangs makes them wait for their client to leave. In the bucket, that applies
	// only to the requests that write.
	away, hangs atomic.Bool
	// troubled counts those requests.
	troubled atomic.Int64
}

func (l *laptop) startUnsteadyServers() *unsteadyServers {
	s := &unsteadyServers{store: s3test.NewFake(l.t)}
	for _, digit := range []string{"1", "2"} {
		l.writeText("served/"+digit+"/dump", digit)
	}
	site := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case s.hangs.Load():
			s.troubled.Add(1)
			<-r.Context().Done()
		case s.away.Load():
			s.troubled.Add(1)
			w.WriteHeader(http.StatusServiceUnavailable)
		default:
			http.FileServer(http.Dir(filepath.Join(l.path("served"), r.FormValue("folder")))).ServeHTTP(w, r)
		}
	}))
	l.t.Cleanup(func() {
		l.crash()
		site.Close()
	})
	s.store.SetFaults(faulttest.Optional(l.t, func(c s3test.Call) s3test.Fault {
		switch {
		case c.Op != "PutObject" && c.Op != "CompleteMultipartUpload":
		case s.hangs.Load():
			s.troubled.Add(1)
			return s3test.Fault{Wait: l.t.Context().Done(), Drop: true}
		case s.away.Load():
			s.troubled.Add(1)
			return s3test.Fault{Status: http.StatusServiceUnavailable, Code: "ServiceUnavailable"}
		}
		return s3test.Fault{}
	}))
	l.env = append(l.env, "SITE="+site.URL, "AWS_ENDPOINT_URL="+s.store.Endpoint, "AWS_REGION=us-east-1",
		"AWS_ACCESS_KEY_ID="+s3test.AccessKey, "AWS_SECRET_ACCESS_KEY="+s3test.SecretKey)
	return s
}

// stall hands a command to the background, and lets its work fail or crash. The servers are away afterwards.
func (l *laptop) stall(s *unsteadyServers, command string, crash bool) {
	l.t.Helper()
	s.away.Store(true)
	s.hangs.Store(crash)
	l.run(command + recordsEnd)
	if !crash {
		l.awaitFailure()
		return
	}
	l.until("the work has reached its server", func() bool { return s.troubled.Load() > 0 })
	l.crash()
	s.hangs.Store(false)
}

func (l *laptop) awaitFailure() {
	l.t.Helper()
	unavailable := regexp.MustCompile(`"message": .*\b503\b`) // times and ports may contain these digits too
	l.until("an attempt has failed", func() bool {
		return unavailable.MatchString(l.run("godwit transfer ls --status queued,running -o json; godwit sync ls -o json"))
	})
}

// wantDump waits for the end of all work, and checks the file "out/dump" in the home folder or in the bucket.
func (l *laptop) wantDump(s *unsteadyServers, want string) {
	l.t.Helper()
	l.awaitQuiet()
	if object, inBucket := s.store.Objects()["bucket/out/dump"]; !inBucket {
		l.reads("out/dump", want)
	} else if string(object) != want {
		l.t.Errorf("the bucket has %q, want %q", object, want)
	}
}

func TestLastDumpOfAnOutageArrives(t *testing.T) {
	for name, command := range map[string]string{
		"get":            "godwit get --if-exists overwrite $SITE/#/dump out/dump",
		"get with query": "godwit get --if-exists overwrite $SITE/dump?folder=# out/dump",
		"put":            "godwit put --if-exists overwrite served/#/dump s3://bucket/out/dump",
		"mv":             "godwit mv --if-exists overwrite served/#/dump s3://bucket/out/dump",
		"sync from":      "godwit sync --delete $SITE/#/ out/",
		"sync to":        "godwit sync --delete served/#/ s3://bucket/out/",
	} {
		for cause, crash := range map[string]bool{"outage": false, "crash": true} {
			t.Run(name+"/"+cause, func(t *testing.T) {
				l := newLaptop(t)
				s := l.startUnsteadyServers()
				l.stall(s, strings.Replace(command, "#", "1", 1)+" --retries 1 --retry-for 1d", crash)
				if name == "sync to" && !crash { // its first attempt reads the file, which counts as progress for a moment
					l.until("the sync waits", func() bool { return strings.Contains(l.run("godwit status"), "Needs attention") })
				}
				later := strings.Replace(command, "#", "2", 1)
				canceled := "canceled unfinished transfer"
				if strings.HasPrefix(name, "sync") {
					canceled = "Canceled the replaced sync's unfinished run"
				}
				l.says(l.run(later+" --detach"), canceled)
				s.away.Store(false)
				l.run("godwit transfer resume out/dump --detach || true") // this only shortens the wait for a host that was away
				l.wantDump(s, "2")
				l.reads("ended", "CANCELED\n")
				l.reads("served/1/dump", "1")
			})
		}
	}
}

// A large file has a transfer of its own, whose parts cannot be removed while the bucket is away.
func TestLaterSyncIsAcceptedDuringACleanup(t *testing.T) {
	l := newLaptop(t)
	s := l.startUnsteadyServers()
	l.writeText("served/1/dump", strings.Repeat("1", 40<<20))
	s.store.SetFaults(func(c s3test.Call) s3test.Fault {
		if c.Op == "UploadPart" || c.Op == "AbortMultipartUpload" {
			return s3test.Fault{Status: http.StatusServiceUnavailable, Code: "ServiceUnavailable"}
		}
		return s3test.Fault{}
	})
	var told atomic.Bool
	hook := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { told.Store(true) }))
	defer hook.Close()
	l.run("godwit sync --delete served/1/ s3://bucket/out/ --detach --webhook " + hook.URL)
	l.until("the later sync is accepted", func() bool {
		output := l.run("godwit sync --delete served/2/ s3://bucket/out/ --detach || true")
		if !strings.Contains(output, "is running") {
			l.says(output, "Canceled the replaced sync's unfinished run")
			return true
		}
		return false
	})
	l.until("the webhook has heard of the canceled run", told.Load)
}

func TestRewrittenFileArrivesAfterAnOutage(t *testing.T) {
	for _, command := range []string{"put", "put --if-exists overwrite", "mv"} {
		for cause, crash := range map[string]bool{"outage": false, "crash": true} {
			t.Run(command+"/"+cause, func(t *testing.T) {
				l := newLaptop(t)
				s := l.startUnsteadyServers()
				script := "godwit " + command + " served/1/dump s3://bucket/out/dump"
				l.stall(s, script, crash)
				l.writeText("served/1/dump", "rewritten")
				l.run(script + " --detach")
				s.away.Store(false)
				l.wantDump(s, "rewritten")
			})
		}
	}
}

func TestRepeatedDetachDoesNotWaitForItsServer(t *testing.T) {
	l := newLaptop(t)
	s := l.startUnsteadyServers()
	const command = "godwit get --if-newer $SITE/1/dump out/dump"
	l.run(command)
	l.writeText("served/1/dump", "newer")
	s.away.Store(true)
	for range 2 {
		l.run(command + " --retries 1000 --detach")
	}
	s.away.Store(false)
	l.wantDump(s, "newer")

	l.writeText("served/1/dump", "the newest")
	l.run(command + " --detach --proxy http://proxy.onion:3128") // resolvers deny this name without a query (RFC 7686)
	l.run(command + " --detach")
	l.wantDump(s, "the newest")
}

// Each of these later commands is refused, and the earlier work ends as it would have without it.
func TestStalledWorkKeepsItsDestination(t *testing.T) {
	const get = "godwit get $SITE/1/dump out/dump"
	const other = "godwit get $SITE/2/dump out/dump --detach"
	for name, c := range map[string]struct {
		earlier, later string
		crash          bool
	}{
		"not overwriting":      {earlier: get, later: other},
		"after a crash":        {earlier: get, later: other, crash: true},
		"in the foreground":    {earlier: get, later: "godwit get $SITE/2/dump out/"},
		"another query":        {earlier: "godwit get $SITE/dump?folder=1 out/dump", later: "godwit get $SITE/dump?folder=2 out/dump"},
		"skipping":             {earlier: get, later: other + " --if-exists skip"},
		"overwriting tomorrow": {earlier: get, later: other + " --if-exists overwrite --start-at +24h"},
		"put":                  {earlier: "godwit put served/1/dump s3://bucket/out/dump", later: "godwit put served/2/dump s3://bucket/out/dump --detach"},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLaptop(t)
			s := l.startUnsteadyServers()
			l.stall(s, c.earlier, c.crash)
			l.says(l.exits(5, c.later), "dest.busy")
			s.away.Store(false)
			l.wantDump(s, "1")
			l.reads("ended", "COMPLETED\n")
		})
	}
}

func TestWorkThatIsNotStalledKeepsItsDestination(t *testing.T) {
	l := newLaptop(t)
	s := l.startUnsteadyServers()
	l.writeText("served/slow/dump", strings.Repeat("slow", 1<<20))
	l.run(`godwit get $SITE/slow/dump running --limit-rate 10K --detach
		godwit get $SITE/1/dump planned --start-at +24h --detach`)
	for _, crash := range []bool{false, true} {
		if crash {
			l.crash()
			l.run("godwit background --detach")
		}
		l.until("the download runs", func() bool {
			state := l.transfer("running")
			return state.GetStatus() == pb.Transfer_RUNNING && !state.GetStalled()
		})
		for _, file := range []string{"running", "planned"} {
			l.says(l.exits(5, "godwit get --if-exists overwrite $SITE/2/dump "+file), "dest.busy")
		}
	}
	l.run("godwit transfer cancel running planned")
	l.run("godwit sync --delete $SITE/slow/ mirror/ --limit-rate 10K --detach")
	l.says(l.exits(1, "godwit sync --delete $SITE/2/ mirror/"), "is running")
	if n := s.troubled.Load(); n > 0 {
		t.Errorf("%d requests have failed", n)
	}
}

func TestStalledWorkIsJoined(t *testing.T) {
	t.Run("renewed signature", func(t *testing.T) {
		l := newLaptop(t)
		s := l.startUnsteadyServers()
		const command = "godwit get --if-exists overwrite $SITE/1/dump?X-Amz-Signature=# out/dump"
		l.stall(s, strings.Replace(command, "#", "old", 1), false)
		l.run(strings.Replace(command, "#", "new", 1) + " --detach")
		s.away.Store(false)
		l.wantDump(s, "1")
		if ended := l.run("godwit transfer ls --status canceled"); strings.Contains(ended, "dump") {
			t.Errorf("the download has lost its bytes:\n%s", ended)
		}
	})
	t.Run("corrected host", func(t *testing.T) {
		l := newLaptop(t)
		s := l.startUnsteadyServers()
		l.exits(10, "godwit get http://127.0.0.1:1/1/dump out/dump --retry-for 1h --timeout 1s")
		l.run("godwit get $SITE/1/dump out/dump")
		l.wantDump(s, "1")
	})
	t.Run("second sync into the folder", func(t *testing.T) {
		l := newLaptop(t)
		s := l.startUnsteadyServers()
		l.write("more/file")
		const first = "godwit sync $SITE/1/ out/ --retries 1 --retry-for 1d"
		l.stall(s, first, false)
		l.run("godwit sync more/ out/")
		l.says(l.run("godwit status"), "503")
		s.away.Store(false)
		l.run(first + " --detach") // its next attempt could be a minute away
		l.wantDump(s, "1")
		l.has("out/file")
		l.reads("ended", "COMPLETED\n")
	})
}
