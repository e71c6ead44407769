package syncio

import (
	"context"
	"io"

	"godwit/storage/filecompare"
	"godwit/transfer/content"
	"godwit/transfer/evidence"
)

// comparison compares the two files of an entry.
type comparison struct {
	filecompare.Comparison
	// source and destination are the versions to record. Reading a file updates its version.
	source, destination content.Version
}

// unknownVersion stands for whichever file has a name.
var unknownVersion = content.Version{Size: content.UnknownSize}

func (t *task) newComparison(need evidence.Strength) *comparison {
	return t.comparisonOf(need, *t.Source, *t.Destination)
}

// comparisonOf is like newComparison, for other versions than those of the entry.
func (t *task) comparisonOf(need evidence.Strength, source, destination content.Version) *comparison {
	c := &comparison{source: source, destination: destination}
	c.Need = need
	c.Source = t.source.comparable(t.Path, &c.source, t.openSource)
	c.Copy = t.destination.comparable(t.Path, &c.destination, t.openDestination)
	return c
}

// acceptTimes lets equal modification times count, unless the history of the entry speaks against them. After an
// interruption, for example, the destination may be the copy of content that has changed within a second.
func (t *task) acceptTimes(c *comparison) {
	if t.Synced == nil && !t.maybeWritten && !t.Differed && !t.rules.MayHide(t.Path) {
		c.Now = t.rules.Started
	}
}

// comparable returns a file that is read with open, which also updates its version.
func (x *end) comparable(path string, v *content.Version, open func(context.Context) (*openFile, error)) *filecompare.File {
	file := filecompare.NewFile(x.backend, x.at(path), *v)
	file.ReadTo = func(ctx context.Context, w io.Writer) (uint64, int64, error) {
		f, err := open(ctx)
		if err != nil {
			return 0, 0, err
		}
		whole, err := f.drainTo(w)
		if err != nil {
			return 0, 0, err
		}
		*v = recorded(v, whole.version)
		return whole.crc, whole.version.Size, nil
	}
	return file
}

// openDestination opens the destination. Reading it from a server counts towards the rate limit.
func (t *task) openDestination(ctx context.Context) (*openFile, error) {
	f, err := t.destination.open(ctx, t.Path, false)
	if err == nil && t.destination.local == nil && t.hooks.Transferred != nil {
		f.transferred = func(n int) error { return t.hooks.Transferred(ctx, n) }
	}
	return f, err
}
