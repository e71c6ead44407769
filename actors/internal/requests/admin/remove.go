package admin

import (
	"context"

	"google.golang.org/protobuf/proto"

	"godwit/actors/internal/sharding/ownership"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
)

// Remove marks the lease of a dead or stopped node as removed. It never deletes the lease: a paused process must
// still find it revoked, and the next process must continue its epoch.
func (a *Nodes) Remove(ctx context.Context, name string) error {
	m, notFound := a.Router.Member(name)
	serves := notFound == nil && m.Serves()
	lease, version, err := ownership.ReadLeaseRecord(ctx, a.Records, name)
	if !serves && lease != nil && !lease.GetReleased() {
		// The node is either behind a partition, or died without shards. IsHeld revokes the lease if it expires.
		_, _ = ownership.IsHeld(ctx, a.Records, lease)
		lease, version, err = ownership.ReadLeaseRecord(ctx, a.Records, name)
	}
	switch {
	case err != nil:
		return backend.StoreError(err)
	case lease == nil && notFound != nil:
		return notFound
	case serves || !lease.GetReleased():
		return errcode.Errorf(errcode.State, "cannot remove a running node; stop it first")
	}
	lease.Removed = true
	body, _ := proto.Marshal(lease) // cannot fail: it was just decoded
	if _, err := a.Records.CompareAndSwap(ctx, ownership.LeasePrefix+name, body, version); err != nil {
		return backend.StoreError(err)
	}
	return nil
}
