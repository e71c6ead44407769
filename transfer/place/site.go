package place

import "strings"

// An object's URL does not identify its server, so each record stores a site: the servers that were configured for the
// command or service when the job was created. The first line is for S3, in that backend's format. Each further line
// holds the scheme and endpoint of another store.

// SiteLine returns the site line for the endpoint of an object store other than S3.
func SiteLine(scheme, endpoint string) string { return "\n" + scheme + " " + endpoint }

// CompleteSite returns site with any missing servers filled in from other.
func CompleteSite(site, other string) string {
	for _, s := range schemes {
		switch server := s.SiteIn(other); {
		case server == "" || s.SiteIn(site) != "":
		case s.HasProvider():
			site += SiteLine(s.Name, server)
		default:
			site = server + site
		}
	}
	return site
}

// SiteIn returns the part of a site that applies to the scheme, or "".
func (s Scheme) SiteIn(site string) string {
	if s.HasProvider() {
		_, site, _ = strings.Cut(site, SiteLine(s.Name, ""))
	}
	part, _, _ := strings.Cut(site, "\n")
	return part
}

// ServerIn returns the site's endpoint for the scheme, or "" for AWS.
func (s Scheme) ServerIn(site string) string {
	server, _, _ := strings.Cut(s.SiteIn(site), "?")
	return strings.TrimRight(server, "/")
}

// IsOtherSite reports whether the site wanted has a different server than begun, the site where the job started. Stores
// that are missing from either site are ignored.
func IsOtherSite(begun, wanted string) bool {
	for _, s := range schemes {
		if !s.HasBuckets() || s.SiteIn(begun) == "" {
			continue
		}
		if now := s.ServerIn(wanted); now != "" && now != s.ServerIn(begun) {
			return true
		}
	}
	return false
}

// AtSite returns e with its endpoint filled in from site, so that it can be compared with other Ends. An End in S3 is
// returned unchanged, because stored sync names are derived from it.
func (e End) AtSite(site string) End {
	if e.Scheme().HasProvider() && !e.Account.HasOwnServer() {
		e.Account.S3.Endpoint = e.Scheme().SiteIn(site)
	}
	return e
}

// MovesBetween reports whether e resolves to different servers in the sites a and b. It returns false if either site
// has no entry for e's scheme.
func (e End) MovesBetween(a, b string) bool {
	s := e.Scheme()
	if !s.HasBuckets() || e.Account.HasOwnServer() || s.SiteIn(a) == "" || s.SiteIn(b) == "" {
		return false
	}
	return s.ServerIn(a) != s.ServerIn(b)
}
