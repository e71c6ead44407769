package actors

import (
	"context"

	"godwit/actors/internal/base/entity"
	"godwit/actors/record"
)

// These methods remove a record that a user explicitly specified, even if it is unreadable. They shadow the
// [groups.Requests] methods, which never remove unreadable records.

// DeleteCompletion is like [groups.Requests.DeleteCompletion], and also removes an unreadable group.
func (s *System) DeleteCompletion(ctx context.Context, id string, force bool) error {
	return s.remove(ctx, record.Address{Kind: record.KindCompletion, ID: id}, func(ctx context.Context, id string) error {
		return s.Requests.DeleteCompletion(ctx, id, force)
	})
}

// DeleteGroup removes a transfer group that has no live members or is unreadable.
func (s *System) DeleteGroup(ctx context.Context, name string) error {
	return s.remove(ctx, record.Address{Kind: record.KindGroup, ID: name}, s.Requests.DeleteGroup)
}

// DeleteTask removes a task that is finished or unreadable.
func (s *System) DeleteTask(ctx context.Context, id string) error {
	return s.remove(ctx, record.Address{Kind: record.KindTask, ID: id}, s.Requests.DeleteTask)
}

func (s *System) remove(ctx context.Context, at record.Address, readable func(context.Context, string) error) error {
	err := readable(ctx, at.ID)
	if at.Unreadable(err) {
		return entity.Discard(ctx, s.router, s.records, at)
	}
	return err
}
