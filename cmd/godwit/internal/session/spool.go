package session

import (
	"context"
	"errors"
	"io"
	"os"
	"syscall"
	"time"

	"godwit/client"
	"godwit/node/health/shortage"
	"godwit/transfer/errcode"
)

// Spool is like [client.Client.Spool], but outlasts another command that runs the node. Because r can be read
// only once, its content then passes through a file without a name in the data folder.
func (s *Session) Spool(ctx context.Context, r io.Reader) (url string, size int64, err error) {
	if !s.Embedded() || s.Hosting() {
		return s.Client.Spool(ctx, r)
	}
	buffer, err := os.CreateTemp(s.node.dataDir, ".godwit-input-")
	if err != nil {
		return "", 0, bufferError(ctx, err)
	}
	defer func() { _ = buffer.Close() }()
	if err := os.Remove(buffer.Name()); err != nil {
		return "", 0, bufferError(ctx, err)
	}
	if size, err = io.Copy(buffer, r); err != nil {
		return "", 0, bufferError(ctx, err)
	}
	url, err = s.spoolBuffered(ctx, buffer, size)
	return url, size, err
}

// spoolBuffered sends the content again whenever the process that runs the node ends during the call.
func (s *Session) spoolBuffered(ctx context.Context, content io.ReaderAt, size int64) (string, error) {
	for {
		at, err := s.node.current(ctx)
		if err != nil {
			return "", err
		}
		url, _, err := s.Client.Spool(ctx, io.NewSectionReader(content, 0, size))
		if at.Hosting() || !isNodeLeaving(err) {
			return url, err
		}
		select {
		case <-at.Closed():
		case <-time.After(rejoinTimeout):
			return "", err
		case <-ctx.Done():
			return "", context.Cause(ctx)
		}
	}
}

// SpoolIsFull reports whether an input of which [Session.Spool] has read size bytes needs half of the space that was
// free in the data folder, or a third if it is stored twice. Only an embedded session may call it.
func (s *Session) SpoolIsFull(size int64) bool {
	if !s.Hosting() {
		size *= 2
	}
	free, err := shortage.FreeSpace(s.node.dataDir)
	return err == nil && float64(size) >= free
}

func isNodeLeaving(err error) bool {
	code := client.CodeOf(err)
	return code == client.CodeUnreachable || code == string(errcode.ShuttingDown)
}

func bufferError(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	code := errcode.StoreInvalid
	if errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) {
		code = errcode.StoreFull
	}
	return errcode.Errorf(code, "failed to copy standard input to the data folder: %v", err)
}
