package chaos

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"time"

	"google.golang.org/protobuf/proto"

	"godwit/actors/record"
	"godwit/chaos/history"
	"godwit/chaos/nodes"
	"godwit/client"
	pb "godwit/protos/godwit/v1"
)

// syncClient calls the API for one sync of a team.
type syncClient struct {
	l    *mixLoad
	team *mixTeam
	name string
	// requested is when the last request for a run began.
	requested time.Time
}

// create adds the name, the ends and a webhook to settings, and creates the sync.
func (s *syncClient) create(ctx context.Context, from, to *pb.Endpoint, settings *pb.Sync) error {
	m := s.l.m
	id := s.team.qualify(s.name)
	retries := int32(1000) // faults are not to be a reason to give up
	settings.Name = s.name
	settings.Template = &pb.Transfer{Source: from, Destination: to, Retries: &retries}
	settings.Webhook = m.hooks.Add(id)
	m.hooks.Expect(id)
	_, err := s.team.on(m.c.Nodes()[0]).CreateSync(ctx, &pb.CreateSyncRequest{Sync: settings})
	return err
}

// request requests a run until that succeeds, is refused, or the mix ends.
func (s *syncClient) request(ctx context.Context) (*pb.Sync, error) {
	s.requested = time.Now()
	s.advance(false)
	call := history.Call{Op: "sync.run", ID: s.team.qualify(s.name)}
	return insist(ctx, s.l, call, func(ctx context.Context, n *nodes.Node) (*pb.Sync, error) {
		return s.team.on(n).RunSync(ctx, s.name, false)
	})
}

// redeliveryAdvice finds the task in the reason of a move that waits for an event.
var redeliveryAdvice = regexp.MustCompile(`godwit task redeliver (\w+)`)

// await waits for the end of a requested run.
func (s *syncClient) await(ctx context.Context, requested *pb.Sync) (*pb.Sync, error) {
	shown := requested
	for nodes.Idle(ctx, watchEvery) == nil {
		now, err := s.get(ctx, s.team.name)
		if err != nil {
			continue
		}
		if hasAdvanced(shown, now) {
			s.advance(false)
		}
		shown = now
		if advice := redeliveryAdvice.FindStringSubmatch(shown.GetReason()); advice != nil {
			s.l.nudge(ctx, s.team, advice[1])
		}
		if !client.SyncActive(shown) && s.fulfills(ctx, shown, requested) {
			s.advance(true)
			return shown, nil
		}
	}
	return nil, fmt.Errorf("it has not ended: run %d is %s on %s: %s", shown.GetRun(), shown.GetStatus(), shown.GetNode(), s.explain(ctx))
}

// hasAdvanced reports whether a sync has done work between two looks.
func hasAdvanced(before, after *pb.Sync) bool {
	was := before.GetProgress()
	is := after.GetProgress()
	return after.GetRun() > before.GetRun() || is.GetFilesDone() > was.GetFilesDone() || is.GetBytesDone() > was.GetBytesDone()
}

func (s *syncClient) advance(ended bool) {
	s.l.m.rec.Add(history.Event{Advance: &history.Advance{Sync: s.team.qualify(s.name), Ended: ended}})
}

// fulfills reports whether an ended run is the final response to a request. It repeats a request that a
// rollback has undone.
func (s *syncClient) fulfills(ctx context.Context, shown, requested *pb.Sync) bool {
	replica := s.l.m.replica
	if replica == nil {
		return shown.GetRun() >= requested.GetRun()
	}
	key := record.Address{Kind: record.KindSync, ID: s.team.qualify(s.name)}.Key()
	if latest, _ := lastRun(replica.primary(key)); latest.GetStarted().AsTime().Before(s.requested) {
		_, _ = s.request(ctx) // the next look repeats it
		return false
	}
	run, reported := lastRun(replica.replicated(key))
	return reported && !run.GetStarted().AsTime().Before(s.requested) && proto.Equal(run.GetFinished(), shown.GetFinishTime())
}

// explain describes what the sync waits for, even after ctx has ended.
func (s *syncClient) explain(ctx context.Context) string {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), lookTimeout)
	defer cancel()
	res, err := nodes.AskAny(ctx, s.l.m.c, func(ctx context.Context, n *nodes.Node) (*pb.ExplainSyncResponse, error) {
		return s.team.on(n).ExplainSync(ctx, s.name)
	})
	if err != nil {
		return err.Error()
	}
	return fmt.Sprintf("%q; %v", res.GetReasons(), res.GetSync().GetProgress())
}

// get asks for the sync of a namespace, with the token of the team.
func (s *syncClient) get(ctx context.Context, namespace string) (*pb.Sync, error) {
	ctx, cancel := context.WithTimeout(ctx, lookTimeout)
	defer cancel()
	return nodes.AskAny(ctx, s.l.m.c, func(ctx context.Context, n *nodes.Node) (*pb.Sync, error) {
		return s.team.into(namespace, n).Sync(ctx, s.name)
	})
}

// reasonOf returns why a run has not completed.
func reasonOf(shown *pb.Sync) string {
	reason := cmp.Or(shown.GetError().GetMessage(), shown.GetReason())
	for _, f := range shown.GetFailures() {
		reason += fmt.Sprintf("; %s: %s", f.GetPath(), f.GetError().GetMessage())
	}
	return reason
}
