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
	// Version is the version that was read, including the time at which it was seen.
	Version content.Version
	// CRC64 is the CRC-64/NVME of the copy, if HasCRC64 is set.
	CRC64    uint64
	HasCRC64 bool
	// Copy is the file at the destination, and is optional. It is read if the checksum is needed and not
	// known. The source is kept if Copy turns out to be the source itself under another name.
	Copy File
	// CopyMayBeGone allows the removal although Copy is missing, because its recipient may have taken it.
	CopyMayBeGone bool
	// Written is the version of the copy if this move has written it, and otherwise nil. A damaged copy is
	// removed only if Written is set.
	Written *content.Version
	// Fresh means that the write has only just ended, and Verified that the store has also confirmed a
	// checksum of the content. Both need Written.
	Fresh, Verified bool
	// StaysAside applies if a source that is set aside cannot be removed, and a new file has taken its name.
	// The source then stays aside, instead of getting a name like "report~1a2b3c4d.csv". The caller must
	// repeat the removal later.
	StaysAside bool
	// OnlyAside restricts the call to a file that an earlier call has set aside. A file that has the source's
	// own name is left alone.
	OnlyAside bool

	// raced means that the file has vanished during an attempt to remove it.
	raced bool
}

// CanRemove returns an error if a file is in a place from which nothing may be removed, or is open for
// writing. It asks no server.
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

// Remove removes the version that was copied, and returns nil if it is gone. The caller must have proven the
// copy; see [Prove]. Remove fails with source.changed if the file has another version, and with
// source.not_removed if the server refuses. After a temporary error the file may be set aside, and the call
// must be repeated.
//
// Of a symbolic link, only the link is removed. A bucket with versioning keeps the object behind a delete
// marker.
func Remove(ctx context.Context, src Copied) error {
	return refusal("copied the file, but failed to remove the source", src.take(ctx, unlessOpen(remove)))
}

// alwaysRead is the size in bytes up to which a local source is compared with its copy even if its version
// shows no change. A larger file is not read again, to save time.
const alwaysRead = 16 << 20

// A disposal is the last step of a move: it removes or archives f. The caller has checked that f, whose
// current version is now, has the content that was copied.
type disposal func(ctx context.Context, f File, now *content.Version) error

// take calls dispose for the source if that still has the version that was copied.
func (c *Copied) take(ctx context.Context, dispose disposal) error {
	unlock, err := c.lockInode(ctx)
	if err != nil {
		return err
	}
	defer unlock()
	for range maxRaces {
		err = c.takeLocked(ctx, dispose)
		// Two moves share a source folder. This move has set a file aside, and the other move removes it or
		// renames it back while this one is comparing it. The removal then starts over, and finds the file
		// gone or under its own name. Otherwise the move would fail although the file has been copied.
		// TestSourceThatAnotherMoverTakes in cmd/godwit/systemtest shows this.
		if !errors.Is(err, errTaken) {
			break
		}
		c.raced = true
	}
	return err
}

// maxRaces is how often a removal starts over because another move has taken the file from it.
const maxRaces = 5

// errTaken is the cause of the error for a file that another move has removed, set aside or restored.
var errTaken = errors.New("file was claimed by another move")

func errVanished() error {
	e := errcode.Errorf(errcode.NotRemoved, "another program keeps renaming the source; try again after it finishes")
	e.Err = errTaken
	return e
}

// explainRace replaces a permanent error with one whose cause is errTaken, if the file has vanished. The
// error of the step is then probably only a result of that. It returns any other error unchanged, including
// nil.
func (f File) explainRace(ctx context.Context, err error) error {
	if err == nil || isTemporary(err) || errors.Is(err, ErrCopyLost) {
		return err
	}
	if now, statErr := f.stat(ctx, content.Regular); now != nil || statErr != nil {
		return err
	}
	// Some servers also report a protected file as missing, so the listing must lack the file too.
	if now, listErr := f.entry(ctx); now != nil || listErr != nil {
		return err
	}
	return errVanished()
}

