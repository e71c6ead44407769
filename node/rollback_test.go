//go:build integration || race

package node

import (
	"io"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"godwit/actors/record"
	"godwit/internal/speedtest"
	"godwit/node/api/auth"
	"godwit/node/config"
	"godwit/node/nodetest"
	pb "godwit/protos/godwit/v1"
	"godwit/syncs/plan"
	"godwit/transfer/syncid"
)

// expectingRollbacks gives a node a data folder, and a log in which an error does not fail the test.
func expectingRollbacks(folder string) func(*config.Config) {
	return func(cfg *config.Config) {
		cfg.DataDir = folder
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
}

func TestRevocationOutlivesARollback(t *testing.T) {
	speedtest.Full(t)
	const ip = "10.0.0.1"
	for _, how := range []string{"running", "stopped", "idle while another node starts"} {
		t.Run(how, func(t *testing.T) {
			simulate(t, func(s *simulation) {
				sameFolder := expectingRollbacks(s.TempDir())
				s.Start(ip, sameFolder)
				registry := s.Nodes[ip].teams
				for _, name := range []string{"kept", "leaked"} {
					s.Check(errorOnly(registry.CreateToken(s.Context(), "default", "root", &pb.CreateTokenRequest{Name: name, Role: "writer"})))
				}
				if how == "idle while another node starts" {
					time.Sleep(30 * time.Second)
				}
				earlier := s.Store.Snapshot("state/")
				s.Check(registry.RevokeToken(s.Context(), auth.Scope{Namespace: "default"}, "leaked"))
				time.Sleep(5 * time.Second)
				if lines := s.metric(ip, "godwit_state_rollback_timestamp_seconds"); lines != nil {
					s.Errorf("before the rollback: %s", lines)
				}
				switch how {
				case "running":
					earlier.Restore()
				case "stopped":
					s.Kills[ip]()
					earlier.Restore()
					s.Start(ip, sameFolder)
				default:
					earlier.Restore()
					s.Start("10.0.0.2")
				}
				time.Sleep(6 * time.Second)
				teams, err := record.DecodeTeams(s.Store.Objects()["state/cluster/teams"])
				s.Check(err)
				if tokens := teams.GetTokens(); len(tokens) != 1 || tokens[0].GetName() != "kept" {
					s.Errorf("the store has the tokens %v", tokens)
				}
				if s.metric(ip, "godwit_state_rollback_timestamp_seconds") == nil {
					s.Error("the rollback was not reported")
				}
			})
		})
	}
}

func TestRollbackOfAStoppedNodeIsReported(t *testing.T) {
	simulate(t, func(s *simulation) {
		const ip = "10.0.0.1"
		folder := s.TempDir()
		reports := func() bool {
			s.Start(ip, expectingRollbacks(folder))
			defer s.Kills[ip]()
			return s.metric(ip, "godwit_state_rollback_timestamp_seconds") != nil
		}
		reports()
		earlier := s.Store.Snapshot("state/")
		if reports() {
			s.Error("a restart counts as a rollback")
		}
		earlier.Restore()
		if !reports() || reports() {
			s.Error("the rollback was not reported exactly once")
		}
	})
}

// largeFileIn creates the smallest file that a sync copies with a transfer, and returns its path.
func (s *simulation) largeFileIn(folder string) string {
	path := filepath.Join(folder, "large.bin")
	s.Check(os.MkdirAll(folder, 0o700))
	s.Check(os.WriteFile(path, nil, 0o600))
	s.Check(os.Truncate(path, plan.LargeFile+1))
	return path
}

func (s *simulation) hiddenFilesIn(folder string) []string {
	paths, err := filepath.Glob(filepath.Join(folder, ".*"))
	s.Check(err)
	return paths
}

func TestSyncRemovesOnlyPartialFilesOfLostTransfers(t *testing.T) {
	speedtest.Full(t)
	for _, lost := range []string{"run and source", "transfer", "nothing"} {
		t.Run(lost, func(t *testing.T) {
			simulate(t, func(s *simulation) {
				const ip = "10.0.0.1"
				c := s.Client(s.Start(ip, expectingRollbacks(s.TempDir())))
				from := s.FolderWith(1)
				to := s.FolderWith(0)
				source := s.largeFileIn(filepath.Join(from, "sub"))
				mirror := &pb.Sync{Name: "s", Template: nodetest.Between("", "file://"+from, "file://"+to)}
				mirror.Template.LimitRate = 2 << 20
				s.Check(errorOnly(c.CreateSync(s.Context(), &pb.CreateSyncRequest{Sync: mirror})))
				id := syncid.Of("s", "sub/large.bin")
				withoutRun := s.Store.Snapshot("state/")
				withoutTransfer := s.Store.Snapshot("state/cluster/" + record.TransferKey(id))
				s.Check(errorOnly(c.RunSync(s.Context(), "s", false)))
				time.Sleep(4 * time.Second)
				folder := filepath.Join(to, "sub")
				partial := s.hiddenFilesIn(folder)
				if len(partial) != 2 {
					s.Fatalf("the transfer has the files %q", partial)
				}
				want := []string{filepath.Join(folder, ".large.bin.nonce."+syncid.Mark("another cluster", id)+".1.godwit-part")}
				s.Check(os.WriteFile(want[0], nil, 0o600))

				switch lost {
				case "run and source":
					withoutRun.Restore()
					s.Check(os.Remove(source))
					time.Sleep(10 * time.Second)
					s.Check(errorOnly(c.RunSync(s.Context(), "s", false)))
				case "transfer":
					s.Kills[ip]()
					withoutTransfer.Restore()
					c = s.Client(s.Start(ip))
				default: // the next run lists the files of a transfer that it then resumes
					s.Check(errorOnly(c.Pause(s.Context(), id)))
					s.Kills[ip]()
					paused := s.Store.Snapshot("state/cluster/" + record.TransferKey(id))
					withoutRun.Restore()
					paused.Restore()
					c = s.Client(s.Start(ip))
					s.Check(errorOnly(c.RunSync(s.Context(), "s", false)))
					time.Sleep(time.Second)
					if got := s.hiddenFilesIn(folder); !slices.Equal(got, slices.Concat(partial, want)) {
						s.Errorf("the resumed transfer has %q instead of %q", got, partial)
					}
				}
				time.Sleep(time.Minute)
				if m, err := c.Sync(s.Context(), "s"); m.GetStatus() != pb.Sync_COMPLETED {
					s.Errorf("the sync is %v, %v", m, err)
				}
				if got := s.hiddenFilesIn(folder); !slices.Equal(got, want) {
					s.Errorf("the destination has %q, want %q", got, want)
				}
			})
		})
	}
}

func TestInboxOfAStoppedNodeOutlivesARollback(t *testing.T) {
	simulate(t, func(s *simulation) {
		const ip = "10.0.0.1"
		var accepts, named atomic.Bool
		recipient, err := s.Servers.Serve(":80", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			event, _ := io.ReadAll(r.Body)
			if !accepts.Load() {
				w.WriteHeader(http.StatusServiceUnavailable)
			} else if strings.Contains(string(event), `"000"`) {
				named.Store(true)
			}
		}))
		s.Check(err)
		data := s.TempDir()
		c := s.Client(s.Start(ip, expectingRollbacks(data)))
		from := s.FolderWith(1)
		inbox := &pb.Sync{
			Name:         "inbox",
			Template:     nodetest.Between("", "file://"+from, "s3://lake/in/"),
			RemoveSource: true,
			Webhook:      &pb.Webhook{Url: "http://" + recipient},
		}
		s.Check(errorOnly(c.CreateSync(s.Context(), &pb.CreateSyncRequest{Sync: inbox})))
		earlier := s.Store.Snapshot("state/")
		s.Check(errorOnly(c.RunSync(s.Context(), "inbox", false)))
		time.Sleep(time.Minute)
		if left, _ := os.ReadDir(from); len(left) > 0 {
			s.Fatalf("the source still has %v", left)
		}

		s.Kills[ip]()
		earlier.Restore()
		time.Sleep(3 * time.Hour)
		checkpoints := checkpointFolder(filepath.Join(data, checkpointsName))
		s.Check(checkpoints.Write("damaged", []byte("{")))
		accepts.Store(true)
		s.Start(ip, expectingRollbacks(data))
		time.Sleep(time.Minute)
		if !named.Load() {
			s.Error("no event names the file")
		}
		if files, err := checkpoints.ReadAll(); err != nil || files["damaged"] != nil {
			s.Errorf("the damaged checkpoint has stayed: %v", err)
		}
	})
}
