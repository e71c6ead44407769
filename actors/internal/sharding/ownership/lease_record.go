package ownership

import (
	"context"
	"slices"

	"github.com/oklog/ulid/v2"
	"google.golang.org/protobuf/proto"

	"godwit/cluster/placement"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
)

// LeasePrefix is the key prefix for leases. It is followed by the node name.
const LeasePrefix = "nodes/"

func key(node string) string { return LeasePrefix + node }

// revokedError reports that another node has revoked the lease.
type revokedError struct {
	lease   *recordpb.Lease
	version storage.Version
}

func (e *revokedError) Error() string {
	return "lease revoked by node " + e.lease.GetRevokedBy()
}

// write replaces the previous lease, last, with lease, conditional on the given version. If last is nil, write replaces
// the lease of the node's previous process instead, and crashed reports whether that process failed to release it.
func (cfg *LeaseConfig) write(ctx context.Context, lease, last *recordpb.Lease, version storage.Version) (v storage.Version, crashed bool, err error) {
	key := key(lease.Node)
	if last == nil {
		if version, crashed, err = cfg.inherit(ctx, lease); err != nil {
			return "", false, err
		}
	}
	body, err := proto.Marshal(lease)
	if err != nil {
		return "", false, err
	}
	next, err := cfg.Write(ctx, key, version, body)
	if !storage.IsLost(err) {
		return next, crashed, err
	}
	// The stored lease does not have the expected version. Read it to find out who changed it.
	rec, readErr := cfg.Records.Get(ctx, key)
	if storage.KindOf(readErr) == storage.ErrNotFound && last != nil {
		return "", false, cfg.explainMissing(ctx, readErr)
	}
	if readErr != nil {
		return "", false, readErr
	}
	there := &recordpb.Lease{}
	if proto.Unmarshal(rec.Body, there) != nil {
		return "", false, err
	}
	same := there.GetIncarnation() == lease.GetIncarnation()
	switch {
	case there.GetEpoch() > 0 && PositionOf(there).Before(PositionOf(last)):
		// The stored lease is older than one that this node wrote, so the store was rolled back. Other records may be
		// lost too; see lease_rollback.go.
		return "", false, &outdatedError{rec.Version}
	case same && there.GetRevokedBy() != "":
		// While this node was unreachable, another node revoked the lease and may have taken the shards. Overwriting
		// the revocation would let this node resume transfers that the other node is running. The holder must drop all
		// state and start a new incarnation instead. See TestLeaseRegainedOnce in package systemtest.
		return "", false, &revokedError{there, rec.Version}
	case !same && (last == nil || there.GetIncarnation() != last.GetIncarnation()):
		// A second process with the same node name replaced the lease. If this process wrote its own lease back, the
		// two would keep taking it from each other and run the same transfers. The error stops this process. See
		// TestLeaseTaken in package systemtest.
		return "", false, err
	case there.GetRenewals() > lease.GetRenewals():
		// A later renewal is already stored. Do not overwrite it: this attempt might mark the lease
		// as idle while the node is working.
		return "", false, &storage.Error{Op: "renew lease", Name: key, Kind: storage.ErrConflict}
	}
	// The stored lease still belongs to this process. Either an earlier write succeeded but its response was lost, or
	// another node cleared the lease's idle flag. Treating this as a lost lease would stop a healthy node, so retry
	// with the stored version. Either cause may recur, so a second mismatch is only a temporary error. See
	// TestLeaseReplyLost in package systemtest.
	if next, err = cfg.Write(ctx, key, rec.Version, body); storage.KindOf(err) == storage.ErrMismatch {
		err = &storage.Error{Op: "renew lease", Name: key, Kind: storage.ErrConflict, Err: err}
	}
	return next, crashed, err
}

// releasedByOwner reports whether a lease was released by its own node rather than revoked.
func releasedByOwner(lease *recordpb.Lease) bool {
	return lease.GetReleased() && lease.GetRevokedBy() == ""
}

// inherit prepares a process's first lease from the one that the node's previous process left in the store. It keeps
// the draining and cordoned flags and advances the epoch. It returns the stored version, and whether that process
// failed to release its lease.
func (cfg *LeaseConfig) inherit(ctx context.Context, lease *recordpb.Lease) (v storage.Version, crashed bool, err error) {
	rec, err := cfg.Records.Get(ctx, key(lease.Node))
	switch {
	case storage.KindOf(err) == storage.ErrNotFound:
		lease.Epoch = max(lease.Epoch, 1)
		return "", false, nil
	case err != nil:
		return "", false, err
	}
	var before recordpb.Lease
	if proto.Unmarshal(rec.Body, &before) == nil {
		lease.Draining = before.GetDraining()
		lease.Cordoned = before.GetCordoned()
	}
	lease.Epoch = max(lease.Epoch, before.GetEpoch()+1)
	return rec.Version, !releasedByOwner(&before), nil
}

// ReadLeaseRecord returns a node's lease, or nil if it is missing or corrupt.
func ReadLeaseRecord(ctx context.Context, store storage.RecordStore, node string) (*recordpb.Lease, storage.Version, error) {
	rec, err := store.Get(ctx, key(node))
	switch {
	case storage.KindOf(err) == storage.ErrNotFound:
		return nil, "", nil
	case err != nil:
		return nil, "", err
	}
	lease := &recordpb.Lease{}
	if proto.Unmarshal(rec.Body, lease) != nil {
		lease = nil
	}
	return lease, rec.Version, nil
}

// Died reports whether a node incarnation that is no longer running may have crashed. It assumes a crash unless the
// lease shows that it was released, or that the same process continued under a new incarnation ID. Died returns false
// if the lease cannot be read.
func Died(ctx context.Context, store storage.RecordStore, node, incarnation string) bool {
	lease, _, err := ReadLeaseRecord(ctx, store, node)
	released := lease.GetIncarnation() == incarnation && releasedByOwner(lease)
	return err == nil && !released && !slices.Contains(lease.GetFenced(), incarnation)
}

// IsRevoked reports whether a node incarnation's lease has been revoked.
func IsRevoked(ctx context.Context, store storage.RecordStore, o Owner) (bool, error) {
	lease, _, err := ReadLeaseRecord(storage.WithPriority(ctx, storage.PriorityLease), store, o.Node)
	return lease.GetIncarnation() == o.Incarnation && lease.GetRevokedBy() != "", err
}

// newIncarnation returns a new incarnation ID. It sorts after earlier IDs, provided that the clocks agree.
func newIncarnation() string { return ulid.Make().String() }

// Role is a node's operator-assigned role.
type Role struct {
	// A Draining node hands off its shards and rejects requests. A Cordoned node hands off its shards but still serves
	// requests.
	Draining, Cordoned bool
}

// Self describes this node's identity and role.
type Self struct {
	Incarnation string
	Epoch       uint64
	Role        Role
	// Impairment is the reason why the node is degraded. Cause has the details, if any.
	Impairment placement.Impairment
	Cause      string
	// UncleanStart is true if the previous incarnation did not release its lease, because it crashed or was fenced.
	UncleanStart bool
}
