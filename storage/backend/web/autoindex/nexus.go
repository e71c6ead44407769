package autoindex

import (
	"io"
	"net/url"
	"strings"

	"godwit/storage/backend"
)

// Sonatype Nexus serves a repository's index pages under nexusPages and its files under nexusFiles. Both paths are
// relative to the installation's context path.
const (
	nexusPages = "/service/rest/repository/browse/"
	nexusFiles = "/repository/"
)

// splitNexus splits a URL in a Nexus repository index into context path, repository and path. The results are
// URL-escaped.
func splitNexus(u *url.URL) (context, repository, path string, ok bool) {
	context, rest, _ := strings.Cut(u.EscapedPath(), nexusPages)
	repository, path, ok = strings.Cut(rest, "/")
	return context, repository, path, ok
}

// MayBeNexus is a quick check for whether rawURL may be a Nexus index URL that [NexusFile] can convert.
func MayBeNexus(rawURL string) bool { return strings.Contains(rawURL, nexusPages) }

// NexusFile returns the usual download URL for the file at u in a Nexus index, or "" if u is not a file in such an
// index. Use [FindNexusFile] for files that are served from a different path.
func NexusFile(u *url.URL) string {
	_, _, path, _ := splitNexus(u)
	if path == "" || strings.HasSuffix(path, "/") {
		return ""
	}
	return nexusURL(u, path)
}

// nexusURL returns the download URL for an escaped path in the same repository as the index URL u.
func nexusURL(u *url.URL, path string) string {
	context, repository, _, _ := splitNexus(u)
	return u.Scheme + "://" + u.Host + context + nexusFiles + repository + "/" + path
}

// nexusTarget returns the download URL for a link in a Nexus folder index, or "" if the link does not point to a file
// in the folder's repository. The result uses the folder's host, because Nexus behind a proxy may not know its public
// address.
func nexusTarget(folder, target *url.URL) string {
	_, repository, _, ok := splitNexus(folder)
	if !ok || target == nil {
		return ""
	}
	_, path, _ := strings.Cut(target.EscapedPath(), nexusFiles+repository+"/")
	if path == "" || strings.HasSuffix(path, "/") {
		return ""
	}
	return nexusURL(folder, path)
}

// FindNexusFile looks up name in a Nexus folder index and returns its download URL, or "" if there is no such file.
// This is needed for npm packages and Maven snapshots, whose index folders differ from their download paths.
func FindNexusFile(r io.Reader, page Source, name string) (found string, err error) {
	p := &htmlPage{Source: page, base: page.URL}
	p.add = func(entry backend.Info, target *url.URL) error {
		if entry.Path == name && !entry.Dir {
			found = nexusTarget(page.Folder, target)
		}
		return nil
	}
	err = p.parse(r)
	if found != "" {
		return found, nil
	}
	return "", err
}
