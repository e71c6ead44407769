package capacity

import (
	"context"
	"log/slog"
	"slices"
	"time"

	"godwit/actors/internal/scheduling/admission"
	"godwit/actors/internal/sharding/router"
	"godwit/actors/record"
	"godwit/internal/panics"
	clusterpb "godwit/protos/godwit/cluster/v1"
	"godwit/storage/backend"
	"godwit/transfer/clock"
	"godwit/transfer/errcode"
	"godwit/transfer/link"
	"godwit/transfer/request"
)

// Links shares the budgets and rates of network links with the other nodes. Its methods are safe for
// concurrent use after Start.
type Links struct {
	// Node is the name of this node. Alone is true if it has no peers.
	Node  string
	Alone bool
	// Limits enforces the links' limits on this node.
	Limits  *admission.Links
	Router  *router.Router
	Records *record.Store
	Logger  *slog.Logger

	// stop stops the goroutine launched by Start.
	stop func()
}

// Start enforces the link limits until Stop is called. It calls changed when transfers waiting for a link may be able
// to run, jumped after the wall clock jumped, and fail if the node cannot continue.
func (l *Links) Start(changed func(), jumped func(clock.Jumped), fail func(error)) {
	l.Limits.Notify(changed)
	if !l.Alone {
		l.Limits.Share(admission.LinkSharing{Nodes: l.Router.Serving, Ask: l.requestBandwidth})
	}
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan struct{})
	l.stop = func() {
		cancel()
		<-ended
	}
	// Data budget usage is not recorded without this goroutine, so stop the node if it panics.
	ctx = panics.WithSupervisor(ctx, func(e *panics.Error) {
		e.Log(l.Logger, "goroutine panicked")
		fail(backend.AsError(e))
	})
	panics.Go(ctx, func() { l.Limits.Watch(ctx, jumped) })
	panics.Go(ctx, func() {
		defer close(ended)
		l.Limits.SyncAccounts(ctx, l.Records, l.Logger)
	})
}

// Stop stops the background goroutine and waits for it to exit. It may be called more than once.
func (l *Links) Stop() { l.stop() }

// requestBandwidth requests bandwidth from the node that coordinates a network link, which may be this node.
func (l *Links) requestBandwidth(ctx context.Context, name string, d request.Direction, n int64) error {
	m := l.Router.MemberFor("link/" + name)
	switch {
	case m == nil:
		return record.NotHere("")
	case m.Name == l.Node:
		return l.Limits.Grant(ctx, name, d, n)
	}
	return l.Router.Call(ctx, *m, router.KindShare, &clusterpb.ShareCall{Link: name, Direction: string(d), Bytes: n}, &clusterpb.ShareResult{})
}

// ServeShare grants a network link's bandwidth to another node.
func (l *Links) ServeShare(ctx context.Context, c *clusterpb.ShareCall) (*clusterpb.ShareResult, error) {
	return &clusterpb.ShareResult{}, l.Limits.Grant(ctx, c.GetLink(), request.Direction(c.GetDirection()), c.GetBytes())
}

// Release calls Stop and returns unused reservations to the budgets. If that fails, the reserved bytes count as used.
func (l *Links) Release(ctx context.Context) {
	l.Stop()
	if err := l.Limits.Release(ctx, l.Records); err != nil {
		l.Logger.WarnContext(ctx, "failed to release network link budgets", slog.Any("error", err))
	}
}

// Open manually allows transfers over a network link on all nodes for the duration d. A duration of 0 cancels the
// override.
func (l *Links) Open(ctx context.Context, name string, d time.Duration, by string) (admission.LinkStatus, error) {
	named := func(s admission.LinkStatus) bool { return s.Name == name }
	if !slices.ContainsFunc(l.Limits.List(), named) {
		return admission.LinkStatus{}, &errcode.Error{
			Code:    errcode.LinkNotFound,
			Op:      "open link",
			Subject: name,
			Message: "node configuration has no network link named " + name,
		}
	}
	now := l.Limits.Now().UTC()
	if err := l.Limits.Open(ctx, l.Records, name, link.Opening{At: now, Until: now.Add(d), By: by}); err != nil {
		return admission.LinkStatus{}, backend.AsError(err)
	}
	l.Logger.InfoContext(ctx, "link opened", slog.String("link", name), slog.Duration("for", d), slog.String("by", by))
	links := l.Limits.List()
	if i := slices.IndexFunc(links, named); i >= 0 {
		return links[i], nil
	}
	return admission.LinkStatus{}, nil
}
