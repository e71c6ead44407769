package session

import (
	"context"
	"io"

	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// Pipe lets the node read a stream. It returns a source URL whose content is the spooled data at the URL start,
// followed by the data from rest. The source can be read only once, and only until ctx is canceled. Pipe requires a node
// in this process.
func (s *Session) Pipe(ctx context.Context, start string, rest io.Reader) (string, error) {
	at, err := s.node.current(ctx)
	if err != nil {
		return "", err
	}
	r, w := io.Pipe() // a read from rest cannot be interrupted
	interrupt := func() { w.CloseWithError(io.ErrUnexpectedEOF) }
	remove, err := at.AddPipe(start, r, interrupt)
	if err != nil {
		return "", errcode.Errorf(errcode.InputLost, "cannot stream the input: %v", err)
	}
	context.AfterFunc(ctx, func() {
		interrupt()
		remove()
	})
	go func() {
		if _, err := io.Copy(w, rest); err != nil {
			interrupt() // the input is incomplete, whatever the cause
		}
		_ = w.Close()
	}()
	return start + request.PipeSuffix, nil
}
