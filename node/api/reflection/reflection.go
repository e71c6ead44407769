// Package reflection implements gRPC server reflection, which lets tools such as grpcurl call the API
// without its .proto files.
//
// It uses neither connectrpc.com/grpcreflect nor package protodesc, because their initialization adds
// 3 ms to every command.
package reflection

import (
	"context"
	"errors"
	"io"
	"net/http"

	"connectrpc.com/connect"
	"connectrpc.com/grpchealth"

	"godwit/internal/panics"
	reflectionv1 "godwit/protos/godwit/reflection/v1"
)

// Procedures lists the URL paths for the v1 and v1alpha gRPC reflection protocols.
var Procedures = []string{
	"/grpc.reflection.v1.ServerReflection/ServerReflectionInfo",
	"/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo",
}

// maxRequest is the maximum size of a request in bytes. A request holds only a name.
const maxRequest = 4 << 10

// Handler serves one of the [Procedures]. It lists the given services and the health service. Streams end
// when closing is closed.
func Handler(procedure string, services []string, closing <-chan struct{}) http.Handler {
	rpc := connect.NewBidiStreamHandler(procedure, server{services}.serve, connect.WithReadMaxBytes(maxRequest))
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		// Tools keep their stream open, and closing the body is the only way to interrupt a blocked Receive.
		panics.Start(r.Context(), func() error {
			select {
			case <-closing:
				return r.Body.Close()
			case <-r.Context().Done():
				return nil
			}
		})
		rpc.ServeHTTP(w, r)
	})
}

type server struct{ services []string }

func (s server) serve(_ context.Context, stream *connect.BidiStream[reflectionv1.Request, reflectionv1.Response]) error {
	for {
		req, err := stream.Receive()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		if err := stream.Send(s.respond(req)); err != nil {
			return err
		}
	}
}

func (s server) respond(req *reflectionv1.Request) *reflectionv1.Response {
	res := &reflectionv1.Response{Host: req.GetHost(), Request: req}
	var err error
	switch req.GetQuery().(type) {
	case *reflectionv1.Request_ListServices:
		res.Services = s.list()
	case *reflectionv1.Request_FileName:
		res.Files, err = filesByName(req.GetFileName())
	case *reflectionv1.Request_Symbol:
		res.Files, err = filesBySymbol(req.GetSymbol())
	case *reflectionv1.Request_ExtensionsOf:
		if _, err = filesBySymbol(req.GetExtensionsOf()); err == nil {
			res.NoExtensions = &reflectionv1.Name{Name: req.GetExtensionsOf()}
		}
	default:
		err = errNotFound
	}
	if err != nil {
		res.Failure = &reflectionv1.Failure{Code: int32(connect.CodeOf(err)), Message: err.Error()}
	}
	return res
}

func (s server) list() *reflectionv1.Services {
	names := []*reflectionv1.Name{{Name: grpchealth.HealthV1ServiceName}}
	for _, name := range s.services {
		names = append(names, &reflectionv1.Name{Name: name})
	}
	return &reflectionv1.Services{Services: names}
}
