// Package protos holds the wire and record formats: the public API in godwit/v1, the records of the
// state store in godwit/record/v1, and the messages between nodes in godwit/cluster/v1. The
// generated code is next to each .proto file. Run go generate after changing a .proto file.
//
// The package contains only message definitions and no logic.
package protos

//go:generate ./generate.sh
