package record

import (
	"context"
	"fmt"

	"google.golang.org/protobuf/proto"

	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/transfer/link"
)

// LinkPrefix is the key prefix for network link records.
const LinkPrefix = "links/"

// ChangeLink applies change to a network link's shared state, and returns the new state. change may be called several
// times, and returns false if there is nothing to write.
func (w *Store) ChangeLink(ctx context.Context, name string, change func(link.Shared) (link.Shared, bool)) (link.Shared, error) {
	key := LinkPrefix + name
	var err error
	for range maxConflicts {
		var rec storage.Record
		if rec, err = w.Records.Get(ctx, key); err != nil && storage.KindOf(err) != storage.ErrNotFound {
			return link.Shared{}, backend.StoreError(err)
		}
		m := &recordpb.Link{}
		if err := proto.Unmarshal(rec.Body, m); err != nil {
			return link.Shared{}, fmt.Errorf("cannot decode record %q: %w", key, err)
		}
		shared, changed := change(linkFields.Value(m))
		if !changed {
			return shared, nil
		}
		linkFields.Encode(m, &shared)
		m.WriteId = newWriteID()
		body, encodeErr := proto.Marshal(m)
		if encodeErr != nil {
			return link.Shared{}, fmt.Errorf("encode record %s: %w", key, encodeErr)
		}
		if _, err = w.WriteOnce(ctx, key, rec.Version, body); err == nil {
			return shared, nil
		}
		if !isWriteConflict(err) {
			break
		}
	}
	return link.Shared{}, backend.StoreError(err)
}
