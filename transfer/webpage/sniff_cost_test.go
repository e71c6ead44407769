package webpage

import (
	"bytes"
	"testing"
)

// TestSniffingCopiesNothing: the start of nearly every download is examined.
func TestSniffingCopiesNothing(t *testing.T) {
	head := bytes.Repeat([]byte("\x89Binary\xff\x00"), HeadSize/9)
	allocations := testing.AllocsPerRun(10, func() {
		if !Decided(head) || isHTML(head, true) {
			t.Error("the content is not recognized as binary")
		}
	})
	if allocations > 0 {
		t.Errorf("%v allocations, want none", allocations)
	}
}
