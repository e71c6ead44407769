package record

import (
	"context"

	"google.golang.org/protobuf/proto"

	"godwit/actors/record/upgrade"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
	"godwit/transfer/errcode"
)

// Entity is the record of a group or task.
type Entity struct {
	stored
	Body []byte
}

// ReadEntity loads a record, retrying transient errors. A missing record is returned with an empty version.
func (w *Store) ReadEntity(ctx context.Context, at Address) (*Entity, *errcode.Error) {
	return retryTransient(ctx, w.Random, func() (*Entity, *errcode.Error) { return w.readEntityOnce(ctx, at) })
}

func (w *Store) readEntityOnce(ctx context.Context, at Address) (*Entity, *errcode.Error) {
	r := &Entity{stored: stored{Key: at.Key(), Envelope: &recordpb.Envelope{}}}
	rec, err := w.Records.Get(ctx, r.Key)
	switch {
	case storage.KindOf(err) == storage.ErrNotFound:
		return r, nil
	case LacksBody(err):
		return nil, Unreadable(at, err)
	case err != nil:
		return nil, readError(r.Key, err)
	}
	if at.Kind == KindWarm {
		r.Body = append([]byte{}, rec.Body...) // non-nil even if the record is empty
		r.Version = rec.Version
	} else if r.Body, err = r.open(rec); err != nil {
		return nil, Unreadable(at, err)
	}
	if at.Kind == KindCompletion {
		list := func(after string) ([]string, error) { return w.Records.List(ctx, memberFolder(at.ID), after, ListPage) }
		if r.Body, err = upgrade.Members(r.Body, ListPage, list); err != nil {
			return nil, readError(r.Key, err)
		}
	}
	return r, nil
}

// Encode returns the bytes and the envelope for the next write.
func (r *Entity) Encode(body proto.Message, self *recordpb.Owner) ([]byte, *recordpb.Envelope, error) {
	if _, bare := body.(*recordpb.WarmSet); bare {
		raw, err := proto.Marshal(body)
		return raw, r.Envelope, err
	}
	epoch := r.Envelope.Epoch
	if owner := r.Envelope.GetOwner(); owner.GetNode() != self.GetNode() || owner.GetIncarnation() != self.GetIncarnation() {
		epoch++
	}
	return r.enclose(body, self, epoch)
}
