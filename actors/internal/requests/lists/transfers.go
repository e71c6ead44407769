package lists

import (
	"context"
	"slices"
	"strings"
	"time"

	"godwit/actors/internal/sharding/index"
	"godwit/actors/internal/sharding/router"
	"godwit/actors/record"
	"godwit/actors/shardactor"
	"godwit/cluster/placement"
	clusterpb "godwit/protos/godwit/cluster/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
)

// storeFallbackDelay is how long a list request waits for an unavailable node before reading that node's transfers from
// the store.
const storeFallbackDelay = time.Second

// part holds the results that one or more nodes contribute to a page.
type part struct {
	views  []*record.View
	more   bool
	shards index.ShardSet
}

// List returns a page of transfers from all nodes. q.Limit must be at least 1. If the query filters by node, a page may
// be short or empty even though more pages follow.
func (l *Lister) List(ctx context.Context, q index.Query) (page index.Page, err error) {
	// Filtering by node requires full results, because brief ones do not say which node owns a transfer.
	q.Brief = q.Brief && q.Node == ""
	if l.cfg.OnDemand { // decode the summaries first: this may exceed the timeout, which is meant for other nodes
		if _, err := l.cfg.Registry.Ask(ctx, &shardactor.List{Query: q}); err != nil {
			return index.Page{}, err
		}
	}
	began := time.Now()
	err = l.withRetry(ctx, func(retryCtx context.Context) *errcode.Error {
		all, err := l.listAll(retryCtx, q)
		if missing := all.shards.Missing(); err == nil && len(missing) > 0 {
			if time.Since(began) < storeFallbackDelay {
				err = notListed()
			} else {
				var stored []*record.View
				stored, err = l.listStored(ctx, missing, q)
				all.views = append(all.views, stored...)
			}
		}
		if err == nil {
			page = pageOf(all, &q)
		}
		return err
	})
	return page, err
}

// notListed returns the error to report when some transfers are not covered by any node's response.
func notListed() *errcode.Error {
	e := record.NotHere("")
	e.Op = "list transfers"
	e.Message = "some transfers are moving to another node, or their nodes are starting or stopping; try again in a moment"
	return e
}

func pageOf(all part, q *index.Query) index.Page {
	index.Sort(all.views, q)
	// A transfer that moved between nodes during the request may be listed twice.
	all.views = slices.CompactFunc(all.views, func(a, b *record.View) bool { return a.State.Spec.ID == b.State.Spec.ID })
	page := index.Page{Transfers: all.views}
	if len(page.Transfers) > q.Limit {
		page.Transfers = page.Transfers[:q.Limit]
		all.more = true
	}
	if n := len(page.Transfers); n > 0 && all.more {
		page.Next = new(index.CursorOf(&page.Transfers[n-1].State, q.Order))
	}
	if q.Node != "" { // only records name the owner; filtering last bounds the reads per request
		page.Transfers = slices.DeleteFunc(page.Transfers, func(s *record.View) bool { return s.Node != q.Node })
	}
	return page
}

// listAll requests results from every node. It also reports which shards the responses cover.
func (l *Lister) listAll(ctx context.Context, q index.Query) (part, *errcode.Error) {
	here := func(ctx context.Context) (part, error) { return l.listHere(ctx, q) }
	there := func(ctx context.Context, to placement.Member) (part, error) { return l.listAt(ctx, to, q) }
	parts, err := fromAll(ctx, l, here, there)
	if err != nil {
		return part{}, err
	}
	all := part{shards: index.NewShardSet()}
	for _, p := range parts {
		all.shards.Merge(p.shards)
		all.more = all.more || p.more
		all.views = append(all.views, p.views...)
	}
	return all, nil
}

// listAt requests another node's results for a page.
func (l *Lister) listAt(ctx context.Context, to placement.Member, q index.Query) (part, error) {
	var res clusterpb.ListResult
	if err := l.cfg.Cluster.Call(ctx, to, router.KindList, listCall(q), &res); err != nil {
		return part{}, err
	}
	if err := record.DecodeError(res.GetError()); err != nil {
		return part{}, err
	}
	out := part{more: res.GetMore(), shards: res.GetShards()}
	for _, t := range res.GetTransfers() {
		out.views = append(out.views, record.DecodeView(t, l.cfg.Records.Sealer))
	}
	return out, nil
}

// prefixPage is the page size used by WithPrefix.
const prefixPage = 500

// WithPrefix returns the qualified IDs of all transfers that start with prefix. On error, it also returns the IDs found
// so far.
func (l *Lister) WithPrefix(ctx context.Context, prefix string) (ids []string, _ error) {
	q := index.Query{Namespace: namespace.Of(prefix), Search: namespace.Plain(prefix), Brief: true, Limit: prefixPage}
	err := index.Visit(ctx, l.List, q, func(view *record.View) bool {
		if id := view.State.Spec.ID; strings.HasPrefix(id, prefix) {
			ids = append(ids, id)
		}
		return true
	})
	return ids, err
}
