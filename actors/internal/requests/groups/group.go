package groups

import (
	"context"

	"godwit/actors/internal/base/entity"
	"godwit/actors/internal/base/message"
	"godwit/actors/record"
	clusterpb "godwit/protos/godwit/cluster/v1"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
	"godwit/transfer/group"
)

const maxGroups = 1000

// CreateGroup creates a transfer group, or returns the existing one if the specs are the same; the
// bool reports whether it was created.
func (s *Requests) CreateGroup(ctx context.Context, spec group.Spec) (Group, bool, error) {
	if err := s.checkQuota(ctx, spec.Name); err != nil {
		return Group{}, false, err
	}
	body := &recordpb.Group{}
	record.EncodeGroup(body, &group.State{Spec: spec})
	var res clusterpb.GroupState
	if err := entity.Ask(ctx, s.cluster, record.Address{Kind: record.KindGroup, ID: spec.Name}, message.OpCreate, body, &res); err != nil {
		return Group{}, false, err
	}
	return decodeGroup(&res), res.GetCreated(), nil
}

// ensureGroup creates the group of a new transfer, if it does not exist.
func (s *Requests) ensureGroup(ctx context.Context, name string) error {
	exists, err := s.groupExists(ctx, name)
	if exists || err != nil {
		return err
	}
	_, _, err = s.CreateGroup(ctx, group.Spec{Name: name, Behavior: group.Parallel})
	if err != nil && backend.AsError(err).Code == errcode.IDConflict {
		return nil // created concurrently with different settings
	}
	return err
}

func (s *Requests) groupExists(ctx context.Context, name string) (bool, error) {
	err := s.ask(ctx, record.Address{Kind: record.KindGroup, ID: name}, message.OpExists, nil)
	if err != nil && backend.AsError(err).Code == errcode.GroupNotFound {
		return false, nil
	}
	return err == nil, err
}

// checkQuota rejects a new group if the group limit is reached. Concurrent creations can exceed the limit slightly.
func (s *Requests) checkQuota(ctx context.Context, name string) error {
	exists, err := s.groupExists(ctx, name)
	if exists || err != nil {
		return err
	}
	ids, _, err := s.cluster.Entities(ctx, entity.Query{Kind: record.KindGroup, Limit: maxGroups})
	if err != nil {
		return err
	}
	if len(ids) >= maxGroups {
		e := errcode.FieldErrorf(errcode.Quota, "name", "limit of %d transfer groups reached; remove one first", maxGroups)
		e.Op = "create group"
		e.Subject = name
		return e
	}
	return nil
}

// Group returns a transfer group.
func (s *Requests) Group(ctx context.Context, name string) (Group, error) {
	var res clusterpb.GroupState
	if err := s.ask(ctx, record.Address{Kind: record.KindGroup, ID: name}, message.OpGet, &res); err != nil {
		return Group{}, err
	}
	return decodeGroup(&res), nil
}

// Groups lists transfer groups by name, omitting the member order.
func (s *Requests) Groups(ctx context.Context, after string, limit int) ([]Group, bool, error) {
	q := entity.Query{Kind: record.KindGroup, After: after, Limit: limit}
	page, more, err := entity.Page(ctx, s.cluster, q, errcode.GroupNotFound, s.forList().Group, func(name string, why *errcode.Error) Group {
		return Group{State: group.State{Spec: group.Spec{Name: name}}, Err: why}
	})
	for i := range page {
		page[i].Order = nil
	}
	return page, more, err
}

// ChangeGroup changes a group's settings, pauses or resumes it, or moves one of
// its members.
func (s *Requests) ChangeGroup(ctx context.Context, name string, c group.Change, etag string) (Group, error) {
	var res clusterpb.GroupState
	if err := entity.Ask(ctx, s.cluster, record.Address{Kind: record.KindGroup, ID: name}, message.OpChange, encodeChange(&c, etag), &res); err != nil {
		return Group{}, err
	}
	return decodeGroup(&res), nil
}

// DeleteGroup removes a group that has no unfinished members.
func (s *Requests) DeleteGroup(ctx context.Context, name string) error {
	return s.ask(ctx, record.Address{Kind: record.KindGroup, ID: name}, message.OpDelete, nil)
}
