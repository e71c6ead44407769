package admission

import (
	"testing"

	"godwit/transfer/request"
)

// BenchmarkWithoutLinks measures the cost per read without any limit.
func BenchmarkWithoutLinks(b *testing.B) {
	path := NewLinks().Path("a.example:8080", &request.Spec{Direction: request.Download})
	for b.Loop() {
		if path.Wait(b.Context(), path.ChunkSize(1<<20)) != nil {
			b.Fatal("it has a limit")
		}
	}
}
