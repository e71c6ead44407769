package request

import (
	"cmp"

	"godwit/transfer/errcode"
	"godwit/transfer/sasurl"
)

// checkMove rejects a move whose source cannot be removed or whose copy cannot be verified.
func checkMove(s *Spec) *errcode.Error {
	from := s.Source.Scheme()
	to := s.Destination.Scheme()
	switch {
	case !s.RemoveSource && s.StableFor != nil:
		return errcode.Invalid(errcode.Field, "stableFor", "option requires removeSource")
	case !s.RemoveSource:
		return nil
	case s.Source.IsZero(), s.Outgoing.Spooled:
		return errcode.Invalid(errcode.Field, "removeSource", "cannot move: source is not accessible from the node; copy it instead")
	case !from.Removes:
		return errcode.Invalid(errcode.Field, "removeSource", "cannot remove files from %s:// URLs; copy the file instead", from.Name)
	case !to.IsStore() && !to.ServesFiles():
		if signed, ok := sasurl.Parse(s.Destination.URL()); ok {
			return errcode.Invalid(errcode.Field, "removeSource", "moving to a SAS URL requires a remote; %s", signed.Advice())
		}
		return errcode.Invalid(errcode.Field, "removeSource",
			"cannot move: uploads to %s:// cannot be verified; copy the file instead, or use webdav:// for a WebDAV server", to.Name)
	case len(s.Mirrors) > 0, !s.ContinueFrom.IsZero():
		return errcode.Invalid(errcode.Field, "removeSource", "move cannot be used with --continue or mirrors")
	}
	return cmp.Or(CheckMoveOptions(s, "removeSource"), s.Stability().Check("stableFor"))
}

// CheckMoveOptions rejects options that make it unsafe for a transfer or sync to remove its source.
func CheckMoveOptions(s *Spec, field string) *errcode.Error {
	switch {
	case s.Outgoing.InPlace:
		return errcode.Invalid(errcode.Field, field, "cannot move in place: a partial copy would look like a previously moved file; omit --inplace")
	case s.IgnoreSize:
		return errcode.Invalid(errcode.Field, field, "cannot move without checking the file size; omit --ignore-size")
	}
	return nil
}
