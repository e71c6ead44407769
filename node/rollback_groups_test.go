//go:build integration || race

package node

import (
	"maps"
	"slices"
	"testing"
	"time"

	pb "godwit/protos/godwit/v1"
)

func TestRollbackMarksOnlyOpenGroups(t *testing.T) {
	for _, how := range []string{"running", "stopped"} {
		t.Run(how, func(t *testing.T) {
			simulate(t, func(s *simulation) {
				const ip = "10.0.0.1"
				sameFolder := expectingRollbacks(s.TempDir())
				c := s.Client(s.Start(ip, sameFolder))
				create := func(id string, enable bool) {
					s.Check(errorOnly(c.CreateCompletionGroup(s.Context(), &pb.CompletionGroup{Id: id})))
					if enable {
						s.Check(errorOnly(c.EnableCompletionGroup(s.Context(), id)))
					}
					time.Sleep(5 * time.Second)
				}
				wantInStatus := func(when string, want ...string) {
					var got []string
					for g, err := range c.ListCompletionGroups(s.Context(), &pb.ListCompletionGroupsRequest{NeedsAttention: true}) {
						s.Check(err)
						got = append(got, g.GetId())
					}
					warnings := slices.Collect(maps.Keys(s.Nodes[ip].warnings.get()))
					if !slices.Equal(got, want) || slices.Contains(warnings, warnRollback) != (want != nil) {
						s.Errorf("%s: groups %q and warnings %q, want groups %q", when, got, warnings, want)
					}
				}
				create("closed", true)
				create("open", false)
				earlier := s.Store.Snapshot("state/")
				create("lost", false)
				wantInStatus("before the rollback")
				if how == "stopped" {
					s.Kills[ip]()
				}
				earlier.Restore()
				time.Sleep(time.Minute)
				if how == "stopped" {
					c = s.Client(s.Start(ip, sameFolder))
				}
				create("later", true)
				s.Check(errorOnly(c.EnableCompletionGroup(s.Context(), "open")))
				wantInStatus("after the rollback", "open")

				s.Kills[ip]()
				time.Sleep(23 * time.Hour)
				c = s.Client(s.Start(ip, expectingRollbacks(s.TempDir())))
				time.Sleep(warningInterval)
				wantInStatus("with a new data folder", "open")
				s.Kills[ip]()
				time.Sleep(59 * time.Minute)
				c = s.Client(s.Start(ip, expectingRollbacks(s.TempDir())))
				time.Sleep(time.Minute)
				wantInStatus("after a day")
			})
		})
	}
}
