package actors

import (
	"context"
	"log/slog"
	"slices"
	"time"

	"godwit/actors/internal/admission"
	"godwit/actors/internal/message"
	"godwit/actors/record"
	"godwit/cluster/placement"
	"godwit/internal/panics"
	clusterpb "godwit/protos/godwit/cluster/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/link"
	"godwit/transfer/request"
)

// linkKeeper shares the budgets and rates of network links with the other nodes.
type linkKeeper struct {
	*router
	// fail stops the node.
	fail func(error)
	// endLinks stops keepLinks.
	endLinks func()
}

// keepLinks enforces the limits of network links until the node stops.
func (lk *linkKeeper) keepLinks() {
	links := lk.cfg.Links
	links.Notify(func() { lk.actors.Root.Send(lk.registry, &message.LinksChanged{}) })
	if lk.cfg.Peers != nil {
		links.Share(admission.LinkSharing{Nodes: lk.usableNodes, Ask: lk.requestBandwidth})
	}
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan struct{})
	lk.endLinks = func() {
		cancel()
		<-ended
	}
	// Budgets are not recorded without this goroutine, so its panic stops the node.
	ctx = panics.WithSupervisor(ctx, func(e *panics.Error) {
		e.Log(lk.cfg.Logger, "goroutine panicked")
		lk.fail(record.AsError(e))
	})
	panics.Go(ctx, func() {
		defer close(ended)
		links.SyncAccounts(ctx, lk.records, lk.cfg.Logger)
	})
}

// usableNodes returns the number of nodes that may use links.
func (lk *linkKeeper) usableNodes() int {
	n := 0
	if r := lk.routes.Load(); r != nil {
		for i := range r.topology.Members {
			if r.topology.Members[i].Serves() {
				n++
			}
		}
	}
	return max(1, n)
}

// requestBandwidth requests bytes from the node that grants a link's bandwidth, which may be this
// node.
func (lk *linkKeeper) requestBandwidth(ctx context.Context, name string, d request.Direction, n int64) error {
	r := lk.routes.Load()
	if r == nil {
		return record.NotHere("")
	}
	m := r.topology.Member(placement.OwnerOfKey(r.topology.Members, "link/"+name))
	switch {
	case m == nil:
		return record.NotHere("")
	case m.Name == lk.cfg.Node:
		return lk.cfg.Links.Grant(ctx, name, d, n)
	}
	return lk.call(ctx, *m, kindShare, &clusterpb.ShareCall{Link: name, Direction: string(d), Bytes: n}, &clusterpb.ShareResult{})
}

func (lk *linkKeeper) serveShare(ctx context.Context, c *clusterpb.ShareCall) (*clusterpb.ShareResult, error) {
	return &clusterpb.ShareResult{}, lk.cfg.Links.Grant(ctx, c.GetLink(), request.Direction(c.GetDirection()), c.GetBytes())
}

// releaseLinks returns unused bytes to the budgets. If that fails, the budget is a little smaller.
func (lk *linkKeeper) releaseLinks(ctx context.Context) {
	lk.endLinks()
	if err := lk.cfg.Links.Release(ctx, lk.records); err != nil {
		lk.cfg.Logger.WarnContext(ctx, "budgets of links not released", slog.Any("error", err))
	}
}

// Links returns the network links of this node.
func (s *System) Links() []admission.LinkStatus { return s.cfg.Links.List() }

// OpenLink opens a link on all nodes; a duration of 0 closes it.
func (s *System) OpenLink(ctx context.Context, name string, d time.Duration, by string) (admission.LinkStatus, error) {
	named := func(l admission.LinkStatus) bool { return l.Name == name }
	if !slices.ContainsFunc(s.Links(), named) {
		return admission.LinkStatus{}, &errcode.Error{
			Code: errcode.LinkNotFound, Op: "open link", Subject: name, Message: "the node's configuration has no link named " + name,
		}
	}
	now := s.cfg.Links.Now().UTC()
	if err := s.cfg.Links.Open(ctx, s.records, name, link.Opening{At: now, Until: now.Add(d), By: by}); err != nil {
		return admission.LinkStatus{}, record.AsError(err)
	}
	s.cfg.Logger.InfoContext(ctx, "link opened", slog.String("link", name), slog.Duration("for", d), slog.String("by", by))
	links := s.Links()
	if i := slices.IndexFunc(links, named); i >= 0 {
		return links[i], nil
	}
	return admission.LinkStatus{}, nil
}
