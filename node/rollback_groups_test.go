//go:build integration || race

package node

import (
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"godwit/actors/record"
	"godwit/client"
	"godwit/node/nodetest"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/s3/s3test"
	"godwit/transfer/errcode"
)

func TestRollbackFailsOnlyOpenGroups(t *testing.T) {
	for _, how := range []string{"running", "stopped", "failing writes"} {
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
				wantInStatus := func(when string, warns bool, want ...string) {
					var got []string
					for g, err := range c.ListCompletionGroups(s.Context(), &pb.ListCompletionGroupsRequest{NeedsAttention: true}) {
						s.Check(err)
						got = append(got, g.GetId())
					}
					warnings := slices.Collect(maps.Keys(s.Nodes[ip].warnings.get()))
					if !slices.Equal(got, want) || slices.Contains(warnings, warnRollback) != warns {
						s.Errorf("%s: groups %q and warnings %q, want groups %q", when, got, warnings, want)
					}
				}
				create("closed", true)
				create("open", false)
				earlier := s.Store.Snapshot("state/")
				create("lost", false)
				wantInStatus("before the rollback", false)
				if how == "stopped" {
					s.Kills[ip]()
				}
				if how == "failing writes" {
					s.refuseClusterWrites(20 * time.Second)
				}
				earlier.Restore()
				time.Sleep(time.Minute)
				if how == "stopped" {
					c = s.Client(s.Start(ip, sameFolder))
				}
				create("later", true)
				for id, want := range map[string]errcode.Code{"closed": "", "later": "", "open": errcode.Members} {
					g, err := c.EnableCompletionGroup(s.Context(), id)
					s.Check(err)
					if (g.GetStatus() == pb.CompletionGroup_DONE) != (want == "") || g.GetError().GetCode() != string(want) {
						s.Errorf("got %v, want the error %q", g, want)
					}
				}
				wantInStatus("after the rollback", true, "open")

				s.Kills[ip]()
				time.Sleep(23 * time.Hour)
				c = s.Client(s.Start(ip, expectingRollbacks(s.TempDir())))
				wantInStatus("with a new data folder", true, "open")
				s.Kills[ip]()
				time.Sleep(59 * time.Minute)
				c = s.Client(s.Start(ip, expectingRollbacks(s.TempDir())))
				time.Sleep(time.Minute)
				wantInStatus("after a day", false, "open")
			})
		})
	}
}

// refuseClusterWrites makes writes of the cluster record fail for some time.
func (s *simulation) refuseClusterWrites(d time.Duration) {
	end := time.Now().Add(d)
	s.Store.SetFaults(func(call s3test.Call) s3test.Fault {
		if call.Op == "PutObject" && call.Name == "state/cluster/"+record.ClusterKey && time.Now().Before(end) {
			return s3test.Fault{Status: http.StatusInternalServerError, Code: "InternalError"}
		}
		return s3test.Fault{}
	})
}

func TestGroupCannotBeRetriedAfterRollback(t *testing.T) {
	simulate(t, func(s *simulation) {
		c := s.Client(s.Start("10.0.0.1", expectingRollbacks(s.TempDir())))
		origin, err := s.Servers.Serve(":80", http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "content") }))
		s.Check(err)
		createFailing := func(id string) {
			s.Check(errorOnly(c.CreateCompletionGroup(s.Context(), &pb.CompletionGroup{Id: id, Policy: pb.CompletionGroup_ALL_SUCCEEDED})))
			member := nodetest.Between(id, "http://"+origin+"/f", "s3://results/"+id)
			member.CompletionGroup = id
			member.Checksums = &pb.Checksums{Sha256: strings.Repeat("0", 64)}
			s.After(c, 5*time.Second, member)
		}
		createFailing("open")
		earlier := s.Store.Snapshot("state/")
		createFailing("lost")
		earlier.Restore()
		time.Sleep(time.Minute)
		createFailing("later")

		for id, want := range map[string]errcode.Code{"open": errcode.State, "later": ""} {
			s.Check(errorOnly(c.EnableCompletionGroup(s.Context(), id)))
			time.Sleep(time.Minute)
			if _, err := c.RetryCompletionGroup(s.Context(), id); client.CodeOf(err) != string(want) {
				s.Errorf("retry of %s: got %v, want the error %q", id, err, want)
			}
		}

		again, err := c.CreateCompletionGroupAgain(s.Context(), &pb.CompletionGroup{Id: "open"})
		s.Check(err)
		again, err = c.EnableCompletionGroup(s.Context(), again.GetId())
		if err != nil || again.GetStatus() != pb.CompletionGroup_DONE {
			s.Errorf("the group that replaced the failed one is %v, %v", again, err)
		}
	})
}
