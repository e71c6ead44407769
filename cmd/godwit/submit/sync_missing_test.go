package submit

import (
	"testing"

	"google.golang.org/protobuf/encoding/protojson"

	pb "godwit/protos/godwit/v1"
)

func TestJudgeForOldNode(t *testing.T) {
	for name, c := range map[string]struct {
		follower   syncFollower
		run        string
		incomplete bool
	}{
		"no listed path":    {run: `{"filter": {"fileCount": 2}, "counts": {"vanished": 2}}`, incomplete: true},
		"no named file":     {follower: syncFollower{listsFiles: true}, run: `{"counts": {"vanished": 1}}`, incomplete: true},
		"a path of cp":      {follower: syncFollower{strict: true}, run: `{"filter": {"fileCount": 2}, "counts": {"new": 1, "vanished": 1}}`, incomplete: true},
		"a link to follow":  {run: `{"links": "FOLLOW", "counts": {"new": 1, "skipped": 1, "skippedLinks": 1}}`, incomplete: true},
		"only links":        {run: `{"counts": {"skipped": 1, "skippedLinks": 1}}`, incomplete: true},
		"a path of sync":    {run: `{"filter": {"fileCount": 2}, "counts": {"new": 1, "vanished": 1}}`},
		"a small file":      {run: `{"filter": {"fileCount": 2, "minSize": 5}, "counts": {"vanished": 1}}`},
		"a resumed move":    {run: `{"run": 2, "removeSource": true, "filter": {"fileCount": 2}, "counts": {"vanished": 2}}`},
		"a link among kept": {run: `{"counts": {"skipped": 2, "skippedLinks": 1}}`},
	} {
		m := &pb.Sync{}
		if err := protojson.Unmarshal([]byte(c.run), m); err != nil {
			t.Fatal(err)
		}
		m.Status = pb.Sync_COMPLETED
		c.follower.judgeForOldNode(m)
		if got := m.GetStatus() == pb.Sync_INCOMPLETE; got != c.incomplete {
			t.Errorf("%s: the status is %s, with the reason %q", name, m.GetStatus(), m.GetReason())
		}
	}
}
