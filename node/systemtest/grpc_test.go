//go:build integration || race

package systemtest

import (
	"maps"
	"slices"
	"testing"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connecthttp"
	"connectrpc.com/grpcreflect/v2"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"

	"godwit/node/api/rpctest"
	"godwit/node/config"
	"godwit/node/nodetest"
)

func TestGRPCReflection(t *testing.T) {
	t.Parallel()
	n := startNode(t, nodetest.WithRootToken(t, config.Config{}))
	c := grpcreflect.NewClient(rpctest.Client(nodetest.GRPCClient(t), "http://"+n.Addr(), connecthttp.WithGRPC()))
	anonymous := c.NewStream(t.Context())
	defer anonymous.Close()
	if _, err := anonymous.ListServices(); connect.CodeOf(err) != connect.CodeUnauthenticated {
		t.Errorf("without a token: %v", err)
	}

	stream := c.NewStream(rpctest.WithHeader(t.Context(), "Authorization", "Bearer "+nodetest.IssueToken(t, n, "", "monitor")))
	defer stream.Close()
	for _, symbol := range []protoreflect.FullName{"godwit.v1.Nothing", "godwit.record.v1.Teams", "godwit.health.v1.Health"} {
		if _, err := stream.FileContainingSymbol(symbol); connect.CodeOf(err) != connect.CodeNotFound {
			t.Errorf("FileContainingSymbol(%s): %v, want not_found", symbol, err)
		}
	}
	if numbers, err := stream.AllExtensionNumbers("godwit.v1.Sync"); len(numbers) != 0 || err != nil {
		t.Errorf("extensions: %v, %v", numbers, err)
	}
	services, err := stream.ListServices()
	if err != nil {
		t.Fatal(err)
	}
	described := 0
	known := map[string]*descriptorpb.FileDescriptorProto{} // a stream sends each imported file once
	for _, name := range services {
		files, err := stream.FileContainingSymbol(name)
		if err != nil {
			t.Fatalf("FileContainingSymbol(%s): %v, want no error", name, err)
		}
		for _, file := range files {
			known[file.GetName()] = file
		}
		registry, err := protodesc.NewFiles(&descriptorpb.FileDescriptorSet{File: slices.Collect(maps.Values(known))})
		if err != nil {
			t.Fatalf("building a registry from the files of %s: %v", name, err)
		}
		service, err := registry.FindDescriptorByName(name)
		if err != nil {
			t.Fatalf("finding %s in its own files: %v", name, err)
		}
		described += service.(protoreflect.ServiceDescriptor).Methods().Len()
	}
	if files, err := stream.FileByFilename("google/protobuf/duration.proto"); len(files) != 1 {
		t.Errorf("an imported file: %v, %v", files, err)
	}
	if _, methods := allProbes(); described != len(methods)+1 {
		t.Errorf("%d methods are described, want %d and the health check", described, len(methods))
	}
}
