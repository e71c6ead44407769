package client

import (
	"context"
	"errors"
	"io"
	"iter"
	"strconv"
	"strings"
	"time"

	"connectrpc.com/connect/v2"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoregistry"

	"godwit/internal/apirevision"
	pb "godwit/protos/godwit/v1"
)

// stream is a call in progress. The caller must close it.
type stream struct {
	connect.ClientStream
	server *server
	info   *connect.CallInfo
	// resend sends the request again. It is nil unless that can overcome a rejection of the API revision.
	resend func() (*stream, error)
}

// send calls a method that has a single request. firstSent is zero unless this is a retry; see [operation].
func (s *server) send(ctx context.Context, req proto.Message, firstSent time.Time) (*stream, error) {
	method := methodOf(req)
	call, info := connect.NewClientContext(ctx)
	setHeaders(info.RequestHeader(), req, firstSent)
	st := &stream{server: s, info: info}
	rpc := s.binary
	switch {
	case creates(method):
	case s.outdated.Load():
		rpc = s.json
	default:
		st.resend = func() (*stream, error) { return s.send(ctx, req, firstSent) }
	}
	var err error
	st.ClientStream, err = rpc.CallServerStream(call, specOf(method), req)
	return st, err
}

// setHeaders sets the headers that depend on the request.
func setHeaders(header *connect.Header, req proto.Message, firstSent time.Time) {
	// The time since the first attempt lets the server recognize a transfer that this attempt created, and return it
	// even if its output file has since been removed.
	if !firstSent.IsZero() {
		header.Set("Godwit-Retry-Age", strconv.FormatInt(time.Since(firstSent).Milliseconds(), 10))
	}
	switch req.(type) {
	case *pb.ListNodesRequest, *pb.GetNodeRequest:
		header.Set("Godwit-Check-Store", "true")
	}
}

// errNotConnect is the cause of a failure whose response was not in the Connect protocol, such as a proxy's error page.
var errNotConnect = errors.New("not a response of the API")

// receive reads the next response into message. It returns [io.EOF] after the last one.
func (st *stream) receive(message any) error {
	err := st.Receive(message)
	if st.checkRevision(err) {
		if st.resend == nil {
			return localRefusal(codeOutdated, apirevision.Advice("the node at "+st.server.base))
		}
		again, err := st.resend()
		if err != nil {
			return err
		}
		*st = *again // the failure has closed the first stream
		return st.receive(message)
	}
	if failure, ok := errors.AsType[*connect.Error](err); ok && !st.answered() {
		return failure.WithCause(errNotConnect)
	}
	return err
}

// answered reports whether the response is a stream or an error in the Connect protocol.
func (st *stream) answered() bool {
	media := st.info.ResponseHeader().Get("Content-Type")
	return strings.HasPrefix(media, "application/connect") || strings.HasPrefix(media, "application/json")
}

// unary calls a method that has one request and one response.
func (s *server) unary(ctx context.Context, req proto.Message, firstSent time.Time) (proto.Message, error) {
	output, err := protoregistry.GlobalTypes.FindMessageByName(methodOf(req).Output().FullName())
	if err != nil {
		return nil, err
	}
	st, err := s.send(ctx, req, firstSent)
	if err != nil {
		return nil, err
	}
	defer st.close()
	answer := output.New().Interface()
	return answer, st.receive(answer)
}

// messages calls a server-streaming method and yields its responses. An error ends the sequence.
func messages[Response any](ctx context.Context, s *server, req proto.Message) iter.Seq2[*Response, error] {
	return func(yield func(*Response, error) bool) {
		st, err := s.send(ctx, req, time.Time{})
		if err != nil {
			yield(nil, err)
			return
		}
		defer st.close()
		for {
			response := new(Response)
			err := st.receive(response)
			if errors.Is(err, io.EOF) || !yield(response, err) || err != nil {
				return
			}
		}
	}
}

// close ends the call. Its result is already known, so there is no error to report.
func (st *stream) close() { _ = st.Close() }
