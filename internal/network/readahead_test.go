package network

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"testing"
	"testing/iotest"

	"godwit/internal/seedtest"
)

type readerFunc func([]byte) (int, error)

func (f readerFunc) Read(p []byte) (int, error) { return f(p) }

func TestReadAheadDeliversEveryByteBeforeTheError(t *testing.T) {
	want := make([]byte, 1<<20)
	_, _ = rand.NewChaCha8([32]byte{}).Read(want)
	for seed := range seedtest.Seeds(50) {
		random := rand.New(rand.NewPCG(seed, 0))
		limit := func(p []byte) []byte {
			return p[:min(len(p), []int{5, minBulkRead, 40_000, bulkSize, 1 << 20}[random.IntN(5)])]
		}
		// The error arrives together with the last bytes.
		source := bytes.NewReader(want)
		conn := readerFunc(func(p []byte) (int, error) {
			n, _ := source.Read(limit(p))
			if source.Len() == 0 {
				return n, iotest.ErrTimeout
			}
			return n, nil
		})
		var ahead readAhead
		got := bytes.NewBuffer(make([]byte, 0, 2<<20))
		_, err := got.ReadFrom(readerFunc(func(p []byte) (int, error) { return ahead.read(conn, limit(p)) }))
		if !errors.Is(err, iotest.ErrTimeout) || !bytes.Equal(got.Bytes(), want) || ahead.buffer != nil {
			t.Fatalf("seed %d: %d bytes, %v", seed, got.Len(), err)
		}
	}
}

func TestReadAheadFollowsTheBacklog(t *testing.T) {
	const size = 100 * bulkSize
	for available, want := range map[int]int{size: 101, 1000: (size + 999) / 1000} {
		var ahead readAhead
		calls := 0
		large := 0
		source := io.LimitReader(rand.NewChaCha8([32]byte{}), size)
		conn := readerFunc(func(p []byte) (int, error) {
			calls++
			if len(p) > minBulkRead {
				large++
			}
			return source.Read(p[:min(len(p), available)])
		})
		p := make([]byte, minBulkRead)
		for total := 0; total < size; {
			n, err := ahead.read(conn, p)
			if err != nil {
				t.Fatal(err)
			}
			total += n
		}
		if calls != want || (available < minBulkRead && large > 0) {
			t.Errorf("%d bytes available at a time: %d reads, %d of them buffered; want %d reads", available, calls, large, want)
		}
	}
}
