//go:build integration

package chaos

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"godwit/chaos/nodes"
	"godwit/client"
	"godwit/internal/speedtest"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/sftp/sftptest"
)

// sweeper is a consumer that takes the files which an event names, and then runs rm in/*.
type sweeper struct {
	*testing.T
	folder string

	mu     sync.Mutex
	events map[string]bool
	// taken counts the deliveries of each file, and swept the files that were removed without an event.
	taken map[string]int
	swept int
}

func (s *sweeper) ServeHTTP(_ http.ResponseWriter, r *http.Request) {
	var event struct {
		ID   string
		Data struct{ Files []struct{ Path string } }
	}
	if err := json.NewDecoder(r.Body).Decode(&event); err != nil { // the node was killed
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, f := range event.Data.Files {
		name := filepath.Join(s.folder, f.Path)
		text, err := os.ReadFile(name)
		switch {
		case s.events[event.ID]: // a repeated delivery
		case err != nil || string(text) != contentOf(f.Path):
			s.Errorf("an event names %s, which has %.20q: %v", f.Path, text, err)
		default:
			s.taken[f.Path]++
			_ = os.Remove(name)
		}
	}
	s.events[event.ID] = true
	others, _ := os.ReadDir(s.folder)
	for _, f := range others {
		if !strings.HasPrefix(f.Name(), ".") && os.Remove(filepath.Join(s.folder, f.Name())) == nil {
			s.swept++
		}
	}
}

func (s *sweeper) count() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.taken)
}

func contentOf(name string) string { return strings.Repeat(name, 50) }

// TestInboxWithSweepingConsumer_Long moves files through OpenSSH to a consumer that clears the destination after
// each event, while nodes are killed. The first run has more files than one event can name.
func TestInboxWithSweepingConsumer_Long(t *testing.T) {
	speedtest.Long(t)
	const firstBurst, burst = 1400, 100
	server, err := sftptest.StartOpenSSH(t.TempDir())
	if errors.Is(err, sftptest.ErrNoOpenSSH) {
		t.Skip(err)
	}
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	must(err)
	t.Cleanup(server.Close)
	ctx, cancel := context.WithCancel(afterBuild(t, 8*waitTimeout))
	defer cancel()
	c, _ := threeNodes(ctx, t)
	source := t.TempDir()
	consumer := &sweeper{T: t, folder: filepath.Join(c.Files(), "in"), events: map[string]bool{}, taken: map[string]int{}}
	hook := httptest.NewServer(consumer)
	t.Cleanup(hook.Close)

	first := c.Nodes()[0]
	_, err = first.CreateRemote(ctx, &pb.Remote{
		Name:    "partner",
		Url:     "sftp://" + server.Addr + source + "/",
		User:    server.User,
		HostKey: server.HostKey,
		Secret:  &pb.RemoteSecret{PrivateKey: server.Key},
	})
	must(err)
	_, err = first.CreateSync(ctx, &pb.CreateSyncRequest{Sync: &pb.Sync{
		Name:         inboxName,
		Template:     &pb.Transfer{Source: &pb.Endpoint{Url: "partner:"}, Destination: &pb.Endpoint{Url: "file://" + consumer.folder + "/"}},
		RemoveSource: true,
		StableFor:    durationpb.New(0), // the partner renames complete files
		Webhook:      &pb.Webhook{Url: hook.URL},
	}})
	must(err)

	written := 0
	write := func(count int) {
		for end := min(written+count, floodFiles); written < end; written++ {
			name := fmt.Sprintf("%04d.csv", written)
			staged := source + ".new"
			must(os.WriteFile(staged, []byte(contentOf(name)), 0o600))
			must(os.Rename(staged, filepath.Join(source, name)))
		}
	}
	// progress grows with each copy, removal and delivery, so that the kills hit all of them.
	progress := func() (left, work int) {
		waiting, _ := os.ReadDir(source)
		arrived, _ := os.ReadDir(consumer.folder)
		return len(waiting), len(arrived) + written - len(waiting) + 2*consumer.count()
	}
	const workPerKill = 450
	kills := 0
	write(firstBurst)
	for nodes.Idle(ctx, 20*time.Millisecond) == nil {
		left, work := progress()
		if left == 0 && consumer.count() == floodFiles {
			break
		}
		shown, err := nodes.AskAny(ctx, c, func(ctx context.Context, n *nodes.Node) (*pb.Sync, error) { return n.Sync(ctx, inboxName) })
		switch {
		case err != nil:
		case work > (kills+1)*workPerKill:
			victim := c.Nodes()[kills%len(c.Nodes())]
			victim.Kill()
			kills++
			must(victim.Restart(ctx, false))
		case client.SyncActive(shown):
		case left == 0 && written == floodFiles && !hasOpenTask(ctx, c):
			cancel()
		default:
			if consumer.count() > 0 {
				write(burst)
			}
			_, _ = nodes.AskAny(ctx, c, func(ctx context.Context, n *nodes.Node) (*pb.Sync, error) { return n.RunSync(ctx, inboxName, false) })
		}
	}

	left, _ := progress()
	consumer.mu.Lock()
	defer consumer.mu.Unlock()
	twice := 0
	for _, deliveries := range consumer.taken {
		twice += deliveries - 1
	}
	t.Logf("%d kills, %d events; %d files taken, %d of them twice; %d copies removed without an event; %d files left",
		kills, len(consumer.events), len(consumer.taken), twice, consumer.swept, left)
	if len(consumer.taken) != floodFiles || left > 0 || twice > 0 {
		t.Errorf("not every file has reached the consumer once\n%s", c.Tails())
	}
}

// hasOpenTask reports whether a task may not have ended.
func hasOpenTask(ctx context.Context, c *nodes.Cluster) bool {
	open, err := nodes.AskAny(ctx, c, func(ctx context.Context, n *nodes.Node) (bool, error) {
		for task, err := range n.Tasks(ctx) {
			if err != nil || !taskEnded(task) {
				return true, err
			}
		}
		return false, nil
	})
	return open || err != nil
}
