package fetch

import (
	"context"
	"io"

	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/content"
)

// Hasher computes the digests of the first Size bytes of a download.
type Hasher struct {
	*content.Digester
	Size int64
	buf  []byte
}

// NewHasher returns a Hasher for the given algorithms. It resumes from the hash state saved in gen by an earlier
// attempt, or starts at byte 0 if there is none.
func NewHasher(digests []string, gen *transfer.Generation) *Hasher {
	if d := content.NewDigester(digests...); gen.HashedBytes > 0 && d.Restore(gen.Hashed) {
		return &Hasher{Digester: d, Size: gen.HashedBytes}
	}
	return &Hasher{Digester: content.NewDigester(digests...)}
}

// Extend reads back and hashes the stored bytes up to end.
func (h *Hasher) Extend(ctx context.Context, store backend.PartWriter, up transfer.UploadRef, end int64) error {
	body, err := store.ReadBack(ctx, backend.Upload(up), end)
	if err != nil {
		return err
	}
	defer func() { _ = body.Close() }()
	if err := backend.Skip(body, h.Size); err != nil {
		return err
	}
	if h.buf == nil {
		h.buf = make([]byte, backend.StreamBuffer)
	}
	n, err := io.CopyBuffer(h.Digester, struct{ io.Reader }{body}, h.buf) // hide WriteTo, which would ignore the buffer
	h.Size += n
	return err
}
