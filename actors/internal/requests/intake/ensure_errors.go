package intake

import (
	"cmp"

	"godwit/storage/backend"
	"godwit/transfer/current"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// This file has the errors for the refusals of [current.Decide].

func (c *ensuring) refusal(why current.Refusal) *errcode.Error {
	switch why {
	case current.FileExists:
		e := errExists(c.spec)
		if c.facts.File.Origin == current.Edited {
			e.Message += " and was modified after it was downloaded"
		}
		if c.controlFile != "" {
			e.Message += ", and cannot be resumed: found control file " + c.controlFile + ", so the partial download may have gaps"
		}
		return e
	case current.AlreadySent:
		e := errExists(c.spec)
		e.Message += ", and its " + c.spec.Method + " request is not sent again"
		return e
	case current.WrongChecksum:
		return errcode.Invalid(errcode.Mismatch, "destination.url", "%s already exists but does not match the expected checksum", c.shownDestination())
	case current.SourceFailed:
		e := *backend.AsError(c.sourceErr)
		if c.request.Upload {
			e.Field = cmp.Or(e.Field, "destination.url")
		}
		e.Field = cmp.Or(e.Field, "source.url")
		return &e
	case current.SourceChanged:
		return c.aboutLast(errcode.IDConflict, errcode.OtherVersion, "source changed after unfinished transfer %s was created", c.lastID())
	case current.Busy:
		return c.errBusy()
	default:
		return c.errIDUsed()
	}
}

// errBusy returns the error for a transfer that cannot take the options of the request.
func (c *ensuring) errBusy() *errcode.Error {
	switch {
	case c.request.Named && (c.last.State.Phase.Terminal() || c.facts.Last.Conflict == current.OtherDisk):
		return backend.AsError(c.conflict)
	case c.request.Named:
		return c.aboutLast(errcode.IDConflict, errcode.OtherOptions, "%s", errcode.WithoutAdvice(backend.AsError(c.conflict).Message))
	case c.request.Upload:
		return c.aboutLast(errcode.IDConflict, errcode.OtherOptions, "unfinished transfer %s has different options", c.lastID())
	}
	return c.aboutLast(errcode.DestBusy, errcode.OtherOptions, "transfer %s is already writing to %s with different options", c.lastID(), c.shownDestination())
}

// errIDUsed returns the error for a finished transfer that has the user's ID.
func (c *ensuring) errIDUsed() *errcode.Error {
	why := ""
	switch {
	case c.facts.Checksum == current.Changed:
		why = ", and its file does not match the expected checksum"
	case c.facts.Result == current.Changed:
		why = ", and its source has changed"
	}
	return errcode.Invalid(errcode.IDConflict, "id", "transfer %s already finished (%s)%s", c.lastID(), c.last.State.Phase.Status(), why)
}

// aboutLast returns an error that names the last transfer as the obstacle.
func (c *ensuring) aboutLast(code errcode.Code, reason errcode.Reason, format string, args ...any) *errcode.Error {
	e := errcode.Errorf(code, format, args...)
	e.Reason = reason
	e.Subject = c.last.State.Spec.ID
	return e
}

func (c *ensuring) lastID() string { return namespace.Plain(c.last.State.Spec.ID) }

func (c *ensuring) shownDestination() string { return shownDestination(c.spec) }

func shownDestination(spec *request.Spec) string {
	path, _ := place.FilePath(spec.Destination.URL())
	return cmp.Or(path, spec.Destination.URL())
}

// errExists returns the error for a download that may not replace its destination.
func errExists(spec *request.Spec) *errcode.Error {
	return &errcode.Error{
		Code:    errcode.DestExists,
		Op:      "create transfer",
		Subject: spec.Destination.URL(),
		Field:   "destination.url",
		Message: shownDestination(spec) + " already exists",
	}
}
