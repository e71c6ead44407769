package peers

import (
	"context"
	"testing"
)

// BenchmarkCall makes small calls, from one goroutine and from many.
func BenchmarkCall(b *testing.B) {
	answer := make([]byte, 64)
	from := start(b, "a", echo)
	to := start(b, "b", func(context.Context, string, string, []byte) ([]byte, error) { return answer, nil })
	ask := func() {
		if _, err := from.Call(b.Context(), to.addr, to.incarnation, "kind", answer); err != nil {
			b.Error(err)
		}
	}
	b.Run("alone", func(b *testing.B) {
		for b.Loop() {
			ask()
		}
	})
	b.Run("many", func(b *testing.B) {
		b.SetParallelism(32)
		b.RunParallel(func(pb *testing.PB) {
			for pb.Next() {
				ask()
			}
		})
	})
}
