package filemove

import (
	"context"
	"errors"
	"time"

	"godwit/internal/hostgate"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/disk"
	"godwit/storage/filecompare"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/evidence"
	"godwit/transfer/place"
)

// Copied describes a source file that has been copied. The copy must be durable.
type Copied struct {
	File
	// Version is the version that was read, including when it was observed.
	Version content.Version
	// CRC64 is the CRC-64/NVME of the copy, if HasCRC64 is set.
	CRC64    uint64
	HasCRC64 bool
	// Copy is the file at the destination, and is optional. It is read if the checksum is needed and not
	// known. The source is kept if Copy turns out to be the source itself under another name.
	Copy File
	// CopyMayBeGone allows removing the source even if Copy is missing, for destinations where a recipient may already
	// have picked up and deleted the file.
	CopyMayBeGone bool
	// Written is the copy's version if this move wrote it, and nil otherwise. A corrupt copy is removed only if Written
	// is set.
	Written *content.Version
	// Fresh is set if the copy was just written. Verified is set if the store also confirmed its checksum. Both are
	// valid only if Written is set.
	Fresh, Verified bool
	// StaysAside controls what happens if the source cannot be removed and a new file has taken its original name. If
	// set, the source keeps its temporary name instead of being renamed to something like "report~1a2b3c4d.csv", and
	// the caller must retry the removal later.
	StaysAside bool
	// OnlyAside restricts the removal to a file that an earlier call renamed to its temporary name. A file under the
	// source's original name is left alone.
	OnlyAside bool

	// raced is set if the file disappeared during a removal attempt.
	raced bool
}

// CanRemove returns an error if a file's location does not allow removal, or if the file is open for writing. It does
// not contact a server.
func CanRemove(ctx context.Context, f File) error {
	remover, ok := f.Backend.(backend.Remover)
	if !ok {
		return errcode.Errorf(errcode.NotRemoved, "cannot remove files from %s:// URLs; copy them instead", f.At.Scheme().Name)
	}
	if IsOpen(ctx, f) {
		return errOpen()
	}
	if guarded, ok := remover.(backend.Guarded); ok {
		if err := guarded.Permits(ctx, backend.Stage, f.At); err != nil {
			return err
		}
	}
	if f.At.Scheme().IsLocal() && !f.At.IsFolder() && disk.IsReadOnly(f.parent().At.Path()) {
		return errcode.Errorf(errcode.NotRemoved, "cannot move %s: its folder is read-only", f.redacted())
	}
	return nil
}

// Remove removes the version that was copied, and returns nil if it is already gone. The caller must first verify the
// copy with [Prove]. Remove fails with source.changed if the file has a different version, and with source.not_removed
// if the server rejects the removal. After a temporary error, the file may be left under its temporary name, and the
// call must be retried.
//
// For a symbolic link, only the link is removed. A versioned bucket keeps the object behind a delete marker.
func Remove(ctx context.Context, src Copied) error {
	return refusal("copied the file, but failed to remove the source", src.take(ctx, unlessOpen(remove)))
}

// alwaysRead is the size in bytes of the largest local source that is compared with its copy even if its metadata is
// unchanged. To save time, larger files are not reread.
const alwaysRead = 16 << 20

// A disposal is the last step of a move: it removes or archives f. The now parameter is the file's current version. The
// caller has already verified that f has the content that was copied.
type disposal func(ctx context.Context, f File, now *content.Version) error

// take calls dispose to remove or archive the source, provided that it has not changed since it was copied.
func (c *Copied) take(ctx context.Context, dispose disposal) error {
	unlock, err := c.lockInode(ctx)
	if err != nil {
		return err
	}
	defer unlock()
	for range maxRaces {
		err = c.takeLocked(ctx, dispose)
		// A concurrent move from the same folder may remove or restore the file during the comparison. The copy has
		// already succeeded, so retry instead of failing; the file will then be either gone or back under its original
		// name. See TestSourceThatAnotherMoverTakes in cmd/godwit/systemtest.
		if !errors.Is(err, errTaken) {
			break
		}
		c.raced = true
	}
	return err
}