// takeLocked makes one attempt of take. It sets the source aside if that is possible.
func (c *Copied) takeLocked(ctx context.Context, dispose disposal) error {
	renamer, ok := c.Backend.(backend.Renamer)
	aside := c.sibling(asideName(c.name(), &c.Version))
	// The name is not shortened to make room for the suffix, because [Restore] derives the original name from
	// it.
	if !ok || len(aside.name()) > maxName {
		return c.takeInPlace(ctx, dispose)
	}
	before, err := c.stat(ctx, c.Version.Kind)
	if err != nil {
		return err
	}
	renamed := false
	if before != nil && !c.differs(before) && !c.OnlyAside {
		err := renamer.Rename(ctx, c.At, aside.At)
		if isTemporary(err) {
			return err
		}
		renamed = err == nil
	}

	// An earlier call may have renamed the file.
	now, err := aside.stat(ctx, c.Version.Kind)
	switch {
	case isTemporary(err):
		return err
	// Nothing seems to be set aside. But the source may be a symbolic link that an earlier call has set
	// aside, and whose target was removed since. stat follows the link and finds nothing. Without the check
	// for a broken link, the move would report success and leave the link as NAME.godwit-TAG.moving.
	// TestBrokenLinkIsNotLeftAside shows this.
	case now == nil && !renamed && !c.hasBrokenLink(ctx, aside):
		return c.takeInPlace(ctx, dispose)
	// The file was set aside and cannot be found: the server hides the new name, another move has restored
	// the file, or a link has lost its target. Whatever is there is renamed back and handled under its own
	// name.
	case now == nil:
		if _, err := restore(ctx, aside, maxNames); err != nil {
			return err
		}
		return c.takeInPlace(ctx, dispose)
	}
	// A program can rewrite a local file, with the same size and modification time, between the stat and the
	// rename above. The rename sets the status change time, which hides the only trace of that write. The new
	// content would be removed without a copy. So only a file above alwaysRead is trusted by its version; a
	// smaller one is read again. TestOnlyLargeStableFileIsNotRead shows this.
	identified := renamed && now.Size > alwaysRead && c.identifies(before) && onlyRenamed(before, now)
	return c.takeAside(ctx, aside, now, identified, dispose)
}

// hasBrokenLink reports whether a name without a file is that of a symbolic link. A server must list the
// folder for that, so it is asked only if the file has vanished during this removal.
func (c *Copied) hasBrokenLink(ctx context.Context, aside File) bool {
	if !c.raced && !c.At.Scheme().IsLocal() {
		return false
	}
	entry, _ := aside.entry(ctx)
	return entry != nil && entry.Kind == content.Link
}

