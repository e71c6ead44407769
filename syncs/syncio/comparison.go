package syncio

import (
	"context"

	"godwit/storage/filecompare"
	"godwit/syncs/filetree"
	"godwit/syncs/plan"
	"godwit/transfer/content"
	"godwit/transfer/evidence"
)

// comparison compares an entry's source and destination files.
type comparison struct {
	filecompare.Comparison
	// source and destination are the file versions to store in the index. Each is updated when its file is read.
	source, destination content.Version
}

// unknownVersion is used to compare whatever file is currently at a path, regardless of its version.
var unknownVersion = content.Version{Size: content.UnknownSize}

func (v *verifier) newComparison(e *plan.Entry, need evidence.Strength) *comparison {
	return v.comparisonOf(e, need, *e.Source, *e.Destination)
}

// comparisonOf is like newComparison, but uses the given versions instead of the entry's.
func (v *verifier) comparisonOf(e *plan.Entry, need evidence.Strength, source, destination content.Version) *comparison {
	openSource, openDestination := v.openers(e)
	c := &comparison{source: source, destination: destination}
	c.Need = need
	c.Source = v.source.Comparable(e.Path, &c.source, openSource)
	c.Copy = v.destination.Comparable(e.Path, &c.destination, openDestination)
	return c
}

// An opener opens an entry's source or destination file.
type opener = func(context.Context) (*filetree.File, error)

func (v *verifier) openers(e *plan.Entry) (source, destination opener) {
	source = func(ctx context.Context) (*filetree.File, error) { return v.reader.openSource(ctx, e) }
	destination = func(ctx context.Context) (*filetree.File, error) { return v.reader.openDestination(ctx, e) }
	return source, destination
}

// downloaded returns the total size of the files that the comparison read from servers.
func (c *comparison) downloaded() (bytes int64) {
	for _, f := range []*filecompare.File{c.Source, c.Copy} {
		if f.Read && !f.Local {
			bytes += f.Size
		}
	}
	return bytes
}

// onlyLocalCopyChanged reports whether the entry has an unchanged remote source and a local copy. The version of such a
// copy can change while its content stays the same, for example after a chmod or a hard link snapshot.
func (v *verifier) onlyLocalCopyChanged(e *plan.Entry) bool {
	if v.source.Local != nil || v.destination.Local == nil {
		return false
	}
	was := e.Synced
	if was == nil || was.Recent || was.Superseded {
		return false
	}
	return was.Source.Same(e.Source) || was.Source.SameListing(e.Source)
}

// comparisonWithRecord returns a comparison of a local copy against the checksum in the index. A file that was accepted
// as a copy based on its modification time has no checksum, so it is compared by time again.
func (v *verifier) comparisonWithRecord(e *plan.Entry) *comparison {
	c := v.newComparison(e, evidence.Likely)
	if e.Synced.HasCRC64 {
		c.Source.SetCRC64(e.Synced.CRC64)
	} else {
		c.Now = v.rules.Started
	}
	return c
}

// comparisonAfterChange returns a comparison for files that were in sync but have probably changed, or whose declared
// checksum has not been verified. It uses only the checksums in the index and the listings, and does not request any
// from the source or destination.
func (v *verifier) comparisonAfterChange(e *plan.Entry) *comparison {
	openSource, openDestination := v.openers(e)
	c := &comparison{source: *e.Source, destination: *e.Destination}
	c.Need = evidence.Likely
	c.Source = v.source.BareComparable(e.Path, &c.source, openSource)
	c.Copy = v.destination.BareComparable(e.Path, &c.destination, openDestination)

	was := e.Synced
	declared := v.spec.Checksums[e.Path]
	sameSource := was != nil && was.Source.Same(e.Source)
	// The ETag of a recently written file is unreliable: it may look like an MD5 but be derived from the time.
	stable := was == nil || !was.Recent
	if was != nil && was.HasCRC64 && was.Destination.Same(e.Destination) {
		c.Copy.SetCRC64(was.CRC64)
	}
	if stable && sameSource && c.Copy.Local {
		c.Source.Add(declared, evidence.Computed)
	}
	// The declared checksum is only verified when the source is read. Do not compare ETags, because they could decide
	// the comparison without reading the source.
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

// md5Of returns v's ETag as a checksum if it looks like an MD5, or else the zero value.
func md5Of(v *content.Version) content.Checksum {
	if v.MD5() == "" {
		return content.Checksum{}
	}
	return content.TagChecksum(v.ETag)
}

// acceptTimes lets the comparison rely on equal modification times, but only if the sync has never compared or written
// the file. Otherwise times can mislead: after an interruption, the destination may be a copy of a source that was
// rewritten within the same second. A file that --compare size accepted from a listing alone counts as never compared.
func (v *verifier) acceptTimes(e *plan.Entry, c *comparison) {
	uncompared := e.Synced == nil || (e.Synced.Source.Coarse() && !e.Synced.HasCRC64)
	mayMislead := v.attempt.maybeWritten || e.Differed || v.rules.MayHide(e.Path)
	if uncompared && !mayMislead && !v.rules.IgnoresTimes {
		c.Now = v.rules.Started
	}
}
