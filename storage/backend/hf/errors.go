package hf

import (
	"cmp"
	"fmt"
	"net/http"

	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// explain returns the error for a request that the hub refused. Only a missing entry is
// source.not_found, because a repository that has become invisible must not be mistaken for deleted
// files. The hub's own message is not shown, because a server could repeat the token in it.
func explain(refusal *errcode.Error, header http.Header, p place.RepoPath, hasToken bool) *errcode.Error {
	e := *refusal
	set := func(code errcode.Code, format string, args ...any) {
		e.Code = code
		e.Message = fmt.Sprintf(format, args...)
	}
	code := header.Get("X-Error-Code")
	message := header.Get("X-Error-Message")
	switch {
	case e.Status == http.StatusTooManyRequests && hasToken:
		e.Message = "the rate limit of the hub is reached"
	case e.Status == http.StatusTooManyRequests:
		e.Message = "the rate limit of the hub is reached; requests with HF_TOKEN have a higher limit"
	case code == "EntryNotFound":
		set(errcode.SourceMissing, "%s has no file or folder %q in the revision %s", p.ID, p.Path, cmp.Or(p.Revision, place.DefaultRevision))
	case code == "RevisionNotFound":
		set(errcode.HubNotFound, "%s has no branch, tag or commit %q", p.ID, cmp.Or(p.Revision, place.DefaultRevision))
	case code == "GatedRepo" && hasToken:
		set(errcode.HubDenied, "%s is gated, and the token has no access: accept the conditions on the repository's page, and allow the token to read gated repositories", p.ID)
	case code == "GatedRepo":
		set(errcode.HubDenied, "%s is gated: accept the conditions on the repository's page, and set HF_TOKEN", p.ID)
	case message == "Access to this resource is disabled.":
		set(errcode.HubDenied, "the hub has disabled %s", p.ID)
	case e.Status == http.StatusUnauthorized && hasToken && code != "RepoNotFound":
		set(errcode.HubDenied, "the hub refuses the token; it may be mistyped, expired or revoked")
	case code == "RepoNotFound", e.Status == http.StatusUnauthorized, e.Status == http.StatusNotFound:
		private := "it is private and needs HF_TOKEN"
		if hasToken {
			private = "the token may not read it"
		}
		set(errcode.HubNotFound, "%s is not among the %s of the hub, or %s", p.ID, p.Type, private)
	case e.Status == http.StatusForbidden && e.RetryAfter == 0:
		set(errcode.HubDenied, "the hub denies access to %s; check the permissions of the token", p.ID)
	}
	return &e
}

// notHub returns the error for a response that lacks something that a hub always sends.
func (c *Client) notHub(what string) *errcode.Error {
	e := errcode.Errorf(errcode.Status, "%s; check that HF_ENDPOINT names a Hugging Face hub", what)
	e.Status = http.StatusOK
	return c.suspectPortal(e)
}

// suspectPortal marks an error that a portal may have caused. An hf:// URL does not show whether its hub has TLS.
func (c *Client) suspectPortal(e *errcode.Error) *errcode.Error {
	if e.MayBePortal() && !place.SchemeOf(c.config.Endpoint).TLS {
		e.Reason = errcode.Unproved
	}
	return e
}
