package actors_test

import (
	"os"
	"testing"

	"godwit/transfer/errcode"
	"godwit/transfer/syncs"
)

// An earlier version has stored patterns that a new sync cannot have.
func TestSyncWithARefusedPatternFailsAndDeletesNothing(t *testing.T) {
	inBubble(t, 1, func(b *bubble) {
		f := newBatchFixture(b, 0)
		f.write(f.to, "extra", 3, 10)
		f.settings.Filter.Exclude = []string{"P extra*"}
		run := f.runSync(b.node(), syncs.StatusFailed)
		names, _ := os.ReadDir(f.to)
		if len(names) != 3 || run.Err == nil || run.Err.Code != errcode.Filter {
			b.Errorf("the destination has %v; error: %v", names, run.Err)
		}
	})
}
