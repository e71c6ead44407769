package fetch

import (
	"testing"

	"godwit/storage/backend"
)

// TestMemoryIsReturned checks that each buffer returns to the pool, regardless of its last holder.
func TestMemoryIsReturned(t *testing.T) {
	pool := backend.NewBufferPool(1 << 20)
	get := func() []byte {
		buf, err := pool.Get(t.Context(), 1000)
		if err != nil {
			t.Fatal(err)
		}
		return buf
	}
	for name, use := range map[string]func(m *Memory){
		"taken":                  func(m *Memory) { m.Keep(get()); pool.Put(m.Take()); m.Drop() },
		"dropped":                func(m *Memory) { m.Keep(get()); m.Drop(); m.Drop() },
		"dropped before arrival": func(m *Memory) { m.Drop(); m.Keep(get()) },
	} {
		m := &Memory{Pool: pool}
		use(m)
		if n := pool.InUse(); n != 0 || m.Take() != nil {
			t.Errorf("%s: %d bytes are in use", name, n)
		}
	}
}
