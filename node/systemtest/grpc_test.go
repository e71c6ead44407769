//go:build integration || race

package systemtest

import (
	"net/http"
	"testing"

	"connectrpc.com/connect"
	"connectrpc.com/grpcreflect"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"

	"godwit/node/config"
	"godwit/node/nodetest"
)

func TestGRPCReflection(t *testing.T) {
	t.Parallel()
	n := startNode(t, nodetest.WithRootToken(t, config.Config{}))
	c := grpcreflect.NewClient(nodetest.GRPCClient(t), "http://"+n.Addr(), connect.WithGRPC())
	anonymous := c.NewStream(t.Context())
	defer anonymous.Close()
	if _, err := anonymous.ListServices(); connect.CodeOf(err) != connect.CodeUnauthenticated {
		t.Errorf("without a token: %v", err)
	}

	header := http.Header{"Authorization": {"Bearer " + nodetest.IssueToken(t, n, "", "monitor")}}
	stream := c.NewStream(t.Context(), grpcreflect.WithRequestHeaders(header))
	defer stream.Close()
	for _, symbol := range []protoreflect.FullName{"godwit.v1.Nothing", "godwit.record.v1.Teams"} {
		if _, err := stream.FileContainingSymbol(symbol); connect.CodeOf(err) != connect.CodeNotFound {
			t.Errorf("FileContainingSymbol(%s): %v, want not_found", symbol, err)
		}
	}
	if numbers, err := stream.AllExtensionNumbers("godwit.v1.Sync"); len(numbers) != 0 || err != nil {
		t.Errorf("extensions: %v, %v", numbers, err)
	}
	if files, err := stream.FileByFilename("google/protobuf/duration.proto"); len(files) != 1 {
		t.Errorf("an imported file: %v, %v", files, err)
	}
	services, err := stream.ListServices()
	if err != nil {
		t.Fatal(err)
	}
	described := 0
	for _, name := range services {
		files, err := stream.FileContainingSymbol(name)
		if err != nil {
			t.Fatalf("FileContainingSymbol(%s): %v, want no error", name, err)
		}
		registry, err := protodesc.NewFiles(&descriptorpb.FileDescriptorSet{File: files})
		if err != nil {
			t.Fatalf("building a registry from the files of %s: %v", name, err)
		}
		service, err := registry.FindDescriptorByName(name)
		if err != nil {
			t.Fatalf("finding %s in its own files: %v", name, err)
		}
		described += service.(protoreflect.ServiceDescriptor).Methods().Len()
	}
	if _, methods := allProbes(); described != len(methods)+1 {
		t.Errorf("%d methods are described, want %d and the health check", described, len(methods))
	}
}
