package web

import (
	"context"
	"iter"
	"net/http"
	"slices"
	"strings"

	"godwit/storage/backend"
	"godwit/storage/backend/walk"
	"godwit/storage/backend/web/autoindex"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/sasurl"
)

// acceptIndex is an Accept header that prefers Caddy's JSON directory index, which has exact sizes and times.
var acceptIndex = place.Header{Name: "Accept", Value: "application/json, text/html;q=0.9, */*;q=0.1"}

// listFolder implements [Client.List] once the call has been authorized. It parses the index pages that servers
// generate for folders.
func (c *Client) listFolder(ctx context.Context, at backend.Location, opts backend.ListOptions) iter.Seq2[backend.Info, error] {
	top, e := place.ParseFolder(at.URL(), "url")
	if e != nil {
		return walk.Fail(e)
	}
	if signed, ok := sasurl.Parse(at.URL()); ok && !signed.OneBlob { // Azure would report a missing blob
		return walk.Fail(errcode.Errorf(errcode.ListFailed, "listing a SAS URL requires a remote; %s", signed.Advice()))
	}
	if !slices.ContainsFunc(at.Headers, func(h place.Header) bool { return strings.EqualFold(h.Name, acceptIndex.Name) }) {
		at.Headers = append(slices.Clip(at.Headers), acceptIndex)
	}
	return Tree(func(ctx context.Context, dir string, add func(backend.Info) error) error {
		req := at.Request()
		req.URL = place.BelowURL(top.URL(), dir)
		req.Whole = true
		return c.readIndex(ctx, req, dir, opts.AnyIndex, add)
	}).List(ctx, opts)
}

// FileError maps the HTTP statuses for a missing file and failed authentication to the error codes used for file
// servers.
func FileError(err error) *errcode.Error {
	e := *backend.AsError(err)
	switch e.Status {
	case http.StatusNotFound, http.StatusGone:
		e.Code = errcode.SourceMissing
	case http.StatusUnauthorized:
		e.Code = errcode.Login
	}
	return &e
}

// ListError is [FileError] for a request that lists a folder.
func ListError(err error) *errcode.Error {
	e := FileError(err)
	if e.Status == http.StatusForbidden && e.RetryAfter == 0 {
		e.Code = errcode.ListDenied
	}
	return e
}

func (c *Client) readIndex(ctx context.Context, req backend.Request, dir string, anyTitle bool, each func(backend.Info) error) error {
	var progress walk.Progress
	add := func(entry backend.Info) error {
		if e := progress.Entry(entry.Path); e != nil {
			return e
		}
		return each(entry)
	}
	ambiguous := &ambiguousEntries{add: add}
	err := c.ReadPages(ctx, req, func(page ListResponse) (string, error) {
		// Accept a redirect only if the new path ends with the requested folder's path, as it would on a mirror. Any
		// other redirect leads to a page that is not this folder's index.
		if !strings.HasSuffix(page.Folder.Path, "/"+dir) {
			return "", errcode.Errorf(errcode.ListFailed, "server redirected to %s, which is not this folder's index", page.Redacted.ActualURL)
		}
		at := autoindex.Source{
			URL:       page.URL,
			Folder:    page.Folder,
			Number:    page.Number,
			AnyTitle:  anyTitle,
			Delimited: page.Delimited,
			Ambiguous: ambiguous.hold,
		}
		return autoindex.Parse(page.Body, at, add)
	})
	if err == nil {
		err = ambiguous.resolve(func(name string) (bool, error) { return c.redirectsToFolder(ctx, req, name) })
	}
	if err != nil {
		return ListError(err)
	}
	return nil
}
