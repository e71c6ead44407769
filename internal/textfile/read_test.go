package textfile_test

import (
	"errors"
	"strings"
	"testing"

	"godwit/internal/costtest"
	"godwit/internal/textfile"
)

func TestReadAll(t *testing.T) {
	const limit = 20_000
	for _, length := range []int{0, 1, 4096, 4097, 8192, limit, limit + 1, 10 * limit} {
		text := strings.Repeat("0123456", length)[:length]
		for _, size := range []int{0, length / 2, length} { // a file may grow while it is read
			in := strings.NewReader(text)
			got, err := textfile.ReadAll(in, int64(size), limit, nil)
			if length <= limit && (err != nil || string(got) != text) {
				t.Errorf("%d bytes, %d expected: got %d bytes and %v", length, size, len(got), err)
			}
			if read := length - in.Len(); length > limit && (!errors.Is(err, textfile.ErrTooLarge) || read > limit+1) {
				t.Errorf("%d bytes, %d expected: got %v after %d bytes, want ErrTooLarge at the limit", length, size, err, read)
			}
		}
	}
}

func TestReadFileRefusesEndlessDevice(t *testing.T) {
	before := costtest.Allocated()
	_, err := textfile.ReadFile("/dev/zero")
	costtest.Allocated().Since(before).Check(t, 1, costtest.Allocations{Count: 1000, Bytes: 66 << 20})
	if !errors.Is(err, textfile.ErrTooLarge) || !strings.Contains(err.Error(), "64 MiB") {
		t.Errorf("got %v, want ErrTooLarge with the limit", err)
	}
}
