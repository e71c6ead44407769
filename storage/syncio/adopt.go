package syncio

import (
	"cmp"
	"context"
	"errors"
	"io"
	"slices"
	"time"

	"godwit/transfer/content"
	"godwit/transfer/syncs"
)

// claim is a checksum that a place has for a file.
type claim struct {
	content.Checksum
	// certain means that content with another checksum is other content. An ETag that only looks like
	// an MD5, or a note of the uploader, proves nothing unless it matches.
	certain bool
}

// candidate is what is known about one of two files that may be equal.
type candidate struct {
	*end
	version content.Version
	open    func(context.Context) (*openFile, error)
	// claims has the most reliable claim first.
	claims []claim
	// noted is the MD5 that the uploader has noted, if the place has no MD5 of its own.
	noted content.Checksum
	// stored is the modification time that a copy of the file gets; its precision may be unknown.
	stored content.Version
	// undated means that an object has only the time of its upload. Its copies get that time, but it is not
	// the time of the object's own source.
	undated bool
	// crc is the CRC-64 of the content, if isRead.
	crc    uint64
	isRead bool
	// failed is set if the file could not be read.
	failed bool
}

// adopt executes the action Verify for files about which the index tells nothing. Files of one size are
// most likely equal then, so they are compared even if that costs as much as a copy.
func (t *task) adopt(ctx context.Context) error {
	source := newCandidate(t.source, t.Source, t.openSource)
	destination := newCandidate(t.destination, t.Destination, t.openDestination)
	equal, err := t.areEqual(ctx, source, destination)
	_, stops := errors.AsType[stopError](err)
	switch {
	case stops, err != nil && ctx.Err() != nil:
		return err
	case destination.failed && t.mustKnow():
		return t.differs(err)
	case source.failed && (t.mustKnow() || t.Source.Size <= syncs.LargeFile):
		return t.sourceFailed(ctx, err)
	case !equal: // a copy needs no readable destination, and that of a large file resumes
		t.rules.Differs(&t.Entry)
		return nil
	}
	there, err := t.keepAttributes(ctx, destination.version, t.source.timeOf(&source.version))
	if err != nil {
		return err
	}
	synced := t.rules.InSync(source.version, there)
	synced.CRC64 = cmp.Or(source.crc, destination.crc)
	synced.HasCRC64 = source.isRead || destination.isRead
	t.Succeed(t.Outcome, synced)
	return nil
}

// openDestination opens the destination. Reading it from a server counts towards the rate limit.
func (t *task) openDestination(ctx context.Context) (*openFile, error) {
	f, err := t.destination.open(ctx, t.Path, false)
	if err == nil && t.destination.local == nil && t.hooks.Transferred != nil {
		f.transferred = func(n int) error { return t.hooks.Transferred(ctx, n) }
	}
	return f, err
}

func newCandidate(x *end, v *content.Version, open func(context.Context) (*openFile, error)) *candidate {
	c := &candidate{end: x, version: *v, open: open, stored: *v}
	if x.scheme.Hashes {
		c.add(content.RepositoryChecksum(v.ETag, v.Size), true)
	} else if v.MD5() != "" {
		c.add(md5Of(v), false)
	}
	return c
}

