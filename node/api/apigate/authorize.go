package apigate

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"time"

	"godwit/internal/caller"
	"godwit/node/api/audit"
	"godwit/node/api/auth"
	"godwit/node/internal/localuser"
	"godwit/transfer/errcode"
)

// NamespaceHeader selects the namespace of a call.
const NamespaceHeader = "Godwit-Namespace"

// Guard authenticates and authorizes API requests. It is safe for concurrent use.
type Guard struct {
	// Tokens are the bearer tokens that grant the role root. If Tokens is nil, every caller
	// that passes [localuser.Check] has that role.
	Tokens *auth.FileTokens
	// Teams is the registry of namespaces and stored tokens. It is nil if the node has only the default namespace and
	// no stored tokens.
	Teams   *auth.Registry
	Issuers auth.Issuers
}

// Authenticate rejects requests without a valid token. The next handler must pass all routes through [Guard.Authorize].
func (g Guard) Authenticate(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if err := localuser.Check(r); err != nil {
			// Without a WWW-Authenticate header, the web page shows the message instead of asking for a token.
			discardBody(w, r)
			Refuse(w, r, http.StatusUnauthorized, errcode.Errorf(errcode.Auth,
				"%v: to serve other users, write a random token to a file and start the node with --api-token-file FILE", err))
			return
		}
		q := r.URL.Query()
		tokenInURL := q.Has("token") || q.Has("access_token")
		if g.Tokens != nil && tokenInURL {
			Refuse(w, r, http.StatusBadRequest, errcode.Errorf(errcode.Auth, "token must be sent in the Authorization header, not in the URL"))
			return
		}
		who, err := g.identify(r.Context(), bearer(r.Header))
		audit.From(r.Context()).SetCaller(who.Name, "", "")
		audit.From(r.Context()).SetUser(who.User)
		if err != nil {
			refuseCall(w, r, err)
			return
		}
		info := infoOf(r.Context())
		info.identity = who
		next.ServeHTTP(w, r.WithContext(withInfo(r.Context(), info)))
	})
}

// Authorize rejects authenticated requests that the route's access rule does not allow. The context of an allowed
// request carries the caller and the namespace, and is canceled if the caller loses access.
func (g Guard) Authorize(route string, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		ctx := r.Context()
		info := infoOf(ctx)
		who := info.identity // the zero value has no rights
		access, err := g.decide(ctx, who, r.Header.Values(NamespaceHeader), route)
		audit.From(ctx).SetCaller(who.Name, string(access.Role), access.Namespace)
		audit.From(ctx).SetAction(route, routeRules[route].audit)
		if id := r.PathValue("id"); id != "" {
			audit.From(ctx).AddTarget(id)
		}
		if err != nil {
			refuseCall(w, r, err)
			return
		}
		token := bearer(r.Header)
		access.OIDC = auth.IsJWT(token)
		info.access = access
		ctx = withInfo(ctx, info)
		if g.Tokens == nil { // callers have no names, and cannot lose access
			next.ServeHTTP(w, r.WithContext(caller.WithNamespace(ctx, access.Namespace)))
			return
		}
		ctx = caller.With(ctx, caller.Info{Namespace: access.Namespace, Name: who.Name, User: who.User})
		ctx, stop := supervise(ctx, w, func(ctx context.Context) error { return g.recheck(ctx, access, token, r.Method, route) })
		defer stop()
		next.ServeHTTP(w, r.WithContext(ctx))
	})
}

// bearer returns the bearer token, or "" unless there is exactly one Authorization header.
func bearer(header http.Header) string {
	values := header.Values("Authorization")
	if len(values) != 1 {
		return ""
	}
	scheme, token, _ := strings.Cut(values[0], " ")
	if !strings.EqualFold(scheme, "Bearer") {
		return ""
	}
	return strings.TrimSpace(token)
}

// identify returns the identity that a token belongs to. The identity's name may be set even on error.
func (g Guard) identify(ctx context.Context, token string) (auth.Identity, error) {
	switch {
	case g.Tokens == nil:
		return auth.Identity{Name: auth.Anonymous, Grants: []auth.Grant{{Role: auth.Root}}}, nil
	case g.Tokens.Has(token):
		return auth.Identity{Name: string(auth.Root), Grants: []auth.Grant{auth.RootGrant(token)}}, nil
	case g.Teams != nil && strings.HasPrefix(token, auth.TokenPrefix):
		return g.identifyStored(ctx, token)
	case g.Teams != nil && auth.IsJWT(token):
		return g.identifyOIDC(ctx, token)
	}
	return auth.Identity{}, errcode.Errorf(errcode.Auth, "missing or invalid Authorization header: expected a bearer token")
}

func (g Guard) identifyStored(ctx context.Context, token string) (who auth.Identity, err error) {
	found, err := g.find(ctx, func(s *auth.Snapshot) (found bool) {
		who, found = s.Token(token)
		return found
	})
	switch {
	case err != nil:
		return who, err
	case !found:
		return who, errcode.Errorf(errcode.Auth, "unknown or revoked token")
	case expired(who):
		return who, errcode.Errorf(errcode.Auth, "token expired at %s", who.Expires.UTC().Format(time.RFC3339))
	}
	return who, nil
}

func (g Guard) identifyOIDC(ctx context.Context, token string) (auth.Identity, error) {
	claims, err := g.Issuers.Verify(ctx, token)
	if err != nil {
		return auth.Identity{}, err
	}
	who := auth.Identity{Name: claims.Issuer + ":" + claims.Subject, User: claims.User, Expires: claims.Expires}
	found, err := g.find(ctx, func(s *auth.Snapshot) bool {
		who.Grants = claims.Grants(s)
		return len(who.Grants) > 0
	})
	if err == nil && !found {
		err = claims.Denial()
	}
	return who, err
}

// find reports whether has returns true for the cached snapshot of namespaces and tokens. On a miss it retries with a
// newer snapshot, because the item may have just been created on another node.
func (g Guard) find(ctx context.Context, has func(*auth.Snapshot) bool) (bool, error) {
	s, err := g.Teams.Current(ctx)
	if err != nil || has(s) {
		return err == nil, err
	}
	s, err = g.Teams.Latest(ctx)
	return err == nil && has(s), err
}

// recheck authorizes a running call again. It returns an error if the call must be terminated.
func (g Guard) recheck(ctx context.Context, access Access, token, method, route string) error {
	who, err := g.identifyAgain(ctx, access, token, canReconnect(method, route))
	if e, ok := errors.AsType[*errcode.Error](err); ok && e.Code == errcode.Auth {
		// This error code makes clients reopen the stream with their current token.
		return errcode.Errorf(errcode.AuthExpired, "token became invalid during the call: %s", e.Message)
	}
	if err == nil {
		_, err = g.decide(ctx, who, []string{access.Namespace}, route)
	}
	return err
}

func refuseCall(w http.ResponseWriter, r *http.Request, err error) {
	e, ok := errors.AsType[*errcode.Error](err)
	if !ok { // the request's context is done
		e = errcode.Errorf(errcode.AuthUnavailable, "timed out verifying the token")
	}
	if e.Code == errcode.Auth {
		w.Header().Set("WWW-Authenticate", `Bearer realm="godwit"`)
	}
	discardBody(w, r)
	Refuse(w, r, e.Code.Info().HTTP, e)
}
