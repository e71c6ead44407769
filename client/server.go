package client

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	pb "godwit/protos/godwit/v1"
)

// server is the client's state for one base URL.
type server struct {
	base   string
	client connect.HTTPClient
	// methods caches a Connect client per method, keyed by request type name. They are created lazily, because a
	// command calls only a few.
	methods sync.Map
	// knowsHostLimits is set once checkHostLimits has confirmed that the server supports host limits.
	knowsHostLimits atomic.Bool
}

func newServer(base string, cfg Config) *server {
	s := &server{base: base, client: cfg.HTTPClient}
	if cfg.Namespace == "" || cfg.Namespace == defaultNamespace {
		return s
	}
	return &server{base: base, client: &namespaceGuard{unguarded: s}}
}

// method is a Connect client for a single RPC method. Using one type for all methods saves a megabyte of code over the
// generated clients, which instantiate a type for each request and response pair.
type method = connect.Client[message, message]

// message wraps the request or response of any RPC method.
type message struct{ proto.Message }

// method returns the client for the method that accepts req's type.
func (s *server) method(req proto.Message) *method {
	request := req.ProtoReflect().Descriptor()
	known, ok := s.methods.Load(request.FullName())
	if !ok {
		known, _ = s.methods.LoadOrStore(request.FullName(), s.newMethod(schemaOf(request)))
	}
	return known.(*method)
}

// schemaOf finds the method that accepts a request type. The service is declared in the same file
// as the request.
func schemaOf(request protoreflect.MessageDescriptor) protoreflect.MethodDescriptor {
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

func (s *server) newMethod(schema protoreflect.MethodDescriptor, options ...connect.ClientOption) *method {
	return connect.NewClient[message, message](
		s.client, fmt.Sprintf("%s/%s/%s", s.base, schema.Parent().FullName(), schema.Name()),
		connect.WithSchema(schema),
		connect.WithResponseInitializer(newAnswer),
		// Results are usually compressed already, so compression would waste CPU.
		connect.WithAcceptCompression("gzip", nil, nil),
		connect.WithReadMaxBytes(maxMessage),
		connect.WithClientOptions(options...),
	)
}

// newAnswer initializes a response with the output type of its method.
func newAnswer(spec connect.Spec, answer any) error {
	output := spec.Schema.(protoreflect.MethodDescriptor).Output()
	t, err := protoregistry.GlobalTypes.FindMessageByName(output.FullName())
	if err != nil {
		return err
	}
	answer.(*message).Message = t.New().Interface()
	return nil
}

// unary calls a method that has one request and one response.
func (s *server) unary(ctx context.Context, req proto.Message) (*connect.Response[message], error) {
	if options := outlineOf(req); options != nil {
		if strictSize(req) > 0 {
			response, err := s.strictUnary(ctx, req)
			// If the server rejected an unknown field, that field may be harmless to ignore. Fall through to check only
			// the options that the server must support, and then send the request in binary.
			if _, refused := unknownField(ctx, err); !refused {
				return response, err
			}
		}
		if err := s.checkOptions(ctx, req, options); err != nil {
			return nil, err
		}
	}
	return s.method(req).CallUnary(ctx, newUnaryRequest(ctx, req))
}

// newUnaryRequest wraps req in a Connect request. For a retry, it adds a header with the time since the first attempt.
// This lets the server recognize a transfer that the first attempt created, and return it even if its output file has
// since been removed.
func newUnaryRequest(ctx context.Context, req proto.Message) *connect.Request[message] {
	request := connect.NewRequest(&message{req})
	if began, repeated := ctx.Value(firstAttemptKey{}).(time.Time); repeated {
		request.Header().Set("Godwit-Retry-Age", strconv.FormatInt(time.Since(began).Milliseconds(), 10))
	}
	switch req.(type) {
	case *pb.ListNodesRequest, *pb.GetNodeRequest:
		// Use a header because older servers ignore unknown headers but may reject unknown fields.
		request.Header().Set("Godwit-Check-Store", "true")
	}
	return request
}

// stream calls a server-streaming method.
func (s *server) stream(ctx context.Context, req proto.Message) (*connect.ServerStreamForClient[message], error) {
	if err := s.checkHostLimits(ctx, req); err != nil {
		return nil, err
	}
	return s.method(req).CallServerStream(ctx, connect.NewRequest(&message{req}))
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
