//go:build integration || race

package systemtest

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"godwit/node"
	"godwit/node/config"
	"godwit/node/nodetest"
	pb "godwit/protos/godwit/v1"
)

// bodyAs is like getAs, but returns the status and the body of the response.
func bodyAs(t *testing.T, n *node.Node, token, path string) (int, string) {
	t.Helper()
	res := nodetest.GetAs(t, n, token, path)
	body, err := io.ReadAll(res.Body)
	if err != nil {
		t.Fatal(err)
	}
	return res.StatusCode, string(body)
}

func syncBetween(name, from, to string) *pb.Sync {
	return &pb.Sync{Name: name, Template: &pb.Transfer{
		Source:      &pb.Endpoint{Url: "file://" + from},
		Destination: &pb.Endpoint{Url: "file://" + to},
	}}
}

// TestOperatorFindsLastNightsSyncs has a team whose syncs fail, are incomplete and delete.
func TestOperatorFindsLastNightsSyncs(t *testing.T) {
	root := t.TempDir()
	ml := filepath.Join(root, "ml")
	for _, file := range []string{"from/a", "to/old", "taken/a"} {
		path := filepath.Join(ml, file)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(file), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	auditLog := filepath.Join(t.TempDir(), "audit")
	log, err := os.Create(filepath.Join(t.TempDir(), "log"))
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()

	t.Run("calls", func(t *testing.T) { // the logs are complete when the node has stopped
		logger := slog.New(slog.NewJSONHandler(log, nil))
		n := startNode(t, nodetest.WithRootToken(t, config.Config{FileRoots: []string{root}, AuditLog: auditLog, Logger: logger}))
		addNamespaces(t, n, &pb.Namespace{Name: "ml", Roots: []string{ml}})
		writer := nodetest.ClientAs(t, n, nodetest.IssueToken(t, n, "ml", "writer"), "")
		admin := nodetest.ClientAs(t, n, nodetest.IssueToken(t, n, "ml", "admin"), "")
		await := func(m *pb.Sync, err error) {
			t.Helper()
			if err != nil {
				t.Fatal(err)
			}
			for _, err := range writer.WatchSync(t.Context(), m.GetName(), m.GetRun()) {
				if err != nil {
					t.Fatal(err)
				}
			}
		}
		incomplete := syncBetween("incomplete", ml+"/from", ml+"/taken")
		incomplete.IfExists = pb.ExistsPolicy_FAIL
		deleting := syncBetween("deleting", ml+"/from", ml+"/to")
		deleting.Delete = pb.Sync_ALL
		deleting.MaxDelete = "0"
		deleting.BackupDir = "file://" + ml + "/backup"
		for _, m := range []*pb.Sync{syncBetween("failing", ml+"/missing", ml+"/x"), incomplete, deleting} {
			await(writer.CreateSync(t.Context(), &pb.CreateSyncRequest{Sync: m, Run: true}))
		}
		await(admin.ApproveSync(t.Context(), "deleting"))

		_, metrics := bodyAs(t, n, nodetest.RootToken, "/metrics")
		if want := `godwit_sync_last_run_status{name="failing",namespace="ml",status="FAILED"} 1`; !strings.Contains(metrics, want) {
			t.Errorf("the metrics lack %s", want)
		}
		wantAttention := func(kind string, count int) {
			t.Helper()
			_, metrics := bodyAs(t, n, nodetest.RootToken, "/metrics")
			if want := fmt.Sprintf("godwit_needs_attention{kind=%q} %d\n", kind, count); !strings.Contains(metrics, want) {
				t.Errorf("the metrics lack %s", want)
			}
		}
		wantAttention("sync", 2)
		wantAttention("task", 0)
		if _, err := writer.AcknowledgeSync(t.Context(), "failing", 0); err != nil {
			t.Fatal(err)
		}
		wantAttention("sync", 1)
	})

	text, err := os.ReadFile(log.Name())
	if err != nil {
		t.Fatal(err)
	}
	var ends []string
	for raw := range strings.Lines(string(text)) {
		var l struct {
			Level, Msg, Namespace, Name, Status, Code, Error string
			ApprovedBy                                       string `json:"approved_by"`
		}
		if json.Unmarshal([]byte(raw), &l) == nil && l.Msg == "sync finished" {
			ends = append(ends, strings.Join(strings.Fields(fmt.Sprintln(l.Level, l.Namespace, l.Name, l.Status, l.Code, l.Error != "", l.ApprovedBy)), " "))
		}
	}
	if want := []string{
		"WARN ml failing FAILED source.not_found true",
		"WARN ml incomplete INCOMPLETE dest.exists true",
		"INFO ml deleting NEEDS_APPROVAL false",
		"INFO ml deleting COMPLETED false ml/admin",
		"INFO ml deleting COMPLETED false",
	}; !slices.Equal(ends, want) {
		t.Errorf("the log has\n%s", strings.Join(ends, "\n"))
	}

	want := map[string]map[string]string{
		"ml/writer SyncService/CreateSync": {"delete": "ALL", "maxDelete": "0", "backupDir": "file://" + ml + "/backup/", "run": "1"},
		"ml/admin SyncService/ApproveSync": {"delete": "ALL", "approvedRun": "1", "approvedDeletions": "1"},
		"ml/writer SyncDeletedFiles":       {"run": "1", "deleted": "1", "approvedBy": "ml/admin", "destination": "file://" + ml + "/to/"},
	}
	lines, audited := nodetest.ReadAudit(t, auditLog)
	for _, l := range lines {
		if slices.Contains(l.Targets, "deleting") {
			maps.DeleteFunc(want[l.Caller+" "+l.Action], func(key, value string) bool { return l.Details[key] == value })
		}
	}
	for line, missing := range want {
		if len(missing) > 0 {
			t.Errorf("%s lacks %q:\n%s", line, missing, audited)
		}
	}
}
