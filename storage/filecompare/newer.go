package filecompare

import (
	"cmp"
	"context"
	"io"
	"time"

	"godwit/storage/backend"
	"godwit/storage/filecopy"
	"godwit/transfer/errcode"
	"godwit/transfer/evidence"
)

// This file gathers the evidence with which work that has waited leaves newer files alone.

// IsNewer reports whether work has to yield to a file that has just been described.
func IsNewer(order evidence.Order, info *backend.Info) bool {
	v := info.Version()
	// The version of a link has no times.
	v.Changed = info.Changed
	v.Seen = cmp.Or(info.ServerTime, v.Seen)
	return !info.Dir && order.Yields(&v, time.Now())
}

// Replacement is content that is about to replace a file.
type Replacement struct {
	Backend backend.Opener
	At      backend.Location
	// Size is that of the content, or content.UnknownSize.
	Size int64
	// InPlace means that an interrupted attempt may have left the beginning of the content under the final name.
	InPlace bool
	// CRC64 returns the CRC-64/NVME of the first n bytes of the content.
	CRC64 func(ctx context.Context, n int64) (uint64, error)
}

// Check fails with dest.changed if the replacement would destroy what was written after the order. The argument there
// describes the file.
//
// A newer file with the same content may be replaced. It is the work's own copy if a crash has hidden that, or that of a
// user who has done the job by hand.
func (r *Replacement) Check(ctx context.Context, order evidence.Order, there *backend.Info) error {
	if !IsNewer(order, there) {
		return nil
	}
	mayBeOwn := there.Size == r.Size || (r.InPlace && there.Size < r.Size)
	if !mayBeOwn || there.Size < 0 || there.Link {
		return errcode.NewerDestination()
	}
	found, err := r.crcOf(ctx, there)
	switch {
	case backend.IsTransient(err):
		return err
	case err != nil && r.InPlace: // with a login that may not read, the work would otherwise leave its own file truncated
		return nil
	case err != nil:
		return errcode.NewerDestination()
	}
	wanted, err := r.CRC64(ctx, there.Size)
	if err == nil && found != wanted {
		return errcode.NewerDestination()
	}
	return err
}

func (r *Replacement) crcOf(ctx context.Context, there *backend.Info) (uint64, error) {
	if there.HasCRC64 {
		return there.CRC64, nil
	}
	return ReadCRC64(ctx, r.Backend, r.At, there.Size)
}

// ReadCRC64 returns the CRC-64/NVME of the first n bytes of a file.
func ReadCRC64(ctx context.Context, b backend.Opener, at backend.Location, n int64) (uint64, error) {
	resp, err := b.Open(ctx, at.Request())
	if err != nil {
		return 0, err
	}
	defer func() { _ = resp.Body.Close() }()
	r := filecopy.NewReader(io.LimitReader(resp.Body, n), n)
	for err == nil && ctx.Err() == nil { // a local file is read regardless of ctx
		_, err = io.CopyN(io.Discard, r, backend.StreamBuffer)
	}
	if err != io.EOF { //nolint:errorlint // a wrapped EOF is a lost connection
		return 0, cmp.Or(err, ctx.Err())
	}
	return r.CRC64(), nil
}
