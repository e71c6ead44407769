//go:build integration

package chaos

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"godwit/chaos/nodes"
	"godwit/client"
	"godwit/internal/speedtest"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/sftp/sftptest"
)

// feedWorld is a partner's folder, and a consumer that takes each copy as soon as it appears.
type feedWorld struct {
	*testing.T
	source, destination string
	// written has the time of each item of the source after the partner's last change.
	written map[string]time.Time
	// taken has, for each content, the number of kills before each of its arrivals.
	taken map[string][]int
	kills int

	mu sync.Mutex
	// events has the paths that each event names.
	events map[string][]struct{ Path string }
}

func (w *feedWorld) must(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

// publish writes a version of the first files, and makes the source read-only.
func (w *feedWorld) publish(version, files int) {
	w.must(os.Chmod(w.source, 0o700))
	for i := range files {
		name := fmt.Sprintf("%04d.csv", i)
		staged := w.source + ".new"
		w.must(os.WriteFile(staged, []byte(contentOf(fmt.Sprint(name, version))), 0o400))
		if version == 1 { // later versions are fresh, so the next run reads them again
			w.must(os.Chtimes(staged, time.Time{}, time.Now().Add(-time.Hour)))
		}
		w.must(os.Rename(staged, filepath.Join(w.source, name)))
	}
	w.must(os.Chmod(w.source, 0o500))
	w.written = w.sourceTimes()
}

// sourceTimes includes the folder, whose time changes with any file that is created, renamed or removed.
func (w *feedWorld) sourceTimes() map[string]time.Time {
	times := map[string]time.Time{}
	w.must(filepath.WalkDir(w.source, func(path string, _ fs.DirEntry, _ error) error {
		info, err := os.Stat(path)
		if err == nil {
			times[path] = info.ModTime()
		}
		return err
	}))
	return times
}

func (w *feedWorld) collect() {
	copies, _ := os.ReadDir(w.destination)
	for _, f := range copies {
		if strings.HasPrefix(f.Name(), ".") {
			continue
		}
		mine := w.destination + ".taken"
		w.must(os.Rename(filepath.Join(w.destination, f.Name()), mine))
		text, err := os.ReadFile(mine)
		w.must(err)
		w.taken[string(text)] = append(w.taken[string(text)], w.kills)
	}
}

func (w *feedWorld) ServeHTTP(_ http.ResponseWriter, r *http.Request) {
	var event struct {
		ID   string
		Data struct{ Files []struct{ Path string } }
	}
	if err := json.NewDecoder(r.Body).Decode(&event); err != nil { // the node was killed
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.events[event.ID] = event.Data.Files
}

// namings returns how many events name each path.
func (w *feedWorld) namings() map[string]int {
	w.mu.Lock()
	defer w.mu.Unlock()
	counts := map[string]int{}
	for _, files := range w.events {
		for _, f := range files {
			counts[f.Path]++
		}
	}
	return counts
}

// run requests a run and collects its copies. It kills the next node whenever another perKill versions have arrived.
func (w *feedWorld) run(ctx context.Context, c *nodes.Cluster, perKill int) {
	w.Helper()
	shown, err := nodes.AskAny(ctx, c, func(ctx context.Context, n *nodes.Node) (*pb.Sync, error) { return n.RunSync(ctx, inboxName, false) })
	w.must(err)
	for nextKill := len(w.taken) + perKill; err != nil || client.SyncActive(shown) || hasOpenTask(ctx, c); {
		if err := nodes.Idle(ctx, 10*time.Millisecond); err != nil {
			w.Fatalf("the run does not end: %v\n%s", shown, c.Tails())
		}
		w.collect()
		if len(w.taken) >= nextKill {
			nextKill = len(w.taken) + perKill
			victim := c.Nodes()[w.kills%len(c.Nodes())]
			victim.Kill()
			w.collect() // so that nothing shows the next owner what was in flight
			w.kills++
			w.must(victim.Restart(ctx, false))
		}
		shown, err = nodes.AskAny(ctx, c, func(ctx context.Context, n *nodes.Node) (*pb.Sync, error) { return n.Sync(ctx, inboxName) })
	}
	w.collect()
	if shown.GetStatus() != pb.Sync_COMPLETED || len(shown.GetWarnings()) > 0 {
		w.Errorf("the run has ended as %v; want it completed without a warning", shown)
	}
	if !maps.EqualFunc(w.written, w.sourceTimes(), time.Time.Equal) {
		w.Error("the run has changed the source")
	}
}

// TestFeedDeliversEachVersion_Long reads a partner's folder through OpenSSH, while a consumer takes each copy and nodes
// are killed. Some files then get a second version, and a third.
func TestFeedDeliversEachVersion_Long(t *testing.T) {
	speedtest.Long(t)
	const rewritten, neverKill = 600, 1 << 30
	server, err := sftptest.StartOpenSSH(t.TempDir())
	if errors.Is(err, sftptest.ErrNoOpenSSH) {
		t.Skip(err)
	}
	w := &feedWorld{T: t, source: t.TempDir(), taken: map[string][]int{}, events: map[string][]struct{ Path string }{}}
	w.must(err)
	t.Cleanup(server.Close)
	t.Cleanup(func() { w.must(os.Chmod(w.source, 0o700)) })
	ctx := afterBuild(t, 8*waitTimeout)
	c, _ := threeNodes(ctx, t)
	w.destination = filepath.Join(c.Files(), "in")
	hook := httptest.NewServer(w)
	t.Cleanup(hook.Close)
	first := c.Nodes()[0]
	_, err = first.CreateRemote(ctx, &pb.Remote{
		Name:    "partner",
		Url:     "sftp://" + server.Addr + w.source + "/",
		User:    server.User,
		HostKey: server.HostKey,
		Secret:  &pb.RemoteSecret{PrivateKey: server.Key},
	})
	w.must(err)
	_, err = first.CreateSync(ctx, &pb.CreateSyncRequest{Sync: &pb.Sync{
		Name: inboxName,
		Template: &pb.Transfer{
			Source:      &pb.Endpoint{Url: "partner:"},
			Destination: &pb.Endpoint{Url: "file://" + w.destination + "/"},
			LimitRate:   40 << 10, // otherwise a run ends while the first victim restarts
		},
		Outbox:  true,
		Webhook: &pb.Webhook{Url: hook.URL},
	}})
	w.must(err)

	w.publish(1, floodFiles)
	w.run(ctx, c, 200)
	w.run(ctx, c, neverKill)
	w.publish(2, rewritten)
	w.run(ctx, c, 150)
	w.publish(3, rewritten)
	w.run(ctx, c, neverKill)
	w.run(ctx, c, neverKill)

	versions := 0
	repeats := 0
	named := w.namings()
	for i := range floodFiles {
		name := fmt.Sprintf("%04d.csv", i)
		last := 1
		if i < rewritten {
			last = 3
		}
		if named[name] != last {
			t.Errorf("%d events name %s; want one for each of its %d versions", named[name], name, last)
		}
		for version := 1; version <= last; version++ {
			kills := w.taken[contentOf(fmt.Sprint(name, version))]
			if len(kills) == 0 || len(slices.Compact(slices.Clone(kills))) < len(kills) {
				t.Errorf("version %d of %s has arrived after %v kills; want one arrival, and another only after a kill", version, name, kills)
			}
			versions++
			repeats += len(kills) - 1
		}
	}
	t.Logf("%d kills; %d of %d versions have arrived, with %d repeats", w.kills, len(w.taken), versions, repeats)
	if len(w.taken) != versions || w.kills < 3 {
		t.Errorf("%d contents have arrived, with %d kills; want %d, and at least 3 kills", len(w.taken), w.kills, versions)
	}
}
