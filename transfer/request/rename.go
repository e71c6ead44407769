package request

import (
	"slices"

	"godwit/transfer/place"
)

// MayRename reports whether a move can be attempted as a rename: the source and destination are both local or on the
// same file server, and no option requires a copy.
func (s *Spec) MayRename() bool {
	needsCopy := s.NoMetadata || len(s.ObjectHeaders) > 0 || (s.WantSHA256 && s.SHA256 == "")
	return !needsCopy && inOnePlace(s.Source, s.Destination)
}

// inOnePlace reports whether a and b are both local, or are on the same file server with the same proxy settings and
// credentials. These must match because the same URL may refer to a different file for another user or through another
// proxy.
func inOnePlace(a, b place.End) bool {
	if a.Scheme().IsLocal() {
		return b.Scheme().IsLocal()
	}
	sameLogin := a.Account == b.Account && routeAndKeys(a.Network) == routeAndKeys(b.Network) && slices.Equal(a.Headers, b.Headers)
	return sameLogin && a.Scheme().ServesFiles() && place.OriginOf(a.URL()) == place.OriginOf(b.URL())
}

// routeAndKeys returns n with only the settings that can affect which files a URL refers to, such as proxies and client
// keys. It clears the server verification, SFTP mode and timeout settings.
func routeAndKeys(n place.Network) place.Network {
	n.HostKey = ""
	n.Authorities = ""
	n.InsecureTLS = false
	n.FirstByteTimeout = 0
	n.SFTPMode = place.SFTPAuto
	return n
}
