//go:build integration || race

package systemtest

import (
	"net/url"
	"testing"

	"godwit/storage/backend/placetest"
)

func TestCopyIntoAFolderKeepsTheName(t *testing.T) {
	w := newCopyWorld(t)
	folder := w.destination(t, "file")
	bucket := w.destination(t, "s3")
	for _, from := range placetest.Sources(t, t.TempDir()) {
		names := []string{"." + from.Kind + `\s `}
		switch from.Kind {
		case "http":
			continue
		case "file":
			names = append(names, " g", "dot.")
		case "s3":
			w.cp(t, 2, append(from.Flags, from.URL+"a/..", folder.URL)...)
		}
		for _, name := range names {
			from.Put(name, []byte(name))
			source := from.URL + url.PathEscape(name)
			if from.Kind == "s3" {
				source = from.URL + name
			}
			for _, to := range []placetest.Place{folder, bucket} {
				w.cp(t, 0, append(from.Flags, source, to.URL)...)
				if got := to.Get(name); string(got) != name {
					t.Errorf("%s to %s: %q has %q", from.Kind, to.Kind, name, got)
				}
			}
		}
	}
}
