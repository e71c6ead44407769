package hf

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"io"
	"iter"
	"net/http"
	"path"
	"strings"
	"time"

	"godwit/internal/network"
	"godwit/internal/retry"
	"godwit/storage/backend"
	"godwit/storage/backend/walk"
	"godwit/storage/backend/web"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

const (
	// maxPage is the maximum size of an API response in bytes. A page of 1,000 entries is about 300 KB.
	maxPage = 32 << 20
	// attempts is the maximum number of times to request a page of results when errors are transient.
	attempts   = 3
	retryDelay = 200 * time.Millisecond
	// maxWait is the maximum time a listing waits before a retry. It equals the hub's rate limit window, because a
	// listing that gave up and started over would hit the limit again.
	maxWait = 5 * time.Minute
)

// pinRevision implements [Client.Pin] without the access check.
func (c *Client) pinRevision(ctx context.Context, at backend.Location) (string, error) {
	p, e := c.pin(ctx, at)
	if e != nil {
		return "", e
	}
	return p.String(), nil
}

// pin parses the repository path in at and resolves its revision to a commit.
func (c *Client) pin(ctx context.Context, at backend.Location) (place.RepoPath, *errcode.Error) {
	p, e := place.ParseRepoPath(at.URL(), "url")
	if e != nil || place.IsCommit(p.Revision) {
		return p, e
	}
	var info struct {
		SHA string `json:"sha"`
	}
	if _, e := c.call(ctx, at, p, "/revision/"+revisionOf(p)+"?expand=sha", &info); e != nil {
		return p, e
	}
	if !place.IsCommit(info.SHA) {
		return p, c.notHub("response has no commit ID")
	}
	p.Revision = info.SHA
	return p, nil
}

// listFolder implements [Client.List] without the access check. All pages come from the same commit. The hub lists
// folders before files, so the whole listing is sorted before the first entry is yielded.
func (c *Client) listFolder(ctx context.Context, at backend.Location, opts backend.ListOptions) iter.Seq2[backend.Info, error] {
	opts.SortFirst = true
	return walk.Keys(func(ctx context.Context, _ string) iter.Seq2[backend.Info, error] {
		return func(yield func(backend.Info, error) bool) {
			dir, e := c.pin(ctx, at)
			if e == nil {
				e = c.readTree(ctx, at, dir, opts.Recursive, func(info backend.Info) bool { return yield(info, nil) })
			}
			if e != nil {
				yield(backend.Info{}, e)
			}
		}
	}).List(ctx, opts)
}

// Values of treeEntry.Type.
const (
	typeFile   = "file"
	typeFolder = "directory"
)

// treeEntry is an entry in a tree API response.
type treeEntry struct {
	Type string `json:"type"`
	// Path is relative to the repository.
	Path string `json:"path"`
	Size *int64 `json:"size"`
	// OID is the Git hash. For a file in LFS it is the hash of the pointer file.
	OID string `json:"oid"`
	LFS *struct {
		OID string `json:"oid"`
	} `json:"lfs"`
	// XetHash is set for a file in Xet storage. Without LFS, the hub knows no other hash of its content.
	XetHash string `json:"xetHash"`
}

// info converts the entry to a backend.Info. prefix is the path of the listed folder.
func (t *treeEntry) info(prefix string) (backend.Info, *errcode.Error) {
	name, below := strings.CutPrefix(t.Path, prefix)
	switch {
	case t.Path+"/" == prefix && t.Type == typeFile:
		return backend.Info{}, errcode.Errorf(errcode.NotFolder, "URL refers to a file, not a folder")
	case !below || name == "":
		return backend.Info{}, errcode.Errorf(errcode.ListFailed, "hub listed an entry from a different folder")
	case t.Type == typeFolder:
		return backend.Info{Path: name + "/", Dir: true, Size: content.UnknownSize}, nil
	case t.Type != typeFile || t.Size == nil || *t.Size < 0:
		return backend.Info{}, errcode.Errorf(errcode.ListFailed, "hub listed %q without a valid type and size", name)
	}
	info := backend.Info{Path: name, Size: *t.Size}
	switch {
	case t.LFS != nil:
		info.ETag = checkedTag(t.LFS.OID, info.Size) // masked in gated repositories without access
	case t.XetHash != "":
		info.ETag = quote(content.XetTagPrefix + t.XetHash)
	case len(t.OID) == 2*sha256.Size:
		info.ETag = checkedTag(content.GitTagPrefix+t.OID, info.Size)
	default:
		info.ETag = checkedTag(t.OID, info.Size)
	}
	return info, nil
}

