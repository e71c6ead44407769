package lists

import (
	"context"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"godwit/actors/internal/base/message"
	"godwit/actors/internal/sharding/index"
	"godwit/actors/record"
	"godwit/actors/shardactor"
	"godwit/internal/panics"
	clusterpb "godwit/protos/godwit/cluster/v1"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// This file lists the transfers that belong to the local node.

// parallelReads is the number of records that a list request reads concurrently.
const parallelReads = 16

// listHere returns this node's contribution to a page of results.
func (l *Lister) listHere(ctx context.Context, q index.Query) (part, error) {
	var out part
	for {
		listed, err := message.Ask[*shardactor.Listed](ctx, l.cfg.Registry, &shardactor.List{Query: q})
		if err != nil {
			return part{}, err
		}
		views, err := l.views(ctx, &q, listed.Entries)
		if err != nil {
			return part{}, err
		}
		out.shards = listed.Shards
		for i, view := range views {
			if view == nil || !l.matchesSpec(ctx, &q, &view.State.Spec) {
				continue
			}
			out.views = append(out.views, view)
			hasMore := listed.Next != nil || i < len(views)-1
			if len(out.views) == q.Limit && hasMore {
				out.more = true
				return out, nil
			}
		}
		if listed.Next == nil {
			return out, nil
		}
		q.After = *listed.Next
	}
}

// views returns a view for each entry, containing the fields that the query needs.
func (l *Lister) views(ctx context.Context, q *index.Query, entries []*index.Entry) ([]*record.View, error) {
	if !q.Brief || q.Destination != "" {
		return l.getAll(ctx, entries)
	}
	out := make([]*record.View, len(entries))
	for i, e := range entries {
		out[i] = e.Brief()
	}
	return out, nil
}

// getAll reads the transfers for entries. The result is nil for any transfer that was deleted in the meantime.
func (l *Lister) getAll(ctx context.Context, entries []*index.Entry) ([]*record.View, error) {
	out := make([]*record.View, len(entries))
	group, ctx := errgroup.WithContext(ctx)
	var next atomic.Int64
	for range min(parallelReads, len(entries)) {
		group.Go(panics.Func(ctx, func() error {
			for i := next.Add(1) - 1; i < int64(len(entries)); i = next.Add(1) - 1 {
				view, err := l.recall(ctx, entries[i])
				if err != nil && err.Code != errcode.NotFound {
					return err
				}
				out[i] = view
			}
			return nil
		}))
	}
	return out, group.Wait()
}

// recall is like read, but serves transfers that are not running from the cache of recently listed transfers, and adds
// them to it on a miss.
func (l *Lister) recall(ctx context.Context, e *index.Entry) (*record.View, *errcode.Error) {
	if e.Runs() || e.Fault != nil || l.cfg.Recent == nil {
		return l.read(ctx, e)
	}
	view, keep := l.cfg.Recent.find(e)
	if view != nil {
		return view, nil
	}
	view, err := l.read(ctx, e)
	if err == nil && view.State.Phase == e.Phase() { // do not cache a transfer that is changing
		keep(view)
	}
	return view, err
}

func (l *Lister) read(ctx context.Context, e *index.Entry) (*record.View, *errcode.Error) {
	if view := l.recorded(ctx, e); view != nil {
		return view, nil
	}
	res, err := message.Ask[*message.Result](ctx, l.cfg.Registry, &message.Get{ID: e.ID})
	if err != nil {
		return nil, backend.AsError(err)
	}
	if res.Err != nil {
		return nil, res.Err
	}
	if l.cfg.Live != nil {
		res = l.cfg.Live(ctx, &message.Get{ID: e.ID}, res)
	}
	return res.View, nil
}

// recorded reads a transfer's state directly from its stored record. It returns nil if the record may be out of date
// and the shard must be asked instead: the transfer is running, the CLI command that ran it was killed, or another node
// wrote the record.
func (l *Lister) recorded(ctx context.Context, e *index.Entry) *record.View {
	if e.Runs() || e.Fault != nil {
		return nil
	}
	rec, err := l.cfg.Records.Read(ctx, e.ID)
	if err != nil {
		return nil
	}
	view := rec.View()
	sameState := view.State.Phase == e.Phase() && view.State.Waits() == e.Waits
	moved := !e.Terminal() && view.Node != l.cfg.Node
	if !sameState || moved {
		return nil
	}
	return view
}

// matchesSpec checks the conditions in q that need the transfer's spec, which an index entry does not contain.
func (l *Lister) matchesSpec(ctx context.Context, q *index.Query, spec *request.Spec) bool {
	return q.Destination == "" || !place.IsOtherSite(spec.Site, l.cfg.Stores.For(ctx).SiteOf(spec))
}

// ServeList handles another node's request to list transfers.
func (l *Lister) ServeList(ctx context.Context, c *clusterpb.ListCall) (*clusterpb.ListResult, error) {
	part, err := l.listHere(ctx, queryFrom(c))
	if err != nil {
		return &clusterpb.ListResult{Error: record.EncodeError(backend.AsError(err))}, nil
	}
	out := &clusterpb.ListResult{More: part.more, Shards: part.shards}
	for _, view := range part.views {
		out.Transfers = append(out.Transfers, record.EncodeView(view, l.cfg.Records.Sealer, false))
	}
	return out, nil
}

func listCall(q index.Query) *clusterpb.ListCall {
	return &clusterpb.ListCall{
		Statuses:        q.Statuses,
		Labels:          q.Labels,
		Direction:       string(q.Direction),
		Kinds:           q.Kinds,
		AfterKey:        q.After.Key,
		AfterId:         q.After.ID,
		Limit:           int32(q.Limit),
		Group:           q.Group,
		CompletionGroup: q.CompletionGroup,
		Unacknowledged:  q.Unacknowledged,
		TopLevel:        q.TopLevel,
		TakenFrom:       q.TakenFrom,
		Destination:     q.Destination,
		Search:          q.Search,
		NeedsAttention:  q.NeedsAttention,
		AttentionCode:   q.AttentionCode,
		Order:           int32(q.Order),
		Descending:      q.Descending,
		Brief:           q.Brief,
		Destinations:    q.Destinations,
		Namespace:       q.Namespace,
	}
}

func queryFrom(c *clusterpb.ListCall) index.Query {
	q := index.Query{
		Statuses:        c.GetStatuses(),
		Labels:          c.GetLabels(),
		Direction:       request.Direction(c.GetDirection()),
		Kinds:           c.GetKinds(),
		Group:           c.GetGroup(),
		CompletionGroup: c.GetCompletionGroup(),
		Unacknowledged:  c.GetUnacknowledged(),
		TopLevel:        c.GetTopLevel(),
		TakenFrom:       c.GetTakenFrom(),
		Destination:     c.GetDestination(),
		Search:          c.GetSearch(),
		NeedsAttention:  c.GetNeedsAttention(),
		AttentionCode:   c.GetAttentionCode(),
		Order:           index.Order(c.GetOrder()),
		Descending:      c.GetDescending(),
		Brief:           c.GetBrief(),
		After:           index.Cursor{Key: c.GetAfterKey(), ID: c.GetAfterId()},
		Limit:           int(c.GetLimit()),
		Destinations:    c.GetDestinations(),
		Namespace:       c.GetNamespace(),
	}
	if len(q.Destinations) > 0 {
		q.Destination = ""
	}
	return q
}
