package record

import (
	"context"
	"fmt"

	"google.golang.org/protobuf/proto"

	"godwit/internal/retry"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
)

// EndedPrefix is the key prefix for the pages that store summaries of finished records. Each page covers PageShards
// consecutive shards and is shared by the owners of those shards. A shard may also have a dedicated page instead.
const (
	EndedPrefix = "ended/"
	PageShards  = 64
)

// EndedPageKey returns the key of a summary page that is shared by several shards.
func EndedPageKey(page int) string { return fmt.Sprintf("%s%x", EndedPrefix, page) }

// EndedShardKey returns the key of a shard's dedicated summary page.
func EndedShardKey(shard int) string { return fmt.Sprintf("%ss%03x", EndedPrefix, shard) }

// SummariesName returns the name used when encrypting a shard's summaries, which binds the ciphertext to that shard.
func SummariesName(shard int) string { return EndedPrefix + ShardFolder(shard) }

// ReadEnded returns a page's encoded summaries, keyed by shard. It returns nil if the page is missing or unreadable, or
// if ctx is done.
func (w *Store) ReadEnded(ctx context.Context, key string) map[uint32][]byte {
	retryable := func(err error) bool { return !LacksBody(err) }
	shards, _ := retry.Get(ctx, retry.Soon(retry.Forever, retryable, w.Random), func() (map[uint32][]byte, error) {
		m, _, err := w.readEnded(ctx, key)
		return m.GetShards(), err
	})
	return shards
}

func (w *Store) readEnded(ctx context.Context, key string) (*recordpb.EndedPage, storage.Version, error) {
	rec, err := w.Records.Get(ctx, key)
	if err != nil && storage.KindOf(err) != storage.ErrNotFound {
		return nil, "", err
	}
	m := &recordpb.EndedPage{}
	if proto.Unmarshal(rec.Body, m) != nil || m.Shards == nil {
		m = &recordpb.EndedPage{Shards: map[uint32][]byte{}}
	}
	return m, rec.Version, nil
}

// UpdateEnded replaces the given shards' summaries in a page. A nil value removes that shard's summaries. UpdateEnded
// retries temporary errors and write conflicts until ctx is done.
func (w *Store) UpdateEnded(ctx context.Context, key string, shards map[uint32][]byte) error {
	retryable := func(err error) bool {
		kind := storage.KindOf(err)
		rejected := kind == storage.ErrInvalid || kind == storage.ErrFull
		return !LacksBody(err) && !rejected
	}
	return retry.Do(ctx, retry.Soon(retry.Forever, retryable, w.Random), func() error { return w.updateEnded(ctx, key, shards) })
}

func (w *Store) updateEnded(ctx context.Context, key string, shards map[uint32][]byte) error {
	m, version, err := w.readEnded(ctx, key)
	if storage.KindOf(err) == storage.ErrCorrupt && Discard(ctx, w.Records, key) == nil { // a corrupt page cannot be overwritten
		m, version, err = w.readEnded(ctx, key)
	}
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
		return fmt.Errorf("encode record %s: %w", key, err)
	}
	// There is no need to find out whether a failed write took effect, because the next attempt rereads the page.
	if version == "" {
		_, err = w.Records.Create(ctx, key, body)
	} else {
		_, err = w.Records.CompareAndSwap(ctx, key, body, version)
	}
	return err
}
