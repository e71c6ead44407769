package web

import (
	"context"
	"net/http"
	"net/url"
	"path"
	"strings"
	"unicode"

	"godwit/storage/backend"
	"godwit/transfer/place"
)

const (
	// maxAmbiguous limits the memory used to buffer a folder's entries that could be either files or subfolders. Each
	// entry counts an extra entryOverhead bytes. Entries beyond the limit are treated as files.
	maxAmbiguous  = 8 << 20
	entryOverhead = 256
	// maxFilesProbed limits probing for subfolders. If this many entries are probed without finding one, the rest are
	// assumed to be files.
	maxFilesProbed = 100
)

// ambiguousEntries buffers the index entries that may be folders although their links have no trailing slash. They are
// resolved after the index is closed, because the host may allow only one request at a time.
type ambiguousEntries struct {
	add     func(backend.Info) error
	entries []backend.Info
	size    int
}

func (a *ambiguousEntries) hold(entry backend.Info) error {
	if a.size > maxAmbiguous {
		return a.add(entry)
	}
	a.size += entryOverhead + len(entry.Path)
	a.entries = append(a.entries, entry)
	return nil
}

// resolve probes the server to determine which buffered entries are folders, and then calls add for every entry. To
// save requests, once an entry turns out to be a file, other entries with the same extension are assumed to be files.
func (a *ambiguousEntries) resolve(isFolder func(name string) (bool, error)) error {
	fileExtensions := map[string]bool{}
	hasFolders := false
	probed := 0
	for _, entry := range a.entries {
		extension := path.Ext(entry.Path)
		mayProbe := hasFolders || probed < maxFilesProbed
		if !fileExtensions[extension] && mayProbe {
			var err error
			if entry.Dir, err = isFolder(entry.Path); err != nil {
				return err
			}
			probed++
			hasFolders = hasFolders || entry.Dir
			hasLetter := strings.ContainsFunc(extension, unicode.IsLetter) // excludes "" and the ".2" in "v1.2"
			fileExtensions[extension] = !entry.Dir && hasLetter
		}
		if err := a.add(entry); err != nil {
			return err
		}
	}
	return nil
}

// redirectsToFolder reports whether the server redirects an index entry to the same name with a trailing slash.
func (c *Client) redirectsToFolder(ctx context.Context, index backend.Request, name string) (bool, error) {
	if name == "." || name == ".." || strings.Contains(name, "/") { // the walk rejects such a name
		return false, nil
	}
	req := index
	req.URL = place.BelowURL(index.URL, name)
	req.Method = http.MethodHead
	isFolder := false
	r, err := c.OpenObserved(ctx, req, func(from *url.URL, _ int, _ http.Header) {
		isFolder = isFolder || strings.HasSuffix(from.Path, "/"+name+"/")
	})
	if err == nil {
		_ = r.Body.Close() // the body is empty
		return isFolder, nil
	}
	// Fail on a temporary error, because mistaking a folder for a file would make its contents appear deleted. Ignore
	// status 500, so that a single broken file does not fail the whole listing.
	if e := backend.AsError(err); !isFolder && (ctx.Err() != nil || (e.Code.Retryable() && e.Status != http.StatusInternalServerError)) {
		return false, err
	}
	return isFolder, nil
}
