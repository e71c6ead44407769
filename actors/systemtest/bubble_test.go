package systemtest

import (
	"context"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	recordpb "godwit/protos/godwit/record/v1"
)

// keepLease has another node renew its lease until the test ends.
func (b *Bubble) keepLease(node, incarnation string) (stop context.CancelFunc) {
	ctx, cancel := context.WithCancel(b.Context())
	go func() {
		for n := uint64(1); ctx.Err() == nil; n++ {
			body, err := proto.Marshal(&recordpb.Lease{Node: node, Incarnation: incarnation, Renewals: n, Epoch: 1})
			if err != nil {
				panic(err)
			}
			key := "nodes/" + node
			if rec, err := b.Records.Get(ctx, key); err == nil {
				_, _ = b.Records.CompareAndSwap(ctx, key, body, rec.Version)
			} else {
				_, _ = b.Records.Create(ctx, key, body)
			}
			select {
			case <-time.After(3 * time.Second):
			case <-ctx.Done():
			}
		}
	}()
	b.Cleanup(cancel)
	return cancel
}

// all returns the lines so far.
func (l *errorLog) all() []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.lines)
}
