package request

import (
	"godwit/transfer/errcode"
	"godwit/transfer/sasurl"
)

// checkMove refuses a move whose source cannot be removed, or whose copy would prove nothing.
func checkMove(s *Spec) *errcode.Error {
	from := s.Source.Scheme()
	to := s.Destination.Scheme()
	switch {
	case !s.RemoveSource:
		return nil
	case s.Source.IsZero(), s.Outgoing.Spooled:
		return errcode.Invalid(errcode.Field, "removeSource", "only a file that the node itself can reach can be moved; copy it instead")
	case !from.Removes:
		return errcode.Invalid(errcode.Field, "removeSource", "files cannot be removed from %s:// URLs; copy the file instead", from.Name)
	case !to.IsStore() && !to.ServesFiles():
		if signed, ok := sasurl.Parse(s.Destination.URL()); ok {
			return errcode.Invalid(errcode.Field, "removeSource", "moving to a SAS URL needs a remote; %s", signed.Advice())
		}
		return errcode.Invalid(errcode.Field, "removeSource",
			"an upload to %s:// does not prove that the file is stored; copy it instead, or use webdav:// for a WebDAV server", to.Name)
	case len(s.Mirrors) > 0, !s.ContinueFrom.IsZero():
		return errcode.Invalid(errcode.Field, "removeSource", "a move reads one whole version of its source, so it excludes --continue and mirrors")
	}
	return CheckMoveOptions(s, "removeSource")
}

// CheckMoveOptions refuses the options with which neither a transfer nor a sync may remove a source.
func CheckMoveOptions(s *Spec, field string) *errcode.Error {
	switch {
	case s.Outgoing.InPlace:
		return errcode.Invalid(errcode.Field, field, "an incomplete copy could not be told from a file that was moved earlier; omit --inplace")
	case s.IgnoreSize:
		return errcode.Invalid(errcode.Field, field, "a copy of unchecked size is no proof; omit --ignore-size")
	}
	return nil
}
