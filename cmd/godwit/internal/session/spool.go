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

// Spool is like [client.Client.Spool], but survives the exit of another command that hosts the node. In that case the
// content is buffered in an unlinked file in the data folder, because r can be read only once.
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

// spoolBuffered spools content, starting over if the process hosting the node exits during the call.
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

// SpoolIsFull reports whether spooling should stop after [Session.Spool] has read size bytes. The limit is half of the
// space that was initially free in the data folder, or a third if the data has to be stored twice. SpoolIsFull requires
// an embedded session.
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
