package relay

import (
	"bytes"
	"context"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"net/http/httputil"
	"strings"
	"time"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connecthttp"
	"connectrpc.com/connect/v2/connectproto"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"godwit/client"
	"godwit/node/background/handover"
	pb "godwit/protos/godwit/v1"
)

// proxy forwards requests to a node, and passes unary calls through the handover. It forwards the original bytes in
// both directions, because the program and the node may use fields that this version does not know.
type proxy struct{ node *handover.Node }

func newProxy(n *handover.Node) http.Handler {
	forward := &httputil.ReverseProxy{
		Rewrite: func(r *httputil.ProxyRequest) {
			r.Out.URL.Scheme = "http"
			r.Out.URL.Host = "localhost"
			r.Out.RequestURI = ""
			r.Out.Header.Del("Accept-Encoding")
		},
		Transport:     proxy{n},
		FlushInterval: -1,
		ErrorHandler:  writeError,
		ErrorLog:      slog.NewLogLogger(slog.DiscardHandler, slog.LevelError), // the client already sees broken streams
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		control := http.NewResponseController(w)
		// Without full duplex, sending a stream's first message would close the request body while the transport is
		// still reading it.
		_ = control.EnableFullDuplex()
		// Set a deadline on cancellation, or unread content would block the program's Close
		// (TestCloseEndsUnreadContent).
		stop := context.AfterFunc(r.Context(), func() { _ = control.SetWriteDeadline(time.Now().Add(time.Second)) })
		defer stop()
		forward.ServeHTTP(w, r)
	})
}

// errRefused means that the node responded with an error.
var errRefused = errors.New("node rejected the request")

// RoundTrip implements [http.RoundTripper].
func (p proxy) RoundTrip(r *http.Request) (*http.Response, error) {
	contentType, _, _ := strings.Cut(r.Header.Get("Content-Type"), ";") // the node checks the API revision
	request, response := messagesOf(r.URL.Path)
	decodable := contentType == "application/proto" || contentType == "application/json"
	if request == nil || !decodable {
		return p.node.Do(r)
	}
	// Ignore the client's cancellation, so that any jobs this call starts are still handed to the background worker if
	// the calling program is killed.
	ctx, cancel := context.WithCancel(context.WithoutCancel(r.Context()))
	defer cancel()
	body, err := reread(&r.Body)
	if err != nil {
		return nil, err
	}
	if decode(contentType, body, request) != nil {
		return p.node.Do(r)
	}
	r = r.Clone(ctx)
	r.Header.Del("Connect-Timeout-Ms") // likewise if the call's deadline passes
	var forwarded *http.Response
	answer, err := p.node.Intercept(ctx, request, func() (_ proto.Message, err error) {
		if forwarded, err = p.node.Do(r); err != nil {
			return nil, err
		}
		if body, err = reread(&forwarded.Body); err != nil {
			return nil, err
		}
		if forwarded.StatusCode != http.StatusOK {
			return nil, errRefused
		}
		return response, decode(contentType, body, response)
	})
	switch {
	case err != nil && !errors.Is(err, errRefused):
		return nil, err
	case forwarded != nil && (err != nil || answer == response):
		return forwarded, nil
	case contentType == "application/json": // the handover changed the response or made a different call
		body, err = protojson.Marshal(answer)
	default:
		body, err = proto.Marshal(answer)
	}
	header := http.Header{"Content-Type": {contentType}}
	return &http.Response{StatusCode: http.StatusOK, Header: header, Body: io.NopCloser(bytes.NewReader(body))}, err
}

// messagesOf returns an empty request and response for the method at path, or nil if this version does not know the
// method.
func messagesOf(path string) (request, response proto.Message) {
	name := strings.ReplaceAll(strings.TrimPrefix(path, "/"), "/", ".")
	found, _ := protoregistry.GlobalFiles.FindDescriptorByName(protoreflect.FullName(name)) // nil on error
	method, isMethod := found.(protoreflect.MethodDescriptor)
	if !isMethod {
		return nil, nil
	}
	in, inErr := protoregistry.GlobalTypes.FindMessageByName(method.Input().FullName())
	out, outErr := protoregistry.GlobalTypes.FindMessageByName(method.Output().FullName())
	if inErr != nil || outErr != nil {
		return nil, nil
	}
	return in.New().Interface(), out.New().Interface()
}

// reread reads a body, which may be nil, and replaces it with a new reader for the same bytes.
func reread(body *io.ReadCloser) ([]byte, error) {
	if *body == nil {
		return nil, nil
	}
	defer (*body).Close()
	data, err := io.ReadAll(*body)
	*body = io.NopCloser(bytes.NewReader(data))
	return data, err
}

func decode(contentType string, data []byte, m proto.Message) error {
	if contentType == "application/proto" {
		return proto.Unmarshal(data, m)
	}
	// Package handover re-encodes a CreateCompletionGroup request, which would silently drop unknown fields. Fail to
	// decode such a request instead, so that the original is forwarded and the node rejects it. Other requests are
	// forwarded unchanged, so their unknown fields can be ignored here.
	_, sentAnew := m.(*pb.CreateCompletionGroupRequest)
	return protojson.UnmarshalOptions{DiscardUnknown: !sentAnew}.Unmarshal(data, m)
}

// writeError sends a handover error in the same format as the node. Any other error is sent as Unavailable, so that the
// client retries.
func writeError(w http.ResponseWriter, r *http.Request, err error) {
	failure := connect.NewError(connect.CodeUnavailable, err.Error())
	if e, ok := errors.AsType[*client.Error](err); ok {
		m := &pb.Error{Code: e.Code, Field: e.Field, Message: e.Message, Retryable: e.Retryable, WebErrorStatus: e.WebErrorStatus}
		if e.Reason != "" {
			m.Reason = &e.Reason
		}
		if detail, err := connectproto.NewErrorDetail(m); err == nil {
			failure = failure.WithDetail(detail)
		}
	}
	_ = connecthttp.NewErrorWriter().Write(w, r, failure) // the program may have exited
}
