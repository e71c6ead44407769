package place

import "strings"

// The URL of an object does not name its server, so a record has a site: the servers that the settings of the
// command or the service named when the work was created. Its first line is for S3, in the form of that
// backend. Each further line has the scheme and the endpoint of another store.

// SiteLine returns the text that adds the endpoint of a scheme with a provider to a site.
func SiteLine(scheme, endpoint string) string { return "\n" + scheme + " " + endpoint }

// CompleteSite returns a site with the servers of another one for the stores that it does not name.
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

// ServerIn returns the endpoint that a site has for the scheme. It is "" for AWS.
func (s Scheme) ServerIn(site string) string {
	server, _, _ := strings.Cut(s.SiteIn(site), "?")
	return strings.TrimRight(server, "/")
}

// IsOtherSite reports whether the settings name a different server than the one where work began. It ignores
// a store for which one of the two sites names no server.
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

// AtSite returns the end with the endpoint that a site has for it, for comparisons with other ends. An end in
// S3 stays as it is, because the stored names of syncs are derived from it.
func (e End) AtSite(site string) End {
	if e.Scheme().HasProvider() && !e.Account.HasOwnServer() {
		e.Account.S3.Endpoint = e.Scheme().SiteIn(site)
	}
	return e
}

// MovesBetween reports whether two sites put the end on different servers. An empty site tells nothing.
func (e End) MovesBetween(a, b string) bool {
	s := e.Scheme()
	if !s.HasBuckets() || e.Account.HasOwnServer() || s.SiteIn(a) == "" || s.SiteIn(b) == "" {
		return false
	}
	return s.ServerIn(a) != s.ServerIn(b)
}
