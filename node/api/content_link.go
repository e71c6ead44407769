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

	"connectrpc.com/connect"
	"google.golang.org/protobuf/types/known/timestamppb"

	"godwit/internal/caller"
	"godwit/node/gate"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
)

// Lifetimes of a link to content. Media players send a new request at every seek, so the default is
// longer than any film.
const (
	usualLink   = 24 * time.Hour
	longestLink = 7 * 24 * time.Hour
)

func (s *service) LinkContent(ctx context.Context, req *connect.Request[pb.LinkContentRequest]) (*connect.Response[pb.LinkContentResponse], error) {
	ttl := req.Msg.GetTtl().AsDuration()
	if req.Msg.Ttl == nil {
		ttl = usualLink
	}
	id, e := transferID(ctx, req.Msg.GetId())
	if e != nil {
		return nil, e
	}
	if ttl < time.Second || ttl > longestLink {
		return nil, &errcode.Error{Code: errcode.Duration, Field: "ttl", Message: "a link works for 1 second to 7 days"}
	}
	snap, err := s.engine.Get(ctx, id)
	if err != nil {
		return nil, err
	}
	expires := time.Now().Add(ttl).Truncate(time.Second)
	query := url.Values{"expires": {strconv.FormatInt(expires.Unix(), 10)}}
	query.Set("signature", signature(s.pages.keys()[0], id, snap.State.Created, query.Get("expires")))
	if ns := caller.Namespace(ctx); ns != namespace.Default {
		query.Set("namespace", ns)
	}
	return connect.NewResponse(&pb.LinkContentResponse{
		Path:       strings.Replace(ContentPath, "{id}", url.PathEscape(req.Msg.GetId()), 1) + "?" + query.Encode(),
		ExpireTime: timestamppb.New(expires),
	}), nil
}

// signature returns the signature of a link to the content of one transfer, given by its qualified
// id. The link is not valid for a later transfer with the same id.
func signature(key []byte, id string, created time.Time, expires string) string {
	m := hmac.New(sha256.New, key)
	fmt.Fprintf(m, "link to content\n%s\n%d\n%s", id, created.UnixNano(), expires)
	return base64.RawURLEncoding.EncodeToString(m.Sum(nil))
}

// signed passes requests with a valid signature to the handler content, and requests without a
// signature to next.
func (s *service) signed(content, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		query := r.URL.Query()
		if !query.Has("signature") {
			next.ServeHTTP(w, r)
			return
		}
		ns := cmp.Or(query.Get("namespace"), namespace.Default)
		id := namespace.Qualify(ns, r.PathValue("id"))
		expires := query.Get("expires")
		snap, err := s.engine.Get(r.Context(), id)
		until, _ := strconv.ParseInt(expires, 10, 64) // 0 has passed
		valid := err == nil && namespace.CheckName(ns) == nil && slices.ContainsFunc(s.pages.keys(), func(key []byte) bool {
			return hmac.Equal([]byte(query.Get("signature")), []byte(signature(key, id, snap.State.Created, expires)))
		})
		if !valid || time.Now().Unix() >= until {
			gate.Refuse(w, r, http.StatusForbidden, errcode.Errorf(errcode.Auth, "this link is invalid or has expired; create a new link"))
			return
		}
		content.ServeHTTP(w, r.WithContext(caller.WithNamespace(r.Context(), ns)))
	})
}
