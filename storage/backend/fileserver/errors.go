package fileserver

import "godwit/transfer/errcode"

// StartOver returns an error that restarts the upload with a new temporary file.
func StartOver(format string, args ...any) error {
	return errcode.Errorf(errcode.SessionLost, format, args...)
}

// Exists returns the error for a file at the destination that the upload must not replace.
func Exists() error {
	return errcode.Errorf(errcode.DestExists, "file already exists on the server")
}

func errFolder() error {
	return errcode.Errorf(errcode.Status, "a folder with that name exists; choose another file name, or end the URL with FOLDER/ to upload into that folder")
}

func errNotReopened() error { return StartOver("cannot reopen the partial file on the server") }

// UseInPlace is an error hint that suggests uploading without a temporary file. It includes a workaround for moves,
// which do not support --inplace.
const UseInPlace = "use --inplace (to move a file: cp --inplace, verify with check, then remove the source with rm)"

// errTaken returns the error for a temporary file that disappeared from the server after it was closed. The server may
// have already processed the file, so the error code prevents a retry, which could deliver it twice.
func errTaken(traits Traits) error {
	e := errcode.Errorf(errcode.MaybeDuplicate, "server removed the temporary file as soon as it was closed")
	if traits.Resume == ResumeNever { // such servers do not support in-place uploads
		e.Message += "; it may have processed the file"
	} else {
		e.Message += "; to write under the final name, " + UseInPlace
	}
	return e
}

// errInterrupted returns the error for an interrupted in-place upload whose file is now missing or unreadable, which
// means that the server may already have processed it.
func errInterrupted() error {
	return errcode.Errorf(errcode.MaybeDuplicate,
		"upload was interrupted and the file is missing or unreadable; the server may have processed all or part of it")
}

// errIncomplete returns the error for an in-place upload that may have left an incomplete or wrong
// file at the destination.
func errIncomplete(cause string) error {
	return errcode.Errorf(errcode.UploadIncomplete,
		"%s; the file may be incomplete: remove it, or upload again with --if-exists overwrite", cause)
}
