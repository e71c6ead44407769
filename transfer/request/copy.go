package request

import (
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// DirectionTo returns the direction of a transfer to a destination.
func DirectionTo(destination string) Direction {
	if place.SchemeOf(destination).HasHost() {
		return Upload
	}
	return Download
}

// BetweenServers reports whether a transfer reads from one server and writes to another, so that
// each end has its own headers and network settings.
func (s *Spec) BetweenServers() bool {
	return s.Direction == Upload && place.SchemeOf(s.Source).HasHost()
}

// normalizeSourceEnd checks the headers and network settings for the source of a copy between two
// servers, by the rules for those of a download.
func normalizeSourceEnd(s *Spec) *errcode.Error {
	switch {
	case !s.BetweenServers() && (len(s.SourceHeaders) > 0 || s.SourceNetwork != place.Network{}):
		return errcode.Invalid(errcode.Field, "source", "the source has its own headers and network settings only if both ends are on servers")
	case !s.BetweenServers():
		return nil
	case s.Source == s.Destination, s.Outgoing.Name != "" && s.Source == place.BelowURL(s.Destination, s.Outgoing.Name):
		return errcode.Invalid(errcode.DestInvalid, "destination", "source and destination are the same")
	case s.Resolver.URL != "":
		return errcode.Invalid(errcode.Field, "resolver", "a copy between two servers has no resolver: its response would not say which server it is for")
	}
	download := Spec{Direction: Download, Source: s.Source, Network: s.SourceNetwork}
	var err *errcode.Error
	if download.Headers, err = place.NormalizeHeaders(s.SourceHeaders); err == nil {
		err = checkFileServer(&download)
	}
	if err == nil {
		err = checkNetwork(&download)
	}
	if err != nil {
		err.Field = "source." + err.Field
		return err
	}
	s.SourceHeaders = download.Headers
	return nil
}
