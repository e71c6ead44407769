package syncio

import (
	"cmp"
	"context"
	"errors"
	"path/filepath"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/filecopy"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/syncs"
)

// copy executes the action Copy. For a large file, which the caller must copy, the action stays
// pending.
func (t *task) copy(ctx context.Context) error {
	switch {
	case t.Source.Kind == content.Link:
		return t.explainObstacle(ctx, t.copyLink(ctx))
	case t.Source.Size > syncs.LargeFile:
		if err := t.refuseLargePage(ctx); err != nil {
			return err
		}
		return t.prepareLarge(ctx)
	}
	if copied, err := t.copyOnServer(ctx); copied || err != nil {
		return err
	}
	t.copying = true
	source, err := t.openSource(ctx)
	t.copying = false
	switch {
	case errors.Is(err, backend.ErrDeclined):
		return t.copyDeclined(ctx)
	case err != nil:
		return t.sourceFailed(ctx, err)
	case t.isUnplanned(*cmp.Or(t.described, &source.version)):
		source.close()
		return t.leaveOpened(ctx, source.version)
	}
	var file *filecopy.File
	if source.Size <= syncs.LargeFile {
		file, err = filecopy.Load(ctx, t.hooks.Memory, source.reader())
		defer file.Release()
	}
	source.close()
	switch {
	case source.Size > syncs.LargeFile, errors.Is(err, filecopy.ErrTooLarge):
		t.Source = new(recorded(t.Source, source.version))
		return t.prepareLarge(ctx)
	case err != nil:
		return t.sourceFailed(ctx, err)
	}
	if now := t.changedSince(ctx, source.version); now != nil {
		return t.leaveUnstable(ctx, *now)
	}
	if t.destination.local != nil {
		t.disconnect()
	}
	t.noteAttributes(&source.File)
	read := digest{version: source.version, crc: file.CRC64()}
	err = t.write(ctx, file, read, source.Metadata())
	if err != nil && backend.AsError(err).Code == errcode.DestExists {
		t.keptAll = false
		err = t.existing(ctx, read)
	}
	return t.explainObstacle(ctx, err)
}

// succeed ends the entry successfully after its source was read to the end.
func (t *task) succeed(source digest, destination content.Version) {
	synced := t.rules.InSync(recorded(t.Source, source.version), destination)
	synced.CRC64 = source.crc
	synced.HasCRC64 = true
	t.Succeed(t.Outcome, synced)
}

func (t *task) copyLink(ctx context.Context) error {
	x := t.destination
	if x.local == nil || t.Source.ETag == "" {
		return errcode.Errorf(errcode.PathInvalid, "links can be kept only between local folders")
	}
	if t.leadsToDestination() {
		return errcode.Errorf(errcode.DestExists, "the source is a symbolic link to the file that it would replace; remove or exclude the link")
	}
	if err := t.makeRoom(ctx); err != nil {
		return err
	}
	if err := x.local.PutLink(ctx, x.at(t.Path), t.Source.ETag, t.token(t.Path), t.Destination != nil); err != nil {
		return err
	}
	t.Succeed(t.Outcome, t.rules.InSync(*t.Source, *t.Source))
	return nil
}

// leadsToDestination reports whether the destination is the target of the local link at the source.
func (t *task) leadsToDestination() bool {
	if t.Destination == nil {
		return false
	}
	target, err := filepath.EvalSymlinks(t.source.name(t.Path))
	return err == nil && target == filepath.Join(t.destination.realPath, t.Path)
}

// copyOnServer lets an S3 server copy the file, if both ends are on that server and the content
// does not have to be read. After a refusal the content is copied as usual.
func (t *task) copyOnServer(ctx context.Context) (copied bool, err error) {
	template := &t.spec.Template
	_, copies := t.destination.backend.(backend.Copier)
	possible := copies && template.Source.SharesStore(template.Destination) && t.Source.ETag != ""
	mustRead := t.spec.Checksums[t.Path].Algorithm != "" || template.HasRateLimit()
	if !possible || mustRead || t.noServerCopy.Load() || t.maybeWritten {
		return false, nil
	}
	if err := t.makeRoom(ctx); err != nil {
		return false, err
	}
	to := t.target()
	to.Size = content.UnknownSize
	if err := t.inherit(ctx, &to); err != nil {
		return false, err
	}
	info, err := filecopy.OnServer(ctx, t.source.file(t.Path, t.Source), to)
	if err != nil || info.ETag == "" {
		if errors.Is(err, storage.ErrUnsupported) || errors.Is(err, backend.ErrNotPermitted) {
			t.noServerCopy.Store(true)
		}
		t.maybeWritten = true
		return false, nil
	}
	t.succeedUnread(t.Source, info)
	return true, nil
}

// succeedUnread ends the entry successfully without having read the source. The object that info
// describes holds this version of the source, or a later one. An earlier attempt may have copied any
// version since the listing.
func (t *task) succeedUnread(source *content.Version, info backend.Info) {
	synced := t.rules.InSync(*source, t.destination.version(info))
	synced.CRC64 = info.CRC64
	synced.HasCRC64 = info.HasCRC64
	t.Succeed(t.Outcome, synced)
}

// recover removes the leftovers of an earlier attempt, and ends the entry if that attempt has
// published the file. File servers keep no token, so their files are written again.
func (t *task) recover(ctx context.Context) error {
	x := t.destination
	if err := t.guard(ctx); err != nil {
		return err
	}
	if err := t.discard(ctx, t.Path); err != nil {
		return err
	}
	if t.rules.RemoveSource { // a token does not tell which content the file has
		return t.findOwnCopy(ctx)
	}
	if !x.scheme.IsStore() || t.Action != syncs.Copy || t.Source.Kind != content.Regular {
		return nil
	}
	info, err := x.backend.Stat(ctx, x.at(t.Path))
	if err != nil || info.Token != t.token(t.Path) || (t.Source.Size >= 0 && info.Size != t.Source.Size) {
		return nil //nolint:nilerr // copying reports the error
	}
	if x.local != nil {
		// Check the time too. If another program writes to a local file, the file keeps its token
		// but gets a new modification time.
		if !info.ModTime.Before(t.rules.Started) && !info.ModTime.Truncate(t.Source.Precision).Equal(t.Source.ModTime) {
			return nil
		}
		if info.CRC64, err = t.VerifyContent(ctx, t.Path); err != nil {
			return err
		}
		if err := x.local.SyncFolder(ctx, x.at(t.Path)); err != nil {
			return err
		}
		info.HasCRC64 = true
	}
	t.succeedUnread(t.listed, info)
	return nil
}
