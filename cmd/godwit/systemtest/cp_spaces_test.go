//go:build integration || race

package systemtest

import (
	"os"
	"path/filepath"
	"testing"

	"godwit/storage/backend/placetest"
)

func TestCopyKeepsASpaceAtTheEndOfTheSource(t *testing.T) {
	w := newCopyWorld(t)
	for _, from := range placetest.Sources(t, t.TempDir()) {
		if from.Kind == "http" {
			continue
		}
		from.Put("f ", []byte("right"))
		from.Put("f", []byte("wrong"))
		out := filepath.Join(t.TempDir(), "out ")
		w.cp(t, 0, append(from.Flags, from.URL+"f ", out)...)
		if got, err := os.ReadFile(out); string(got) != "right" {
			t.Errorf("%s: got %q, %v", from.Kind, got, err)
		}
	}
}
