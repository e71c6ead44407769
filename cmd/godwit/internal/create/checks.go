package create

import (
	"context"
	"fmt"
	"hash/maphash"
	"io"
	"iter"
	"slices"
	"time"
)

const (
	// filesPerLook is how many files are checked between two looks at the clock and for an interruption.
	filesPerLook = 1024
	// checksInterval is the time between two lines of progress.
	checksInterval = 3 * time.Second
	// stopGrace lets an interrupted prompt for a password restore the terminal.
	stopGrace = 200 * time.Millisecond
)

// listChecks runs the checks before the first byte, which take seconds for a long list. After an interruption
// they skip files, so the command must not submit a list then.
type listChecks struct {
	ctx context.Context
	// progress may be nil. shown is the time of its last line.
	progress io.Writer
	shown    time.Time
	// read counts the entries of lists.
	read int
	// memoryLimit is that of the cgroup in bytes, or 0.
	memoryLimit int64
}

// look shows the progress if that is due, and returns the cause of an interruption. It does so only if n is
// a multiple of filesPerLook, so a short list is never cut.
func (c *listChecks) look(n int) error {
	if n%filesPerLook != 0 {
		return nil
	}
	if c.progress != nil && time.Since(c.shown) >= checksInterval {
		c.shown = time.Now()
		fmt.Fprintf(c.progress, "Checking file list: %d entries read\n", c.read)
	}
	return context.Cause(c.ctx)
}

// count is like look, for the next entry that is read. It also refuses a list that does not fit into the memory.
func (c *listChecks) count() error {
	c.read++
	if err := c.look(c.read); err != nil || c.read%filesPerLook != 0 {
		return err
	}
	return c.checkMemory(0)
}

// each yields files until the command is interrupted.
func (c *listChecks) each(all []*file) iter.Seq[*file] {
	return func(yield func(*file) bool) {
		for i, f := range all {
			if c.look(i+1) != nil || !yield(f) {
				return
			}
		}
	}
}

// sharing returns, in their order, the files whose key another file has too, and rarely some more. It takes
// 16 bytes for each file, where a map of the keys would take 150.
func (c *listChecks) sharing(all []*file, key func(*file) string) (found []*file) {
	seed := maphash.MakeSeed()
	hashes := make([]uint64, 0, len(all))
	for f := range c.each(all) {
		hashes = append(hashes, maphash.String(seed, key(f)))
	}
	sorted := slices.Clone(hashes)
	slices.Sort(sorted)
	repeated := map[uint64]bool{}
	for i := 1; i < len(sorted); i++ {
		if sorted[i] == sorted[i-1] {
			repeated[sorted[i]] = true
		}
	}
	for i, hash := range hashes {
		if repeated[hash] {
			found = append(found, all[i])
		}
	}
	return found
}

// unlessStopped returns the result of read. If ctx ends, it does not wait for read, which may be waiting for a
// pipe or decoding a large document.
func unlessStopped[In, Out any](ctx context.Context, read func(In) (Out, error), in In) (none Out, _ error) {
	var out Out
	var err error
	done := make(chan struct{})
	go func() {
		defer close(done)
		out, err = read(in)
	}()
	select {
	case <-done:
	case <-ctx.Done():
		select {
		case <-done:
		case <-time.After(stopGrace):
		}
	}
	if ctx.Err() != nil {
		return none, context.Cause(ctx)
	}
	return out, err
}
