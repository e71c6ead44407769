package fileserver

import (
	"cmp"
	"errors"
	"io/fs"

	"godwit/storage/backend/upload"
	"godwit/transfer/errcode"
)

// publish sets the verified temporary file's attributes and renames it to its final name. A replaced file is never
// removed before the new one is in place.
func (a *attempt) publish(closed Entry, resumed bool) error {
	there, overwrite, err := a.prepareRename(closed)
	if err != nil {
		return err
	}
	if e := upload.MayChange(a.ctx); e != nil {
		return e
	}
	err = a.conn.Rename(a.partial, a.destination, overwrite)
	if err == nil && !there.Exists && resumed {
		a.removeBackup()
	}
	if isRefusal(err) && there.Exists && !errors.Is(err, fs.ErrNotExist) {
		if a.conn.Traits().VagueRefusals {
			if err := a.checkNotTaken(err); err != nil {
				return err
			}
		}
		err = a.replaceInSteps()
	}
	refusal, refused := errors.AsType[*Refusal](err)
	if !refused {
		return err
	}

	if err := a.checkNotTaken(refusal); err != nil {
		return err
	}
	// The rename may have been rejected because another client just created the destination. If so, report that
	// instead.
	if _, err := a.checkDestination(); err != nil {
		return err
	}
	e := errcode.Errorf(errcode.UploadRename, "failed to rename the temporary file to its final name")
	if refusal.Reason != "" {
		e.Message += ": " + refusal.Reason
	}
	return e
}

// prepareRename sets the temporary file's attributes and rechecks the destination, because a file may have appeared
// there during the upload.
func (a *attempt) prepareRename(closed Entry) (there Entry, overwrite Overwrite, err error) {
	if !a.upload.Replace {
		// Check the destination last, because many servers overwrite files even when told not to.
		if err := a.conn.SetAttributes(a.partial, closed, Entry{}); err != nil {
			return Entry{}, OverwriteNever, err
		}
		there, err = a.checkDestination()
		return there, OverwriteNever, err
	}
	there, err = a.checkDestination()
	if err != nil {
		return Entry{}, OverwriteNever, err
	}
	overwrite = OverwriteExisting
	if there.Missing {
		overwrite = OverwriteIfAppeared
	}
	return there, overwrite, a.conn.SetAttributes(a.partial, closed, there)
}

// checkNotTaken is called after the server rejects a rename. It returns an error if the reason is that the temporary
// file is gone, for example because the server has already processed it.
func (a *attempt) checkNotTaken(refusal error) error {
	now, err := a.lookup(a.partial)
	if err != nil {
		return err
	}
	seemsMissing := now.unknown() && errors.Is(refusal, fs.ErrNotExist)
	if now.Missing || seemsMissing {
		return errTaken(a.conn.Traits())
	}
	return nil
}

// replaceInSteps replaces the destination on servers that cannot rename over an existing file. It moves the old file
// aside, and restores it if the server rejects renaming the new one.
func (a *attempt) replaceInSteps() error {
	backup := upload.BackupName(a.partial)
	if err := a.conn.Rename(a.destination, backup, OverwriteNever); err != nil {
		return err
	}
	refusal := a.conn.Rename(a.partial, a.destination, OverwriteNever)
	if refusal == nil {
		a.removeBackup()
	}
	if !isRefusal(refusal) {
		return refusal
	}
	err := a.conn.Rename(backup, a.destination, OverwriteNever)
	if isRefusal(err) {
		return errcode.Errorf(errcode.UploadRename, "server does not allow renaming files; the previous file is now %s", backup)
	}
	return cmp.Or(err, refusal)
}

// removeBackup removes the old file that this or an earlier attempt may have moved aside. Errors are ignored, because
// the upload is already complete.
func (a *attempt) removeBackup() {
	if a.upload.Replace && !a.conn.Traits().Overwrites {
		_ = a.remove(upload.BackupName(a.partial))
	}
}
