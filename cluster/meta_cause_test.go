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

func TestAdviceIsWholeOrAbsent(t *testing.T) {
	const fact, advice = "the root is lost", "; run: godwit cp /etc/group /"
	for cause, want := range map[string]string{
		fact + advice: fact + advice,
		fact + advice + strings.Repeat("a", maxCause): fact,
	} {
		body, err := Meta{Cause: cause}.encode(false)
		if got, _, _ := decodeMeta(body); err != nil || got.Cause != want {
			t.Errorf("the cause is %q (%v), want %q", got.Cause, err, want)
		}
	}
}
