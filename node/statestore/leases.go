package statestore

import (
	"context"
	"slices"

	"google.golang.org/protobuf/proto"

	"godwit/actors"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
)

// MemberLeases returns the leases that are not released and have an address for other nodes.
func MemberLeases(ctx context.Context, records storage.RecordStore) ([]*recordpb.Lease, error) {
	leases, err := AllMemberLeases(ctx, records)
	return slices.DeleteFunc(leases, (*recordpb.Lease).GetReleased), err
}

// AllMemberLeases is like MemberLeases, but includes released leases.
func AllMemberLeases(ctx context.Context, records storage.RecordStore) (leases []*recordpb.Lease, err error) {
	err = eachLease(ctx, records, func(_ stored, lease *recordpb.Lease) {
		if lease.GetRemoteAddr() != "" {
			leases = append(leases, lease)
		}
	})
	return leases, err
}

// eachLease calls visit for each readable lease.
func eachLease(ctx context.Context, records storage.RecordStore, visit func(stored, *recordpb.Lease)) error {
	all := func(string) bool { return true }
	return eachRecord(ctx, records, actors.LeasePrefix, all, func(one stored) error {
		lease := &recordpb.Lease{}
		if one.readErr == nil && proto.Unmarshal(one.Body, lease) == nil {
			visit(one, lease)
		}
		return nil
	})
}
