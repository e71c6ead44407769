package chaos

import (
	"context"
	"fmt"
	"time"

	"godwit/chaos/history"
	"godwit/chaos/nodes"
	"godwit/client"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// retriedGroup drives an all-succeeded completion group that fails at first and is then retried. The history
// records the group and its retries under the original id.
type retriedGroup struct {
	l   *mixLoad
	set *mixSet
	// early is a member that completes on its first attempt, long before the group does. It is the only transfer whose
	// record is allowed to expire during the test.
	early *mixJob
	// late is a member whose URL returns 404 until the group has failed.
	late *mixJob
	// canceled, if not nil, is a member that is canceled before it starts, so retrying the group must be rejected.
	canceled *mixJob
	jobs     []*mixJob
	// delay is how long the group stays open after early finishes.
	delay time.Duration
	// enabledAt is the time of the first attempt to enable the group.
	enabledAt time.Time
}

// startRetriedGroup chooses the members of a new group and runs it in the background.
func (l *mixLoad) startRetriedGroup(ctx context.Context) {
	if !l.m.replica.pin() {
		return
	}
	g := &retriedGroup{l: l, early: l.job(l.teams[0], mixDownload), late: l.job(l.teams[0], mixDownload)}
	g.set = &mixSet{id: "g" + g.early.id[1:], retried: true}
	g.jobs = []*mixJob{g.early, g.late}
	g.late.content.Size = g.late.content.Size/8 + 1 // keeps the retry from prolonging the run
	l.m.origin.Forget(g.late.id)
	if l.dice.IntN(3) == 0 {
		g.canceled = l.job(l.teams[0], mixDownload)
		g.canceled.idle = true
		g.jobs = append(g.jobs, g.canceled)
	}
	if retention := l.m.retention(); retention > 0 {
		// Randomize the delay so that g.early's record may expire before, during or after the retry.
		g.early.expires = true
		g.delay = time.Duration((0.75 + 0.5*l.dice.Float64()) * float64(retention))
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, j := range g.jobs {
		j.completion = g.set.id
		j.retried = g
		g.set.members = append(g.set.members, j.id)
		l.jobs[j.id] = j
	}
	l.sum += len(g.jobs)
	l.sets[g.set.id] = g.set
	l.retrying.Go(func() {
		// If ctx is done first, check L3 will report the group as unfinished.
		if err := g.run(ctx); err != nil && ctx.Err() == nil {
			l.m.fail(fmt.Errorf("completion group %s: %w", g.set.id, err))
		}
	})
}

func (g *retriedGroup) run(ctx context.Context) error {
	g.l.recordSet(ctx, g.set, history.Group{Status: "OPEN"})
	err := g.create(ctx)
	g.l.m.replica.unpin()
	if err != nil {
		return err
	}
	if err := g.enable(ctx); err != nil {
		return err
	}
	id := g.set.id
	failed := g.await(ctx, id)
	g.l.m.origin.Add(g.late.id, g.late.content, g.late.whole)
	// A retry can fail too, for example if the load generator cancels a member.
	for failed {
		next, err := g.call(ctx, "completion.retry", id, (*nodes.Node).RetryCompletionGroup)
		if client.CodeOf(err) == string(errcode.State) || g.expired(err) {
			g.l.recordSet(ctx, g.set, history.Group{Status: "FAILED", RetryRejected: true, Final: true})
			break
		}
		if err != nil {
			return err
		}
		id = next.GetId()
		failed = g.await(ctx, id)
	}
	g.finishMembers(ctx)
	return nil
}

// create creates the group and its members.
func (g *retriedGroup) create(ctx context.Context) error {
	spec := &pb.CompletionGroup{
		Id:               g.set.id,
		Policy:           pb.CompletionGroup_ALL_SUCCEEDED,
		Webhook:          g.l.m.hooks.Add(g.set.id),
		WebhookOnFailure: new(false),
		Labels:           g.l.m.keepLabels(),
	}
	_, err := insist(ctx, g.l, history.Call{Op: "completion.create", ID: g.set.id}, func(ctx context.Context, n *nodes.Node) (*pb.CompletionGroup, error) {
		return n.CreateCompletionGroup(ctx, spec)
	})
	if err != nil {
		return err
	}
	for _, j := range g.jobs {
		g.l.submit(ctx, j)
	}
	if g.canceled != nil {
		g.l.cancel(ctx, g.canceled)
	}
	return nil
}

// enable enables the group after its delay. If g.early may expire, enable first waits to observe it finish, because its
// record may be gone as soon as the group is done.
func (g *retriedGroup) enable(ctx context.Context) error {
	for g.early.expires && !client.Terminal(g.early.status()) {
		if err := nodes.Idle(ctx, watchEvery); err != nil {
			return err
		}
	}
	select {
	case <-time.After(g.delay):
	case <-g.l.stopping:
	}
	g.l.m.hooks.Expect(g.set.id)
	g.enabledAt = time.Now()
	_, err := g.call(ctx, "completion.enable", g.set.id, (*nodes.Node).EnableCompletionGroup)
	if g.expired(err) {
		return nil // an earlier attempt succeeded, but its response was lost
	}
	return err
}

// call retries an API call on the group until it gets a definite response. It keeps the state store's replica up to
// date meanwhile, so that a simulated rollback cannot undo the call.
func (g *retriedGroup) call(
	ctx context.Context, op, id string, do func(*nodes.Node, context.Context, string) (*pb.CompletionGroup, error),
) (*pb.CompletionGroup, error) {
	for !g.l.m.replica.pin() {
		if err := nodes.Idle(ctx, watchEvery); err != nil {
			return nil, err
		}
	}
	defer g.l.m.replica.unpin()
	return insist(ctx, g.l, history.Call{Op: op, ID: id}, func(ctx context.Context, n *nodes.Node) (*pb.CompletionGroup, error) {
		return do(n, ctx, id)
	})
}

// await polls the group or one of its retries until it finishes, and reports whether it failed to meet its policy.
func (g *retriedGroup) await(ctx context.Context, id string) (failed bool) {
	for nodes.Idle(ctx, watchEvery) == nil {
		shown, err := g.l.readSet(ctx, id)
		switch {
		case shown.Final && shown.Code == string(errcode.Unsatisfied):
			return true
		case g.expired(err), shown.Final && shown.Task == "" && g.mayHaveExpired():
			shown = history.Group{Expired: true, Final: true}
		case err != nil:
			continue
		}
		g.l.recordSet(ctx, g.set, shown)
		if shown.Final {
			break
		}
	}
	return false
}

// expired reports whether err is a not-found error that the retention period can explain.
func (g *retriedGroup) expired(err error) bool {
	return client.CodeOf(err) == string(errcode.CompletionNotFound) && g.mayHaveExpired()
}

func (g *retriedGroup) mayHaveExpired() bool {
	retention := g.l.m.retention()
	return retention > 0 && time.Since(g.enabledAt) >= retention
}

// willRetry reports whether t failed in an expected way and will be retried, so that its failure is not final.
func (g *retriedGroup) willRetry(t history.Transfer) bool {
	notFound := t.ID == g.late.id && t.Code == "http.status"
	return t.Status == "FAILED" && (notFound || t.Code == string(errcode.Quarantined))
}

// finishMembers individually retries any members that are still failed after the group's retry was rejected, so that
// guarantee L1 applies to them too.
func (g *retriedGroup) finishMembers(ctx context.Context) {
	for _, j := range g.jobs {
		for !j.isFinal() && ctx.Err() == nil {
			if j.status() == pb.Transfer_FAILED {
				_, _ = g.l.command(ctx, "retry", j, (*client.Client).Retry) // repeated if it had no effect
			}
			_ = nodes.Idle(ctx, watchEvery)
		}
	}
}

// retention returns the nodes' retention period, or 0 if no record expires during the run.
func (m *mix) retention() time.Duration {
	if m.simulation == nil {
		return 0
	}
	return m.opts.Scenario.Retention
}

// keepLabels returns the labels that exempt a record from a short retention period. Without them, a record could expire
// while faults prevent the load generator from reading it.
func (m *mix) keepLabels() map[string]string {
	if m.retention() == 0 {
		return nil
	}
	return map[string]string{request.KeepLabel: "true"}
}
