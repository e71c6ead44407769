// Package hf is the read-only backend for the Hugging Face Hub and its mirrors, for hf:// URLs.
//
// Files are fetched from /ID/resolve/REVISION/PATH, which may redirect to a CDN. A file's version is
// its hash in the repository, regardless of what the CDN reports: the SHA-256 for LFS files, the Xet
// hash for large files without a SHA-256, and the Git blob hash otherwise. The validator also records
// the commit, so later range requests are not affected if the branch moves.
package hf

import (
	"cmp"
	"context"
	"iter"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"godwit/internal/network"
	"godwit/storage/backend"
	"godwit/storage/backend/web"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// Client is the backend for a single hub. It is safe for concurrent use.
type Client struct {
	guard  backend.Guard
	web    *web.Client
	config Config
}

var (
	_ backend.Client = (*Client)(nil)
	_ backend.Lister = (*Client)(nil)
	_ backend.Pinner = (*Client)(nil)
)

// New returns a Client for the hub specified by config. Network connections are made through routes.
func New(routes *network.Routes, config Config) *Client {
	return &Client{web: web.New(routes), config: config}
}

// Close closes the idle connections.
func (c *Client) Close() { c.web.Close() }

// statFile implements [Client.Stat] without the access check.
func (c *Client) statFile(ctx context.Context, at backend.Location) (backend.Info, error) {
	return backend.StatByHead(ctx, c.openFile, at)
}

// openFile implements [Client.Open] without the access check. Every response includes the whole file's checksum,
// unless the hub has only a Xet hash.
func (c *Client) openFile(ctx context.Context, req backend.Request) (*backend.Response, error) {
	file, e := place.ParseRepoPath(req.URL, "url")
	if e != nil {
		return nil, e
	}
	if place.NamesFolder(req.URL) {
		return nil, backend.IsFolder()
	}
	pinned := file
	pinned.Revision = cmp.Or(req.Validator.Revision, file.Revision)
	for _, h := range req.Headers {
		if h.Name == place.CommitHeader && req.Home == req.URL { // commit IDs differ on mirrors
			file.Revision = h.Value
			pinned = file
		}
	}
	r, e := c.open(ctx, req, pinned)
	if e != nil && e.Code == errcode.HubNotFound && pinned != file {
		r, e = c.open(ctx, req, file) // history was rewritten, but the file may be unchanged
	}
	if e != nil {
		return nil, e
	}
	hashDiffers := req.Validator.ETag != "" && req.Validator.ETag != r.Validator.ETag
	sizeDiffers := req.Size >= 0 && req.Size != r.Size
	if hashDiffers || sizeDiffers {
		_ = r.Body.Close() // discard the content
		return nil, backend.Changed("hash on the hub differs")
	}
	return r, nil
}

// open requests a file at one revision.
func (c *Client) open(ctx context.Context, req backend.Request, file place.RepoPath) (*backend.Response, *errcode.Error) {
	at := req.Location()
	prefix := "/" + file.Type + "/"
	if file.Type == "models" {
		prefix = "/"
	}
	get, e := c.request(at, prefix+file.ID+"/resolve/"+revisionOf(file)+"/"+escape(file.Path))
	if e != nil {
		return nil, e
	}
	get.Offset = req.Offset
	get.Length = req.Length
	get.Whole = req.Whole
	get.Unprotected = req.Unprotected
	get.Shortcuts = req.Shortcuts
	describes := req.DescribesOnly()
	if describes { // CDNs may reject HEAD
		get.Offset = 0
		get.Length = 1
		get.Whole = false
	}
	r, header, e := c.send(ctx, get, file)
	if e != nil && e.Status == http.StatusBadRequest && get.Whole { // the CDN sends very large files only in ranges
		get.Offset = 0
		get.Length = content.UnknownSize
		get.Whole = false
		r, header, e = c.send(ctx, get, file)
	}
	if e != nil {
		if e.Code == errcode.SourceMissing && c.isFolder(ctx, at, file) {
			e = backend.IsFolder()
		}
		return nil, e
	}
	if e = c.identify(ctx, req, file, r, header); e != nil || describes {
		_ = r.Body.Close() // discard the content
		r.Body = http.NoBody
		r.Length = 0
	}
	if e != nil {
		return nil, e
	}
	return r, nil
}

// identify replaces the file metadata in r, which may come from a CDN, with the values reported by the hub.
func (c *Client) identify(ctx context.Context, req backend.Request, file place.RepoPath, r *backend.Response, header http.Header) *errcode.Error {
	commit := header.Get(place.CommitHeader)
	if !place.IsCommit(commit) {
		return c.notHub("response has no commit ID")
	}
	size, ok := network.ParseNumber(header.Get("X-Linked-Size"))
	if !ok {
		size = r.Size
	}
	tag := tagOf(header, size, req.Validator)
	if tag == "" || size < 0 {
		file.Revision = commit
		listed, e := c.lookUp(ctx, req.Location(), file)
		if e != nil {
			return e
		}
		size = listed.Size
		tag = listed.ETag
		if tag == "" {
			return c.notHub("file has no hash")
		}
	}
	if r.Size >= 0 && r.Size != size {
		return errcode.Errorf(errcode.Mismatch, "server sent %d bytes, expected %d", r.Size, size)
	}
	if r.Size < 0 {
		r.Length = content.UnknownSize
	}
	r.Size = size
	r.Checksum = content.RepositoryChecksum(tag, size)
	r.ModTime = time.Time{}
	r.Validator = content.Validator{
		ETag:     tag,
		Date:     r.Validator.Date,
		Resource: content.NotRedirected,
		Revision: commit,
	}
	r.Redacted.ActualURL = place.RedactURL(req.URL)
	r.Redacted.Headers = append(r.Redacted.Headers, place.Header{Name: place.CommitHeader, Value: commit})
	return nil
}

// tagOf returns a file's ETag from the hub's headers, or "" if only the listing can tell it. known is the version that the
// request expects, which spares later ranges the listing.
func tagOf(header http.Header, size int64, known content.Validator) string {
	xet := header.Get("X-Xet-Hash")
	tag := web.HubTag(header, cmp.Or(header.Get("X-Linked-Etag"), header.Get("Etag")))
	switch {
	case xet != "" && known.ETag == quote(content.XetTagPrefix+xet):
		return known.ETag
	case xet != "" && len(header.Get(place.CommitHeader)) == len(tag) && known.ETag != quote(tag): // it may be the ID of a pointer file
		return ""
	}
	return checkedTag(tag, size)
}

// checkedTag returns tag in quotes, or "" if it is not a valid hash.
func checkedTag(tag string, size int64) string {
	if content.RepositoryChecksum(tag, size).Digits == "" {
		return ""
	}
	return quote(strings.ToLower(tag))
}

func quote(tag string) string { return `"` + tag + `"` }

func revisionOf(p place.RepoPath) string {
	return url.PathEscape(cmp.Or(p.Revision, place.DefaultRevision))
}

func escape(path string) string { return place.BelowURL("", path) }

// request returns a request for a path on the hub. The location's own credentials take precedence over the configured
// token. Package web does not send either to a different origin.
func (c *Client) request(at backend.Location, path string) (backend.Request, *errcode.Error) {
	endpoint, e := c.config.endpoint()
	if e != nil {
		return backend.Request{}, e
	}
	at.Place = place.Of(endpoint + path)
	at.Headers = slices.DeleteFunc(slices.Clone(at.Headers), func(h place.Header) bool { return h.Name == place.CommitHeader })
	if c.config.Token != "" && !slices.ContainsFunc(at.Headers, place.Header.IsAuthorization) {
		if c.config.Shared {
			// Drop the caller's headers and network settings. A caller could otherwise capture the
			// token by setting a proxy, a CA or a Host header.
			at.Headers = nil
			at.Network = at.Network.WithoutRouting()
		}
		at.Headers = append(at.Headers, c.config.login())
	}
	at.Headers = append(at.Headers, place.Header{Name: "Accept-Encoding", Value: "identity"})
	return at.Request(), nil
}

// send sends a request for a repository. It also returns the merged headers of the hub's own responses, with later
// responses taking precedence. A mirror may redirect to a hub, and a hub to a CDN. The hub is taken to be the server
// that returns the commit ID or, if none does, the last server.
func (c *Client) send(ctx context.Context, req backend.Request, about place.RepoPath) (*backend.Response, http.Header, *errcode.Error) {
	all := http.Header{}
	lastStatus := 0
	var first, hub *url.URL
	r, err := c.web.OpenObserved(ctx, req, func(from *url.URL, status int, header http.Header) {
		if all.Get(place.CommitHeader) == "" || network.SameOrigin(hub, from) {
			maps.Copy(all, header)
			lastStatus = status
			first = cmp.Or(first, from)
			hub = from
		}
	})
	if err == nil && first.RawQuery != "" && hub.RawQuery == "" { // the listing would silently omit subfolders
		_ = r.Body.Close()
		return nil, nil, c.notHub("API redirect dropped the query string")
	} else if err == nil {
		return r, all, nil
	}
	e := c.suspectPortal(backend.AsError(err))
	if e.Status == 0 || e.Status != lastStatus { // the error came from a CDN
		return nil, nil, e
	}
	hasToken := network.SameOrigin(first, hub) && slices.ContainsFunc(req.Headers, place.Header.IsAuthorization)
	switch e = explain(e, all, about, hasToken); {
	case e.Status != http.StatusUnauthorized:
	case !network.SameOrigin(first, hub):
		e.Message += "; the mirror redirects to " + place.OriginOf(hub.String()) + ", which receives the token only if set as HF_ENDPOINT"
	case c.config.SavedIn == "" || c.config.Token == "": // never drop an explicitly provided token
	case slices.Contains(req.Headers, c.config.login()): // a saved token may have expired; public repositories don't need one
		req.Headers = slices.DeleteFunc(slices.Clone(req.Headers), place.Header.IsAuthorization)
		return c.send(ctx, req, about)
	case !hasToken:
		e.Code = errcode.HubDenied
		e.Message = "hub rejected the token saved in " + c.config.SavedIn + " (it may have expired), and " +
			about.ID + " is not public; run 'hf auth login', or set HF_TOKEN"
	}
	return nil, nil, e
}

// Bind implements [backend.Client].
func (c *Client) Bind(_ backend.Location, guard backend.Guard) (backend.Backend, error) {
	bound := *c
	bound.guard = guard
	return &bound, nil
}

// Stat implements [backend.Backend].
func (c *Client) Stat(ctx context.Context, at backend.Location) (backend.Info, error) {
	return c.guard.Stat(ctx, at, c.statFile)
}

// Open implements [backend.Backend].
func (c *Client) Open(ctx context.Context, req backend.Request) (*backend.Response, error) {
	return c.guard.Open(ctx, req, c.openFile)
}

// List implements [backend.Lister].
func (c *Client) List(ctx context.Context, dir backend.Location, opts backend.ListOptions) iter.Seq2[backend.Info, error] {
	return c.guard.List(ctx, dir, opts, c.listFolder)
}

// Pin implements [backend.Pinner].
func (c *Client) Pin(ctx context.Context, at backend.Location) (string, error) {
	return c.guard.Pin(ctx, at, c.pinRevision)
}
