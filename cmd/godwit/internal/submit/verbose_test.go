package submit

import (
	"context"
	"io"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"godwit/client"
	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/progress"
	"godwit/cmd/godwit/internal/session"
	"godwit/node/api/rpctest"
	pb "godwit/protos/godwit/v1"
	"godwit/protos/godwit/v1/godwitv1connect"
)

// changesServer is a fake server that lists the files changed by a sync run.
type changesServer struct {
	godwitv1connect.UnimplementedSyncServiceHandler
	entries atomic.Pointer[[]*pb.SyncEntry]
}

func (s *changesServer) ListSyncEntries(_ context.Context, req *pb.ListSyncEntriesRequest, out godwitv1connect.SyncServiceListSyncEntriesServerStream) error {
	res := &pb.ListSyncEntriesResponse{}
	for _, e := range *s.entries.Load() {
		if e.GetPath() > string(req.GetAfter()) {
			res.Entries = append(res.Entries, e)
		}
	}
	return out.Send(res)
}

// set replaces the changes. Each has the form PATH=OUTCOME, followed by "-" if the source was removed.
func (s *changesServer) set(changes string) *pb.Sync {
	m := &pb.Sync{Status: pb.Sync_RUNNING, RunTime: timestamppb.Now(), Counts: &pb.SyncCounts{}, Progress: &pb.SyncProgress{FilesDone: 1}}
	var entries []*pb.SyncEntry
	for change := range strings.FieldsSeq(changes) {
		change, removed := strings.CutSuffix(change, "-")
		path, outcome, _ := strings.Cut(change, "=")
		entries = append(entries, &pb.SyncEntry{Path: path, Outcome: pb.SyncEntry_Outcome(pb.SyncEntry_Outcome_value[outcome]), SourceRemoved: removed})
		if removed {
			m.Counts.Removed++
		}
		if outcome == "DELETED" {
			m.Counts.Deleted++
		}
	}
	s.entries.Store(&entries)
	return m
}

func TestVerbosePrintsEachChangeOnce(t *testing.T) {
	changes := &changesServer{}
	handler := rpctest.Handler(changes)
	server := httptest.NewServer(handler)
	defer server.Close()
	c, err := client.New(client.Config{Servers: []string{server.URL}})
	if err != nil {
		t.Fatal(err)
	}
	for name, steps := range map[string][]struct{ changes, want string }{
		"mirror": {
			{"b=FAILED d=NEW", "new 0 d"},
			{"a=DELETED b=NEW", "deleted 0 a new 0 b"},
			{"a=DELETED b=NEW c=DELETED d=NEW", "deleted 0 c"},
			{"a=DELETED b=NEW c=DELETED d=NEW e=DELETED", "deleted 0 e"},
		},
		"move with a marker": {
			{"a=UNSTABLE b=NEW c=NEW", "new 0 b new 0 c"},
			{"a=UNSTABLE b=NEW-", "removed 0 b"},
			{"a=UNSTABLE b=NEW- c=NEW-", "removed 0 c"},
			{"a=NEW- b=NEW- c=NEW-", "new 0 a removed 0 a"},
		},
	} {
		var out strings.Builder
		r := &Runner{App: &cli.App{Stdout: &out, Stderr: &out}, Verbose: true}
		l := r.newChangeLister(&session.Session{Client: c}, progress.NewSync(io.Discard, time.Now()), 0)
		for i, step := range steps {
			m := changes.set(step.changes)
			if i == len(steps)-1 {
				m.Status = pb.Sync_COMPLETED
			}
			out.Reset()
			l.polled = time.Time{}
			l.update(t.Context(), m)
			if got := strings.Join(strings.Fields(out.String()), " "); got != step.want {
				t.Errorf("%s, at %s: printed %q, want %q", name, step.changes, got, step.want)
			}
		}
	}
}
