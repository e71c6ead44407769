//go:build integration || race

package systemtest

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/net/webdav"
	"google.golang.org/protobuf/proto"

	"godwit/internal/faulttest"
	"godwit/node/nodetest"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
)

// writeDated writes a file, and dates it by the virtual clock.
func writeDated(t *testing.T, path, content string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Chtimes(path, time.Now(), time.Now()); err != nil {
		t.Fatal(err)
	}
}

// startReplacing starts a transfer or a sync that uploads the files in the node's root folder.
func (n *longRetryNode) startReplacing(job string, to *pb.Endpoint, names ...string) {
	n.Helper()
	if job == "sync" {
		template := &pb.Transfer{Source: &pb.Endpoint{Url: "file://" + n.root + "/"}, Destination: to}
		want := &pb.Sync{Name: "s", Template: template, Delete: pb.Sync_ALL}
		if _, err := n.CreateSync(n.Context(), &pb.CreateSyncRequest{Sync: want, Run: true}); err != nil {
			n.Fatal(err)
		}
		return
	}
	for _, name := range names {
		want := &pb.Transfer{Id: name, Source: &pb.Endpoint{Url: "file://" + filepath.Join(n.root, name)}, Destination: proto.CloneOf(to)}
		want.Destination.Url += name
		if !strings.HasPrefix(to.GetUrl(), "http") {
			want.IfExists = pb.ExistsPolicy_OVERWRITE
		}
		n.start(want)
	}
}

// Only one request gets the 503. The others wait in the scheduler or at the host's limiter, and never fail.
func TestJobDelayedByBusyHostKeepsEdits(t *testing.T) {
	for _, c := range []struct{ job, scheme, busyFrom string }{
		{"transfer", "webdav", ""},
		{"transfer", "webdav", http.MethodPut},
		{"transfer", "http", ""},
		{"transfer", "http", http.MethodPut},
		{"sync", "webdav", ""},
		{"sync", "webdav", http.MethodPut},
	} {
		t.Run(fmt.Sprint(c), func(t *testing.T) {
			nodetest.InVirtualTime(t, func(t *testing.T) {
				remote := newAbsentPlace(t, "file")
				n := startLongRetryNode(t)
				var names []string
				for i := range 12 {
					names = append(names, fmt.Sprint("f", i))
					writeDated(t, filepath.Join(n.root, names[i]), "submitted")
					writeDated(t, filepath.Join(remote.folder, names[i]), "old")
				}
				time.Sleep(time.Minute)
				var files http.Handler = &webdav.Handler{FileSystem: webdav.Dir(remote.folder), LockSystem: webdav.NewMemLS()}
				var busy atomic.Bool
				back := time.Now().Add(4 * time.Minute)
				url := remote.serve(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
					if c.busyFrom == "" || r.Method == c.busyFrom {
						busy.Store(true)
					}
					if busy.Load() && time.Now().Before(back) {
						w.Header().Set("Retry-After", "250")
						w.WriteHeader(http.StatusServiceUnavailable)
						return
					}
					files.ServeHTTP(w, r)
				}))
				n.startReplacing(c.job, &pb.Endpoint{Url: strings.Replace(url, "http", c.scheme, 1) + "/"}, names...)
				time.Sleep(time.Minute)
				untouched := names[0]
				edited := names[1:]
				for _, name := range edited {
					writeDated(t, filepath.Join(remote.folder, name), "edit")
				}
				time.Sleep(20 * time.Minute)
				for _, name := range edited {
					if got := string(remote.get(name)); got != "edit" {
						t.Errorf("edited file %s has %q", name, got)
					}
				}
				if got := string(remote.get(untouched)); got != "submitted" {
					t.Errorf("untouched file has %q", got)
				}
			})
		})
	}
}

