package record

import (
	"context"
	"fmt"

	"google.golang.org/protobuf/proto"

	"godwit/internal/retry"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
)

// EndedPrefix is the prefix of the pages with summaries of ended records. Each page covers
// PageShards consecutive shards, and the owners of all these shards write it.
const (
	EndedPrefix = "ended/"
	PageShards  = 64
)

func endedKey(page int) string { return fmt.Sprintf("%s%x", EndedPrefix, page) }

// SummariesName returns the name under which a shard's summaries are sealed, which binds them to that
// shard.
func SummariesName(shard int) string { return EndedPrefix + ShardFolder(shard) }

// ReadEnded returns the encoded summaries of a page by shard. It returns nil if the page is
// missing or unreadable, or if ctx ends.
func (w *Store) ReadEnded(ctx context.Context, page int) map[uint32][]byte {
	retryable := func(err error) bool { return !LacksBody(err) }
	shards, _ := retry.Get(ctx, retry.Soon(retry.Forever, retryable, w.Random), func() (map[uint32][]byte, error) {
		m, _, err := w.readEnded(ctx, page)
		return m.GetShards(), err
	})
	return shards
}

func (w *Store) readEnded(ctx context.Context, page int) (*recordpb.EndedPage, storage.Version, error) {
	rec, err := w.Records.Get(ctx, endedKey(page))
	if err != nil && storage.KindOf(err) != storage.ErrNotFound {
		return nil, "", err
	}
	m := &recordpb.EndedPage{}
	if proto.Unmarshal(rec.Body, m) != nil || m.Shards == nil {
		m = &recordpb.EndedPage{Shards: map[uint32][]byte{}}
	}
	return m, rec.Version, nil
}

// UpdateEnded replaces the summaries of the given shards in a page. A nil value removes the
// summaries of that shard. UpdateEnded retries temporary errors and conflicts with other nodes
// until ctx ends.
func (w *Store) UpdateEnded(ctx context.Context, page int, shards map[uint32][]byte) error {
	retryable := func(err error) bool { return !LacksBody(err) && storage.KindOf(err) != storage.ErrInvalid }
	return retry.Do(ctx, retry.Soon(retry.Forever, retryable, w.Random), func() error { return w.updateEnded(ctx, page, shards) })
}

func (w *Store) updateEnded(ctx context.Context, page int, shards map[uint32][]byte) error {
	m, version, err := w.readEnded(ctx, page)
	if err != nil {
		return err
	}
	for n, data := range shards {
		m.Shards[n] = data
		if data == nil {
			delete(m.Shards, n)
		}
	}
	m.WriteId = newWriteID()
	body, err := proto.Marshal(m)
	if err != nil {
		return fmt.Errorf("encode record %s: %w", endedKey(page), err)
	}
	// An unknown outcome need not be resolved, because the next attempt reads the page again.
	if version == "" {
		_, err = w.Records.Create(ctx, endedKey(page), body)
	} else {
		_, err = w.Records.CompareAndSwap(ctx, endedKey(page), body, version)
	}
	return err
}
