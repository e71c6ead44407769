package systemtest

import (
	"context"
	"strconv"
	"testing"

	"godwit/actors/internal/sharding/rollback"
	"godwit/storage/storagetest"
)

func TestRollbackLosesNoPageAfterAWaitInVain(t *testing.T) {
	t.Parallel()
	InBubble(t, 1, func(b *Bubble) {
		journal := &rollback.Journal{Objects: b.Records, Lost: func(context.Context, string) {}}
		if _, err := journal.Get(b.Context(), "pages/swept"); err == nil {
			b.Fatal("a page was found that nobody has written")
		}
		restore := b.Records.Snapshot()
		if _, err := journal.Create(b.Context(), "pages/lost", []byte("x")); err != nil {
			b.Fatal(err)
		}
		restore()
		if _, err := journal.Get(b.Context(), "pages/lost"); err != nil {
			b.Error(err)
		}
	})
}

func TestRollbackLosesNoPageThatWasBeingSwept(t *testing.T) {
	const key = "pages/old"
	store := storagetest.NewMemory()
	version, err := store.Create(t.Context(), key, []byte("x"))
	if err != nil {
		t.Fatal(err)
	}
	journal := &rollback.Journal{Objects: store}
	if err := journal.Delete(t.Context(), key, version); err != nil {
		t.Fatal(err)
	}
	if _, err := store.Get(t.Context(), key); err == nil {
		t.Fatal("the page was not deleted")
	}
	if err := journal.Restore(t.Context()); err != nil {
		t.Fatal(err)
	}
	if page, err := store.Get(t.Context(), key); string(page.Body) != "x" {
		t.Errorf("the page is %q, %v", page.Body, err)
	}
}

func TestSweepDisplacesNoNewPageFromTheJournal(t *testing.T) {
	const key = "pages/new"
	store := storagetest.NewMemory()
	rollBack := store.Snapshot()
	journal := &rollback.Journal{Objects: store}
	if _, err := journal.Create(t.Context(), key, []byte("x")); err != nil {
		t.Fatal(err)
	}
	body := make([]byte, 128<<10)
	for i := range 80 { // more than the journal holds
		old := "pages/old" + strconv.Itoa(i)
		version, err := store.Create(t.Context(), old, body)
		if err != nil {
			t.Fatal(err)
		}
		if err := journal.Delete(t.Context(), old, version); err != nil {
			t.Fatal(err)
		}
	}
	rollBack()
	if err := journal.Restore(t.Context()); err != nil {
		t.Fatal(err)
	}
	if _, err := store.Get(t.Context(), key); err != nil {
		t.Error(err)
	}
}
