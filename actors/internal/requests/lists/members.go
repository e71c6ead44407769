package lists

import (
	"context"

	"godwit/actors/internal/base/message"
	"godwit/actors/internal/sharding/router"
	"godwit/actors/record"
	"godwit/actors/shardactor"
	"godwit/cluster/placement"
	clusterpb "godwit/protos/godwit/cluster/v1"
	"godwit/transfer/errcode"
)

// Members returns all of a group's transfers on all nodes, including finished ones. It fails while any of them are
// moving between nodes.
func (l *Lister) Members(ctx context.Context, of record.Address) ([]message.Member, *errcode.Error) {
	here := func(ctx context.Context) (found[message.Member], error) {
		return allPages(of, func(page *shardactor.Members) (*shardactor.FoundMembers, error) {
			return message.Ask[*shardactor.FoundMembers](ctx, l.cfg.Registry, page)
		})
	}
	there := func(ctx context.Context, to placement.Member) (found[message.Member], error) {
		return allPages(of, func(page *shardactor.Members) (*shardactor.FoundMembers, error) {
			return l.membersAt(ctx, to, page)
		})
	}
	return findAll(ctx, l, "count members", here, there)
}

// membersPage is the page size for listing members. It keeps a response well below the size limit for messages between
// nodes.
const membersPage = 10_000

// allPages reads all pages of a group's members from one node. The result also lists the shards that the node owned
// throughout.
func allPages(of record.Address, read func(*shardactor.Members) (*shardactor.FoundMembers, error)) (found[message.Member], error) {
	var all found[message.Member]
	for after := ""; ; {
		page, err := read(&shardactor.Members{Of: of, After: after, Limit: membersPage})
		if err != nil {
			return found[message.Member]{}, err
		}
		if after == "" {
			all.shards = page.Shards
		}
		all.shards.Intersect(page.Shards)
		all.values = append(all.values, page.Members...)
		if after = page.Next; after == "" {
			return all, nil
		}
	}
}

func (l *Lister) membersAt(ctx context.Context, to placement.Member, page *shardactor.Members) (*shardactor.FoundMembers, error) {
	call := &clusterpb.CensusCall{After: page.After, Limit: int32(page.Limit)}
	if page.Of.Kind == record.KindGroup {
		call.Group = page.Of.ID
	} else {
		call.CompletionGroup = page.Of.ID
	}
	var res clusterpb.CensusResult
	if err := l.cfg.Cluster.Call(ctx, to, router.KindMembers, call, &res); err != nil {
		return nil, err
	}
	out := &shardactor.FoundMembers{Shards: res.GetShards(), Next: res.GetNext()}
	for _, m := range res.GetMembers() {
		out.Members = append(out.Members, message.DecodeMember(m))
	}
	return out, nil
}

// ServeMembers handles another node's request to list a group's members.
func (l *Lister) ServeMembers(ctx context.Context, c *clusterpb.CensusCall) (*clusterpb.CensusResult, error) {
	of := record.Address{Kind: record.KindGroup, ID: c.GetGroup()}
	if of.ID == "" {
		of = record.Address{Kind: record.KindCompletion, ID: c.GetCompletionGroup()}
	}
	res, err := message.Ask[*shardactor.FoundMembers](ctx, l.cfg.Registry, &shardactor.Members{
		Of:    of,
		After: c.GetAfter(),
		Limit: int(c.GetLimit()),
	})
	if err != nil {
		return nil, err
	}
	out := &clusterpb.CensusResult{Shards: res.Shards, Next: res.Next}
	for i := range res.Members {
		out.Members = append(out.Members, message.EncodeMember(&res.Members[i]))
	}
	return out, nil
}
