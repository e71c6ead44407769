package apigate

import (
	"context"
	"net/http"
	"slices"

	"godwit/internal/caller"
	"godwit/node/api/audit"
	"godwit/node/api/auth"
	"godwit/transfer/errcode"
)

// SignedLink is a content link with a verified signature.
type SignedLink struct {
	Namespace string
	// MadeWith reports whether the link was created by the token or role binding behind the given grant. It is nil if
	// the link does not depend on a credential.
	MadeWith func(auth.Grant) bool
}

// Signer returns the grant that allows the caller to read content, or the zero Grant if there is none. Signed links are
// tied to this grant.
func (access Access) Signer() auth.Grant {
	for _, r := range roles {
		i := slices.IndexFunc(access.Grants, func(g auth.Grant) bool { return g.Role == r.role && holdsIn(g, access.Namespace) })
		if i >= 0 && r.rights&routeRules[Content].needs != 0 {
			return access.Grants[i]
		}
	}
	return auth.Grant{}
}

// ServeLink passes a request for a signed link to next. The request is served only while the credential that created
// the link is valid.
func (g Guard) ServeLink(w http.ResponseWriter, r *http.Request, link SignedLink, next http.Handler) {
	ctx := caller.WithNamespace(r.Context(), link.Namespace)
	event := audit.From(ctx)
	event.SetCaller("(signed link)", "", link.Namespace)
	event.SetAction(Content, routeRules[Content].audit)
	event.AddTarget(r.PathValue("id"))
	if g.Tokens == nil || link.MadeWith == nil {
		next.ServeHTTP(w, r.WithContext(ctx))
		return
	}
	check := func(ctx context.Context) error { return g.checkSigner(ctx, link) }
	switch err := check(ctx); {
	case errcode.Has(err, errcode.Auth), errcode.Has(err, errcode.NamespaceNotFound):
		Refuse(w, r, http.StatusForbidden, errSignerGone())
	case err != nil:
		refuseCall(w, r, err)
	default:
		ctx, stop := supervise(ctx, w, check)
		defer stop()
		next.ServeHTTP(w, r.WithContext(ctx))
	}
}

// checkSigner returns an error if the credential that created a link is no longer allowed to read its content.
func (g Guard) checkSigner(ctx context.Context, link SignedLink) (err error) {
	var who auth.Identity
	among := func(grants []auth.Grant) bool {
		who.Grants = slices.DeleteFunc(grants, func(g auth.Grant) bool { return !link.MadeWith(g) })
		return len(who.Grants) > 0
	}
	found := among(g.Tokens.Grants())
	if !found && g.Teams != nil {
		found, err = g.find(ctx, func(s *auth.Snapshot) bool { return among(s.GrantsIn(link.Namespace)) })
	}
	switch {
	case err != nil:
		return err
	case !found:
		return errSignerGone()
	}
	_, err = g.decide(ctx, who, []string{link.Namespace}, Content)
	return err
}

func errSignerGone() *errcode.Error {
	return errcode.Errorf(errcode.Auth, "the token used to sign this link has expired or was revoked; create a new link")
}