// maxRaces is the maximum number of attempts for a removal that races with another move.
const maxRaces = 5

// errTaken indicates that another move removed, renamed or restored the file.
var errTaken = errors.New("file was claimed by another move")

func errVanished() error {
	e := errcode.Errorf(errcode.NotRemoved, "another program keeps renaming the source; try again after it finishes")
	e.Err = errTaken
	return e
}

// explainRace replaces a permanent error with one that wraps errTaken if the file has disappeared, since that is
// probably the cause. Other errors, and nil, are returned unchanged.
func (f File) explainRace(ctx context.Context, err error) error {
	if !isPermanent(err) || errors.Is(err, ErrCopyLost) {
		return err
	}
	if now, statErr := f.stat(ctx, content.Regular); now != nil || statErr != nil {
		return err
	}
	// Some servers report a protected file as missing, so confirm with the listing.
	if now, listErr := f.entry(ctx); now != nil || listErr != nil {
		return err
	}
	return errVanished()
}

// takeLocked makes a single attempt to remove or archive the source. It first renames the source to its temporary name,
// if possible.
func (c *Copied) takeLocked(ctx context.Context, dispose disposal) error {
	renamer, ok := c.Backend.(backend.Renamer)
	aside := c.sibling(asideName(c.name(), &c.Version))
	// Do not truncate the name to fit the suffix, because [Restore] derives the original name from it.
	if !ok || len(aside.name()) > maxName {
		return c.takeInPlace(ctx, dispose)
	}
	before, err := c.stat(ctx, c.Version.Kind)
	if err != nil {
		return err
	}
	renamed := false
	if c.isUnchanged(before) && !c.OnlyAside {
		err := renamer.Rename(ctx, c.At, aside.At)
		if isTemporary(err) {
			return err
		}
		renamed = err == nil
	}
	// Reading a small file finds it too, which saves a request to its server. Any other result is examined below.
	onlyNeedsRead := c.Copy.Backend == nil && c.HasCRC64 && !c.At.Scheme().IsLocal()
	isSmall := renamed && before.Size <= backend.SmallFile
	if isSmall && onlyNeedsRead && c.compare(ctx, aside, before) == nil {
		return c.takeAside(ctx, aside, before, true, dispose)
	}

	// Look for the file under its temporary name even if we did not just rename it, because an earlier attempt may
	// have.
	now, err := aside.stat(ctx, c.Version.Kind)
	switch {
	case isTemporary(err):
		return err
	// An earlier call may have set aside a symbolic link whose target was later removed, which stat reports as missing.
	// Without the broken link check, the move would succeed and leave the link as NAME.godwit-TAG.moving. See
	// TestBrokenLinkIsNotLeftAside.
	case now == nil && !renamed && !c.hasBrokenLink(ctx, aside):
		return c.takeInPlace(ctx, dispose)
	// The file was renamed but cannot be found under its new name. Either the server hides that name, another move
	// restored the file, or it is a broken link. Rename it back if it exists, and continue with its original name.
	case now == nil:
		if _, err := restore(ctx, aside, maxNames); err != nil {
			return err
		}
		return c.takeInPlace(ctx, dispose)
	}
	// Another program can rewrite a local file, keeping its size and modification time, between the stat and the rename
	// above. The rename updates the ctime, which hides that write, so the new content would be removed without a copy.
	// Therefore trust the version only for files larger than alwaysRead, and reread smaller ones. See
	// TestOnlyLargeStableFileIsNotRead.
	identified := renamed && now.Size > alwaysRead && c.identifies(before) && onlyRenamed(before, now)
	return c.takeAside(ctx, aside, now, identified, dispose)
}

// hasBrokenLink reports whether a name that stat cannot find is a symbolic link. On a server this requires a folder
// listing, so it is checked only if the file disappeared during this removal.
func (c *Copied) hasBrokenLink(ctx context.Context, aside File) bool {
	if !c.raced && !c.At.Scheme().IsLocal() {
		return false
	}
	entry, _ := aside.entry(ctx)
	return entry != nil && entry.Kind == content.Link
}