// readTree calls the given function for every entry in a folder, in the order returned by the hub. It stops if the
// function returns false.
func (c *Client) readTree(ctx context.Context, at backend.Location, dir place.RepoPath, recursive bool, each func(backend.Info) bool) *errcode.Error {
	route := "/tree/" + revisionOf(dir)
	prefix := ""
	query := "recursive=false"
	if folder := strings.TrimSuffix(dir.Path, "/"); folder != "" {
		route = route + "/" + escape(folder)
		prefix = folder + "/"
	}
	if recursive {
		query = "recursive=true"
	}
	var progress walk.Progress
	for seen := map[string]bool{}; query != ""; {
		if seen[query] {
			return errcode.Errorf(errcode.ListFailed, "hub returned the same listing page twice")
		}
		seen[query] = true
		if e := progress.Page(); e != nil {
			return e
		}
		var page []treeEntry
		header, e := c.call(ctx, at, dir, route+"?"+query, &page)
		if e != nil {
			return web.PageError(len(seen), e)
		}
		if page == nil {
			return c.notHub("response is not a valid listing")
		}
		for i := range page {
			if e := progress.Entry(page[i].Path); e != nil {
				return e
			}
			if info, e := page[i].info(prefix); e != nil || !each(info) {
				return e
			}
		}
		if query, e = nextQuery(header); e != nil {
			return e
		}
	}
	return nil
}

// nextQuery returns the query of the next page, or "" after the last page. The rest of the link is
// ignored, because mirrors forward links that point to the original hub.
func nextQuery(header http.Header) (string, *errcode.Error) {
	link := network.NextLink(header)
	_, query, _ := strings.Cut(link, "?")
	if link != "" && query == "" {
		return "", errcode.Errorf(errcode.ListFailed, "next page link has no cursor")
	}
	return query, nil
}

// isFolder reports whether a path that is not a file is a folder.
func (c *Client) isFolder(ctx context.Context, at backend.Location, p place.RepoPath) (found bool) {
	_ = c.readTree(ctx, at, p, false, func(backend.Info) bool { // an error leaves found false
		found = true
		return false
	})
	return found
}

// lookUp finds a file by listing its parent folder.
func (c *Client) lookUp(ctx context.Context, at backend.Location, file place.RepoPath) (found backend.Info, e *errcode.Error) {
	dir := file
	name := ""
	dir.Path, name = path.Split(file.Path)
	e = c.readTree(ctx, at, dir, false, func(info backend.Info) bool {
		if info.Path == name {
			found = info
		}
		return found.Path == ""
	})
	return found, e
}

// call sends a repository API request and decodes the response into result. It retries transient errors.
func (c *Client) call(ctx context.Context, at backend.Location, p place.RepoPath, route string, result any) (http.Header, *errcode.Error) {
	req, e := c.request(at, "/api/"+p.Type+"/"+p.ID+route)
	if e != nil {
		return nil, e
	}
	req.Whole = true
	policy := retry.Policy{
		Retries:   attempts - 1,
		Retryable: func(err error) bool { return retry.IsTemporary(err) && backend.AsError(err).RetryAfter <= maxWait },
		Backoff:   func(failures int) time.Duration { return retryDelay * time.Duration(failures-1) },
	}
	header, _ := retry.Get(ctx, policy, func() (header http.Header, _ error) { // the error is in e
		if header, e = c.callOnce(ctx, req, p, result); e != nil {
			return header, e
		}
		return header, nil
	})
	return header, e
}

func (c *Client) callOnce(ctx context.Context, req backend.Request, p place.RepoPath, result any) (http.Header, *errcode.Error) {
	r, header, e := c.send(ctx, req, p)
	if e != nil {
		return nil, e
	}
	defer func() { _ = r.Body.Close() }()
	body, err := io.ReadAll(io.LimitReader(r.Body, maxPage))
	if err != nil {
		return nil, backend.AsError(err)
	}
	if json.Unmarshal(body, result) != nil {
		return nil, c.notHub("unexpected JSON response")
	}
	return header, nil
}
