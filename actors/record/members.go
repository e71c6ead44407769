package record

import (
	"context"
	"strings"

	"google.golang.org/protobuf/proto"

	clusterpb "godwit/protos/godwit/cluster/v1"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
)

// An open completion group's record lists only its most recent members. Earlier members are stored in pages, so that
// adding a member does not rewrite all of them. A page is a record with one member per line. Pages that the group's
// record does not reference are ignored; they are left behind by writers that crashed or lost ownership of the group.

// memberFolder returns the key prefix for the records that list a completion group's members.
func memberFolder(completion string) string { return MemberPrefix + completion + "/" }

// AddPage writes a record that lists some of a completion group's members, and returns its name. It retries until it
// succeeds or ctx is done.
func (w *Store) AddPage(ctx context.Context, completion string, members []string) (string, error) {
	name := NewNonce()
	_, err := w.Write(ctx, memberFolder(completion)+name, "", []byte(strings.Join(members, "\n")))
	return name, err
}

// ReadPages returns the members listed in the named pages, retrying while the store is unavailable.
func (w *Store) ReadPages(ctx context.Context, completion string, names []string) ([]string, *errcode.Error) {
	var members []string
	for _, name := range names {
		rec, err := retryTransient(ctx, w.Random, func() (storage.Record, *errcode.Error) {
			rec, err := w.Records.Get(ctx, memberFolder(completion)+name)
			switch storage.KindOf(err) {
			case storage.ErrNotFound, storage.ErrCorrupt:
				return rec, backend.StoreError(err)
			}
			if err != nil {
				return rec, readError(memberFolder(completion)+name, err)
			}
			return rec, nil
		})
		if err != nil {
			return nil, err
		}
		members = append(members, strings.Split(string(rec.Body), "\n")...)
	}
	return members, nil
}

func removedMemberKey(completion, id string) string {
	return memberFolder(completion) + "removed/" + id
}

// SaveRemovedMember saves the view of a member whose record is about to be deleted, so that the group's event can still
// include it. An existing view is not overwritten.
func (w *Store) SaveRemovedMember(ctx context.Context, completion string, member *View) error {
	snapshot := EncodeView(member, w.Sealer, false)
	snapshot.Transfer.Sealed = nil // key rotation would not re-encrypt it
	body, err := proto.Marshal(snapshot)
	if err != nil {
		return err
	}
	_, err = w.WriteOnce(ctx, removedMemberKey(completion, member.State.Spec.ID), "", body)
	if err != nil && !storage.IsLost(err) {
		return backend.StoreError(err)
	}
	return nil
}

// ReadRemovedMember returns the view that [Store.SaveRemovedMember] stored, or nil if there is no valid one.
func (w *Store) ReadRemovedMember(ctx context.Context, completion, id string) (*View, error) {
	rec, err := w.Records.Get(ctx, removedMemberKey(completion, id))
	if kind := storage.KindOf(err); kind == storage.ErrNotFound || kind == storage.ErrCorrupt {
		return nil, nil
	}
	if err != nil {
		return nil, backend.StoreError(err)
	}
	var snapshot clusterpb.Snapshot
	if proto.Unmarshal(rec.Body, &snapshot) != nil {
		return nil, nil //nolint:nilerr // the event then has only the member's ID and status
	}
	return DecodeView(&snapshot, w.Sealer), nil
}

// CopyRemovedMember copies a removed member's saved view, if any, from the parent group to the group that retries it.
func (w *Store) CopyRemovedMember(ctx context.Context, parent, retry, id string) error {
	member, err := w.ReadRemovedMember(ctx, parent, id)
	if member == nil {
		return err
	}
	return w.SaveRemovedMember(ctx, retry, member)
}

// RemoveMembers deletes all of a completion group's separate member records, such as pages of IDs and saved views.
func (w *Store) RemoveMembers(ctx context.Context, completion string) error {
	for {
		keys, err := w.Records.List(ctx, memberFolder(completion), "", ListPage)
		if err != nil || len(keys) == 0 {
			return err
		}
		for _, key := range keys {
			if err := Discard(ctx, w.Records, key); err != nil {
				return err
			}
		}
	}
}
