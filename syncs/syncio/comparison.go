package syncio

import (
	"context"

	"godwit/storage/filecompare"
	"godwit/syncs/filetree"
	"godwit/syncs/plan"
	"godwit/transfer/content"
	"godwit/transfer/evidence"
)

// comparison compares the two files of an entry.
type comparison struct {
	filecompare.Comparison
	// source and destination are the versions to record. Reading a file updates its version.
	source, destination content.Version
}

// unknownVersion is used to compare whichever file has a name now, in any version.
var unknownVersion = content.Version{Size: content.UnknownSize}

func (v *verifier) newComparison(e *plan.Entry, need evidence.Strength) *comparison {
	return v.comparisonOf(e, need, *e.Source, *e.Destination)
}

// comparisonOf is like newComparison, for other versions than those of the entry.
func (v *verifier) comparisonOf(e *plan.Entry, need evidence.Strength, source, destination content.Version) *comparison {
	openSource, openDestination := v.openers(e)
	c := &comparison{source: source, destination: destination}
	c.Need = need
	c.Source = v.source.Comparable(e.Path, &c.source, openSource)
	c.Copy = v.destination.Comparable(e.Path, &c.destination, openDestination)
	return c
}

// An opener opens one of the files of an entry.
type opener = func(context.Context) (*filetree.File, error)

func (v *verifier) openers(e *plan.Entry) (source, destination opener) {
	source = func(ctx context.Context) (*filetree.File, error) { return v.reader.openSource(ctx, e) }
	destination = func(ctx context.Context) (*filetree.File, error) { return v.reader.openDestination(ctx, e) }
	return source, destination
}

// downloaded returns the size of the files that the comparison has read from servers.
func (c *comparison) downloaded() (bytes int64) {
	for _, f := range []*filecompare.File{c.Source, c.Copy} {
		if f.Read && !f.Local {
			bytes += f.Size
		}
	}
	return bytes
}

// onlyLocalCopyChanged reports whether the source is on a server and still has its recorded content, and the copy is
// local. A snapshot of hard links or chmod changes the version of every such copy.
func (v *verifier) onlyLocalCopyChanged(e *plan.Entry) bool {
	was := e.Synced
	if was == nil || was.Recent || was.Superseded || v.source.Local != nil || v.destination.Local == nil {
		return false
	}
	return was.Source.Same(e.Source) || was.Source.SameListing(e.Source)
}

// comparisonWithRecord returns a comparison of such a copy with the recorded checksum. A file that was adopted by its
// time has none, and is compared as it was then.
func (v *verifier) comparisonWithRecord(e *plan.Entry) *comparison {
	c := v.newComparison(e, evidence.Likely)
	if e.Synced.HasCRC64 {
		c.Source.SetCRC64(e.Synced.CRC64)
	} else {
		c.Now = v.rules.Started
	}
	return c
}

// comparisonAfterChange returns the comparison for files that were in sync and probably differ now, or whose declared
// checksum is not verified. It asks no place for checksums, and uses what the index and the listings have.
func (v *verifier) comparisonAfterChange(e *plan.Entry) *comparison {
	openSource, openDestination := v.openers(e)
	c := &comparison{source: *e.Source, destination: *e.Destination}
	c.Need = evidence.Likely
	c.Source = v.source.BareComparable(e.Path, &c.source, openSource)
	c.Copy = v.destination.BareComparable(e.Path, &c.destination, openDestination)

	was := e.Synced
	declared := v.spec.Checksums[e.Path]
	sameSource := was != nil && was.Source.Same(e.Source)
	// The ETag of a file that had just been written proves nothing: it may look like an MD5, but be derived
	// from the time.
	stable := was == nil || !was.Recent
	if was != nil && was.HasCRC64 && was.Destination.Same(e.Destination) {
		c.Copy.SetCRC64(was.CRC64)
	}
	if stable && sameSource && c.Copy.Local {
		c.Source.Add(declared, evidence.Computed)
	}
	// The declared checksum is verified only while the source is read. No entity tag is added as evidence,
	// because it could end the comparison without that read.
	if v.rules.Unverified(e) {
		return c
	}
	if stable && declared.Algorithm == "" && c.Copy.Local {
		c.Source.Add(md5Of(e.Source), evidence.Tag)
	}
	if !c.Copy.HasCRC64 && c.Source.Local {
		c.Copy.Add(md5Of(e.Destination), evidence.Tag)
	}
	switch {
	case v.rules.MustCompare():
		c.Budget = evidence.ReadAnything
	case sameSource:
		c.Budget = evidence.ReadSource
	default:
		c.Budget = evidence.ReadLocal
	}
	return c
}

// md5Of returns the MD5 that the ETag of a version looks like, or the zero value.
func md5Of(v *content.Version) content.Checksum {
	if v.MD5() == "" {
		return content.Checksum{}
	}
	return content.TagChecksum(v.ETag)
}

// acceptTimes lets equal modification times count as evidence, but only for a file that the sync has never
// handled. After an interruption, for example, the destination may be the copy of a source that was rewritten
// within the same second. A file that --compare size has adopted from a listing was not compared either.
func (v *verifier) acceptTimes(e *plan.Entry, c *comparison) {
	uncompared := e.Synced == nil || (e.Synced.Source.Coarse() && !e.Synced.HasCRC64)
	if uncompared && !v.attempt.maybeWritten && !e.Differed && !v.rules.MayHide(e.Path) {
		c.Now = v.rules.Started
	}
}
