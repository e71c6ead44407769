package place

import "strings"

// An object's URL does not identify its server, so each job stores a "site": a string that lists the object store
// endpoints that were configured when the job was created. The first line describes S3, in that backend's format. Each
// further line holds the scheme and endpoint of another store.

// SiteLine formats the endpoint of a non-S3 object store as a line of a site, which is the list of endpoints stored
// with a job.
func SiteLine(scheme, endpoint string) string { return "\n" + scheme + " " + endpoint }

// CompleteSite returns the endpoint list site with any missing endpoints filled in from other.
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

// SiteIn returns the scheme's entry in the endpoint list site, or "" if there is none.
func (s Scheme) SiteIn(site string) string {
	if s.HasProvider() {
		_, site, _ = strings.Cut(site, SiteLine(s.Name, ""))
	}
	part, _, _ := strings.Cut(site, "\n")
	return part
}

// ServerIn returns the scheme's endpoint URL from the endpoint list site, or "" for AWS.
func (s Scheme) ServerIn(site string) string {
	server, _, _ := strings.Cut(s.SiteIn(site), "?")
	return strings.TrimRight(server, "/")
}

// IsOtherSite reports whether two endpoint lists name different servers for the same object store. begun is the list
// that the job started with, and wanted is the requested one. Stores that are missing from either list are ignored.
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

// AtSite returns e with its endpoint filled in from the endpoint list site, so that it can be compared with other Ends.
// S3 locations are returned unchanged, because existing sync names are derived from them.
func (e End) AtSite(site string) End {
	if e.Scheme().HasProvider() && !e.Account.HasOwnServer() {
		e.Account.S3.Endpoint = e.Scheme().SiteIn(site)
	}
	return e
}

// MovesBetween reports whether e would refer to a different server if the configured object store endpoints changed
// from the list a to the list b. It returns false if either list has no entry for e's scheme.
func (e End) MovesBetween(a, b string) bool {
	s := e.Scheme()
	usesSite := s.HasBuckets() && !e.Account.HasOwnServer()
	if !usesSite {
		return false
	}
	if s.SiteIn(a) == "" || s.SiteIn(b) == "" {
		return false
	}
	return s.ServerIn(a) != s.ServerIn(b)
}