func TestSlowUploadKeepsEditMadeWhileItRuns(t *testing.T) {
	for _, scheme := range []string{"s3", "webdav", "sftp", "ftp"} {
		t.Run(scheme, func(t *testing.T) {
			nodetest.InVirtualTime(t, func(t *testing.T) {
				u := &waitingUpload{remote: newAbsentPlace(t, scheme), longRetryNode: startLongRetryNode(t)}
				source := filepath.Join(u.root, "a")
				writeDated(t, source, strings.Repeat("x", 60*waitingRate))
				u.edit("old")
				time.Sleep(time.Minute)
				to := proto.CloneOf(u.remote.end)
				to.Url += "a"
				u.start(&pb.Transfer{
					Id:          "a",
					Source:      &pb.Endpoint{Url: "file://" + source},
					Destination: to,
					IfExists:    pb.ExistsPolicy_OVERWRITE,
					LimitRate:   waitingRate,
				})
				time.Sleep(20 * time.Second)
				u.expect("a", pb.Transfer_RUNNING, false)
				u.edit("a day's work")
				u.ends(errcode.DestChanged, "a day's work")
			})
		})
	}
}

func TestQueuedUploadDoesNotDependOnReadingItsDestination(t *testing.T) {
	nodetest.InVirtualTime(t, func(t *testing.T) {
		remote := newAbsentPlace(t, "put")
		remote.refusesReads.Store(http.StatusBadGateway)
		n := startLongRetryNode(t)
		if _, err := n.CreateGroup(t.Context(), &pb.Group{Name: "q", Limit: 1}); err != nil {
			t.Fatal(err)
		}
		for _, name := range []string{"slow", "queued"} {
			source := filepath.Join(n.root, name)
			writeDated(t, source, strings.Repeat("x", 10*waitingRate))
			to := &pb.Endpoint{Url: remote.end.GetUrl() + name}
			n.start(&pb.Transfer{Id: name, Source: &pb.Endpoint{Url: "file://" + source}, Destination: to, Group: "q", LimitRate: waitingRate})
		}
		time.Sleep(time.Minute)
		n.expect("queued", pb.Transfer_COMPLETED, false)
	})
}

// setZone makes an FTP server report dates in a time zone.
func (p *absentPlace) setZone(t *testing.T, offset time.Duration) {
	const layout = "20060102150405"
	p.ftp.Refuse = faulttest.Optional(t, func(command, name string) string {
		if command == "MDTM" && strings.HasSuffix(name, ".godwit-part") {
			// The file system dated this new file by the real clock.
			_ = os.Chtimes(filepath.Join(p.folder, name), time.Now(), time.Now())
		}
		return ""
	})
	if offset == 0 {
		return
	}
	p.ftp.Rewrite(func(reply string) string {
		date, err := time.Parse(layout, strings.TrimPrefix(reply, "213 "))
		if err != nil {
			return reply
		}
		return "213 " + date.Add(offset).Format(layout)
	})
}

func TestServerTimeZoneDoesNotDecideWhatIsNewer(t *testing.T) {
	for _, zone := range []time.Duration{-5 * time.Hour, 0, time.Hour, -400 * 24 * time.Hour} {
		for _, job := range []string{"transfer", "sync"} {
			t.Run(fmt.Sprint(job, zone), func(t *testing.T) {
				nodetest.InVirtualTime(t, func(t *testing.T) {
					remote := newAbsentPlace(t, "ftp")
					remote.setZone(t, zone)
					n := startLongRetryNode(t)
					for _, name := range []string{"edited", "untouched"} {
						writeDated(t, filepath.Join(n.root, name), "submitted")
						writeDated(t, filepath.Join(remote.folder, name), "old")
					}
					time.Sleep(time.Minute)
					remote.budget.Store(0)
					n.startReplacing(job, remote.end, "edited", "untouched")
					time.Sleep(2 * time.Hour)
					writeDated(t, filepath.Join(remote.folder, "edited"), "edit")
					remote.comeBack()
					time.Sleep(20 * time.Minute)
					for name, want := range map[string]string{"edited": "edit", "untouched": "submitted"} {
						if got := string(remote.get(name)); got != want {
							t.Errorf("%s has %q, want %q", name, got, want)
						}
					}
					if entries, err := os.ReadDir(remote.folder); len(entries) != 2 {
						t.Errorf("the server has %v, %v; want no temporary file", entries, err)
					}
				})
			})
		}
	}
}
