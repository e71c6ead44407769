package actors

import (
	"context"
	"log/slog"

	"godwit/actors/internal/places"
	"godwit/actors/record"
	"godwit/cluster/placement"
	clusterpb "godwit/protos/godwit/cluster/v1"
	"godwit/storage"
	"godwit/transfer/request"
)

// Records that are in no shard, such as warm sets, have one responsible node, derived from their
// key. For a moment there may be two: conditional writes prevent conflicts.

// Responsible reports whether this node is responsible for a key.
func (s *System) Responsible(key string) bool {
	m := s.responsible(key)
	return m != nil && m.Name == s.cfg.Node
}

func (s *System) responsible(key string) *Member {
	r := s.routes.Load()
	if r == nil {
		return nil
	}
	return r.topology.Member(placement.OwnerOfKey(r.topology.Members, key))
}

// ReportRecordChange makes the responsible node read a record soon. It would also read it later by
// itself.
func (s *System) ReportRecordChange(ctx context.Context, key string) {
	m := s.responsible(key)
	switch {
	case m == nil:
	case m.Name == s.cfg.Node:
		s.cfg.OnRecordChanged(key)
	default:
		if err := s.call(ctx, *m, kindTouch, &clusterpb.GetCall{Id: key}, &clusterpb.Empty{}); err != nil {
			s.cfg.Logger.DebugContext(ctx, "a node was not told of a change", slog.String("node", m.Name), slog.Any("error", err))
		}
	}
}

func (s *System) serveTouch(_ context.Context, c *clusterpb.GetCall) (*clusterpb.Empty, error) {
	s.cfg.OnRecordChanged(c.GetId())
	return &clusterpb.Empty{}, nil
}

// result describes the object at the destination of a download.
func (cp *comparer) result(ctx context.Context, d *request.Spec) (storage.ObjectInfo, error) {
	return cp.stores.For(ctx).Of(d, d.Destination).Stat(ctx, places.Name(d.Destination))
}

// RemoveResult deletes the object at the destination of a download.
func (s *System) RemoveResult(ctx context.Context, d *request.Spec) error {
	if err := s.cfg.stores().For(ctx).Of(d, d.Destination).Delete(ctx, places.Name(d.Destination)); err != nil {
		return record.StoreError(err)
	}
	return nil
}
