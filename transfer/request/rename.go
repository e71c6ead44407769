package request

import (
	"slices"

	"godwit/transfer/place"
)

// MayRename reports whether a move from the source to the destination is a rename, if the place allows it:
// both are in one place, and no option asks for anything that only a copy provides.
func (s *Spec) MayRename() bool {
	needsCopy := s.NoMetadata || len(s.ObjectHeaders) > 0 || (s.WantSHA256 && s.SHA256 == "")
	return !needsCopy && inOnePlace(s.Source, s.Destination)
}

// inOnePlace reports whether two ends are local, or are on one file server that they reach in the same way and
// with the same login. For another user or behind another proxy, a URL may name another file.
func inOnePlace(a, b place.End) bool {
	if a.Scheme().IsLocal() {
		return b.Scheme().IsLocal()
	}
	sameLogin := a.Account == b.Account && routeAndKeys(a.Network) == routeAndKeys(b.Network) && slices.Equal(a.Headers, b.Headers)
	return sameLogin && a.Scheme().ServesFiles() && place.OriginOf(a.URL()) == place.OriginOf(b.URL())
}

// routeAndKeys returns the settings without those that only decide whether to trust a server, how to read from it,
// or how long to wait for it.
func routeAndKeys(n place.Network) place.Network {
	n.HostKey = ""
	n.Authorities = ""
	n.InsecureTLS = false
	n.FirstByteTimeout = 0
	n.SFTPMode = place.SFTPAuto
	return n
}
