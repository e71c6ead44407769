package cluster

import (
	"strings"
	"testing"
)

// A cause that did not fit would keep the node from announcing its impairment.
func TestLongCauseIsCut(t *testing.T) {
	for _, length := range []int{10, 400, 401} {
		sent := Meta{APIAddr: strings.Repeat("a", length), Cause: strings.Repeat("ü", 300)}
		body, err := sent.encode(false)
		got, _, _ := decodeMeta(body)
		if err != nil || got.Cause == "" || !strings.HasPrefix(sent.Cause, got.Cause) {
			t.Errorf("with an address of %d bytes the cause is %q (%v), want its beginning", length, got.Cause, err)
		}
	}
}
