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

// ErrDamaged is the cause of the error for a new copy that turns out to have other content. The code is
// checksum.mismatch if that copy has been removed, so that the file can be copied again, and otherwise
// dest.exists.
var ErrDamaged = errors.New("copy is corrupt")

// Prove returns nil if src.Copy has the content that was copied. It reads the copy unless its store has
// computed a checksum. Prove also returns nil if there is nothing to compare with, because that version of
// the source is gone and its checksum is unknown. With src.CopyMayBeGone, a copy that the move has written to
// an SFTP mailbox is accepted by its size.
//
// The error has the cause [ErrCopyLost] or [ErrDamaged], or is temporary, or says that the copy cannot be
// read.
func Prove(ctx context.Context, src Copied) error {
	if src.Version.Kind != content.Regular {
		return nil
	}
	dst, now, err := src.examineCopy(ctx)
	if err != nil {
		return err
	}
	// An outbox has written its copy to an SFTP mailbox, which removes a file once it has been read. Reading
	// the copy back would remove it before the recipient gets it. The missing copy would then count as
	// collected, and the source would be removed too. So the copy stays unopened, and an equal size is
	// enough. TestOutboxLeavesItsCopyInAMailbox in cmd/godwit/systemtest shows this.
	dst.KeepUnopened = src.CopyMayBeGone && src.Written != nil && src.Written.Compare(now) != content.Unequal
	c := filecompare.Comparison{Need: evidence.Proof, Copy: dst}
	c.WithinStore = src.Written != nil && src.At.SharesStore(src.Copy.At.End)
	if c.Source, err = src.examineSource(ctx); c.Source == nil {
		return err
	}
	result, err := c.Run(ctx)
	// If the source cannot be read again, the checksum that was computed during the copy stands in for it.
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
	// The move has written its copy, and now finds other content of the same size. The copy may be damaged,
	// or another program may have replaced it just after the write. Removing the file as a damaged copy would
	// destroy that program's data. So both files stay, unless the file is known to be the move's own.
	// TestFileThatReplacesANewCopyIsKept in cmd/godwit/systemtest shows this.
	case !src.hasWritten(dst, now):
		return errDamaged(errcode.DestExists, "source not removed: %s does not match the data sent "+
			"(corrupted in transit or replaced by another program); check it, then remove it or run the command again with --if-exists overwrite",
			src.Copy.redacted())
	}
	return src.discardDamaged(ctx, now)
}

// hasWritten reports whether the file at the destination is known to be the one that this move has written.
// Only a bucket names the version in its response to the write. Elsewhere, c.Written may describe the file
// of another writer, so the file must have the content that was received, or the time of the source. That
// time counts only if it is over a minute old.
func (c *Copied) hasWritten(dst *filecompare.File, now *content.Version) bool {
	if c.Copy.At.Scheme().HasBuckets() {
		return c.Written.ETag != "" && c.Written.ETag == now.ETag
	}
	asReceived := c.HasCRC64 && dst.HasCRC64 && dst.CRC64 == c.CRC64
	return asReceived || evidence.TimeShowsCopy(&c.Version, now, time.Now())
}

// examineCopy returns the copy for a comparison, and its version. It makes no request if the store has
// confirmed the checksum during the write.
func (c *Copied) examineCopy(ctx context.Context) (*filecompare.File, *content.Version, error) {
	if c.Verified && c.HasCRC64 {
		dst := c.Copy.unread(*c.Written)
		dst.SetCRC64(c.CRC64)
		return dst, c.Written, nil
	}
	info, now, err := c.Copy.describe(ctx)
	switch {
	case err != nil && !isTemporary(err) && c.mayBeWriteOnly():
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
	// A local source may be read again. That saves downloading the copy if its store reports another kind of
	// checksum than the CRC-64.
	case scheme.IsLocal():
		src := c.comparable(c.Version, content.CRC64Checksum(c.CRC64))
		src.SetCRC64(c.CRC64)
		return src, nil
	}
	// The source is not downloaded for the proof, because the removal reads it anyway to see whether it has
	// changed.
	return c.recorded(), nil
}

// examineObject is examineSource for an object in a bucket. The object may have been damaged during its
// download, and its removal would not notice that, because it compares only the ETag. So the CRC-64 of the
// downloaded bytes stands for the object only if the download was checked against a checksum of the store, or
// if that version of the object cannot be found any more.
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

// recorded returns a stand-in for the content that was copied. It has the recorded CRC-64, and is never read.
func (c *Copied) recorded() *filecompare.File {
	src := c.unread(content.Version{Size: content.UnknownSize})
	src.SetCRC64(c.CRC64)
	return src
}

// mayBeWriteOnly reports whether the copy counts as present although its store refuses to describe it. That
// holds for a bucket that has just confirmed the write, because a user may be allowed to write but not to
// read.
func (c *Copied) mayBeWriteOnly() bool { return c.Fresh && c.Copy.At.Scheme().HasBuckets() }

