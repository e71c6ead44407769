package manage

import (
	"fmt"
	"iter"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
)

// collect returns all entries of a list, and warns of those whose record cannot be read, because a table has no
// room for the reason.
func collect[T interface{ GetError() *pb.Error }](a *cli.App, list iter.Seq2[T, error]) ([]T, error) {
	all, err := session.Collect(list)
	for _, entry := range all {
		if isSetAside(entry.GetError()) {
			fmt.Fprintf(a.Stderr, "warning: %s\n", cli.Printable(entry.GetError().GetMessage()))
		}
	}
	return all, err
}

// isSetAside reports whether an error in a list says that a record cannot be used.
func isSetAside(e *pb.Error) bool {
	code := errcode.Code(e.GetCode())
	return code == errcode.Quarantined || code == errcode.StoreCorrupt
}
