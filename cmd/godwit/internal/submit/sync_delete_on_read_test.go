package submit

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"godwit/node/api/translate"
	pb "godwit/protos/godwit/v1"
	"godwit/syncs"
	"godwit/syncs/plan"
)

// limitedBy is a fake syncExplainer that reports a single limit.
type limitedBy string

func (limit limitedBy) ExplainSync(context.Context, string) (*pb.ExplainSyncResponse, error) {
	run := &syncs.Run{Status: syncs.StatusRunning}
	return &pb.ExplainSyncResponse{Reasons: translate.SyncReasons(&syncs.State{}, run, []string{string(limit)})}, nil
}

func TestDeleteOnReadHintShownOnce(t *testing.T) {
	for _, c := range []struct {
		limit         limitedBy
		seconds, want int
	}{
		{plan.MailboxLimit, 60, 1},
		{plan.MailboxLimit, 3, 0},
		{"the speed is limited by --limit-rate", 60, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			m := &pb.Sync{Template: &pb.Transfer{Source: &pb.Endpoint{Url: "sftp://127.0.0.1/"}}}
			hint := deleteOnReadHint{due: time.Now().Add(deleteOnReadHintDelay)}
			given := 0
			for range c.seconds {
				time.Sleep(time.Second)
				if hint.applies(t.Context(), c.limit, m) {
					given++
				}
			}
			if given != c.want {
				t.Errorf("a run of %d s with the limit %q got %d hints, want %d", c.seconds, c.limit, given, c.want)
			}
		})
	}
}
