package reflection

import (
	"bytes"
	"compress/gzip"
	_ "embed"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	reflectionv1 "godwit/protos/godwit/reflection/v1"
)

// healthSet is the descriptor set of healthFile, which protos/generate.sh writes.
//
//go:embed health.binpb
var healthSet []byte

const healthFile = "grpc/health/v1/health.proto"

var errNotFound = connect.NewError(connect.CodeNotFound, errors.New("file or symbol not found"))

// filesBySymbol returns the file that declares a symbol, followed by all that it imports.
func filesBySymbol(symbol string) (*reflectionv1.Files, error) {
	if strings.HasPrefix(symbol, "grpc.health.v1.Health") {
		return filesByName(healthFile)
	}
	found, err := protoregistry.GlobalFiles.FindDescriptorByName(protoreflect.FullName(symbol))
	if err != nil {
		return nil, errNotFound
	}
	return filesByName(found.ParentFile().Path())
}

// filesByName returns a file of the public API, followed by all that it imports.
func filesByName(name string) (*reflectionv1.Files, error) {
	files := &reflectionv1.Files{}
	if name == healthFile {
		return files, proto.Unmarshal(healthSet, files)
	}
	root, err := protoregistry.GlobalFiles.FindFileByPath(name)
	if err != nil || (root.Package() != "godwit.v1" && root.Package() != "google.protobuf") {
		return nil, errNotFound
	}
	for _, file := range appendWithImports(nil, root) {
		descriptor, err := encode(file)
		if err != nil {
			return nil, err
		}
		files.Descriptors = append(files.Descriptors, descriptor)
	}
	return files, nil
}

func appendWithImports(files []protoreflect.FileDescriptor, file protoreflect.FileDescriptor) []protoreflect.FileDescriptor {
	if slices.Contains(files, file) {
		return files
	}
	files = append(files, file)
	for i := range file.Imports().Len() {
		files = appendWithImports(files, file.Imports().Get(i).FileDescriptor)
	}
	return files
}

// encode returns the FileDescriptorProto of a file, which each of its generated messages provides.
func encode(file protoreflect.FileDescriptor) ([]byte, error) {
	first, err := protoregistry.GlobalTypes.FindMessageByName(file.Messages().Get(0).FullName())
	if err != nil {
		return nil, err
	}
	message, ok := first.Zero().Interface().(interface{ Descriptor() ([]byte, []int) })
	if !ok {
		return nil, fmt.Errorf("generated code for %s has no descriptor", file.Path())
	}
	compressed, _ := message.Descriptor()
	r, err := gzip.NewReader(bytes.NewReader(compressed))
	if err != nil {
		return nil, err
	}
	return io.ReadAll(r)
}
