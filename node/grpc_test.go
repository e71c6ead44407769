//go:build integration || race

package node

import (
	"net/http"
	"strings"
	"testing"

	"connectrpc.com/connect"
	"connectrpc.com/grpchealth"
	"connectrpc.com/grpcreflect"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"

	"godwit/node/config"
)

// grpcClient speaks HTTP/2 without TLS.
func grpcClient(t *testing.T) *http.Client {
	transport := &http.Transport{Protocols: new(http.Protocols)}
	transport.Protocols.SetUnencryptedHTTP2(true)
	t.Cleanup(transport.CloseIdleConnections)
	return &http.Client{Transport: transport}
}

func TestGRPCHealthFollowsReadiness(t *testing.T) {
	t.Parallel()
	n := startNode(t, withRootToken(t, config.Config{}))
	health := grpchealth.NewClient(grpcClient(t), "http://"+n.Addr(), connect.WithGRPC())
	want := func(status grpchealth.Status) {
		t.Helper()
		for _, service := range []string{"", "godwit.v1.SyncService"} {
			if got, err := health.Check(t.Context(), &grpchealth.CheckRequest{Service: service}); err != nil || got.Status != status {
				t.Errorf("service %q: %v, %v, want %s", service, got, err, status)
			}
		}
	}
	want(grpchealth.StatusServing)
	n.readiness.drain(true)
	want(grpchealth.StatusNotServing)
	for service, code := range map[string]connect.Code{"other": connect.CodeNotFound, strings.Repeat("x", 2000): connect.CodeResourceExhausted} {
		if _, err := health.Check(t.Context(), &grpchealth.CheckRequest{Service: service}); connect.CodeOf(err) != code {
			t.Errorf("service %.10s: %v, want %s", service, err, code)
		}
	}
}

func TestGRPCReflection(t *testing.T) {
	t.Parallel()
	n := startNode(t, withRootToken(t, config.Config{}))
	c := grpcreflect.NewClient(grpcClient(t), "http://"+n.Addr(), connect.WithGRPC())
	anonymous := c.NewStream(t.Context())
	defer anonymous.Close()
	if _, err := anonymous.ListServices(); connect.CodeOf(err) != connect.CodeUnauthenticated {
		t.Errorf("without a token: %v", err)
	}

	header := http.Header{"Authorization": {"Bearer " + issueToken(t, n, "", "monitor")}}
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