// takeAside calls dispose on a file that was set aside, or restores it. If identified is set, the content is known
// to be unchanged, so the file is not read.
//
// It first checks the copy and the content, and calls dispose. After a permanent failure, it restores the file. If the
// copy check failed, it then looks for the copy again, to distinguish a link to the source from a copy that is really
// gone.
func (c *Copied) takeAside(ctx context.Context, aside File, now *content.Version, identified bool, dispose disposal) error {
	// The destination may be a symbolic link to the source. It would always compare equal, and removing the source
	// would lose the file. Such a link is broken while the source has its temporary name, so check now that the copy
	// exists. See TestLinks.
	err := c.findCopy(ctx)
	if err == nil {
		err = c.checkNotSuccessor(ctx)
	}
	// Treat any error as a missing copy, because some servers report a broken link with an error other than "not
	// found".
	copyGone := err != nil
	// Another program may have written to the source between the copy and the rename, and removing the file would lose
	// that data. In that case the comparison fails with source.changed, and the file is restored below. See
	// TestChangedFileReturnsBesideItsSuccessor.
	if err == nil && !identified {
		err = aside.explainRace(ctx, c.compare(ctx, aside, now))
	}
	if err == nil {
		err = aside.explainRace(ctx, dispose(ctx, aside, now))
	}
	if !isPermanent(err) || errors.Is(err, errTaken) {
		return err
	}
	names := maxNames
	// The source was copied but cannot be removed, and the sender may have stored a new file under its name. If it were
	// restored as "report~1a2b3c4d.csv", the next run would deliver it again as a new file. Try only the original name,
	// and leave the file set aside if that is taken. See TestRefusedFileStaysAsideIfItsNameIsTaken.
	mayStayAside := c.StaysAside && !errcode.Has(err, errcode.SourceChanged)
	if mayStayAside && (c.HasCRC64 || !copyGone) {
		names = 1
	}
	name, restoreErr := restore(ctx, aside, names)
	stays := errcode.Has(restoreErr, errcode.DestExists)
	switch {
	case stays && !copyGone:
		return err
	// The source could not be restored because a new file has taken its name. The check below still works: if the
	// destination is a link to that name, it now resolves to the new file.
	case stays:
	case restoreErr != nil:
		return restoreErr
	case !copyGone:
		return err
	case name != c.name():
		return errChanged()
	}

	// The copy was missing while the source had its temporary name. If it reappears now that the original name exists
	// again, it must be a link to the source or another path to the same file.
	err = c.findCopy(ctx)
	if err == nil {
		return errSameFile()
	}
	if !errors.Is(err, ErrCopyLost) || !c.CopyMayBeGone {
		return err
	}
	// The copy really is gone, but that is allowed because its recipient may have picked it up. Retry the removal
	// without checking the copy.
	c.Copy = File{}
	return c.takeLocked(ctx, dispose)
}

// findCopy returns nil if the copy exists or need not exist, and [ErrCopyLost] if it is known to be missing.
func (c *Copied) findCopy(ctx context.Context) error {
	if c.Copy.Backend == nil {
		return nil
	}
	_, err := c.statCopy(ctx)
	return err
}

// checkNotSuccessor verifies the copy's content if a new file (the "successor") has taken the source's name while the
// source is set aside.
//
// On a file server, the copy may be a link to the source, which findCopy detects because the link is broken. But if the
// sender just stored a new file under that name, the link resolves and looks like a copy, and the source would be
// removed without one. See TestMoveModelWithLinkToSuccessor in actors/syncactor.
func (c *Copied) checkNotSuccessor(ctx context.Context) error {
	scheme := c.Copy.At.Scheme()
	onFileServer := scheme.HasHost() && !scheme.HasBuckets()
	hasCopyOnFileServer := c.Copy.Backend != nil && onFileServer
	if !hasCopyOnFileServer || !c.HasCRC64 {
		return nil
	}
	successor, err := c.stat(ctx, content.Regular)
	if isTemporary(err) {
		return err
	}
	if successor == nil {
		return nil
	}
	both := filecompare.Comparison{Need: evidence.Proof, Source: c.recorded()}
	both.Copy = c.Copy.comparable(content.Version{Size: content.UnknownSize})
	switch result, err := both.Run(ctx); {
	case err != nil:
		return c.Copy.explainUnread(ctx, err)
	case result != evidence.Equal:
		return errCopyLost()
	}
	return nil
}

