package actors

import (
	"context"
	"errors"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"
	"google.golang.org/protobuf/proto"

	"godwit/actors/internal/index"
	"godwit/actors/internal/message"
	"godwit/actors/internal/places"
	"godwit/actors/record"
	"godwit/cluster/placement"
	"godwit/internal/panics"
	clusterpb "godwit/protos/godwit/cluster/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
)

// listerConfig is the configuration of a lister.
type listerConfig struct {
	// Node is the name of the node. Alone is set if the node has no cluster.
	Node    string
	Alone   bool
	Records *record.Store
	// Summarized is set if the store has summaries of ended records.
	Summarized bool
	Stores     places.Stores
	// Timeout is how long a list waits for transfers that move between nodes.
	Timeout time.Duration
	// Others returns the other members of the cluster; known is false until they are known.
	Others func() (others []placement.Member, known bool)
	// Call sends a request to another member. Registry sends a request to the registry of this
	// node.
	Call     func(ctx context.Context, to placement.Member, kind string, req, res proto.Message) error
	Registry func(ctx context.Context, request any) (answer any, err error)
	// Closed reports whether the node is shutting down.
	Closed func() bool
}

// lister lists the transfers and entities of a cluster. It is safe for concurrent use.
type lister struct{ cfg listerConfig }

// newLister returns the lister of a cluster.
func newLister(cfg listerConfig) *lister { return &lister{cfg: cfg} }

// Kinds of requests between nodes. They must never change, because nodes of two versions may run
// in one cluster.
const (
	kindList     = "list"
	kindEntities = "entities"
	kindMembers  = "census"
)

// The backoff doubles from listsMinBackoff to listsMaxBackoff. If the owner of some transfers does
// not respond within storeFallbackDelay, those transfers are listed from their stored records.
const (
	listsMinBackoff    = 25 * time.Millisecond
	listsMaxBackoff    = 400 * time.Millisecond
	storeFallbackDelay = time.Second
)

// Page is one page of a list. Next is nil on the last one.
type Page struct {
	Transfers []*record.Snapshot
	Next      *index.Cursor
}

// part is the contribution of one or more nodes to a page.
type part struct {
	snapshots []*record.Snapshot
	more      bool
	shards    index.ShardSet
}

// List returns a page of transfers from all nodes. Limit must be at least 1.
func (l *lister) List(ctx context.Context, q index.Query) (page Page, err error) {
	began := time.Now()
	err = l.withRetry(ctx, func(retryCtx context.Context) *errcode.Error {
		all, err := l.listAll(retryCtx, q)
		if missing := all.shards.Missing(); err == nil && len(missing) > 0 {
			if time.Since(began) < storeFallbackDelay {
				err = notListed()
			} else {
				var stored []*record.Snapshot
				stored, err = l.listStored(ctx, missing, q)
				all.snapshots = append(all.snapshots, stored...)
			}
		}
		if err == nil {
			page = pageOf(all, &q)
		}
		return err
	})
	return page, err
}

// notListed returns the error for transfers for which no node responds.
func notListed() *errcode.Error {
	e := record.NotHere("")
	e.Op, e.Message = "list transfers", "some transfers are being handed to another node, or their nodes are starting or stopping; try again in a moment"
	return e
}

func pageOf(all part, q *index.Query) Page {
	index.Sort(all.snapshots, q)
	// A transfer that moved meanwhile may be listed twice.
	all.snapshots = slices.CompactFunc(all.snapshots, func(a, b *record.Snapshot) bool { return a.State.Spec.ID == b.State.Spec.ID })
	page := Page{Transfers: all.snapshots}
	if len(page.Transfers) > q.Limit {
		page.Transfers, all.more = page.Transfers[:q.Limit], true
	}
	if n := len(page.Transfers); n > 0 && all.more {
		last := index.CursorOf(&page.Transfers[n-1].State, q.Order)
		page.Next = &last
	}
	return page
}

// listAll requests every node's part. The result includes the shards that the responses cover.
func (l *lister) listAll(ctx context.Context, q index.Query) (all part, _ *errcode.Error) {
	others, known := l.cfg.Others()
	if !known {
		return all, record.NotHere("")
	}
	parts := make([]part, len(others)+1)
	group, ctx := errgroup.WithContext(ctx)
	group.Go(panics.Func(ctx, func() (err error) {
		parts[len(others)], err = l.listHere(ctx, q)
		return err
	}))
	for i, m := range others {
		group.Go(panics.Func(ctx, func() error {
			var res clusterpb.ListResult
			if err := l.cfg.Call(ctx, m, kindList, listCall(q), &res); err != nil {
				return nil // its shards are missing then
			}
			if err := record.DecodeError(res.GetError()); err != nil {
				return nil
			}
			parts[i] = part{more: res.GetMore(), shards: res.GetShards()}
			for _, t := range res.GetTransfers() {
				// Older nodes do not know namespaces.
				if snap := record.DecodeSnapshot(t, l.cfg.Records.Sealer); q.Includes(namespace.Of(snap.State.Spec.ID)) {
					parts[i].snapshots = append(parts[i].snapshots, snap)
				}
			}
			return nil
		}))
	}
	if err := group.Wait(); err != nil {
		return all, record.AsError(err)
	}
	all.shards = index.NewShardSet()
	for _, p := range parts {
		all.shards.Merge(p.shards)
		all.more = all.more || p.more
		all.snapshots = append(all.snapshots, p.snapshots...)
	}
	return all, nil
}

// ask sends a request to the registry of this node.
func ask[R any](ctx context.Context, l *lister, request any) (R, error) {
	return message.AnswerAs[R](l.cfg.Registry(ctx, request))
}

// isRetryable reports whether a request may succeed a moment later.
func (l *lister) isRetryable(err *errcode.Error) bool {
	return !l.cfg.Alone && !l.cfg.Closed() && (errors.Is(err, record.ErrNotHere) || err.Code == errcode.ShuttingDown)
}
