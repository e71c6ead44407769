package api

import (
	"net/http"
	"strings"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connecthttp"
	"connectrpc.com/grpcreflect/v2"
	"google.golang.org/protobuf/encoding/prototext"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/descriptorpb"

	"godwit/internal/panics"
	healthv1 "godwit/protos/godwit/health/v1"
)

// maxReflectionRequest is the maximum size of a reflection request in bytes. A request holds only a name.
const maxReflectionRequest = 4 << 10

// reflection serves gRPC server reflection, which lets tools such as grpcurl call the API without its .proto files. It
// lists the given services and the health service. Streams end when closing is closed.
func reflection(services []string, closing <-chan struct{}) http.Handler {
	files, err := publicFiles()
	if err != nil {
		panic(err) // the descriptors are generated
	}
	names := grpcreflect.NamerFunc(func() []string { return append([]string{healthService}, services...) })
	server := connect.NewServer()
	grpcreflect.Register(server, grpcreflect.WithNamer(names), grpcreflect.WithDescriptorResolver(files))
	rpc := mount(server, connecthttp.WithReadMaxBytes(maxReflectionRequest))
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

// publicFiles returns the descriptors of the API and the health service. The global registry also has those of the
// records, and of a program that embeds the node.
func publicFiles() (*protoregistry.Files, error) {
	set := &descriptorpb.FileDescriptorSet{File: []*descriptorpb.FileDescriptorProto{{}}}
	standardNames := strings.NewReplacer("godwit.health", "grpc.health", "godwit/health", "grpc/health", "SERVING_STATUS_", "")
	health := prototext.Format(protodesc.ToFileDescriptorProto(healthv1.File_godwit_health_v1_health_proto))
	if err := prototext.Unmarshal([]byte(standardNames.Replace(health)), set.File[0]); err != nil {
		return nil, err
	}
	for file := range protoregistry.GlobalFiles.RangeFiles {
		if file.Package() == "godwit.v1" || file.Package() == "google.protobuf" {
			set.File = append(set.File, protodesc.ToFileDescriptorProto(file))
		}
	}
	return protodesc.NewFiles(set)
}
