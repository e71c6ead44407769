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

// syncClient is an API client for one team's sync.
type syncClient struct {
	l    *mixLoad
	team *mixTeam
	name string
	// requested is the time of the last run request.
	requested time.Time
}

// create adds the name, source, destination and a webhook to settings, and creates the sync.
func (s *syncClient) create(ctx context.Context, from, to *pb.Endpoint, settings *pb.Sync) error {
	m := s.l.m
	id := s.team.qualify(s.name)
	retries := int32(1000) // never give up because of injected faults
	settings.Name = s.name
	settings.Template = &pb.Transfer{Source: from, Destination: to, Retries: &retries}
	settings.Webhook = m.hooks.Add(id)
	m.hooks.Expect(id)
	_, err := s.team.on(m.c.Nodes()[0]).CreateSync(ctx, &pb.CreateSyncRequest{Sync: settings})
	return err
}

// request requests a run, retrying until the call succeeds or is rejected, or ctx is done.
func (s *syncClient) request(ctx context.Context) (*pb.Sync, error) {
	s.requested = time.Now()
	s.advance(false)
	call := history.Call{Op: "sync.run", ID: s.team.qualify(s.name)}
	return insist(ctx, s.l, call, func(ctx context.Context, n *nodes.Node) (*pb.Sync, error) {
		return s.team.on(n).RunSync(ctx, s.name, false)
	})
}

// redeliveryAdvice extracts the task ID from the status reason of a move that is waiting for an event to be delivered.
var redeliveryAdvice = regexp.MustCompile(`godwit task redeliver (\w+)`)

// await waits for a requested run to finish.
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

// hasAdvanced reports whether a sync made progress between two observations.
func hasAdvanced(before, after *pb.Sync) bool {
	was := before.GetProgress()
	is := after.GetProgress()
	return after.GetRun() > before.GetRun() || is.GetFilesDone() > was.GetFilesDone() || is.GetBytesDone() > was.GetBytesDone()
}

func (s *syncClient) advance(ended bool) {
	s.l.m.rec.Add(history.Event{Advance: &history.Advance{Sync: s.team.qualify(s.name), Ended: ended}})
}

// fulfills reports whether shown is a finished run that satisfies the request and can no longer be rolled back. If a
// rollback undid the request, fulfills sends it again.
func (s *syncClient) fulfills(ctx context.Context, shown, requested *pb.Sync) bool {
	replica := s.l.m.replica
	if replica == nil {
		return shown.GetRun() >= requested.GetRun()
	}
	key := record.Address{Kind: record.KindSync, ID: s.team.qualify(s.name)}.Key()
	if latest, _ := lastRun(replica.primary(key)); latest.GetStarted().AsTime().Before(s.requested) {
		_, _ = s.request(ctx) // retried on the next poll
		return false
	}
	run, reported := lastRun(replica.replicated(key))
	return reported && !run.GetStarted().AsTime().Before(s.requested) && proto.Equal(run.GetFinished(), shown.GetFinishTime())
}

// explain describes what the sync is waiting for. It works even after ctx is done.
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

// get fetches the sync in the given namespace, using the team's token.
func (s *syncClient) get(ctx context.Context, namespace string) (*pb.Sync, error) {
	ctx, cancel := context.WithTimeout(ctx, lookTimeout)
	defer cancel()
	return nodes.AskAny(ctx, s.l.m.c, func(ctx context.Context, n *nodes.Node) (*pb.Sync, error) {
		return s.team.into(namespace, n).Sync(ctx, s.name)
	})
}

// reasonOf returns the reason why a sync run did not complete.
func reasonOf(shown *pb.Sync) string {
	reason := cmp.Or(shown.GetError().GetMessage(), shown.GetReason())
	for _, f := range shown.GetFailures() {
		reason += fmt.Sprintf("; %s: %s", f.GetPath(), f.GetError().GetMessage())
	}
	return reason
}
