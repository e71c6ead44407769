package session

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"godwit/node"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// pipeIdle is how long an exiting command waits for another command's streaming upload that is receiving no input. The
// limit avoids a deadlock if the input comes from a script that is itself waiting for this command to exit.
const pipeIdle = time.Minute

// Pipe lets the node read a stream from this process. It returns a source URL whose content is the spooled data at the
// URL start, followed by the data from rest. The source can be read only once, and only until ctx is canceled. Pipe
// requires an embedded session.
func (s *Session) Pipe(ctx context.Context, start string, rest io.Reader) (string, error) {
	target := node.AttachedURL + node.PipePath + "?start=" + url.QueryEscape(start)
	req, err := http.NewRequestWithContext(ctx, http.MethodPut, target, io.NopCloser(rest))
	if err != nil {
		return "", err
	}
	resp, err := s.node.Do(req)
	if err == nil && resp.StatusCode != http.StatusOK {
		err = errors.Join(errors.New(resp.Status), resp.Body.Close())
	}
	if err != nil {
		return "", cmp.Or[error](context.Cause(ctx), errcode.Errorf(errcode.InputLost, "cannot stream the input: %v", err))
	}
	go func() {
		_, _ = io.Copy(io.Discard, resp.Body) // discard heartbeats; the transfer reports any failure
		_ = resp.Body.Close()
	}()
	return start + request.PipeSuffix, nil
}

// awaitPipes keeps the node in this process running until other commands' streaming uploads finish, because they cannot
// be resumed.
func (s *Session) awaitPipes(ctx context.Context) {
	if !s.Embedded() || !s.stopBy.IsZero() || !s.node.hasGuests() {
		return
	}
	running := &pb.ListTransfersRequest{Statuses: []pb.Transfer_Status{pb.Transfer_RUNNING}}
	for t, err := range s.List(ctx, running) {
		if err != nil {
			return
		}
		if !t.GetUpload().GetSpooled() || !strings.HasSuffix(t.GetSource().GetUrl(), request.PipeSuffix) {
			continue
		}
		s.background.note("Waiting for the streamed upload of another command, which runs in this process.")
		active, stop := context.WithCancel(ctx)
		idle := time.AfterFunc(pipeIdle, stop)
		for next, err := range s.Watch(active, t.GetId()) {
			if err != nil {
				break
			}
			if next.GetProgress().GetBytesOnWire() > t.GetProgress().GetBytesOnWire() {
				idle.Reset(pipeIdle)
			}
			t = next
		}
		stop()
	}
}
