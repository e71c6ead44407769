package transferactor

import (
	"context"
	"io"

	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/content"
)

// hashedPrefix holds the digests of the first size bytes of a partial file.
type hashedPrefix struct {
	*content.Digester
	size int64
}

// newHashedPrefix resumes from the saved digest state, or starts at byte 0 if there is none.
func newHashedPrefix(s *transfer.State) *hashedPrefix {
	if d := content.NewDigester(s.Digests()...); s.Gen.HashedBytes > 0 && d.Restore(s.Gen.Hashed) {
		return &hashedPrefix{d, s.Gen.HashedBytes}
	}
	return &hashedPrefix{Digester: content.NewDigester(s.Digests()...)}
}

// extend reads and hashes the stored bytes up to end.
func (p *hashedPrefix) extend(ctx context.Context, store backend.PartWriter, up transfer.UploadRef, end int64) error {
	body, err := store.ReadBack(ctx, backend.Upload(up), end)
	if err != nil {
		return err
	}
	defer func() { _ = body.Close() }()
	if err := backend.Skip(body, p.size); err != nil {
		return err
	}
	n, err := io.CopyBuffer(p.Digester, readerOnly{body}, make([]byte, backend.StreamBuffer))
	p.size += n
	return err
}

// readerOnly hides all methods but Read, so that io.CopyBuffer uses the given buffer.
type readerOnly struct{ io.Reader }
