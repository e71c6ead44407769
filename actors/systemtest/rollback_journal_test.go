package systemtest

import (
	"context"
	"testing"

	"godwit/actors/internal/sharding/rollback"
)

func TestRollbackLosesNoPageAfterAWaitInVain(t *testing.T) {
	t.Parallel()
	inBubble(t, 1, func(b *bubble) {
		journal := &rollback.Journal{Objects: b.records, Lost: func(context.Context, string) {}}
		if _, err := journal.Get(b.Context(), "pages/swept"); err == nil {
			b.Fatal("a page was found that nobody has written")
		}
		restore := b.records.Snapshot()
		if _, err := journal.Create(b.Context(), "pages/lost", []byte("x")); err != nil {
			b.Fatal(err)
		}
		restore()
		if _, err := journal.Get(b.Context(), "pages/lost"); err != nil {
			b.Error(err)
		}
	})
}