// statCopy returns the copy's current version. Any error means that the copy may be missing, because some servers
// return "access denied" for a broken link. The exception is an object store that has just confirmed the write; see
// mayBeWriteOnly.
func (c *Copied) statCopy(ctx context.Context) (*content.Version, error) {
	now, err := c.Copy.stat(ctx, c.Version.Kind)
	switch {
	case isPermanent(err) && c.mayBeWriteOnly():
		return c.Written, nil
	case err != nil:
		return nil, Unreadable(err)
	case now == nil:
		return nil, errCopyLost()
	}
	return now, nil
}

// takeInPlace calls dispose on the source without renaming it first.
func (c *Copied) takeInPlace(ctx context.Context, dispose disposal) error {
	if c.OnlyAside {
		return nil
	}
	now, err := c.stat(ctx, c.Version.Kind)
	if err != nil {
		return err
	}
	// Some servers report a protected file as missing, so confirm with the listing that the source is gone.
	if now == nil && !c.At.Scheme().HasBuckets() {
		now, err = c.entry(ctx)
	}
	switch {
	case isTemporary(err):
		return err
	case now == nil:
		return nil
	case c.differs(now):
		return errChanged()
	}
	if err := c.checkNoAlias(ctx, now); err != nil {
		return err
	}
	if !c.identifies(now) {
		if err := c.compare(ctx, c.File, now); err != nil {
			return c.explainRace(ctx, err)
		}
	}
	// Without conditional requests, the server removes whatever file has this name, even one written after the
	// comparison above. To keep that window short, send the request with the AfterCheck class, so that it does not
	// queue behind other transfers.
	return c.explainRace(ctx, dispose(hostgate.WithClass(ctx, hostgate.AfterCheck), c.File, now))
}

// checkNoAlias fails if the copy may be a link to a source that cannot be renamed.
//
// An equal file on the same WebDAV server may be a link to the source. WebDAV does not report links, and without a
// rename the link cannot be detected by breaking it, so removing the source would lose the file. The server reports the
// same ETag and time for both names, so the source is kept if these match. See "long name" in
// TestMoveOntoALinkToTheSource in cmd/godwit/systemtest.
func (c *Copied) checkNoAlias(ctx context.Context, source *content.Version) error {
	oneServer := c.Copy.Backend != nil && c.At.Scheme() == c.Copy.At.Scheme() && c.At.Host() == c.Copy.At.Host()
	mayBeLink := oneServer && !c.At.Scheme().IsStore() && c.Written == nil
	if !mayBeLink || source.ETag == "" {
		return nil
	}
	now, err := c.statCopy(ctx)
	switch {
	case errors.Is(err, ErrCopyLost) && c.CopyMayBeGone:
		return nil
	case err == nil && now.ETag == source.ETag && now.SameTime(source):
		return errcode.Errorf(errcode.NotRemoved,
			"source not removed: rename failed, and %s may be a link to the source; check both paths and remove one", c.Copy.redacted())
	}
	return err
}

// differs reports whether the given version is definitely different from the one that was copied.
func (c *Copied) differs(now *content.Version) bool {
	v := *now
	if c.At.Scheme().IsLocal() && v.Kind == content.Regular {
		// Ignore the ETag and ctime, which also change on a rename or when another hard link is removed.
		v.ETag = ""
		v.Changed = time.Time{}
	}
	return c.Version.Compare(&v) == content.Unequal
}

