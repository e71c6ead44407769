package job

import (
	"bytes"
	"context"
	"errors"
	"io"

	"godwit/actors/internal/fetch"
	"godwit/actors/record"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
	"godwit/transfer/webpage"
)

// pageCheck gathers the input of [webpage.Judge] for one request.
type pageCheck struct {
	cfg *Config
	run *fetch.Run
	// spec is a copy whose source is the URL of the request.
	spec request.Spec
	// upload is the transfer's own spec if the transfer replaces a file on a file server, or nil.
	upload *request.Spec
}

func (t *job) pageCheck(url string) *pageCheck {
	p := &pageCheck{cfg: t.cfg, run: t.run, spec: t.state.Spec}
	p.spec.Source.Place = place.Of(url)
	return p
}

// judge adds the verdict on a response to the event that reports the response. It returns a
// different event if no verdict is possible. The body still delivers all its bytes afterwards.
func (p *pageCheck) judge(ctx context.Context, resp *backend.Response, opened transfer.Opened) transfer.Event {
	encoding := resp.Validator.Encoding
	if resp.Offset != 0 || resp.Stored || encoding != "" && encoding != "gzip" || !webpage.Applies(&p.spec, resp.ContentType) {
		return opened
	}
	p.run.AwaitSource(1)
	head, err := peek(resp, encoding == "")
	p.run.AwaitSource(-1)
	if err != nil {
		return transfer.OpenFailed{Err: record.AsError(err)}
	}
	decode := func(head []byte) []byte { return head }
	if encoding != "" {
		decode = webpage.Inflate
	}
	response := webpage.Content{Type: resp.ContentType, Head: decode(head)}
	if opened.Page, opened.PageErr = webpage.Judge(&p.spec, response, nil); opened.Page == webpage.NeedsPrevious {
		previous, err := p.previous(ctx)
		if err != nil {
			return storeFailed(err)
		}
		previous.Head = decode(previous.Head)
		opened.Page, opened.PageErr = webpage.Judge(&p.spec, response, &previous)
	}
	return opened
}

// previous describes the file that the download replaces or supersedes, or else the last download.
func (p *pageCheck) previous(ctx context.Context) (webpage.Previous, error) {
	if p.upload != nil {
		return p.previousOnServer(ctx), nil
	}
	place := p.spec.Previous
	if place == "" && p.spec.Replaces() {
		place = p.spec.Destination.URL()
	}
	if place != "" {
		head, err := readHead(ctx, p.cfg.Stores.Of(&p.spec, place), place)
		switch kind := storage.KindOf(err); {
		case err == nil:
			return webpage.Previous{Exists: true, Content: webpage.Content{Head: head}}, nil
		case kind == storage.ErrDenied || errors.Is(err, storage.ErrNotPermitted):
			return webpage.Previous{Exists: true, Unreadable: true}, nil
		case kind != storage.ErrNotFound:
			return webpage.Previous{}, err
		}
	}
	if p.cfg.LastType == nil {
		return webpage.Previous{}, nil
	}
	return webpage.Previous{Content: webpage.Content{Type: p.cfg.LastType(ctx, &p.spec)}}, nil
}

// previousOnServer describes the file that an upload replaces.
func (p *pageCheck) previousOnServer(ctx context.Context) webpage.Previous {
	unreadable := webpage.Previous{Exists: true, Unreadable: true}
	server, err := p.cfg.Stores.Destination(p.upload)
	if err != nil {
		return unreadable
	}
	at := backend.Location{End: p.upload.Destination}
	at.Place = p.spec.Destination.Place
	resp, err := server.Open(ctx, at.Request())
	if errors.Is(err, &errcode.Error{Code: errcode.SourceMissing}) {
		return webpage.Previous{}
	}
	if err != nil {
		return unreadable
	}
	defer func() { _ = resp.Body.Close() }()
	head, err := io.ReadAll(io.LimitReader(resp.Body, webpage.HeadSize))
	if err != nil {
		return unreadable
	}
	return webpage.Previous{Exists: true, Content: webpage.Content{Head: head}}
}

func readHead(ctx context.Context, store backend.Opener, url string) ([]byte, error) {
	req := backend.At(url).Request()
	req.Length = webpage.HeadSize
	resp, err := store.Open(ctx, req)
	if err != nil {
		return nil, err
	}
	defer func() { _ = resp.Body.Close() }()
	head, err := io.ReadAll(resp.Body)
	if err != nil {
		return nil, &storage.Error{Op: "read", Name: place.NameInStore(url), Kind: storage.ErrUnavailable, Err: err}
	}
	return head, nil
}

// peek returns the first bytes of a body and puts them back. If plain is set, it stops reading once
// [webpage.Settled] reports true, so that a slow stream is not delayed.
func peek(resp *backend.Response, plain bool) ([]byte, error) {
	head := make([]byte, 0, webpage.HeadSize)
	var err error
	for err == nil && len(head) < cap(head) && (!plain || !webpage.Settled(head)) {
		var n int
		n, err = resp.Body.Read(head[len(head):cap(head)])
		head = head[:len(head)+n]
	}
	if err != nil && !errors.Is(err, io.EOF) && (!plain || !webpage.Settled(head)) {
		return nil, err
	}
	resp.Body = &peeked{head: bytes.NewReader(head), err: err, ReadCloser: resp.Body}
	return head, nil
}

// peeked is a body whose first bytes have been read; err is the error of that read, if any.
type peeked struct {
	io.ReadCloser
	head *bytes.Reader
	err  error
}

// Read implements io.Reader.
func (b *peeked) Read(p []byte) (int, error) {
	switch {
	case b.head.Len() > 0:
		return b.head.Read(p)
	case b.err != nil:
		return 0, b.err
	}
	return b.ReadCloser.Read(p)
}
