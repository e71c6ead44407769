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
	// maxAmbiguous bounds the ambiguous entries of a folder in bytes, each with entryOverhead. Further entries count as files.
	maxAmbiguous  = 8 << 20
	entryOverhead = 256
	// maxFilesProbed is how many entries may turn out to be files before a folder is assumed to have no subfolders.
	maxFilesProbed = 100
)

// ambiguousEntries holds the entries of an index that may be folders although their links lack the final slash.
// They are resolved after the index is closed, because the host may allow only one request at a time.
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

// resolve adds the entries. To save requests, it assumes that the names with the extension of a file are files too.
func (a *ambiguousEntries) resolve(isFolder func(name string) (bool, error)) error {
	fileExtensions := map[string]bool{}
	hasFolders := false
	probed := 0
	for _, entry := range a.entries {
		extension := path.Ext(entry.Path)
		if !fileExtensions[extension] && (hasFolders || probed < maxFilesProbed) {
			var err error
			if entry.Dir, err = isFolder(entry.Path); err != nil {
				return err
			}
			probed++
			hasFolders = hasFolders || entry.Dir
			hasLetter := strings.ContainsFunc(extension, unicode.IsLetter) // unlike "" and the ".2" of "v1.2"
			fileExtensions[extension] = !entry.Dir && hasLetter
		}
		if err := a.add(entry); err != nil {
			return err
		}
	}
	return nil
}

// redirectsToFolder reports whether the server redirects an entry of an index to the same name with a slash.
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
	// A folder that passed for a file during an outage would seem to have lost its content. But a file that the
	// server cannot send must not fail the listing.
	if e := backend.AsError(err); !isFolder && (ctx.Err() != nil || (e.Code.Retryable() && e.Status != http.StatusInternalServerError)) {
		return false, err
	}
	return isFolder, nil
}
