package lazyregexp

import "testing"

func TestPatternIsCompiledOnce(t *testing.T) {
	digits := New(`\d+`)
	first := digits()
	if got := first.FindString("a12b"); got != "12" {
		t.Errorf("got %q, want 12", got)
	}
	if digits() != first {
		t.Error("pattern was compiled again")
	}
}

func TestInvalidPatternPanicsOnFirstUse(t *testing.T) {
	invalid := New(`(`)
	defer func() {
		if recover() == nil {
			t.Error("no panic")
		}
	}()
	invalid()
}
