package syncio

import (
	"bytes"
	"context"
	"errors"
	"io"

	"godwit/storage"
	"godwit/storage/backend"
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
	r, err := t.openSource(ctx)
	if err != nil {
		return t.sourceFailed(ctx, err)
	}
	small := 0 <= r.version.Size && r.version.Size <= syncs.LargeFile
	var data []byte
	if small {
		data, err = t.hooks.Memory.Get(ctx, max(int(r.version.Size), 1)) // nil is no content
	}
	if !small || errors.Is(err, storage.ErrInvalid) {
		r.close()
		t.Source = new(recorded(t.Source, r.version))
		return t.prepareLarge(ctx)
	}
	if err == nil {
		defer t.hooks.Memory.Put(data)
		data = data[:r.version.Size]
		err = r.readAll(data)
	}
	r.close()
	if err != nil {
		return t.sourceFailed(ctx, err)
	}
	if t.destination.files != nil {
		t.disconnect()
	}
	written, err := t.write(ctx, data, r)
	if isExists(err) {
		written, err = t.existing(ctx, r)
	}
	if err == nil {
		t.succeed(r, written)
	}
	return t.explainObstacle(ctx, err)
}

func (t *task) write(ctx context.Context, data []byte, from *reader) (content.Version, error) {
	if err := t.makeRoom(ctx); err != nil {
		return content.Version{}, err
	}
	x, replace := t.destination, t.Destination != nil
	if x.files != nil && !replace {
		// Without extended attributes the store would take an equal file for the result of an earlier
		// attempt, even if it has another spelling and is about to be deleted.
		if there, _ := x.stat(ctx, t.Path); there != nil {
			return content.Version{}, storageExists(x.name(t.Path))
		}
	}
	if x.store != nil {
		return t.put(ctx, data, from, replace)
	}
	err := x.send(ctx, t.Path, t.token(t.Path), from.size, from.metadata, replace, func(_ context.Context, offset, length int64) (io.ReadCloser, error) {
		return io.NopCloser(bytes.NewReader(data[offset : offset+length])), nil
	})
	if err != nil {
		return content.Version{}, err
	}
	return x.written(ctx, t.Path)
}

// succeed ends the entry successfully after its source was read to the end.
func (t *task) succeed(source *reader, destination content.Version) {
	synced := t.rules.InSync(recorded(t.Source, source.version), destination)
	synced.CRC64, synced.HasCRC64 = source.crc.Sum64(), true
	t.Succeed(t.Outcome, synced)
}

// makeRoom prepares the destination for a write. It calls the Guard hook, creates local folders, and
// backs up the existing file, if backups are enabled. If a file is about to replace a local symbolic
// link, it removes the link.
func (t *task) makeRoom(ctx context.Context) error {
	if err := t.guard(ctx); err != nil {
		return err
	}
	if err := t.checkFolderSpelling(ctx); err != nil {
		return err
	}
	if err := t.destination.prepareFolders(ctx, t.source, t.Path, t.rules.Perms); err != nil || t.Destination == nil {
		return err
	}
	if t.Destination.Kind == content.Special {
		return errcode.Errorf(errcode.DestExists, "the destination is a device, a pipe or a socket")
	}
	x := t.destination
	if t.backup == nil && (x.files == nil || t.Destination.Kind != content.Link) {
		return nil
	}
	now, err := x.stat(ctx, t.Path)
	if err != nil || now == nil {
		return err
	}
	// After an interruption, the destination may already be the new file. Do not back it up then,
	// because that would overwrite the backup of the old file.
	if t.backup != nil && (!t.doubt || matches(t.Destination, now) || now.Size != t.Source.Size) {
		if err := t.backUp(ctx, now); err != nil {
			return err
		}
	}
	if x.files != nil && now.Kind == content.Link && t.Source.Kind != content.Link {
		return x.files.Unlink(ctx, x.at(t.Path))
	}
	return nil
}

func (t *task) copyLink(ctx context.Context) error {
	x := t.destination
	if x.files == nil || t.Source.ETag == "" {
		return errcode.Errorf(errcode.PathInvalid, "links can be kept only between local folders")
	}
	if err := t.makeRoom(ctx); err != nil {
		return err
	}
	if err := x.files.PutLink(ctx, x.at(t.Path), t.Source.ETag, t.token(t.Path), t.Destination != nil); err != nil {
		return err
	}
	t.Succeed(t.Outcome, t.rules.InSync(*t.Source, *t.Source))
	return nil
}

// copyOnServer lets an S3 server copy the file, if both ends are on that server and the content
// does not have to be read. After a refusal the content is copied as usual.
func (t *task) copyOnServer(ctx context.Context) (copied bool, err error) {
	_, ok := t.destination.Backend.(backend.Copier)
	if !ok || !t.spec.Template.Source.SharesStore(t.spec.Template.Destination) || t.Source.ETag == "" ||
		t.spec.Checksums[t.Path].Algorithm != "" || t.spec.Template.HasRateLimit() || t.noServerCopy.Load() || t.doubt {
		return false, nil
	}
	if err := t.makeRoom(ctx); err != nil {
		return false, err
	}
	opts := backend.CompleteOptions{Replace: t.Destination != nil, ReplaceETag: t.replacedETag(), Header: t.header}
	info, err := t.copyObject(ctx, t.source, t.Source.ETag, t.destination, opts)
	if err != nil || info.ETag == "" {
		if errors.Is(err, storage.ErrUnsupported) || errors.Is(err, storage.ErrNotPermitted) {
			t.noServerCopy.Store(true)
		}
		t.doubt = true
		return false, nil
	}
	t.succeedUnread(info)
	return true, nil
}

// succeedUnread ends the entry successfully without having read the source. The object that info
// describes holds the listed version of the source, or a later one.
func (t *task) succeedUnread(info backend.Info) {
	synced := t.rules.InSync(*t.Source, t.destination.version(info))
	synced.CRC64, synced.HasCRC64 = info.CRC64, info.HasCRC64
	t.Succeed(t.Outcome, synced)
}

// recover removes the leftovers of an earlier attempt, and ends the entry if that attempt has
// published the file. File servers keep no token, so their files are written again.
func (t *task) recover(ctx context.Context) error {
	x := t.destination
	if err := t.guard(ctx); err != nil {
		return err
	}
	if err := x.discard(ctx, t.Path, t.token(t.Path)); err != nil || x.store == nil || t.Action != syncs.Copy || t.Source.Kind != content.Regular {
		return err
	}
	info, err := x.store.Stat(ctx, x.at(t.Path))
	if err != nil || info.Token != t.token(t.Path) || t.Source.Size >= 0 && info.Size != t.Source.Size {
		return nil //nolint:nilerr // copying reports the error
	}
	if x.files != nil {
		// Check the time too. If another program writes to a local file, the file keeps its token
		// but gets a new modification time.
		if !info.ModTime.Before(t.rules.Started) && !info.ModTime.Truncate(t.Source.Precision).Equal(t.Source.ModTime) {
			return nil
		}
		if info.CRC64, err = t.VerifyContent(ctx, t.Path); err != nil {
			return err
		}
		if err := x.files.SyncFolder(ctx, x.at(t.Path)); err != nil {
			return err
		}
		info.HasCRC64 = true
	}
	t.succeedUnread(info)
	return nil
}
