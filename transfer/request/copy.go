package request

import (
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// DirectionTo returns the direction of a transfer to a destination.
func DirectionTo(destination place.Place) Direction {
	if destination.Scheme().HasHost() {
		return Upload
	}
	return Download
}

// SetDirection changes the transfer's direction. Headers and network settings move to the side that becomes
// [Spec.Server], unless they already belong to a side that is on a server.
func (s *Spec) SetDirection(d Direction) {
	before := s.Server()
	s.Direction = d
	after := s.Server()
	if before.Scheme().HasHost() || after.HasConnection() {
		return
	}
	after.Headers = before.Headers
	before.Headers = nil
	after.Network = before.Network
	before.Network = place.Network{}
}

// BetweenServers reports whether a transfer reads from one server and writes to another, so that
// each end has its own headers and network settings.
func (s *Spec) BetweenServers() bool {
	return s.Direction == Upload && s.Source.Scheme().HasHost()
}

// TwoUsersNote returns a hint to append to the error that reports that the source and destination are the same file. If
// they use different logins on one server, the files may in fact differ, so the hint suggests a workaround. Otherwise
// it returns "".
func TwoUsersNote(s *Spec) string {
	from := s.Source
	to := s.Destination
	sameLogin := from.UserKey() == to.UserKey() && from.Account.Remote == to.Account.Remote
	if !s.BetweenServers() || sameLogin {
		return ""
	}
	return "; if the two accounts on this server do not share files, " +
		"copy through a local folder"
}

// normalizeSourceEnd validates the source's headers and network settings for a copy between two servers, using the same
// rules as for a download.
func normalizeSourceEnd(s *Spec) *errcode.Error {
	switch {
	case s.Direction == Download && s.Destination.HasConnection():
		return errcode.Invalid(errcode.Field, "destination", "headers and network settings apply only to a source or destination on a server")
	case s.Direction == Upload && !s.BetweenServers() && s.Source.HasConnection():
		return errcode.Invalid(errcode.Field, "source", "separate source headers and network settings require a copy between two servers")
	case !s.BetweenServers():
		return nil
	case s.Source.Place == s.Destination.Place, s.Outgoing.Name != "" && s.Source.URL() == place.BelowURL(s.Destination.URL(), s.Outgoing.Name):
		return errcode.Invalid(errcode.DestInvalid, "destination", "source and destination are the same%s", TwoUsersNote(s))
	case s.Resolver.URL != "":
		return errcode.Invalid(errcode.Field, "resolver", "resolver cannot be used for a copy between two servers")
	}
	download := Spec{Direction: Download, Source: s.Source}
	var err *errcode.Error
	if download.Source.Headers, err = place.NormalizeHeaders(s.Source.Headers); err == nil {
		err = checkFileServer(&download)
	}
	if err == nil {
		err = checkNetwork(&download)
	}
	if err != nil {
		err.Field = "source." + err.Field
		return err
	}
	s.Source.Headers = download.Source.Headers
	return nil
}
