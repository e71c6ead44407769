package api

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"path"
	"strconv"
	"strings"

	"godwit/actors"
	"godwit/internal/caller"
	"godwit/node/api/audit"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// filePath is the route for signed links to files. It accepts only signed requests, so that an untrusted web page
// cannot make the node contact a server.
const filePath = "/v1/content"

// fileSubject returns the string to sign for a link to the named file in namespace ns.
func fileSubject(ns, name string) string { return fmt.Sprintf("link to a file\n%q\n%q", ns, name) }

// fileTarget returns the link target for a file. It checks that the file exists, because browsers do not show why a
// download failed. It does not open the file, because some servers deliver a file only once.
func (s *service) fileTarget(ctx context.Context, req *pb.LinkContentRequest) (linkTarget, error) {
	if req.GetId() != "" {
		return linkTarget{}, errcode.Invalid(errcode.Field, "url", "id and url are mutually exclusive")
	}
	name := req.GetUrl()
	b, at, err := s.findFile(ctx, name)
	if err != nil {
		return linkTarget{}, err
	}
	info, err := b.Stat(ctx, at)
	if err != nil {
		return linkTarget{}, err
	}
	if info.Dir || info.Special {
		return linkTarget{}, errcode.Invalid(errcode.URLInvalid, "url", "not a regular file; create the link for a single file")
	}
	return linkTarget{path: filePath, query: url.Values{"url": {name}}, subject: fileSubject(caller.Namespace(ctx), name)}, nil
}

// findFile resolves the name of a file under the caller's access rules.
func (s *service) findFile(ctx context.Context, name string) (backend.Backend, backend.Location, error) {
	at, e := s.locate(ctx, &pb.Endpoint{Url: name}, false, "file")
	if e != nil {
		return nil, at, errcode.Invalid(e.Code, "url", "%s", e.Message)
	}
	if !at.Scheme().IsStore() && strings.Contains(at.URL(), "?") {
		return nil, at, errcode.Invalid(errcode.URLInvalid, "url", "cannot create a link that would expose the URL's query string; download the file and link to that transfer")
	}
	b, err := s.Places(ctx).Resolve(at)
	return b, at, err
}

// serveFile responds with a whole file, and with its length if the backend knows it.
func (s *service) serveFile(w http.ResponseWriter, r *http.Request) {
	ctx, cancel := s.untilClosing(r.Context())
	defer cancel()
	refuse := func(err error) { s.refuseContent(ctx, w, r, "", err) }
	name := r.URL.Query().Get("url")
	audit.From(ctx).Describe(&pb.LinkContentRequest{Url: name})
	b, at, err := s.findFile(ctx, name)
	if err != nil {
		refuse(err)
		return
	}
	open := func(int64) (io.ReadCloser, error) {
		req := at.Request()
		req.Whole = !at.Scheme().IsStore()
		resp, err := b.Open(ctx, req)
		if err != nil {
			return nil, err
		}
		if resp.Length < 0 {
			return resp.Body, nil
		}
		w.Header().Set("Content-Length", strconv.FormatInt(resp.Length, 10))
		return &confirmedBody{ReadCloser: resp.Body, left: resp.Length}, nil
	}
	serveRanges(w, r, actors.Content{Size: content.UnknownSize, Name: path.Base(at.Path())}, open, refuse)
}

// confirmedBody withholds its last bytes until the underlying reader returns EOF. A backend may report a changed file
// only after the last byte, and a client that already received the full length would not notice the failure.
type confirmedBody struct {
	io.ReadCloser
	left int64
}

// Read implements [io.Reader].
func (b *confirmedBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	b.left -= int64(n)
	if b.left == 0 && err == nil {
		var more int64
		more, err = io.CopyN(io.Discard, b.ReadCloser, 1)
		b.left -= more
	}
	switch ended := errors.Is(err, io.EOF); {
	case b.left < 0, ended && b.left > 0:
		return 0, errcode.Errorf(errcode.SourceChanged, "file size differs from the size reported by the server")
	case err != nil && !ended:
		return 0, err
	}
	return n, err
}
