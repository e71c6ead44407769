//go:build integration || race

package node

import (
	"maps"
	"slices"
	"testing"
	"time"

	"godwit/node/config"
	"godwit/node/nodetest"
	pb "godwit/protos/godwit/v1"
)

func TestMovingSyncIsAuditedAndCounted(t *testing.T) {
	simulate(t, func(s *simulation) {
		const ip = "10.0.0.1"
		log := s.TempDir() + "/audit"
		c := s.Client(s.Start(ip, func(c *config.Config) { c.AuditLog = log }))
		from := "file://" + s.FolderWith(3) + "/"
		to := "file://" + s.FolderWith(0) + "/"
		inbox := &pb.Sync{Name: "inbox", Template: nodetest.Between("", from, to), RemoveSource: true}
		_, err := c.CreateSync(s.Context(), &pb.CreateSyncRequest{Sync: inbox})
		s.Check(err)
		for _, dryRun := range []bool{true, false, false} { // only the second run removes files
			_, err := c.RunSync(s.Context(), "inbox", dryRun)
			s.Check(err)
			time.Sleep(10 * time.Second)
		}

		const metric = "godwit_sync_removed_files_total"
		if got := s.metric(ip, metric); !slices.Equal(got, []string{metric + " 3\n"}) {
			s.Errorf("the metric is %q, want 3", got)
		}
		lines, text := nodetest.ReadAudit(s.T, log)
		announced := slices.ContainsFunc(lines, func(l nodetest.AuditLine) bool {
			return l.Action == "SyncService/CreateSync" && l.Details["removeSource"] == "true"
		})
		removals := slices.DeleteFunc(lines, func(l nodetest.AuditLine) bool { return l.Action != "SyncRemovedSources" })
		want := map[string]string{"source": from, "destination": to, "run": "2", "status": "COMPLETED", "removed": "3"}
		if !announced || len(removals) != 1 || !maps.Equal(removals[0].Details, want) {
			s.Errorf("the audit log has\n%s", text)
		}
	})
}
