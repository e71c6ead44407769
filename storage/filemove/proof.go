package filemove

import (
	"context"
	"errors"
	"os"
	"time"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/disk"
	"godwit/storage/filecompare"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/evidence"
)

// ErrDamaged indicates that a new copy has the wrong content. The wrapping error has the code checksum.mismatch if the
// copy was removed, so that the file can be copied again, and dest.exists otherwise.
var ErrDamaged = errors.New("copy is corrupt")

// Prove verifies that src.Copy has the content that was copied. It reads the copy unless the store computed a checksum.
// It also returns nil if there is nothing to compare with, because that source version is gone and its checksum is
// unknown. With src.CopyMayBeGone, a copy that the move wrote to a delete-on-read SFTP server is verified only by size.
//
// The error wraps [ErrCopyLost] or [ErrDamaged], is temporary, or reports that the copy cannot be read.
func Prove(ctx context.Context, src Copied) error {
	if src.Version.Kind != content.Regular {
		return nil
	}
	dst, now, err := src.examineCopy(ctx)
	if err != nil {
		return err
	}
	// The destination of an outbox may be an SFTP server that deletes files once they are read. Reading the copy back
	// would delete it before the recipient gets it, and the source would then be removed as if the copy had been
	// delivered. So compare only the sizes, without opening the copy. See TestOutboxLeavesItsCopyInAMailbox in
	// cmd/godwit/systemtest.
	dst.KeepUnopened = src.CopyMayBeGone && src.Written != nil && src.Written.Compare(now) != content.Unequal
	c := filecompare.Comparison{Need: evidence.Proof, Copy: dst}
	c.WithinStore = src.Written != nil && src.At.SharesStore(src.Copy.At.End)
	if c.Source, err = src.examineSource(ctx); c.Source == nil {
		return err
	}
	result, err := c.Run(ctx)
	// If the source cannot be read again, use the checksum computed during the copy.
	if c.Source.Failed && !isTemporary(err) && src.HasCRC64 {
		c.Source = src.recorded()
		result, err = c.Run(ctx)
	}
	switch {
	case c.Source.Failed && isMissing(err), errors.Is(err, backend.ErrDeclined):
		return nil
	case c.Source.Failed:
		return refusal("source not removed: cannot compare it with its copy", err)
	case err != nil:
		return src.Copy.explainUnread(ctx, err)
	case result == evidence.Equal:
		return nil
	case result == evidence.Unknown:
		return Unreadable(errcode.Errorf(errcode.NotRemoved, "access denied, and no verified checksum is available"))
	case src.Written == nil, src.Written.Compare(now) == content.Unequal, dst.Size != src.Version.Size:
		return errCopyLost()
	// The copy has the right size but different content. It may be corrupt, or another program may have replaced it
	// right after the write, and removing it would destroy that program's data. Keep both files unless this move is
	// known to have written it. See TestFileThatReplacesANewCopyIsKept in cmd/godwit/systemtest.
	case !src.hasWritten(dst, now):
		return errDamaged(errcode.DestExists, "source not removed: %s does not match the data sent "+
			"(corrupted in transit or replaced by another program); check it, then remove it or run the command again with --if-exists overwrite",
			src.Copy.redacted())
	}
	return src.discardDamaged(ctx, now)
}

// hasWritten reports whether the file now at the destination is known to be the one that this move wrote. For an
// object, it compares the ETag that the write returned. Other backends return no version from a write, so c.Written may
// describe another writer's file. There, the file must match the downloaded content or have the source's modification
// time. A matching time counts only if it is more than a minute old.
func (c *Copied) hasWritten(dst *filecompare.File, now *content.Version) bool {
	if c.Copy.At.Scheme().HasBuckets() {
		return c.Written.ETag != "" && c.Written.ETag == now.ETag
	}
	asReceived := c.HasCRC64 && dst.HasCRC64 && dst.CRC64 == c.CRC64
	return asReceived || evidence.TimeShowsCopy(&c.Version, now, time.Now())
}

// examineCopy gathers what is known about the file at the destination, for comparison with the source, and returns it
// with the file's version. It sends no request if the store confirmed the checksum during the write.
func (c *Copied) examineCopy(ctx context.Context) (*filecompare.File, *content.Version, error) {
	if c.Verified && c.HasCRC64 {
		dst := c.Copy.unread(*c.Written)
		dst.SetCRC64(c.CRC64)
		return dst, c.Written, nil
	}
	info, now, err := c.Copy.describe(ctx)
	switch {
	case isPermanent(err) && c.mayBeWriteOnly():
		dst := c.Copy.unread(*c.Written)
		dst.Add(content.TagChecksum(c.Written.ETag), evidence.Tag)
		return dst, c.Written, nil
	case err != nil:
		return nil, nil, Unreadable(err)
	case now == nil, now.Kind != content.Regular:
		return nil, nil, errCopyLost()
	}
	dst := c.Copy.comparable(*now)
	dst.Learn(info)
	return dst, now, nil
}

