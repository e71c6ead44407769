package web

import (
	"context"
	"net/http"
	"time"

	"godwit/storage/backend"
	"godwit/transfer/content"
)

// minShortcutLife is how long a redirect's target must stay valid for the download to record another one. A target
// that is rejected sooner is probably valid only once, and trying the next one would waste a request for each range.
const minShortcutLife = 10 * time.Second

// shortcut is the end of a redirect chain, where a download requests its later ranges. It is the value for a URL in
// [backend.Request.Shortcuts]. A nil *shortcut there means that each range must follow the chain.
type shortcut struct {
	// to is the last hop. It has the chain's cookies and redirects, and determines which credentials are sent.
	to hop
	// validator identifies the version that the chain led to.
	validator content.Validator
	recorded  time.Time
}

// recordShortcut records the hop that ended a redirect chain with the response r.
func recordShortcut(req *backend.Request, last hop, r *backend.Response) {
	hasSafeRanges := req.Method == http.MethodGet && r.Ranges && r.Validator.Strong()
	if req.Shortcuts == nil || last.redirects == 0 || !hasSafeRanges {
		return
	}
	if known, ok := req.Shortcuts.Load(req.URL); ok && known.(*shortcut) == nil {
		return
	}
	last.ifRange = false
	req.Shortcuts.Store(req.URL, &shortcut{to: last, validator: r.Validator, recorded: time.Now()})
}

// shortcutFor returns the shortcut that a request may take, or nil. Only the later ranges of a download take one. A
// request that starts or resumes a download, or checks its source, asks where the URL leads now.
func shortcutFor(req *backend.Request) *shortcut {
	isLaterRange := req.Offset > 0 && req.Length > 0
	if req.Shortcuts == nil || !isLaterRange {
		return nil
	}
	known, _ := req.Shortcuts.Load(req.URL)
	s, _ := known.(*shortcut)
	if s == nil || (!req.Validator.Empty() && !req.Validator.Same(s.validator)) {
		return nil
	}
	return s
}

// openShortcut requests a range from the recorded end of the chain that begins with first. It returns nil if there is
// none, or if anything but that range of the same version comes back. The caller then follows the chain.
//
// The target is often a signed URL that expires. Its rejection is therefore neither retried nor blamed on a password.
func (c *Client) openShortcut(ctx context.Context, req backend.Request, first hop) *backend.Response {
	s := shortcutFor(&req)
	if s == nil {
		return nil
	}
	req.Validator = s.validator
	h := s.to
	x, err := c.sendWithLogin(ctx, &req, &h, false)
	if err != nil {
		req.Shortcuts.CompareAndDelete(req.URL, s)
		return nil
	}
	r, e := c.accept(&req, &h, x, s.validator.Resource)
	if e != nil {
		s.drop(&req)
		return nil
	}
	if r.Offset != req.Offset { // the whole file, or an error page
		_ = r.Body.Close()
		s.drop(&req)
		return nil
	}
	if first.observe != nil {
		for _, redirect := range h.earlier {
			first.observe(redirect.from, redirect.status, redirect.header)
		}
		first.observe(h.url, x.Response.StatusCode, x.Response.Header)
	}
	return r
}

// drop removes a shortcut whose target rejected req.
func (s *shortcut) drop(req *backend.Request) {
	if time.Since(s.recorded) < minShortcutLife {
		req.Shortcuts.Store(req.URL, (*shortcut)(nil))
		return
	}
	req.Shortcuts.CompareAndDelete(req.URL, s)
}
