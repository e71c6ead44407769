package index

import (
	"fmt"
	"testing"
)

// BenchmarkPage reads 100 of a million entries, from the middle.
func BenchmarkPage(b *testing.B) {
	c := NewCatalog[int](func(id string) *thing { return &thing{id: id} })
	for i := range 1_000_000 {
		c.add(i%4, &thing{id: fmt.Sprintf("t%06d", i), keys: [orders]int64{int64(i), int64(i), int64(i % 1000), 0}, kind: i % 4})
	}
	for b.Loop() {
		n := 0
		c.each(walk{Descending: true, After: &Cursor{500_000, ""}}, func(int) bool { return true }, func(*thing) bool {
			n++
			return n < 100
		})
	}
}
