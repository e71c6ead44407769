package transferactor

import (
	"strings"
	"testing"

	"godwit/storage/backend"
	"godwit/storage/filecopy"
)

// TestMemoryIsReturned checks that each buffer returns to the pool, regardless of its last holder.
func TestMemoryIsReturned(t *testing.T) {
	pool := backend.NewBufferPool(1 << 20)
	load := func() *filecopy.File {
		file, err := filecopy.Load(t.Context(), pool, filecopy.NewReader(strings.NewReader("content"), 7))
		if err != nil {
			t.Fatal(err)
		}
		return file
	}
	for name, use := range map[string]func(h *heldFile){
		"taken":                  func(h *heldFile) { h.keep(load()); h.take().Release(); h.drop() },
		"dropped":                func(h *heldFile) { h.keep(load()); h.drop(); h.drop() },
		"dropped before arrival": func(h *heldFile) { h.drop(); h.keep(load()) },
	} {
		h := &heldFile{}
		use(h)
		if n := pool.InUse(); n != 0 || h.take() != nil {
			t.Errorf("%s: %d bytes are in use", name, n)
		}
	}
}
