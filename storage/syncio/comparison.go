package syncio

import (
	"context"

	"godwit/storage/filecompare"
	"godwit/storage/filetree"
	"godwit/transfer/content"
	"godwit/transfer/evidence"
	"godwit/transfer/syncs"
)

// comparison compares the two files of an entry.
type comparison struct {
	filecompare.Comparison
	// source and destination are the versions to record. Reading a file updates its version.
	source, destination content.Version
}

// unknownVersion stands for whichever file has a name.
var unknownVersion = content.Version{Size: content.UnknownSize}

func (v *verifier) newComparison(e *syncs.Entry, need evidence.Strength) *comparison {
	return v.comparisonOf(e, need, *e.Source, *e.Destination)
}

// comparisonOf is like newComparison, for other versions than those of the entry.
func (v *verifier) comparisonOf(e *syncs.Entry, need evidence.Strength, source, destination content.Version) *comparison {
	openSource := func(ctx context.Context) (*filetree.File, error) { return v.reader.openSource(ctx, e) }
	openDestination := func(ctx context.Context) (*filetree.File, error) { return v.reader.openDestination(ctx, e.Path) }
	c := &comparison{source: source, destination: destination}
	c.Need = need
	c.Source = v.source.Comparable(e.Path, &c.source, openSource)
	c.Copy = v.destination.Comparable(e.Path, &c.destination, openDestination)
	return c
}

// acceptTimes lets equal modification times count, unless the history of the entry speaks against them. After an
// interruption, for example, the destination may be the copy of content that has changed within a second.
func (v *verifier) acceptTimes(e *syncs.Entry, c *comparison) {
	if e.Synced == nil && !v.attempt.maybeWritten && !e.Differed && !v.rules.MayHide(e.Path) {
		c.Now = v.rules.Started
	}
}
