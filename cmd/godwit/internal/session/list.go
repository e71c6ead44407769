package session

import (
	"fmt"
	"iter"

	"godwit/cmd/godwit/internal/cli"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
)

// Collect returns all values that a list yields.
func Collect[T any](list iter.Seq2[T, error]) (all []T, err error) {
	for one, err := range list {
		if err != nil {
			return nil, err
		}
		all = append(all, one)
	}
	return all, nil
}

// CollectWithWarnings returns all entries of a list, and warns of those whose record cannot be read, because a
// table has no room for the reason.
func CollectWithWarnings[T interface{ GetError() *pb.Error }](a *cli.App, list iter.Seq2[T, error]) ([]T, error) {
	all, err := Collect(list)
	for _, entry := range all {
		if IsSetAside(entry.GetError()) {
			fmt.Fprintf(a.Stderr, "warning: %s\n", cli.Printable(entry.GetError().GetMessage()))
		}
	}
	return all, err
}

// IsSetAside reports whether an error in a list says that a record cannot be used.
func IsSetAside(e *pb.Error) bool {
	code := errcode.Code(e.GetCode())
	return code == errcode.Quarantined || code == errcode.StoreCorrupt
}