// identifies reports whether the file's current metadata alone proves that its content is unchanged since it was
// copied.
func (c *Copied) identifies(now *content.Version) bool {
	scheme := c.At.Scheme()
	switch {
	case now.Kind != content.Regular, !c.Version.Same(now):
		return false
	// A local file's ETag is derived from its timestamps, so two writes in quick succession can produce the same ETag.
	// As with a web server, trust the ETag only if the file had been unmodified for a while when it was read.
	case scheme.IsLocal():
		changed := content.Version{ETag: now.ETag, ModTime: now.Changed, Seen: c.Version.Seen}
		return !changed.Seen.IsZero() && changed.Stable(place.Scheme{})
	}
	// A file server reports only a size and a modification time that the writer can set, or an ETag derived from them,
	// so trust only buckets.
	hasETags := now.ETag != "" && c.Version.ETag != ""
	return scheme.HasBuckets() && hasETags
}

// onlyRenamed reports whether the versions before and after a rename belong to the same, unchanged local file.
func onlyRenamed(before, after *content.Version) bool {
	return backend.SameFile(before.ETag, after.ETag) && before.Size == after.Size && before.SameTime(after)
}

// compare fails with source.changed unless f has the same content as the copy. The now parameter is the current version
// of f.
func (c *Copied) compare(ctx context.Context, f File, now *content.Version) error {
	if now.Kind != content.Regular || c.Version.Kind != content.Regular {
		if now.Kind == content.Link && c.Version.Same(now) {
			return nil
		}
		return errChanged()
	}
	both := filecompare.Comparison{Need: evidence.Proof, Source: f.comparable(*now)}
	both.Source.Unversioned = true // checkUnchanged follows
	switch {
	case c.HasCRC64:
		both.Copy = c.recorded()
	case c.Copy.Backend == nil:
		return errcode.Errorf(errcode.NotRemoved, "source not removed: it may have changed, and there is no copy to compare it with")
	default:
		both.Copy = c.Copy.comparable(content.Version{Size: content.UnknownSize})
	}
	switch result, err := both.Run(ctx); {
	case both.Copy.Failed:
		return Unreadable(err)
	case err != nil:
		return err
	case result != evidence.Equal:
		return errChanged()
	}
	return f.checkUnchanged(ctx, now)
}

// checkUnchanged fails if the file's version differs from before. It is called after a slow step, during which another
// program may have changed the file.
func (f File) checkUnchanged(ctx context.Context, before *content.Version) error {
	switch now, err := f.stat(ctx, before.Kind); {
	case err != nil:
		return err
	case now == nil:
		return errVanished()
	case before.Compare(now) == content.Unequal:
		return errChanged()
	}
	return nil
}

// remove deletes f. It is the disposal function for [Remove].
func remove(ctx context.Context, f File, now *content.Version) error {
	// Move the request to the front of the host's queue. The longer the source's removal waits, the greater the risk
	// that its copy disappears in the meantime.
	ctx = hostgate.WithClass(ctx, hostgate.Urgent)
	switch b := f.Backend.(type) {
	case backend.FileSystem:
		return b.Unlink(ctx, f.At)
	case backend.VersionRemover:
		err := b.RemoveVersion(ctx, f.At, now.ETag)
		if !errors.Is(err, storage.ErrMismatch) {
			return err
		}
		// The precondition also fails if the object was removed by an earlier attempt of the same request. Treat that
		// as success.
		if other, err := f.stat(ctx, now.Kind); other == nil {
			return err
		}
		return errChanged()
	case backend.Remover:
		return b.Remove(ctx, f.At)
	}
	return CanRemove(ctx, f)
}

func errChanged() error {
	return errcode.Errorf(errcode.SourceChanged, "source not removed: it changed after it was copied; "+
		"to replace the earlier copy, run the move again with --if-exists overwrite")
}

// refusal reports a permanent failure to remove or archive a source as source.not_removed, with what as the message
// prefix. Temporary errors, login failures and errors that already describe the move are returned unchanged, as is nil.
func refusal(what string, err error) error {
	if err == nil {
		return nil
	}
	e := backend.AsError(err)
	switch {
	case isTemporary(e), e.Code == errcode.Login:
		return e
	case e.Code == errcode.SourceChanged, e.Code == errcode.NotRemoved, e.Code == errcode.DestInvalid:
		return e
	}
	return errcode.Errorf(errcode.NotRemoved, "%s: %s", what, e.Message)
}
