package create

import (
	"bytes"
	"io"
	"testing"

	"godwit/node/config"
	"godwit/transfer/content"
	"godwit/transfer/parts"
)

func TestStreamFitsTheMemoryBudget(t *testing.T) {
	const budget = int64(config.DefaultMemoryBudget)
	plan := parts.Plan{Size: content.UnknownSize, PartSize: streamPart, Growing: true}
	for n := 1; plan.End(n) <= 2*maxStart; n++ {
		offset, size := plan.Part(n)
		// Two parts are in flight. Up to 100 GiB, they leave half of the budget to the rest of the process.
		if n > 10_000 || size > budget || (offset < 100<<30 && 2*size > budget/2) {
			t.Fatalf("part %d at %d GiB has %d MiB", n, offset>>30, size>>20)
		}
	}
}

func TestStartReader(t *testing.T) {
	const size = 4 * spaceInterval
	for name, tc := range map[string]struct {
		start    startReader
		wantRead int64
	}{
		"no limit":        {startReader{}, size},
		"enough space":    {startReader{isFull: func(int64) bool { return false }}, size},
		"full":            {startReader{isFull: func(n int64) bool { return n >= 2*spaceInterval }}, 2 * spaceInterval},
		"very large disk": {startReader{isFull: func(int64) bool { return true }, size: maxStart}, size},
	} {
		input := bytes.NewReader(make([]byte, size))
		tc.start.r = input
		n, err := io.Copy(io.Discard, &tc.start)
		if err != nil || n != tc.wantRead || tc.start.full != (n < size) || int64(input.Len()) != size-n {
			t.Errorf("%s: read %d bytes and left %d, full = %t, %v; want to read %d", name, n, input.Len(), tc.start.full, err, tc.wantRead)
		}
	}
}
