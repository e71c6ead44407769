package client

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connecthttp"
	"connectrpc.com/connect/v2/connectproto"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// server is the client's state for one base URL.
type server struct {
	base   string
	client connecthttp.HTTPClient
	// binary sends requests with the client's API revision, and json sends them to an outdated server.
	binary, json *connect.Client
	// outdated is set while the server is known to reject the client's API revision.
	outdated atomic.Bool
}

func newServer(base string, cfg Config) *server {
	with := func(codec connect.Codec) *connect.Client {
		return connect.NewClient(connecthttp.NewTransport(cfg.HTTPClient, base,
			connecthttp.WithCodecs(codec),
			connecthttp.WithCompressors(), // results are usually compressed already, so compression would waste CPU
			connecthttp.WithReadMaxBytes(maxMessage),
		))
	}
	return &server{
		base:   base,
		client: cfg.HTTPClient,
		binary: with(revisionCodec{connectproto.NewBinaryCodec()}),
		json:   with(connectproto.NewJSONCodec()),
	}
}

// methodOf finds the method that accepts a request. The service is declared in the same file as the request.
func methodOf(req proto.Message) protoreflect.MethodDescriptor {
	request := req.ProtoReflect().Descriptor()
	services := request.ParentFile().Services()
	for i := range services.Len() {
		methods := services.Get(i).Methods()
		for j := range methods.Len() {
			if methods.Get(j).Input() == request {
				return methods.Get(j)
			}
		}
	}
	return nil
}

func specOf(method protoreflect.MethodDescriptor) connect.Spec {
	spec := connect.Spec{Schema: method, Procedure: "/" + string(method.Parent().FullName()) + "/" + string(method.Name())}
	switch {
	case method.IsStreamingServer():
		spec.StreamType = connect.StreamTypeServer
	case method.IsStreamingClient():
		spec.StreamType = connect.StreamTypeClient
	}
	return spec
}

// failures holds each server's last error, by server index. The entry for an untried server is nil.
type failures []*Error

// starting reports whether any server rejected the request because it was temporarily unable to serve, for example
// while starting up. If so, that server or one that takes over its jobs will soon accept the request.
func (f failures) starting() bool {
	return slices.ContainsFunc(f, func(e *Error) bool { return e != nil && e.notExecuted() })
}

// join returns one error that names all servers tried, with the code from the first server that
// responded.
func (f failures) join(servers []*server) *Error {
	var out Error
	var texts []string
	var causes []error
	for i, e := range f {
		if e == nil {
			continue
		}
		if len(texts) == 0 || out.Code == CodeUnreachable {
			out = *e
		}
		texts = append(texts, servers[i].base+": "+e.Message)
		causes = append(causes, e.Err)
	}
	out.Message = strings.Join(texts, "; ")
	if len(texts) > 1 {
		out.Message = fmt.Sprintf("all %d servers failed: %s", len(texts), out.Message)
	}
	out.Err = errors.Join(causes...)
	return &out
}
