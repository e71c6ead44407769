package syncio

import (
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

func (v *verifier) newComparison(need evidence.Strength) *comparison {
	return v.comparisonOf(need, *v.Source, *v.Destination)
}

// comparisonOf is like newComparison, for other versions than those of the entry.
func (v *verifier) comparisonOf(need evidence.Strength, source, destination content.Version) *comparison {
	c := &comparison{source: source, destination: destination}
	c.Need = need
	c.Source = v.source.Comparable(v.Path, &c.source, v.reader.openSource)
	c.Copy = v.destination.Comparable(v.Path, &c.destination, v.reader.openDestination)
	return c
}

// acceptTimes lets equal modification times count, unless the history of the entry speaks against them. After an
// interruption, for example, the destination may be the copy of content that has changed within a second.
func (v *verifier) acceptTimes(c *comparison) {
	if v.Synced == nil && !v.maybeWritten && !v.Differed && !v.rules.MayHide(v.Path) {
		c.Now = v.rules.Started
	}
}
