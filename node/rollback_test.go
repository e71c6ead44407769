package node

import (
	"log/slog"
	"testing"
	"time"

	"godwit/actors/record"
	"godwit/internal/speedtest"
	"godwit/node/auth"
	"godwit/node/config"
	pb "godwit/protos/godwit/v1"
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
				s.start(ip, sameFolder)
				registry := s.nodes[ip].teams
				for _, name := range []string{"kept", "leaked"} {
					s.check(errorOnly(registry.CreateToken(s.Context(), "default", "root", &pb.CreateTokenRequest{Name: name, Role: "writer"})))
				}
				if how == "idle while another node starts" {
					time.Sleep(30 * time.Second)
				}
				earlier := s.store.Snapshot("state/")
				s.check(registry.RevokeToken(s.Context(), auth.Scope{Namespace: "default"}, "leaked"))
				time.Sleep(5 * time.Second)
				if lines := s.metric(ip, "godwit_state_rollback_timestamp_seconds"); lines != nil {
					s.Errorf("before the rollback: %s", lines)
				}
				switch how {
				case "running":
					earlier.Restore()
				case "stopped":
					s.kills[ip]()
					earlier.Restore()
					s.start(ip, sameFolder)
				default:
					earlier.Restore()
					s.start("10.0.0.2")
				}
				time.Sleep(6 * time.Second)
				teams, err := record.DecodeTeams(s.store.Objects()["state/cluster/teams"])
				s.check(err)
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
	speedtest.Slow(t)
	simulate(t, func(s *simulation) {
		const ip = "10.0.0.1"
		folder := s.TempDir()
		reports := func() bool {
			s.start(ip, expectingRollbacks(folder))
			defer s.kills[ip]()
			return s.metric(ip, "godwit_state_rollback_timestamp_seconds") != nil
		}
		reports()
		earlier := s.store.Snapshot("state/")
		if reports() {
			s.Error("a restart counts as a rollback")
		}
		earlier.Restore()
		if !reports() || reports() {
			s.Error("the rollback was not reported exactly once")
		}
	})
}
