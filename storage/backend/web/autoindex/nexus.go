package autoindex

import (
	"io"
	"net/url"
	"strings"

	"godwit/storage/backend"
)

// Sonatype Nexus has the index pages of a repository below nexusPages, and its files below nexusFiles.
// Both follow the context path of the installation.
const (
	nexusPages = "/service/rest/repository/browse/"
	nexusFiles = "/repository/"
)

// splitNexus splits the URL of something in the index of a Nexus repository. The results are escaped.
func splitNexus(u *url.URL) (context, repository, path string, ok bool) {
	context, rest, _ := strings.Cut(u.EscapedPath(), nexusPages)
	repository, path, ok = strings.Cut(rest, "/")
	return context, repository, path, ok
}

// MayBeNexus reports whether it is worth parsing a URL for [NexusFile].
func MayBeNexus(rawURL string) bool { return strings.Contains(rawURL, nexusPages) }

// NexusFile returns the URL at which Nexus usually has a file that its index shows at u. It returns ""
// if u is not that of a file in such an index. [FindNexusFile] finds the files that are elsewhere.
func NexusFile(u *url.URL) string {
	_, _, path, _ := splitNexus(u)
	if path == "" || strings.HasSuffix(path, "/") {
		return ""
	}
	return nexusURL(u, path)
}

// nexusURL returns the URL of an escaped path in the repository to which the index at u belongs.
func nexusURL(u *url.URL, path string) string {
	context, repository, _, _ := splitNexus(u)
	return u.Scheme + "://" + u.Host + context + nexusFiles + repository + "/" + path
}

// nexusTarget returns the URL of the file that a link in the index of a Nexus folder leads to, or "" if
// the link does not lead into the folder's repository. The result is on the server of the folder, because
// Nexus behind a proxy may not know its own address.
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

// FindNexusFile returns the URL that the index of a Nexus folder links a name to, or "" if the index has
// no such file. The folders in the index of npm packages and Maven snapshots differ from those in the
// paths of their files.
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
