package watch

import (
	"context"
	"crypto/rand"
	"sync"
	"time"

	"godwit/actors/internal/sharding/router"
	"godwit/actors/record"
	"godwit/cluster/placement"
	"godwit/internal/panics"
	"godwit/internal/retry"
	clusterpb "godwit/protos/godwit/cluster/v1"
)

// Hubs exchange changes by long polling: each hub polls the nodes that own the transfers it watches.

const (
	// pollTimeout is how long a poll waits for changes.
	pollTimeout = time.Second
	// maxViews is the maximum number of views in one response.
	maxViews = 256
	// retryDelay is the delay after a failed request.
	retryDelay = 250 * time.Millisecond
	// followerExpiry is how long the state for a polling node is kept after its last request.
	followerExpiry = 10 * time.Second
)

// updatePollers makes the hub poll exactly the nodes that own watched transfers. The caller holds mu.
func (h *Hub) updatePollers() {
	wanted := map[string]placement.Member{}
	for _, node := range h.nodes {
		if !h.closed && h.demand[node.Name]+h.demand[allNodes] > 0 {
			wanted[node.Name+" "+node.Incarnation] = node
		}
	}
	for key, stop := range h.pollers {
		if _, ok := wanted[key]; !ok {
			stop()
			delete(h.pollers, key)
		}
	}
	for key, node := range wanted {
		if h.pollers[key] == nil {
			ctx, stop := context.WithCancel(context.Background())
			h.pollers[key] = stop
			panics.Go(ctx, func() { h.poll(ctx, node) })
		}
	}
}

// poll polls another node and publishes its changes locally until ctx is done.
func (h *Hub) poll(ctx context.Context, node placement.Member) {
	call := &clusterpb.FollowCall{Reader: rand.Text()}
	missed := false
	for ctx.Err() == nil {
		var fresh bool
		err := panics.Call(ctx, func() error {
			var res clusterpb.FollowResult
			if err := h.cfg.Cluster.Call(ctx, node, router.KindFollow, call, &res); err != nil {
				return err
			}
			for _, t := range res.GetTransfers() {
				view := record.DecodeView(t, h.cfg.Sealer)
				h.all.publish(view.State.Spec.ID, view)
			}
			fresh = res.GetFresh()
			return nil
		})
		if err != nil {
			missed = true // a response may have been lost
			_ = retry.Sleep(ctx, retryDelay)
			continue
		}
		if fresh || missed {
			missed = false
			h.mu.Lock()
			h.reread(node.Name)
			h.mu.Unlock()
		}
	}
}

// followers tracks the hubs on other nodes that poll this node for changes.
type followers struct {
	own *feed[*record.View]

	mu  sync.Mutex
	all map[string]*follower
}

type follower struct {
	reader *reader[*record.View]
	// busy is true while a request from this follower is being served.
	busy bool
	// expiry removes the follower.
	expiry *time.Timer
}

// Serve handles a long poll from another node, responding as soon as there are changes. The first response to a new
// poller contains no changes and sets Fresh, because earlier changes are unknown.
func (h *Hub) Serve(ctx context.Context, from string, c *clusterpb.FollowCall) *clusterpb.FollowResult {
	r, fresh := h.followers.begin(from + " " + c.GetReader())
	if r == nil {
		return &clusterpb.FollowResult{}
	}
	defer h.followers.end(r)
	if fresh {
		return &clusterpb.FollowResult{Fresh: true}
	}
	out := &clusterpb.FollowResult{}
	ctx, cancel := context.WithTimeout(ctx, pollTimeout)
	defer cancel()
	view, err := r.reader.Next(ctx)
	for ok := err == nil; ok; view, ok = r.reader.poll() {
		out.Transfers = append(out.Transfers, record.EncodeView(view, h.cfg.Sealer, false))
		if len(out.Transfers) == maxViews {
			break
		}
	}
	return out
}

// begin returns the follower for key, creating it if necessary. It returns nil if another request from that follower is
// already being served.
func (f *followers) begin(key string) (r *follower, fresh bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if r = f.all[key]; r == nil {
		r = &follower{reader: f.own.subscribe()}
		r.expiry = time.AfterFunc(followerExpiry, panics.Guard(context.Background(), func() { f.expire(key) }))
		f.all[key] = r
		fresh = true
	}
	if r.busy {
		return nil, false
	}
	r.busy = true
	r.expiry.Stop()
	return r, fresh
}

func (f *followers) end(r *follower) {
	f.mu.Lock()
	defer f.mu.Unlock()
	r.busy = false
	r.expiry.Reset(followerExpiry)
}

func (f *followers) expire(key string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if r := f.all[key]; r != nil && !r.busy {
		r.reader.Close()
		delete(f.all, key)
	}
}

func (f *followers) close() {
	f.mu.Lock()
	defer f.mu.Unlock()
	for key, r := range f.all {
		r.expiry.Stop()
		r.reader.Close()
		delete(f.all, key)
	}
}