// areEqual compares two files in the cheapest way that their places allow: by their checksums, by reading
// one of them, by a stored time if there is no checksum, and last by reading both.
func (t *task) areEqual(ctx context.Context, source, destination *candidate) (bool, error) {
	// near is the file to read, and far the one whose checksum is used.
	near := source
	far := destination
	if destination.local != nil || source.scheme.Hashes {
		near, far = far, near
	}
	var tried claim
	if len(far.claims) > 0 && (near.local != nil || far.claims[0].certain) { // the listing is enough
		tried = far.claims[0]
		if equal, err := near.has(ctx, tried); equal || err != nil || tried.certain {
			return equal, err
		}
	}

	source.describe(ctx, t.Path)
	destination.describe(ctx, t.Path)
	// A program that edits an object may keep the note of its earlier content, but not its time.
	sameTime := source.stored.SameTime(&destination.stored) && !destination.undated && !t.rules.RemoveSource
	if sameTime {
		source.acceptNote()
		destination.acceptNote()
	}
	for _, a := range source.claims {
		i := slices.IndexFunc(destination.claims, func(b claim) bool { return b.Algorithm == a.Algorithm })
		if i < 0 {
			continue
		}
		b := destination.claims[i]
		if equal := a.Checksum == b.Checksum; (equal && !t.rules.RemoveSource) || (a.certain && b.certain) {
			return equal, nil
		}
		break // a less reliable claim does not overrule this one
	}
	if len(far.claims) == 0 && near.local == nil {
		near, far = far, near
	}
	if len(far.claims) > 0 && far.claims[0] != tried {
		best := far.claims[0]
		if equal, err := near.has(ctx, best); equal || err != nil || best.certain {
			return equal, err
		}
	}
	// After an interruption the destination may be the copy of content that has changed within a second.
	timeCounts := t.Synced == nil && !t.doubt && !t.Differed && !t.rules.MayHide(t.Path) && len(far.claims) == 0
	timeCounts = timeCounts && t.rules.TimeShowsCopy(&source.stored, &destination.stored)
	if timeCounts && source.version.Size == destination.version.Size && sameTime {
		return true, nil
	}

	if t.Source.Size > syncs.LargeFile && source.local == nil && destination.local != nil && !t.mustKnow() {
		return false, nil // a download costs the same, and resumes
	}
	for _, c := range []*candidate{destination, source} {
		if !c.isRead {
			if err := c.read(ctx, io.Discard); err != nil {
				return false, err
			}
		}
	}
	return source.crc == destination.crc && source.version.Size == destination.version.Size, nil
}

func (c *candidate) add(sum content.Checksum, certain bool) {
	if sum.Algorithm != "" {
		c.claims = append(c.claims, claim{Checksum: sum, certain: certain})
	}
}

// acceptNote makes the noted MD5 a claim. It precedes an ETag of parts, whose size has to be guessed.
func (c *candidate) acceptNote() {
	if c.noted.Algorithm == "" {
		return
	}
	i := slices.IndexFunc(c.claims, func(other claim) bool { return !other.certain })
	if i < 0 {
		i = len(c.claims)
	}
	c.claims = slices.Insert(c.claims, i, claim{Checksum: c.noted})
}

// describe asks a bucket for the checksums and the time that it stores with an object. If the bucket does
// not tell, the object is compared without them.
func (c *candidate) describe(ctx context.Context, path string) {
	if !c.scheme.HasBuckets() {
		return
	}
	c.stored.ModTime = time.Time{} // the listing has that of the upload
	req := c.at(path).Request()
	req.Length = 0
	resp, err := c.backend.Open(ctx, req)
	if err != nil {
		return
	}
	_ = resp.Body.Close() // it has no bytes
	object := resp.Info()
	if now := c.end.version(object); !c.version.Same(&now) {
		return
	}
	c.claims = nil
	if object.HasCRC64 {
		c.add(content.CRC64Checksum(object.CRC64), true)
	}
	c.add(resp.Checksum, resp.Checksum.Algorithm != "md5") // any writer can set the MD5 of a blob in Azure
	var tag content.Checksum
	if !object.OpaqueETag {
		tag = content.TagChecksum(object.ETag)
	}
	c.add(tag, false)
	if tag.Algorithm != "md5" {
		c.noted = object.NotedMD5
	}
	c.stored.ModTime = object.Metadata.ModTime
	c.undated = c.stored.ModTime.Equal(object.ModTime)
	if c.stored.ModTime.Nanosecond() != 0 {
		c.stored.Precision = time.Microsecond
	}
}

// has reports whether the file has a checksum.
func (c *candidate) has(ctx context.Context, want claim) (bool, error) {
	if want.Algorithm != content.CRC64 {
		proof := content.NewProof(want.Checksum, c.version.Size)
		err := c.read(ctx, proof)
		return err == nil && proof.Holds(), err
	}
	if !c.isRead {
		if err := c.read(ctx, io.Discard); err != nil {
			return false, err
		}
	}
	return content.CRC64Checksum(c.crc) == want.Checksum, nil
}

// read writes the content to w, and notes its version and its CRC-64.
func (c *candidate) read(ctx context.Context, w io.Writer) error {
	var whole digest
	f, err := c.open(ctx)
	if err == nil {
		whole, err = f.drainTo(w, content.Checksum{})
	}
	if err != nil {
		c.failed = true
		return err
	}
	c.version = recorded(&c.version, whole.version)
	c.crc = whole.crc
	c.isRead = true
	return nil
}