// examineSource returns the source for a comparison, or nil if nothing is known about the version that was copied.
func (c *Copied) examineSource(ctx context.Context) (*filecompare.File, error) {
	switch scheme := c.At.Scheme(); {
	case scheme.HasBuckets():
		return c.examineObject(ctx)
	case !c.HasCRC64:
		return c.comparable(c.Version), nil
	// Allow the comparison to reread a local source. If the copy's store reports a checksum other than CRC-64,
	// computing that checksum locally is cheaper than downloading the copy.
	case scheme.IsLocal():
		src := c.comparable(c.Version, content.CRC64Checksum(c.CRC64))
		src.SetCRC64(c.CRC64)
		return src, nil
	}
	// Use the checksum computed during the copy rather than downloading the source again. The source is read anyway
	// before it is removed, to check for changes.
	return c.recorded(), nil
}

// examineObject is examineSource for an object in a bucket. The download may have been corrupted, which the removal
// would not detect because it compares only ETags. The CRC-64 of the downloaded data is therefore trusted only if the
// download was verified against the store's checksum, or if that version of the object is gone.
func (c *Copied) examineObject(ctx context.Context) (*filecompare.File, error) {
	info, now, err := c.describe(ctx)
	switch {
	case isTemporary(err):
		return nil, err
	case now != nil && !c.differs(now):
		src := c.comparable(*now)
		src.Learn(info)
		if c.HasCRC64 && !src.HasCRC64 && info.Checksum.Algorithm != "" {
			src.SetCRC64(c.CRC64)
		}
		return src, nil
	case c.HasCRC64:
		return c.recorded(), nil
	}
	return nil, refusal("source not removed: cannot compare it with its copy", err)
}

// recorded returns a stand-in for the source that carries the CRC-64 computed during the copy. Its content is never
// read.
func (c *Copied) recorded() *filecompare.File {
	src := c.unread(content.Version{Size: content.UnknownSize})
	src.SetCRC64(c.CRC64)
	return src
}

// mayBeWriteOnly reports whether the copy can be assumed to exist even if a stat is denied. This is the case if an
// object store has just confirmed the write, because the user may have write-only access.
func (c *Copied) mayBeWriteOnly() bool { return c.Fresh && c.Copy.At.Scheme().HasBuckets() }

// Unreadable wraps err to report that a move's copy cannot be read. Temporary errors and login failures are returned
// unchanged.
func Unreadable(err error) error {
	if isTemporary(err) || errcode.Has(err, errcode.Login) {
		return err
	}
	return errcode.Errorf(errcode.NotRemoved, "source not removed: cannot read its copy: %s; grant read access to the destination and "+
		"run the command again, or copy the file and remove the source manually", causeOf(err))
}

// explainUnread returns the error for a copy whose stat succeeded but whose read failed.
func (f File) explainUnread(ctx context.Context, err error) error {
	if errcode.Has(err, errcode.SourceChanged) {
		return errCopyLost()
	}
	if !isMissing(err) {
		return Unreadable(err)
	}
	// FTP servers send the same reply for missing and protected files.
	switch now, statErr := f.stat(ctx, content.Regular); {
	case statErr != nil:
		return Unreadable(statErr)
	case now == nil:
		return errCopyLost()
	}
	return Unreadable(errcode.Errorf(errcode.NotRemoved, "file exists on the server, but cannot be downloaded"))
}

// causeOf returns an error's message without its hint.
func causeOf(err error) string { return errcode.WithoutAdvice(backend.AsError(err).Message) }

// discardDamaged removes a corrupt copy, unless the source is gone and the copy is all that remains.
func (c *Copied) discardDamaged(ctx context.Context, now *content.Version) error {
	const damage = "copy was corrupted in transit"
	remains, err := c.remains(ctx)
	if err != nil {
		return refusal(damage+", and the source cannot be checked", err)
	}
	// The source was removed or replaced, so the file cannot be copied again. Keep the corrupt copy, which is all that
	// remains, and tell the user to check it. See TestDamagedCopyStaysIfItsSourceIsGone.
	if !remains {
		return errDamaged(errcode.DestExists, "%s, and the source was changed or removed; check %s", damage, c.Copy.redacted())
	}
	err = c.Copy.checkUnchanged(ctx, now)
	if err == nil {
		err = remove(ctx, c.Copy, now)
	}
	switch {
	case err == nil:
		return errDamaged(errcode.Mismatch, "%s: removed the copy and kept the source; check proxies and disks for faults, then run the command again", damage)
	case isTemporary(err):
		return err
	case errcode.Has(err, errcode.SourceChanged), errors.Is(err, errTaken):
		return errCopyLost()
	}
	return errDamaged(errcode.DestExists, "%s and cannot be removed (%s), so the source was kept; remove %s, or run the command again with --if-exists overwrite",
		damage, causeOf(err), c.Copy.redacted())
}

// remains reports whether the source still exists and appears unchanged since it was copied. It looks under both the
// original name and the temporary name used during removal.
func (c *Copied) remains(ctx context.Context) (bool, error) {
	now, err := c.stat(ctx, content.Regular)
	if err != nil || c.isUnchanged(now) {
		return err == nil, err
	}
	// Ignore the error, because the temporary name may be too long for the server.
	now, _ = c.sibling(asideName(c.name(), &c.Version)).stat(ctx, content.Regular)
	return now != nil, nil
}

