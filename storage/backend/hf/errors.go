package hf

import (
	"cmp"
	"fmt"
	"net/http"

	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// explain returns the error for a request that the hub rejected. Only a missing entry maps to source.not_found, so that
// an inaccessible repository is not mistaken for deleted files. The hub's own message is not shown, because a server
// could echo the token in it.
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
		e.Message = "hub rate limit exceeded"
	case e.Status == http.StatusTooManyRequests:
		e.Message = "hub rate limit exceeded; set HF_TOKEN for a higher limit"
	case code == "EgressLimitReached":
		e.Message = "hub download allowance is used up; wait until it renews, or set HF_TOKEN for an account with a higher one"
	case code == "EntryNotFound":
		set(errcode.SourceMissing, "%s has no file or folder %q at revision %s", p.ID, p.Path, cmp.Or(p.Revision, place.DefaultRevision))
	case code == "RevisionNotFound":
		set(errcode.HubNotFound, "%s has no branch, tag or commit %q", p.ID, cmp.Or(p.Revision, place.DefaultRevision))
	case code == "GatedRepo" && hasToken:
		set(errcode.HubDenied, "%s is gated and the token has no access: accept the conditions on the repository's page, and allow the token to read gated repositories", p.ID)
	case code == "GatedRepo":
		set(errcode.HubDenied, "%s is gated: accept the conditions on the repository's page, and set HF_TOKEN", p.ID)
	case message == "Access to this resource is disabled.":
		set(errcode.HubDenied, "%s is disabled on the hub", p.ID)
	case e.Status == http.StatusUnauthorized && hasToken && code != "RepoNotFound":
		set(errcode.HubDenied, "hub rejected the token; it may be mistyped, expired or revoked")
	case code == "RepoNotFound", e.Status == http.StatusUnauthorized, e.Status == http.StatusNotFound:
		private := "the repository is private and requires HF_TOKEN"
		if hasToken {
			private = "the token has no access to it"
		}
		set(errcode.HubNotFound, "%s not found in the hub's %s, or %s", p.ID, p.Type, private)
	case e.Status == http.StatusForbidden && e.RetryAfter == 0:
		set(errcode.HubDenied, "access to %s denied; check the token's permissions", p.ID)
	}
	return &e
}

// notHub returns the error for a response that is missing something a real hub always sends.
func (c *Client) notHub(what string) *errcode.Error {
	e := errcode.Errorf(errcode.Status, "%s; check that HF_ENDPOINT points to a Hugging Face hub", what)
	e.Status = http.StatusOK
	return c.suspectPortal(e)
}

// suspectPortal marks e as possibly caused by a captive portal, which can happen only if the hub is reached without
// TLS. Callers cannot make this check themselves, because an hf:// URL does not show whether the hub uses TLS.
func (c *Client) suspectPortal(e *errcode.Error) *errcode.Error {
	if e.MayBePortal() && !place.SchemeOf(c.config.Endpoint).TLS {
		e.Reason = errcode.Unproved
	}
	return e
}
