package walk

import (
	"context"
	"io"
	"iter"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"

	"godwit/storage/backend"
)

// converted returns what FromUTF16 makes of paths and a final error, which may be nil. An error appears as "!".
func converted(ctx context.Context, paths []string, failure error) (got []string) {
	keys := Keys(func(context.Context, string) iter.Seq2[backend.Info, error] {
		return func(yield func(backend.Info, error) bool) {
			for _, path := range paths {
				if !yield(backend.Info{Path: path}, nil) {
					return
				}
			}
			if failure != nil {
				yield(backend.Info{}, failure)
			}
		}
	})
	for entry, err := range keys.FromUTF16()(ctx, "") {
		if err != nil {
			entry.Path = "!"
		}
		got = append(got, entry.Path)
	}
	return got
}

func FuzzFromUTF16(f *testing.F) {
	f.Add("a a📷 a📷（ a📷📷 a（ aé b/📷 b/\ue000 c 📷 （📷 （（")
	f.Fuzz(func(t *testing.T, text string) {
		want := slices.Compact(slices.Sorted(strings.FieldsSeq(strings.ToValidUTF8(text, ""))))
		listed := slices.SortedFunc(slices.Values(want), func(a, b string) int {
			return slices.Compare(utf16.Encode([]rune(a)), utf16.Encode([]rune(b)))
		})
		for _, paths := range [][]string{listed, want} {
			if got := converted(t.Context(), paths, nil); !slices.Equal(got, want) {
				t.Errorf("got %q, want %q", got, want)
			}
		}
	})
}

// A listing that resumed after "b📷" would skip "b（".
func TestIncompleteGroupIsWithheld(t *testing.T) {
	got := converted(t.Context(), []string{"a📷", "b", "b📷"}, io.ErrUnexpectedEOF)
	if !slices.Equal(got, []string{"a📷", "b", "!"}) {
		t.Errorf("got %q", got)
	}
}
