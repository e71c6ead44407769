// Package rpctest serves fake API services and calls real ones through the generated Connect code.
package rpctest

import (
	"context"
	"errors"
	"io"
	"iter"
	"net/http"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connecthttp"

	"godwit/protos/godwit/v1/godwitv1connect"
)

// Client returns a Connect client for the server at url.
func Client(httpClient connecthttp.HTTPClient, url string, options ...connecthttp.Option) *connect.Client {
	return connect.NewClient(connecthttp.NewTransport(httpClient, url, options...))
}

// WithHeader returns a context for one call, which has the given request header.
func WithHeader(ctx context.Context, name, value string) context.Context {
	ctx, call := connect.NewClientContext(ctx)
	call.RequestHeader().Set(name, value)
	return ctx
}

// Messages yields the responses of a generated stream. An error ends the sequence.
func Messages[Response any](stream interface{ Receive() (*Response, error) }) iter.Seq2[*Response, error] {
	return func(yield func(*Response, error) bool) {
		for {
			response, err := stream.Receive()
			if errors.Is(err, io.EOF) || !yield(response, err) || err != nil {
				return
			}
		}
	}
}

// Last reads a generated stream to its end. It returns the last response, and the error that ended the stream, if any.
func Last[Response any](stream interface{ Receive() (*Response, error) }) (last *Response, _ error) {
	for response, err := range Messages(stream) {
		if err != nil {
			return last, err
		}
		last = response
	}
	return last, nil
}

// Handler serves every API service that one of the fakes implements.
func Handler(fakes ...any) *http.ServeMux {
	server := connect.NewServer()
	for _, fake := range fakes {
		register(server, fake, godwitv1connect.RegisterClusterServiceHandler)
		register(server, fake, godwitv1connect.RegisterCompletionServiceHandler)
		register(server, fake, godwitv1connect.RegisterGroupServiceHandler)
		register(server, fake, godwitv1connect.RegisterPlaceServiceHandler)
		register(server, fake, godwitv1connect.RegisterSyncServiceHandler)
		register(server, fake, godwitv1connect.RegisterTaskServiceHandler)
		register(server, fake, godwitv1connect.RegisterTransferServiceHandler)
	}
	mux := http.NewServeMux()
	connecthttp.Mount(mux, server, connecthttp.WithReadMaxBytes(0))
	return mux
}

func register[Service any](server *connect.Server, fake any, add func(*connect.Server, Service)) {
	if service, ok := fake.(Service); ok {
		add(server, service)
	}
}
