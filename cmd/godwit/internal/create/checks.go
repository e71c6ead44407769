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
	// filesPerLook is the number of files processed between progress and interrupt checks.
	filesPerLook = 1024
	// checksInterval is the interval between progress lines.
	checksInterval = 3 * time.Second
	// stopGrace gives an interrupted password prompt time to restore the terminal.
	stopGrace = 200 * time.Millisecond
)

// listChecks provides progress reporting and cancellation for the validation of an input list, which can take seconds
// if the list is long. After an interrupt the remaining files are not validated, so the command must not submit the
// list.
type listChecks struct {
	ctx context.Context
	// progress receives progress lines and may be nil. shown is when the last line was printed.
	progress io.Writer
	shown    time.Time
	// read is the number of list entries read so far.
	read int
	// memoryLimit is the cgroup memory limit in bytes, or 0 if there is none.
	memoryLimit int64
}

// look is called after n files have been processed. Every filesPerLook files, it prints a progress line if one is due,
// and returns an error if the command was interrupted. A list shorter than that is therefore always checked to the end.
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

// count records that another entry was read and calls look. It also rejects a list that does not fit in memory.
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

// sharing returns the files that have the same key as another file, in their original order. To save memory it compares
// hashes of the keys (16 bytes per file instead of 150 for a map), so the result may include rare false positives.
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

// unlessStopped returns read(in). If ctx is canceled, it returns without waiting for read, which may be blocked on a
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
