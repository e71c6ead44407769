package recordlog

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"

	"godwit/internal/speedtest"
)

func TestPeekKeysReadsALogInUse(t *testing.T) {
	root := speedtest.MemoryDir(t)
	log, err := Open(root)
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	const records = 100
	body := make([]byte, 2*peekStep/records) // some entries span two steps
	var want []string
	for i := range records {
		key := fmt.Sprintf("key%03d", i)
		created, err := log.Create(t.Context(), key, body)
		if err != nil {
			t.Fatal(err)
		}
		if i%10 != 0 {
			want = append(want, key)
		} else if err := log.Delete(t.Context(), key, created); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := PeekKeys(t.Context(), root); err != nil || !slices.Equal(got, want) {
		t.Errorf("PeekKeys = %q, %v; want %q", got, err, want)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := PeekKeys(ctx, root); !errors.Is(err, context.Canceled) {
		t.Errorf("PeekKeys with an ended context returns %v", err)
	}
}
