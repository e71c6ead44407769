package api

import (
	"io"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"godwit/internal/retry"
	"godwit/node/api/translate"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// retriedRequest is a request that lists or compares locations and has retry settings.
type retriedRequest interface {
	GetRetries() int32
	GetRetryUnavailable() bool
}

// retryPolicy returns the retry policy for req. If announce is non-nil, it is called before each retry delay.
func retryPolicy(req retriedRequest, announce func(*pb.RetryWait) error) (retry.Policy, *errcode.Error) {
	policy := retry.Policy{Retries: int(req.GetRetries()), Retryable: backend.IsBusy}
	if req.GetRetryUnavailable() {
		policy.Retryable = func(err error) bool {
			e := backend.AsError(err)
			return backend.IsBusy(err) || errcode.WorthRetrying(e.Code, e.Reason)
		}
	}
	if announce != nil {
		policy.Waiting = func(cause error, delay time.Duration) {
			wait := &pb.RetryWait{Cause: translate.ErrorMessage(backend.AsError(cause)), Delay: durationpb.New(delay)}
			_ = announce(wait) // a broken stream cancels the context
		}
	}
	return policy, request.CheckRetries(policy.Retries)
}

// sharedStream is a stream with several writing goroutines, some of which may outlive the call.
type sharedStream[Response any] struct {
	// idle acts as a lock: a goroutine receives the stream from it before writing and sends it back afterwards.
	idle chan sender[Response]
}

// sender is the generated stream of a method that sends messages of type Response.
type sender[Response any] interface{ Send(*Response) error }

func shareStream[Response any](stream sender[Response]) sharedStream[Response] {
	s := sharedStream[Response]{idle: make(chan sender[Response], 1)}
	s.idle <- stream
	return s
}

func (s sharedStream[Response]) send(response *Response) error {
	stream, open := <-s.idle
	if !open {
		return io.ErrClosedPipe
	}
	defer func() { s.idle <- stream }()
	return stream.Send(response)
}

// close waits for a write in progress, and makes later ones fail.
func (s sharedStream[Response]) close() {
	<-s.idle
	close(s.idle)
}