// Unreadable returns the error of a move whose copy cannot be examined because of err. A temporary error or a
// failed login is returned unchanged.
func Unreadable(err error) error {
	if isTemporary(err) || errcode.Has(err, errcode.Login) {
		return err
	}
	return errcode.Errorf(errcode.NotRemoved, "source not removed: cannot read its copy: %s; grant read access to the destination and "+
		"run the command again, or copy the file and remove the source manually", causeOf(err))
}

// explainUnread returns the error for a copy that was described, and then could not be read.
func (f File) explainUnread(ctx context.Context, err error) error {
	if errcode.Has(err, errcode.SourceChanged) {
		return errCopyLost()
	}
	if !isMissing(err) {
		return Unreadable(err)
	}
	// An FTP server has one reply for a missing and for a protected file.
	switch now, statErr := f.stat(ctx, content.Regular); {
	case statErr != nil:
		return Unreadable(statErr)
	case now == nil:
		return errCopyLost()
	}
	return Unreadable(errcode.Errorf(errcode.NotRemoved, "file exists on the server, but cannot be downloaded"))
}

// causeOf returns the message of an error without its advice.
func causeOf(err error) string { return errcode.WithoutAdvice(backend.AsError(err).Message) }

// discardDamaged removes the version of the copy that was written with the wrong content, unless that is all
// that is left of the file.
func (c *Copied) discardDamaged(ctx context.Context, now *content.Version) error {
	const damage = "copy was corrupted in transit"
	remains, err := c.remains(ctx)
	if err != nil {
		return refusal(damage+", and the source cannot be checked", err)
	}
	// The copy has arrived damaged, and the source has since been removed or replaced. The file cannot be
	// copied again, so removing the damaged copy would destroy all that is left of it. The copy stays, and
	// the user is told to check it. TestDamagedCopyStaysIfItsSourceIsGone shows this.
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

// remains reports whether the source seems to have the version that was copied, or is set aside.
func (c *Copied) remains(ctx context.Context) (bool, error) {
	now, err := c.stat(ctx, content.Regular)
	if err != nil || (now != nil && !c.differs(now)) {
		return err == nil, err
	}
	// The error is ignored, because the name with its suffix may be too long for the server.
	now, _ = c.sibling(asideName(c.name(), &c.Version)).stat(ctx, content.Regular)
	return now != nil, nil
}

func errDamaged(code errcode.Code, format string, args ...any) error {
	e := errcode.Errorf(code, format, args...)
	e.Err = ErrDamaged
	return e
}

// Proof says that an existing file has the content of a source.
type Proof struct {
	// Source describes the source before it was read.
	Source, Copy backend.Info
	// CRC64 is the CRC-64/NVME of the content, if HasCRC64 is set.
	CRC64    uint64
	HasCRC64 bool
}

// FindCopy compares an existing destination with a source, which must also have the given checksums. It
// returns nil if it finds no destination, and fails with dest.exists if that is not a copy. Unless the source
// stays, the caller must have used [Probe.CheckDistinct].
func FindCopy(ctx context.Context, src, dst File, sums ...content.Checksum) (*Proof, error) {
	to, err := dst.stat(ctx, content.Regular)
	if isTemporary(err) {
		return nil, err
	}
	// The destination is missing, or the server refuses to describe it. The write will show whether the name
	// is free.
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
	// A link is not accepted as a copy. It may lead to the source, and would then break when the source is
	// removed.
	if entry != nil && entry.Kind == content.Link {
		return nil, errcode.Errorf(errcode.DestExists, "%s exists and is a symlink", dst.redacted())
	}
	if err := CheckAdoptable(src, dst); err != nil && from.Size == to.Size && !src.Stays {
		return nil, err
	}
	p.Source.Size = from.Size
	// The source is in an SFTP mailbox, which removes a file once it has been read, and the destination has
	// an older file of the same name and size. Comparing the two would consume the source. If they then
	// differ, the move may not replace the destination, and the source's content is lost. A file that is
	// older than the source is unlikely to be its copy, so the mailbox's file is not opened, unless a move
	// has checksums to verify. TestMailboxKeepsAFileWhoseNameIsTaken_Long in cmd/godwit/systemtest shows this,
	// in the case "mv FILE DST".
	src.keepUnopened = (len(sums) == 0 || src.Stays) && from.NewerThan(to)
	// A destination in a mailbox would be gone before its recipient collects it, and a copy would still succeed.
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

// checkEqual fails with dest.exists unless two files with these versions have the same content. It makes an
// equal destination durable.
func checkEqual(ctx context.Context, src File, from *content.Version, dst File, to *content.Version, sums ...content.Checksum) (filecompare.Comparison, error) {
	differ := errcode.Errorf(errcode.DestExists, "%s exists with different content", dst.redacted())
	c := filecompare.Comparison{Need: evidence.Proof, Source: src.comparable(*from, sums...), Copy: dst.comparable(*to)}
	if from.Kind != content.Regular || to.Kind != content.Regular {
		return c, differ
	}
	// The user's checksums are verified only while the source is read. So the checksums that its store
	// reports are dropped, because they could end the comparison without a read.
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

// Flush writes a local file and its folder entry to the disk, for a file that another program has written. It
// does nothing in other places.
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
