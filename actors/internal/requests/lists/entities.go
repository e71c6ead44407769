package lists

import (
	"cmp"
	"context"
	"slices"

	"godwit/actors/internal/base/entity"
	"godwit/actors/internal/base/message"
	"godwit/actors/internal/sharding/router"
	"godwit/actors/record"
	"godwit/actors/shardactor"
	"godwit/cluster/placement"
	"godwit/internal/caller"
	clusterpb "godwit/protos/godwit/cluster/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
)

// Entities returns the sorted ids of the entities that q selects.
// It covers the namespace of ctx, which may be [namespace.All], on all nodes.
func (l *Lister) Entities(ctx context.Context, q entity.Query) (ids []string, more bool, err error) {
	call := &clusterpb.EntityListCall{
		Namespace:      caller.Namespace(ctx),
		Kind:           string(q.Kind),
		After:          q.After,
		Limit:          int32(q.Limit),
		NeedsAttention: q.OmitHealthy,
	}
	here := func(ctx context.Context) (found[string], error) {
		return l.entitiesHere(ctx, call)
	}
	there := func(ctx context.Context, to placement.Member) (found[string], error) {
		var res clusterpb.EntityListResult
		err := l.cfg.Cluster.Call(ctx, to, router.KindEntities, call, &res)
		return found[string]{res.GetIds(), res.GetShards()}, err
	}
	err = l.withRetry(ctx, func(ctx context.Context) (e *errcode.Error) {
		ids, e = findAll(ctx, l, "list", here, there)
		return e
	})
	if err != nil {
		return nil, false, err
	}
	slices.Sort(ids)
	ids = slices.Compact(ids)
	return ids[:min(len(ids), q.Limit)], len(ids) > q.Limit, nil
}

func (l *Lister) entitiesHere(ctx context.Context, c *clusterpb.EntityListCall) (found[string], error) {
	res, err := message.Ask[*shardactor.ListedEntities](ctx, l.cfg.Registry, &shardactor.ListEntities{
		Namespace:      cmp.Or(c.GetNamespace(), namespace.Default),
		Kind:           record.Kind(c.GetKind()),
		After:          c.GetAfter(),
		Limit:          int(c.GetLimit()),
		WithoutHealthy: c.GetNeedsAttention(),
	})
	if err != nil {
		return found[string]{}, err
	}
	return found[string]{res.IDs, res.Shards}, nil
}

// ServeEntities handles another node's request to list entities.
func (l *Lister) ServeEntities(ctx context.Context, c *clusterpb.EntityListCall) (*clusterpb.EntityListResult, error) {
	here, err := l.entitiesHere(ctx, c)
	return &clusterpb.EntityListResult{Ids: here.values, Shards: here.shards}, err
}