// isUnchanged reports whether the source exists and is still the version that was copied.
func (c *Copied) isUnchanged(now *content.Version) bool { return now != nil && !c.differs(now) }

func errDamaged(code errcode.Code, format string, args ...any) error {
	e := errcode.Errorf(code, format, args...)
	e.Err = ErrDamaged
	return e
}

// Proof records that an existing file has the same content as a source.
type Proof struct {
	// Source is the source's metadata from before it was read.
	Source, Copy backend.Info
	// CRC64 is the CRC-64/NVME of the content, if HasCRC64 is set.
	CRC64    uint64
	HasCRC64 bool
}

// FindCopy compares an existing destination with a source, which must also match the given checksums. It returns nil if
// the destination is not found, and fails with dest.exists if it is not a copy. Unless src.Stays is set, the caller
// must call [Probe.CheckDistinct] first.
func FindCopy(ctx context.Context, src, dst File, sums ...content.Checksum) (*Proof, error) {
	to, err := dst.stat(ctx, content.Regular)
	if isTemporary(err) {
		return nil, err
	}
	// The destination is missing, or the server denied the stat. The write will reveal whether it exists.
	if to == nil {
		return nil, nil
	}
	var p Proof
	p.Source, err = src.Backend.Stat(ctx, src.At)
	if err != nil {
		return nil, err
	}
	from, err := src.stat(ctx, content.Regular)
	if from == nil {
		return nil, err
	}
	entry, err := dst.entry(ctx)
	if isTemporary(err) {
		return nil, err
	}
	// Do not accept a link as a copy: it may point to the source and would break when the source is removed.
	if entry != nil && entry.Kind == content.Link {
		return nil, errcode.Errorf(errcode.DestExists, "%s exists and is a symlink", dst.redacted())
	}
	if err := CheckAdoptable(src, dst); err != nil && from.Size == to.Size && !src.Stays {
		return nil, err
	}
	p.Source.Size = from.Size
	// The source may be on an SFTP server that deletes files once they are read, so comparing would delete it. If the
	// files then turned out to differ and the destination could not be replaced, the content would be lost. A
	// destination that is older than the source is unlikely to be a copy of it, so do not open the source in that case,
	// unless a move has checksums to verify. See "mv FILE DST" in TestMailboxKeepsAFileWhoseNameIsTaken_Long in
	// cmd/godwit/systemtest.
	mustVerifySums := len(sums) > 0 && !src.Stays
	src.keepUnopened = !mustVerifySums && from.NewerThan(to)
	// On a server that deletes files once they are read, comparing would delete the destination before its recipient
	// downloads it, and the copy would still report success.
	dst.keepUnopened = src.Stays
	c, err := checkEqual(ctx, src, from, dst, to, sums...)
	if err != nil {
		return nil, err
	}
	p.CRC64, p.HasCRC64 = c.CRC64()
	p.Copy, err = dst.Backend.Stat(ctx, dst.At)
	if err != nil {
		return nil, err
	}
	return &p, nil
}

// checkEqual fails with dest.exists unless the given versions of two files have the same content. If they do, it
// flushes the destination to disk.
func checkEqual(ctx context.Context, src File, from *content.Version, dst File, to *content.Version, sums ...content.Checksum) (filecompare.Comparison, error) {
	differ := errcode.Errorf(errcode.DestExists, "%s exists with different content", dst.redacted())
	c := filecompare.Comparison{Need: evidence.Proof, Source: src.comparable(*from, sums...), Copy: dst.comparable(*to)}
	if from.Kind != content.Regular || to.Kind != content.Regular {
		return c, differ
	}
	// If the user supplied checksums, force the source to be read, because that is when they are verified. Otherwise
	// the checksums reported by the store could decide the comparison without a read.
	if len(sums) > 0 {
		c.Source.Forget()
	}
	result, err := c.Run(ctx)
	switch {
	case errors.Is(err, backend.ErrDeclined):
		return c, errcode.Errorf(errcode.DestExists, "%s exists and was not compared: the server may delete files on read (see --sftp-mode)", dst.redacted())
	case c.Copy.Failed:
		return c, dst.explainUnread(ctx, err)
	case err != nil:
		return c, err
	case result != evidence.Equal:
		return c, differ
	}
	return c, Flush(ctx, dst)
}

// Flush syncs a local file written by another program, along with its folder entry. It does nothing for remote files.
func Flush(ctx context.Context, f File) error {
	local, ok := f.Backend.(backend.FileSystem)
	if !ok {
		return nil
	}
	if err := local.SyncFolder(ctx, f.At); err != nil {
		return err
	}
	file, err := os.Open(f.At.Path())
	if err == nil {
		err = errors.Join(file.Sync(), file.Close())
	}
	if err != nil {
		return backend.StoreError(disk.Error("sync", f.At.Path(), storage.ErrUnavailable, err))
	}
	return nil
}
