package submit

import (
	"testing"

	"google.golang.org/protobuf/encoding/protojson"

	pb "godwit/protos/godwit/v1"
)

func TestRequireListedForLegacySync(t *testing.T) {
	for name, c := range map[string]struct {
		follower   syncFollower
		run        string
		incomplete bool
	}{
		"a path of cp":   {follower: syncFollower{strict: true}, run: `{"filter": {"fileCount": 2}, "counts": {"new": 1, "vanished": 1}}`, incomplete: true},
		"a path of sync": {run: `{"filter": {"fileCount": 2}, "counts": {"new": 1, "vanished": 1}}`},
		"a resumed move": {follower: syncFollower{strict: true}, run: `{"run": 2, "removeSource": true, "filter": {"fileCount": 2}, "counts": {"vanished": 2}}`},
	} {
		m := &pb.Sync{}
		if err := protojson.Unmarshal([]byte(c.run), m); err != nil {
			t.Fatal(err)
		}
		m.Status = pb.Sync_COMPLETED
		c.follower.requireListed(m)
		if got := m.GetStatus() == pb.Sync_INCOMPLETE; got != c.incomplete {
			t.Errorf("%s: the status is %s, with the reason %q", name, m.GetStatus(), m.GetReason())
		}
	}
}
