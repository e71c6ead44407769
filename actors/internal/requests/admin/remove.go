package admin

import (
	"context"

	"google.golang.org/protobuf/proto"

	"godwit/actors/internal/sharding/ownership"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
)

// Remove marks the lease of a dead or stopped node as removed. It never deletes the lease, because a suspended process
// must still see that it was revoked, and the node's next process must continue from its epoch number.
func (a *Nodes) Remove(ctx context.Context, name string) error {
	m, notFound := a.Router.Member(name)
	serves := notFound == nil && m.Serves()
	lease, version, err := ownership.ReadLeaseRecord(ctx, a.Records, name)
	holdsLease := lease != nil && !lease.GetReleased()
	if !serves && holdsLease {
		// The node is not serving but has not released its lease: it is either cut off by a network partition, or died
		// without owning any shards. Call IsHeld for its side effect of revoking the lease once it expires.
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
