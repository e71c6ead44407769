package fileserver

import "godwit/transfer/errcode"

// StartOver returns the error that makes an upload start again with a new temporary file.
func StartOver(format string, args ...any) error {
	return errcode.Errorf(errcode.SessionLost, format, args...)
}

// Exists returns the error for a file at the destination that the upload must not replace.
func Exists() error {
	return errcode.Errorf(errcode.DestExists, "the server has a file of that name")
}

func errFolder() error {
	return errcode.Errorf(errcode.Status, "there is a folder of that name; give the file another name, or let the URL end in FOLDER/ to put the file into that folder")
}

func errNotReopened() error { return StartOver("the server does not open the partial file again") }

// UseInPlace is the advice to write without a temporary file, which a move refuses to do.
const UseInPlace = "use --inplace (for a move: cp --inplace, then check and rm)"

// errTaken returns the error for a temporary file that disappeared from the server after it was
// closed. The error's code prevents the content from being sent again.
func errTaken(traits Traits) error {
	e := errcode.Errorf(errcode.MaybeDuplicate, "the server took the temporary file away as soon as it was closed")
	if traits.Resume == ResumeNever { // there are no in-place uploads to such a server
		e.Message += "; it may have processed the file"
	} else {
		e.Message += "; to write under the final name, " + UseInPlace
	}
	return e
}

// errInterrupted returns the error for an interrupted in-place upload whose file is gone or
// unreadable, so that the server may have processed it already.
func errInterrupted() error {
	return errcode.Errorf(errcode.MaybeDuplicate,
		"the upload was interrupted and its file is gone or unreadable; the server may have processed the file or a part of it")
}

// errIncomplete returns the error for an in-place upload that may have left an incomplete or wrong
// file at the destination.
func errIncomplete(cause string) error {
	return errcode.Errorf(errcode.UploadIncomplete,
		"%s; the file may be incomplete: remove it, or upload again with --if-exists overwrite", cause)
}
