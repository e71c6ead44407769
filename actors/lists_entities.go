package actors

import (
	"cmp"
	"context"
	"slices"

	"golang.org/x/sync/errgroup"

	"godwit/actors/internal/index"
	"godwit/actors/internal/message"
	"godwit/actors/internal/shard"
	"godwit/actors/record"
	"godwit/cluster/placement"
	"godwit/internal/caller"
	"godwit/internal/panics"
	"godwit/internal/retry"
	clusterpb "godwit/protos/godwit/cluster/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
)

// askAll queries this node and all others. It fails if no response covers some shards, because
// their entries would seem to be missing.
func askAll[T any](ctx context.Context, l *lister, what string, here func(context.Context) ([]T, index.ShardSet, error),
	there func(context.Context, placement.Member) ([]T, index.ShardSet, error),
) ([]T, *errcode.Error) {
	others, known := l.cfg.Others()
	if !known {
		return nil, record.NotHere("")
	}
	parts, sets := make([][]T, len(others)+1), make([]index.ShardSet, len(others)+1)
	group, ctx := errgroup.WithContext(ctx)
	group.Go(panics.Func(ctx, func() (err error) {
		parts[len(others)], sets[len(others)], err = here(ctx)
		return err
	}))
	for i, m := range others {
		group.Go(panics.Func(ctx, func() error {
			// If a node does not respond, the check below detects its missing shards.
			parts[i], sets[i], _ = there(ctx, m)
			return nil
		}))
	}
	if err := group.Wait(); err != nil {
		return nil, record.AsError(err)
	}
	all := index.NewShardSet()
	for _, set := range sets {
		all.Merge(set)
	}
	if len(all.Missing()) > 0 {
		e := record.NotHere("")
		e.Op, e.Message = what, "some shards are being handed to another node, or their nodes are starting or stopping; try again in a moment"
		return nil, e
	}
	return slices.Concat(parts...), nil
}

// withRetry retries temporary errors until the timeout.
func (l *lister) withRetry(ctx context.Context, try func(context.Context) *errcode.Error) error {
	retryCtx, cancel := context.WithTimeout(ctx, l.cfg.Timeout)
	defer cancel()
	for pause := listsMinBackoff; ; pause = min(2*pause, listsMaxBackoff) {
		err := try(retryCtx)
		switch {
		case err == nil:
			return nil
		case !l.isRetryable(err) || retry.Sleep(retryCtx, pause) != nil:
			return err
		}
	}
}

// Entities returns the sorted ids of up to limit entities of a kind, starting after the given id.
// It covers the namespace of ctx on all nodes.
func (l *lister) Entities(ctx context.Context, kind record.Kind, after string, limit int) (ids []string, more bool, err error) {
	ns := caller.Namespace(ctx)
	err = l.withRetry(ctx, func(ctx context.Context) (e *errcode.Error) {
		ids, e = askAll(ctx, l, "list", func(ctx context.Context) ([]string, index.ShardSet, error) {
			return l.entitiesHere(ctx, ns, kind, after, limit)
		}, func(ctx context.Context, to placement.Member) ([]string, index.ShardSet, error) {
			var res clusterpb.EntityListResult
			err := l.cfg.Call(ctx, to, kindEntities, &clusterpb.EntityListCall{Namespace: ns, Kind: string(kind), After: after, Limit: int32(limit)}, &res)
			return res.GetIds(), res.GetShards(), err
		})
		return e
	})
	if err != nil {
		return nil, false, err
	}
	ids = slices.DeleteFunc(ids, func(id string) bool { return namespace.Of(id) != ns }) // older nodes do not know namespaces
	slices.Sort(ids)
	ids = slices.Compact(ids)
	more = len(ids) > limit
	return ids[:min(len(ids), limit)], more, nil
}

func (l *lister) entitiesHere(ctx context.Context, ns string, kind record.Kind, after string, limit int) ([]string, index.ShardSet, error) {
	res, err := ask[*shard.ListedEntities](ctx, l, &shard.ListEntities{Namespace: ns, Kind: kind, After: after, Limit: limit})
	if err != nil {
		return nil, nil, err
	}
	return res.IDs, res.Shards, nil
}

// serveEntities handles a request from another node.
func (l *lister) serveEntities(ctx context.Context, c *clusterpb.EntityListCall) (*clusterpb.EntityListResult, error) {
	ids, shards, err := l.entitiesHere(ctx, cmp.Or(c.GetNamespace(), namespace.Default), record.Kind(c.GetKind()), c.GetAfter(), int(c.GetLimit()))
	return &clusterpb.EntityListResult{Ids: ids, Shards: shards}, err
}

// Members returns all transfers of a group, on all nodes, including those that have ended. It
// fails while some of them move between nodes.
func (l *lister) Members(ctx context.Context, of record.Address) ([]message.Member, *errcode.Error) {
	return askAll(ctx, l, "count members", func(ctx context.Context) ([]message.Member, index.ShardSet, error) {
		return allPages(of, func(page *shard.Members) (*shard.FoundMembers, error) {
			return ask[*shard.FoundMembers](ctx, l, page)
		})
	}, func(ctx context.Context, to placement.Member) ([]message.Member, index.ShardSet, error) {
		return allPages(of, func(page *shard.Members) (*shard.FoundMembers, error) {
			return l.membersAt(ctx, to, page)
		})
	})
}

// membersPage keeps a response far below the size limit of requests between nodes.
const membersPage = 10_000

// allPages returns the members on one node, and the shards that the node owned during every page
// request.
func allPages(of record.Address, read func(*shard.Members) (*shard.FoundMembers, error)) (members []message.Member, shards index.ShardSet, _ error) {
	for after := ""; ; {
		page, err := read(&shard.Members{Of: of, After: after, Limit: membersPage})
		if err != nil {
			return nil, nil, err
		}
		if after == "" {
			shards = page.Shards
		}
		shards.Intersect(page.Shards)
		members = append(members, page.Members...)
		if after = page.Next; after == "" {
			return members, shards, nil
		}
	}
}

func (l *lister) membersAt(ctx context.Context, to placement.Member, page *shard.Members) (*shard.FoundMembers, error) {
	call := &clusterpb.CensusCall{After: page.After, Limit: int32(page.Limit)}
	if page.Of.Kind == record.KindGroup {
		call.Group = page.Of.ID
	} else {
		call.CompletionGroup = page.Of.ID
	}
	var res clusterpb.CensusResult
	if err := l.cfg.Call(ctx, to, kindMembers, call, &res); err != nil {
		return nil, err
	}
	found := &shard.FoundMembers{Shards: res.GetShards(), Next: res.GetNext()}
	for _, m := range res.GetMembers() {
		found.Members = append(found.Members, message.DecodeMember(m))
	}
	return found, nil
}

// serveMembers handles a request from another node.
func (l *lister) serveMembers(ctx context.Context, c *clusterpb.CensusCall) (*clusterpb.CensusResult, error) {
	of := record.Address{Kind: record.KindGroup, ID: c.GetGroup()}
	if of.ID == "" {
		of = record.Address{Kind: record.KindCompletion, ID: c.GetCompletionGroup()}
	}
	res, err := ask[*shard.FoundMembers](ctx, l, &shard.Members{Of: of, After: c.GetAfter(), Limit: int(c.GetLimit())})
	if err != nil {
		return nil, err
	}
	out := &clusterpb.CensusResult{Shards: res.Shards, Next: res.Next}
	for i := range res.Members {
		out.Members = append(out.Members, message.EncodeMember(&res.Members[i]))
	}
	return out, nil
}
