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

// Copied is a version of a source whose copy is durable.
type Copied struct {
	File
	// Version is the version that was read, including the time at which it was seen.
	Version content.Version
	// CRC64 is the CRC-64/NVME of the copy, if HasCRC64 is set.
	CRC64    uint64
	HasCRC64 bool
	// Copy is optional. It is read if the checksum is needed and not known. The source is kept if the copy
	// turns out to be another name for it.
	Copy File
	// CopyMayBeGone allows the removal although Copy is missing, because its recipient may have taken it.
	CopyMayBeGone bool
	// Written is the version of the copy, if this move has written it. No other copy is removed if it
	// turns out to be damaged.
	Written *content.Version
	// Fresh means that the write has only just ended, and Verified that the store has also confirmed a
	// checksum of the content. Both need Written.
	Fresh, Verified bool
	// StaysAside keeps a source aside if it cannot be removed and another file has taken its name. Under a
	// new name it would be copied again. The caller must repeat the removal later.
	StaysAside bool
	// OnlyAside finishes an earlier removal, and leaves the file that has the name of the source.
	OnlyAside bool

	// raced means that the file has vanished during an attempt to remove it.
	raced bool
}

// CanRemove returns an error if a file is in a place from which nothing may be removed, or is open for
// writing. It asks no server.
func CanRemove(ctx context.Context, f File) error {
	remover, ok := f.Backend.(backend.Remover)
	if !ok {
		return errcode.Errorf(errcode.NotRemoved, "files cannot be removed from %s:// URLs; copy them instead", f.At.Scheme().Name)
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
		return errcode.Errorf(errcode.NotRemoved, "%s cannot be moved, because its folder is read-only", f.shown())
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
	return refusal("the file was copied, but the source cannot be removed", src.take(ctx, unlessOpen(remove)))
}

// alwaysRead is the size up to which a local file is compared although its version is stable. Such a file can
// be rewritten, with its former time, in the moment before the rename, which hides the time of that change.
const alwaysRead = 16 << 20

// A disposal removes or archives a file that is known to have the copied content in the version now.
type disposal func(ctx context.Context, f File, now *content.Version) error

// take disposes of the source if it has the version that was copied.
func (c *Copied) take(ctx context.Context, dispose disposal) error {
	unlock, err := c.lockInode(ctx)
	if err != nil {
		return err
	}
	defer unlock()
	for range maxRaces {
		err = c.takeLocked(ctx, dispose)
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
var errTaken = errors.New("the file was taken")

func errVanished() error {
	e := errcode.Errorf(errcode.NotRemoved, "another program keeps renaming the source; repeat the command when it has ended")
	e.Err = errTaken
	return e
}

// explainRace replaces an error that may only follow from the absence of the file.
func (f File) explainRace(ctx context.Context, err error) error {
	if err == nil || isTemporary(err) || errors.Is(err, ErrCopyLost) {
		return err
	}
	if now, statErr := f.stat(ctx, content.Regular); now != nil || statErr != nil {
		return err
	}
	if now, listErr := f.entry(ctx); now != nil || listErr != nil { // servers also report a protected file as missing
		return err
	}
	return errVanished()
}

func (c *Copied) takeLocked(ctx context.Context, dispose disposal) error {
	renamer, ok := c.Backend.(backend.Renamer)
	aside := c.sibling(asideName(c.name(), &c.Version))
	if !ok || len(aside.name()) > maxName { // a shortened name could not be restored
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
	case now == nil && !renamed && !c.hasBrokenLink(ctx, aside):
		return c.takeInPlace(ctx, dispose)
	case now == nil: // the server hides the new name, the file was restored, or a link has lost its target
		if _, err := restore(ctx, aside, maxNames); err != nil {
			return err
		}
		return c.takeInPlace(ctx, dispose)
	}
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

// takeAside disposes of a file that is set aside, or restores it.
func (c *Copied) takeAside(ctx context.Context, aside File, now *content.Version, identified bool, dispose disposal) error {
	err := c.findCopy(ctx)
	if err == nil {
		err = c.checkNotSuccessor(ctx)
	}
	copyGone := err != nil // for a broken link, some servers respond with another error than for a missing file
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
	if c.StaysAside && !errcode.Has(err, errcode.SourceChanged) && (c.HasCRC64 || !copyGone) {
		names = 1
	}
	name, restoreErr := restore(ctx, aside, names)
	stays := errcode.Has(restoreErr, errcode.DestExists)
	switch {
	case stays && !copyGone:
		return err
	case stays: // the other file shows whether the copy is the source
	case restoreErr != nil:
		return restoreErr
	case !copyGone:
		return err
	case name != c.name():
		return errChanged()
	}

	// A copy that returns with the source is the source.
	err = c.findCopy(ctx)
	if err == nil {
		return errSameFile()
	}
	if !errors.Is(err, ErrCopyLost) || !c.CopyMayBeGone {
		return err
	}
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

// checkNotSuccessor is called while the source is set aside. A copy on a file server may be a link to the
// source, which is not broken if a new file has taken that name. Such a copy is read again.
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
	switch verdict, err := both.Run(ctx); {
	case err != nil:
		return c.Copy.explainUnread(ctx, err)
	case verdict != evidence.Equal:
		return errCopyLost()
	}
	return nil
}

// statCopy returns the version of the copy. An error of its place never shows that it exists.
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
	if now == nil && !c.At.Scheme().HasBuckets() { // servers also report a protected file as missing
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
	// A server without conditions also removes what is written while the request waits.
	return c.explainRace(ctx, dispose(hostgate.AfterCheck(ctx), c.File, now))
}

// checkNoAlias fails if the copy of a source that cannot be set aside may be a link to that source. A web server
// shows no links, but gives both names one entity tag.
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
			"the source was kept, because it cannot be renamed, and %s may be a link to it; check that, and remove one of the two", c.Copy.shown())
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
	case scheme.IsLocal(): // its tag consists of times, so it needs as long to become stable as that of a web server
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
		return errcode.Errorf(errcode.NotRemoved, "the source was kept: it may have changed, and there is no copy to compare it with")
	default:
		both.Copy = c.Copy.comparable(content.Version{Size: content.UnknownSize})
	}
	switch verdict, err := both.Run(ctx); {
	case both.Copy.Failed:
		return Unreadable(err)
	case err != nil:
		return err
	case verdict != evidence.Equal:
		return errChanged()
	}
	return f.checkUnchanged(ctx, now)
}

// checkUnchanged looks at a file again after a step that has taken time.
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
	ctx = hostgate.Urgent(ctx) // the copy may disappear during a wait
	switch b := f.Backend.(type) {
	case backend.FileSystem:
		return b.Unlink(ctx, f.At)
	case backend.VersionRemover:
		err := b.RemoveVersion(ctx, f.At, now.ETag)
		if !errors.Is(err, storage.ErrMismatch) {
			return err
		}
		if other, err := f.stat(ctx, now.Kind); other == nil { // a repeated request finds no file
			return err
		}
		return errChanged()
	case backend.Remover:
		return b.Remove(ctx, f.At)
	}
	return CanRemove(ctx, f)
}

func errChanged() error {
	return errcode.Errorf(errcode.SourceChanged, "the source has changed since it was copied, and was not removed; "+
		"to replace the earlier copy, repeat the move with --if-exists overwrite")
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
