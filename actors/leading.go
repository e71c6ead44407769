package actors

import (
	"context"
	"time"

	"godwit/actors/internal/fetch"
	"godwit/actors/internal/router"
	"godwit/actors/internal/watch"
	"godwit/actors/record"
	clusterpb "godwit/protos/godwit/cluster/v1"
	"godwit/transfer"
	"godwit/transfer/errcode"
)

// sharer lets transfers and readers on any node use a download that runs on another.
type sharer struct {
	cfg     *Config
	router  *router.Router
	records *record.Store
	// sharing makes transfers of the same URL fetch it only once.
	sharing *watch.Sharing
	// readers connects readers with downloads that run here.
	readers *fetch.Readers
}

// If several transfers have the same URL, one node tracks which of them fetches the URL. That node
// is derived from the URL.

// leadTimeout is the timeout of a request for the leading transfer. Without a response, each
// transfer fetches the URL itself.
const leadTimeout = 500 * time.Millisecond

// askLeader returns the id of the leader for key: the transfer that fetches the content for all
// transfers that share it.
func (sh *sharer) askLeader(ctx context.Context, key []byte, id, lost string) (string, error) {
	m := sh.router.MemberFor("lead/" + string(key))
	switch {
	case m == nil:
		return "", record.NotHere(id)
	case m.Name == sh.cfg.Node:
		return sh.sharing.Leaders.Lead(key, id, lost), nil
	}
	ctx, cancel := context.WithTimeout(ctx, leadTimeout)
	defer cancel()
	res := &clusterpb.LeadResult{}
	err := sh.router.Call(ctx, *m, router.KindLead, &clusterpb.LeadCall{Key: key, Id: id, Lost: lost}, res)
	return res.GetId(), err
}

func (sh *sharer) serveLead(_ context.Context, c *clusterpb.LeadCall) (*clusterpb.LeadResult, error) {
	return &clusterpb.LeadResult{Id: sh.sharing.Leaders.Lead(c.GetKey(), c.GetId(), c.GetLost())}, nil
}

// recorded returns a transfer as recorded.
func (sh *sharer) recorded(ctx context.Context, id string) (*transfer.State, *errcode.Error) {
	rec, err := sh.records.Read(ctx, id)
	if err != nil {
		return nil, err
	}
	return rec.State(), nil
}