// takeAside disposes of a file that is set aside, or restores it. With identified, the version now proves the
// content, so the file is not read.
//
// The function has three parts. It first checks the copy and the content, and calls dispose. If any of that
// fails permanently, it restores the file. If it was the check of the copy that failed, it then looks for the
// copy again, to tell a link to the source from a copy that is really gone.
func (c *Copied) takeAside(ctx context.Context, aside File, now *content.Version, identified bool, dispose disposal) error {
	// The destination may be a symbolic link to the source, which has equal content in every comparison.
	// Removing the source would then lose the file. Such a link is broken while the source is set aside, so
	// this is the moment to look for the copy. TestLinks shows this.
	err := c.findCopy(ctx)
	if err == nil {
		err = c.checkNotSuccessor(ctx)
	}
	// Any error counts, because some servers answer a broken link with another error than a missing file.
	copyGone := err != nil
	// A program may have written to the source after it was copied and before it was set aside. Removing the
	// file would lose what that program wrote. The comparison then fails with source.changed, and the file is
	// restored below. TestChangedFileReturnsBesideItsSuccessor shows this.
	if err == nil && !identified {
		err = aside.explainRace(ctx, c.compare(ctx, aside, now))
	}
	if err == nil {
		err = aside.explainRace(ctx, dispose(ctx, aside, now))
	}
	if err == nil || isTemporary(err) || errors.Is(err, errTaken) {
		return err
	}
	names := maxNames
	// The source has been copied, but its removal is refused, and the sender has stored a new file under the
	// same name. If the source were restored as "report~1a2b3c4d.csv", the next run would take it for a new
	// file, and deliver it a second time. So only the original name is tried, and the file stays aside if
	// that is taken. TestRefusedFileStaysAsideIfItsNameIsTaken shows this.
	if c.StaysAside && !errcode.Has(err, errcode.SourceChanged) && (c.HasCRC64 || !copyGone) {
		names = 1
	}
	name, restoreErr := restore(ctx, aside, names)
	stays := errcode.Has(restoreErr, errcode.DestExists)
	switch {
	case stays && !copyGone:
		return err
	// A new file has the name of the source. A link at the destination leads to that file, so the check below
	// works without the restored source.
	case stays:
	case restoreErr != nil:
		return restoreErr
	case !copyGone:
		return err
	case name != c.name():
		return errChanged()
	}

	// The copy was missing while the source was set aside. If it exists again now that a file has the
	// source's name, it is a link to the source or another path to it.
	err = c.findCopy(ctx)
	if err == nil {
		return errSameFile()
	}
	if !errors.Is(err, ErrCopyLost) || !c.CopyMayBeGone {
		return err
	}
	// The copy is really gone, and its recipient was allowed to take it. The removal starts over without the
	// check of the copy.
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

// checkNotSuccessor fails unless the copy has the copied content, if a new file (the "successor") has taken
// the name of the source. It is called while the source is set aside.
//
// The copy on a file server may be a link to the source, which findCopy notices because the link is broken.
// But if the sender has just stored a new file under the source's name, the link leads to that file and
// passes for a copy. The source would be removed without having been copied. So the copy is read again.
// TestMoveModelWithLinkToSuccessor in actors/syncactor shows this.
func (c *Copied) checkNotSuccessor(ctx context.Context) error {
	scheme := c.Copy.At.Scheme()
	if c.Copy.Backend == nil || !c.HasCRC64 || !scheme.HasHost() || scheme.HasBuckets() {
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

// statCopy returns the version of the copy. If the server answers with an error, the copy does not count as
// present, because some servers answer a broken link with "access denied". The exception is a bucket that has
// just confirmed the write; see mayBeWriteOnly.
func (c *Copied) statCopy(ctx context.Context) (*content.Version, error) {
	now, err := c.Copy.stat(ctx, c.Version.Kind)
	switch {
	case err != nil && !isTemporary(err) && c.mayBeWriteOnly():
		return c.Written, nil
	case err != nil:
		return nil, Unreadable(err)
	case now == nil:
		return nil, errCopyLost()
	}
	return now, nil
}

// takeInPlace disposes of the source under its own name.
func (c *Copied) takeInPlace(ctx context.Context, dispose disposal) error {
	if c.OnlyAside {
		return nil
	}
	now, err := c.stat(ctx, c.Version.Kind)
	if err != nil {
		return err
	}
	// Some servers also report a protected file as missing, so the listing decides whether the source is
	// gone.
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
	// A server without conditional requests removes whichever file has the name, including one that is stored
	// after the comparison above. AfterCheck keeps that interval short: the request does not queue behind
	// other transfers.
	return c.explainRace(ctx, dispose(hostgate.WithClass(ctx, hostgate.AfterCheck), c.File, now))
}

// checkNoAlias fails if the copy of a source that cannot be set aside may be a link to that source.
//
// The move has found an equal file at the destination, on the WebDAV server that also has the source. That
// file may be a link to the source, but WebDAV shows no links, and without a rename the link cannot be
// exposed by breaking it. Removing the source would lose the file. The server gives both names the same
// entity tag and time, so the source is kept if those are equal. TestMoveOntoALinkToTheSource in cmd/godwit/systemtest
// shows this, in the case "long name".
func (c *Copied) checkNoAlias(ctx context.Context, source *content.Version) error {
	oneServer := c.Copy.Backend != nil && c.At.Scheme() == c.Copy.At.Scheme() && c.At.Host() == c.Copy.At.Host()
	if !oneServer || c.At.Scheme().IsStore() || source.ETag == "" || c.Written != nil {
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

// differs reports whether a version is certainly not the one that was copied.
func (c *Copied) differs(now *content.Version) bool {
	v := *now
	if c.At.Scheme().IsLocal() && v.Kind == content.Regular {
		// These also change with a rename, and when another hard link is removed.
		v.ETag = ""
		v.Changed = time.Time{}
	}
	return c.Version.Compare(&v) == content.Unequal
}

// identifies reports whether a version proves that the file has the content that was copied.
func (c *Copied) identifies(now *content.Version) bool {
	scheme := c.At.Scheme()
	switch {
	case now.Kind != content.Regular, !c.Version.Same(now):
		return false
	// The tag of a local file is derived from its times, which two writes in quick succession can share. Like
	// the tag of a web server, it counts only if the last change was some time before the version was seen.
	case scheme.IsLocal():
		changed := content.Version{ETag: now.ETag, ModTime: now.Changed, Seen: c.Version.Seen}
		return !changed.Seen.IsZero() && changed.Stable(place.Scheme{})
	}
	// A file server has only the size and a time that the writer can set, or a tag that is made of them.
	return scheme.HasBuckets() && now.ETag != "" && c.Version.ETag != ""
}

// onlyRenamed reports whether the versions before and after a rename are those of one unchanged local file.
func onlyRenamed(before, after *content.Version) bool {
	return backend.SameFile(before.ETag, after.ETag) && before.Size == after.Size && before.SameTime(after)
}

// compare fails with source.changed unless a file, whose version is now, has the content of the copy.
func (c *Copied) compare(ctx context.Context, f File, now *content.Version) error {
	if now.Kind != content.Regular || c.Version.Kind != content.Regular {
		if now.Kind == content.Link && c.Version.Same(now) {
			return nil
		}
		return errChanged()
	}
	both := filecompare.Comparison{Need: evidence.Proof, Source: f.comparable(*now)}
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

// checkUnchanged fails unless the file still has the version before. It is called after a step that has taken
// time, during which another program may have changed the file.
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

// remove is the disposal of [Remove].
func remove(ctx context.Context, f File, now *content.Version) error {
	// The request goes to the front of the server's queue, because the copy could disappear while it waits.
	ctx = hostgate.WithClass(ctx, hostgate.Urgent)
	switch b := f.Backend.(type) {
	case backend.FileSystem:
		return b.Unlink(ctx, f.At)
	case backend.VersionRemover:
		err := b.RemoveVersion(ctx, f.At, now.ETag)
		if !errors.Is(err, storage.ErrMismatch) {
			return err
		}
		// The condition also fails if the request was repeated and its first attempt had removed the object.
		// That is a success.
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

// refusal gives a permanent error of a backend the code source.not_removed. The error may be nil.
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
