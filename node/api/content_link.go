package api

import (
	"cmp"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"godwit/internal/caller"
	"godwit/node/api/apigate"
	"godwit/node/api/auth"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
)

// The default and maximum lifetimes of a content link. Media players send a new request on every seek, so the default
// is longer than any film.
const (
	usualLink   = 24 * time.Hour
	longestLink = 7 * 24 * time.Hour
)

func (s *service) LinkContent(ctx context.Context, req *pb.LinkContentRequest) (*pb.LinkContentResponse, error) {
	ttl := req.GetTtl().AsDuration()
	if req.Ttl == nil {
		ttl = usualLink
	}
	if ttl < time.Second || ttl > longestLink {
		return nil, &errcode.Error{Code: errcode.Duration, Field: "ttl", Message: "link lifetime must be between 1 second and 7 days"}
	}
	find := s.transferTarget
	if req.GetUrl() != "" {
		find = s.fileTarget
	}
	target, err := find(ctx, req)
	if err != nil {
		return nil, err
	}
	return s.signLink(ctx, target, ttl), nil
}

// linkTarget is the resource that a content link points to.
type linkTarget struct {
	path  string
	query url.Values
	// subject is the text that the signature covers.
	subject string
}

func (s *service) transferTarget(ctx context.Context, req *pb.LinkContentRequest) (linkTarget, error) {
	id, e := transferID(ctx, req.GetId())
	if e != nil {
		return linkTarget{}, e
	}
	subject, err := s.transferSubject(ctx, id)
	path := strings.Replace(ContentPath, "{id}", url.PathEscape(req.GetId()), 1)
	return linkTarget{path: path, query: url.Values{}, subject: subject}, err
}

// transferSubject returns the string to sign for a link to the transfer with the given qualified ID. It includes the
// creation time, so the link is not valid for a later transfer that reuses the ID.
func (s *service) transferSubject(ctx context.Context, id string) (string, error) {
	view, err := s.Engine.Get(ctx, id)
	if err != nil {
		return "", err
	}
	return fmt.Sprintf("link to content\n%s\n%d", id, view.State.Created.UnixNano()), nil
}

// requestSubject returns the link subject for the transfer or file that r requests in the namespace ns.
func (s *service) requestSubject(r *http.Request, ns string) (string, error) {
	if id := r.PathValue("id"); id != "" {
		return s.transferSubject(r.Context(), namespace.Qualify(ns, id))
	}
	return fileSubject(ns, r.URL.Query().Get("url")), nil
}

func (s *service) signLink(ctx context.Context, target linkTarget, ttl time.Duration) *pb.LinkContentResponse {
	access := apigate.AccessOf(ctx)
	expires := time.Now().Add(ttl).Truncate(time.Second)
	// A link must not outlive the stored token that created it, because the owner loses access when the token expires.
	// OIDC tokens are exempt because they are routinely renewed.
	if !access.Expires.IsZero() && !access.OIDC {
		expires = time.Unix(min(expires.Unix(), access.Expires.Unix()), 0)
	}
	key := s.pages.keys()[0]
	query := target.query
	query.Set("expires", strconv.FormatInt(expires.Unix(), 10))
	grant := access.Signer()
	if grant.Source != 0 {
		query.Set("expires", needsSigner+query.Get("expires"))
	}
	query.Set("signature", signature(key, target.subject, query.Get("expires")))
	if grant.Source != 0 {
		query.Set("signer", signer(key, query.Get("signature"), grant))
	}
	if ns := caller.Namespace(ctx); ns != namespace.Default {
		query.Set("namespace", ns)
	}
	return &pb.LinkContentResponse{Path: target.path + "?" + query.Encode(), ExpireTime: timestamppb.New(expires)}
}

// signature returns the signature of a link.
func signature(key []byte, subject, expires string) string {
	m := hmac.New(sha256.New, key)
	fmt.Fprintf(m, "%s\n%s", subject, expires)
	return base64.RawURLEncoding.EncodeToString(m.Sum(nil))
}

// needsSigner is prepended to the "expires" parameter of a link that is valid only with a "signer" parameter. The
// signature covers it, so the requirement cannot be removed.
const needsSigner = "0"

// signer returns the value of the "signer" parameter, which ties a signed link to a token's grant without revealing
// either. The zeros are part of the format of links.
func signer(key []byte, signature string, grant auth.Grant) string {
	m := hmac.New(sha256.New, key)
	fmt.Fprintf(m, "signer of a link\n%s\n%d\n0", signature, grant.Source)
	return "0." + base64.RawURLEncoding.EncodeToString(m.Sum(nil)[:16])
}

// hasSignature reports whether a request uses a signed link. Such a request is served only if the link is valid.
func hasSignature(r *http.Request) bool { return r.URL.Query().Has("signature") }

// signed serves content to requests with a valid link. Requests without a signature must pass the guard instead.
func (s *service) signed(guard apigate.Guard, content http.Handler) http.Handler {
	withToken := guard.Authenticate(guard.Authorize(apigate.Content, content))
	withLink := s.onlySigned(guard, content)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !hasSignature(r) {
			withToken.ServeHTTP(w, r)
			return
		}
		withLink.ServeHTTP(w, r)
	})
}

// onlySigned serves content to requests with a valid link and rejects all others.
func (s *service) onlySigned(guard apigate.Guard, content http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		link, valid := s.readLink(r)
		if !valid {
			apigate.Refuse(w, r, http.StatusForbidden, errcode.Errorf(errcode.Auth, "this link is invalid or has expired; create a new link"))
			return
		}
		guard.ServeLink(w, r, link, content)
	})
}

// readLink parses the request's link and reports whether it is correctly signed and not expired.
func (s *service) readLink(r *http.Request) (link apigate.SignedLink, valid bool) {
	query := r.URL.Query()
	link.Namespace = cmp.Or(query.Get("namespace"), namespace.Default)
	expires := query.Get("expires")
	until, _ := strconv.ParseInt(expires, 10, 64) // a parse error yields 0, which counts as expired
	subject, err := s.requestSubject(r, link.Namespace)
	if err != nil || namespace.CheckName(link.Namespace) != nil || time.Now().Unix() >= until {
		return link, false
	}
	keys := s.pages.keys()
	i := slices.IndexFunc(keys, func(key []byte) bool {
		return hmac.Equal([]byte(query.Get("signature")), []byte(signature(key, subject, expires)))
	})
	if i < 0 || !strings.HasPrefix(expires, needsSigner) {
		return link, i >= 0
	}
	link.MadeWith = func(grant auth.Grant) bool {
		return hmac.Equal([]byte(query.Get("signer")), []byte(signer(keys[i], query.Get("signature"), grant)))
	}
	return link, true
}
