package session

import (
	"fmt"
	"iter"

	"godwit/cmd/godwit/internal/cli"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
)

// Collect returns all values from list, or the first error.
func Collect[T any](list iter.Seq2[T, error]) (all []T, err error) {
	for one, err := range list {
		if err != nil {
			return nil, err
		}
		all = append(all, one)
	}
	return all, nil
}

// First returns at most limit entries of a list; 0 means no limit.
func First[T any](limit int, list iter.Seq2[T, error]) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		left := limit
		for one, err := range list {
			left--
			if !yield(one, err) || left == 0 {
				return
			}
		}
	}
}

// CollectWithWarnings is like Collect, but prints a warning for each entry whose record is unreadable, because a table
// has no space for the reason.
func CollectWithWarnings[T interface{ GetError() *pb.Error }](a *cli.App, list iter.Seq2[T, error]) ([]T, error) {
	all, err := Collect(list)
	for _, entry := range all {
		if IsSetAside(entry.GetError()) {
			fmt.Fprintf(a.Stderr, "warning: %s\n", cli.Printable(entry.GetError().GetMessage()))
		}
	}
	return all, err
}

// IsSetAside reports whether a list entry's error indicates a quarantined or corrupt record.
func IsSetAside(e *pb.Error) bool {
	code := errcode.Code(e.GetCode())
	return code == errcode.Quarantined || code == errcode.StoreCorrupt
}
