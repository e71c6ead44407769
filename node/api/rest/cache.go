package rest

import (
	"context"
	"maps"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"godwit/internal/caller"
	pb "godwit/protos/godwit/v1"
)

// maxAge is how long a response is cached for watchers. It is shorter than the poll interval, so that each poll gets
// new data.
const maxAge = pollInterval * 9 / 10

// cachedTransfers shares responses among the watchers of the same list, so that ten open browser tabs cost as much as
// one.
type cachedTransfers struct {
	Transfers
	mu sync.Mutex
	// answers caches the latest responses by namespace and request.
	answers map[string]*cachedAnswer
}

// cachedAnswer is a response that is shared by all callers until it expires.
type cachedAnswer struct {
	at    time.Time
	ask   sync.Once
	value any
	err   error
}

// GetSummary implements [Transfers].
func (s *cachedTransfers) GetSummary(ctx context.Context, req *pb.GetSummaryRequest) (*pb.Summary, error) {
	return cachedCall(ctx, s, req, s.Transfers.GetSummary)
}

// ListTransfers implements [Transfers].
func (s *cachedTransfers) ListTransfers(ctx context.Context, req *pb.ListTransfersRequest) (*pb.ListTransfersResponse, error) {
	return cachedCall(ctx, s, req, s.Transfers.ListTransfers)
}

// cachedCall calls a method, or returns the recent response to the same request. The caller must
// not modify the response.
func cachedCall[Req, Res any](
	ctx context.Context, s *cachedTransfers, req *Req, call func(context.Context, *Req) (*Res, error),
) (*Res, error) {
	message := any(req).(proto.Message)
	text, err := proto.MarshalOptions{Deterministic: true}.Marshal(message)
	if err != nil {
		return nil, err
	}
	a := s.answer(caller.Namespace(ctx) + " " + string(message.ProtoReflect().Descriptor().Name()) + " " + string(text))
	a.ask.Do(func() {
		// Other callers may be waiting for the response, so ignore this caller's cancellation.
		a.value, a.err = call(context.WithoutCancel(ctx), req)
	})
	return a.value.(*Res), a.err
}

func (s *cachedTransfers) answer(key string) *cachedAnswer {
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.answers, func(_ string, a *cachedAnswer) bool { return time.Since(a.at) >= maxAge })
	if s.answers[key] == nil {
		s.answers[key] = &cachedAnswer{at: time.Now()}
	}
	return s.answers[key]
}
