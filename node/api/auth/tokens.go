package auth

import (
	"cmp"
	"context"
	"crypto/rand"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"godwit/internal/caller"
	recordpb "godwit/protos/godwit/record/v1"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// TokenPrefix is the prefix of every stored token. It makes tokens recognizable to people and secret scanners.
const TokenPrefix = "gwt_"

const (
	// maxTokens is the limit on tokens per namespace. maxTokenName is the length limit of a name in
	// bytes.
	maxTokens    = 100
	maxTokenName = 64
)

func checkTokenName(name string) error {
	switch {
	case strings.HasPrefix(name, TokenPrefix):
		return errcode.Invalid(errcode.TokenInvalid, "name", "expected a token name, got a token; run 'godwit token ls' to list the names")
	case len(name) > maxTokenName || request.CheckID(name) != nil:
		return errcode.Invalid(errcode.TokenInvalid, "name",
			"token name must be 1 to %d letters, digits, dots, hyphens or underscores and start with a letter or digit", maxTokenName)
	case name == string(Root) || name == Anonymous:
		return errcode.Invalid(errcode.TokenInvalid, "name", "name %s is reserved", name)
	}
	return nil
}

// CreateToken creates a token in the namespace ns, or for the cluster if the role is a cluster role. The result
// contains the secret, which cannot be retrieved later. creator is the caller's name.
func (r *Registry) CreateToken(ctx context.Context, ns, creator string, req *pb.CreateTokenRequest) (*pb.Token, error) {
	if err := checkTokenName(req.GetName()); err != nil {
		return nil, err
	}
	grant, err := newGrant(ns, Role(req.GetRole()), errcode.TokenInvalid)
	if err != nil {
		return nil, err
	}
	secret := TokenPrefix + rand.Text()
	now := time.Now()
	token := &recordpb.Token{
		Name:          req.GetName(),
		Namespace:     grant.Namespace,
		Role:          string(grant.Role),
		CreatedBy:     creator,
		CreatedByUser: caller.User(ctx),
		Created:       timestamppb.New(now),
		Hash:          hash(secret),
	}
	if ttl := req.GetTtl(); ttl != nil {
		if !ttl.IsValid() || ttl.AsDuration() < time.Second {
			return nil, errcode.Invalid(errcode.TokenInvalid, "ttl", "token lifetime must be at least 1s")
		}
		token.Expires = timestamppb.New(now.Add(ttl.AsDuration()))
	}
	if err := r.change(ctx, func(m *recordpb.Teams) error { return addToken(m, token, now) }); err != nil {
		return nil, err
	}
	shown := showToken(token)
	shown.Secret = secret
	return shown, nil
}

// addToken adds a token to m, replacing an expired token of the same name.
func addToken(m *recordpb.Teams, token *recordpb.Token, now time.Time) error {
	ns := home(token.GetNamespace())
	if _, err := findNamespace(m, ns); err != nil {
		return err
	}
	m.Tokens = slices.DeleteFunc(m.Tokens, func(t *recordpb.Token) bool {
		sameName := t.GetNamespace() == token.GetNamespace() && t.GetName() == token.GetName()
		expired := t.Expires != nil && !now.Before(t.GetExpires().AsTime())
		return sameName && expired
	})
	count := 0
	for _, t := range m.GetTokens() {
		if home(t.GetNamespace()) == ns && t.GetName() == token.GetName() {
			return errcode.Errorf(errcode.TokenExists, "token %s already exists", t.GetName())
		}
		if t.GetNamespace() == token.GetNamespace() {
			count++
		}
	}
	if count >= maxTokens {
		return errcode.Errorf(errcode.Quota, "too many tokens (maximum %d per namespace, including expired ones)", maxTokens)
	}
	m.Tokens = append(m.Tokens, token)
	slices.SortFunc(m.Tokens, func(a, b *recordpb.Token) int {
		return cmp.Or(strings.Compare(a.GetNamespace(), b.GetNamespace()), strings.Compare(a.GetName(), b.GetName()))
	})
	return nil
}

// RevokeToken removes the named token from a scope. The scope must name a namespace.
func (r *Registry) RevokeToken(ctx context.Context, scope Scope, name string) error {
	if err := checkTokenName(name); err != nil {
		return err
	}
	return r.change(ctx, func(m *recordpb.Teams) error {
		i := slices.IndexFunc(m.GetTokens(), func(t *recordpb.Token) bool { return t.GetName() == name && scope.includes(t.GetNamespace()) })
		if i < 0 {
			return errcode.Errorf(errcode.TokenNotFound, "namespace %s has no token named %s", scope.Namespace, name)
		}
		m.Tokens = slices.Delete(m.Tokens, i, i+1)
		return nil
	})
}

// Tokens returns the tokens in a scope, sorted by namespace and name.
func (s *Snapshot) Tokens(scope Scope) []*pb.Token {
	var tokens []*pb.Token
	for _, t := range s.record.GetTokens() {
		if scope.includes(t.GetNamespace()) {
			tokens = append(tokens, showToken(t))
		}
	}
	return tokens
}

func showToken(t *recordpb.Token) *pb.Token {
	shown := &pb.Token{
		Name:       t.GetName(),
		Namespace:  t.GetNamespace(),
		Role:       t.GetRole(),
		CreatedBy:  t.GetCreatedBy(),
		CreateTime: t.GetCreated(),
		ExpireTime: t.GetExpires(),
	}
	if user := t.GetCreatedByUser(); user != "" {
		shown.CreatedByUser = &user
	}
	return shown
}
