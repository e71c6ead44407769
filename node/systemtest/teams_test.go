//go:build integration || race

package systemtest

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"github.com/oauth2-proxy/mockoidc"

	"godwit/client"
	"godwit/node/config"
	"godwit/node/nodetest"
	pb "godwit/protos/godwit/v1"
)

// idleTransfer is never started.
func idleTransfer(id, folder string) *pb.Transfer {
	return &pb.Transfer{Id: id, Source: &pb.Endpoint{Url: "http://127.0.0.1:1/a?sig=hidden"}, Destination: &pb.Endpoint{Url: "file://" + filepath.Join(folder, id)}}
}

func TestAWatchContinuesWithTheNextToken(t *testing.T) {
	nodetest.InVirtualTime(t, func(t *testing.T) {
		folder := t.TempDir()
		n := startNode(t, nodetest.WithRootToken(t, config.Config{FileRoots: []string{folder}, EgressAllow: []string{"127.0.0.1"}}))
		root := nodetest.ClientAs(t, n, nodetest.RootToken, "")
		tokens := []string{nodetest.IssueToken(t, n, "", "viewer"), nodetest.IssueToken(t, n, "", "writer")}
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		if _, err := root.Create(ctx, idleTransfer("a", folder), false); err != nil {
			t.Fatal(err)
		}
		var requests atomic.Int32
		c, err := client.New(client.Config{Servers: []string{n.Addr()}, HTTPClient: nodetest.HTTPClient(n), TokenFunc: func(context.Context) (string, error) {
			return tokens[min(requests.Add(1)-1, 1)], nil
		}})
		if err != nil {
			t.Fatal(err)
		}
		for _, err := range c.Watch(ctx, "a") {
			if err != nil {
				t.Fatal(err)
			}
			if requests.Load() > 1 {
				return
			}
			_ = root.RevokeToken(ctx, "viewer") // if this fails, the watch times out
		}
		t.Error("the watch has ended")
	})
}

func TestAuditLogAndNamesOfCallers(t *testing.T) {
	root := t.TempDir()
	log := filepath.Join(t.TempDir(), "audit")
	var admin, operator string
	t.Run("calls", func(t *testing.T) { // the log is complete when the node has stopped
		n := startNode(t, nodetest.WithRootToken(t, config.Config{FileRoots: []string{root}, EgressAllow: []string{"127.0.0.1"}, AuditLog: log}))
		addNamespaces(t, n, &pb.Namespace{Name: "ml", Roots: []string{root + "/ml"}, EgressAllow: []string{"127.0.0.1"}})
		admin = nodetest.IssueToken(t, n, "ml", "admin")
		operator = nodetest.IssueToken(t, n, "", "operator")
		team := nodetest.ClientAs(t, n, admin, "")
		ctx := t.Context()
		for _, c := range []*client.Client{team, nodetest.ClientAs(t, n, nodetest.RootToken, "ml")} { // a colleague may repeat the request
			if created, err := c.Create(ctx, idleTransfer("a", root+"/ml"), false); created.GetCreatedBy() != "ml/admin" {
				t.Errorf("created by %q, %v", created.GetCreatedBy(), err)
			}
		}
		if canceled, err := nodetest.ClientAs(t, n, operator, "ml").Cancel(ctx, "a", ""); canceled.GetCanceledBy() != "operator" {
			t.Errorf("canceled by %q, %v", canceled.GetCanceledBy(), err)
		}
		_, _ = team.Create(ctx, idleTransfer("b", t.TempDir()), false)
		_, _ = team.CreateToken(ctx, "up", "operator", 0)
		_ = team.RevokeToken(ctx, admin)
		_, _ = nodetest.ClientAs(t, n, admin, "default").Caller(ctx)
		nodetest.GetAs(t, n, admin, "/v1/transfers/a") // the status is not logged
		nodetest.GetAs(t, n, admin, "/v1/transfers/a/content")
		nodetest.GetAs(t, n, operator, "/v1/transfers/a/content")
		nodetest.GetAs(t, n, admin+"X", "/v1/transfers")
	})
	lines, text := nodetest.ReadAudit(t, log)
	var got []string
	for _, l := range lines {
		got = append(got, fmt.Sprint(l.Kind, " ", l.Caller, " ", l.Namespace, " ", l.Action, " ", l.Targets, " ", l.Result))
	}
	want := []string{
		"change root default TeamService/CreateNamespace [ml] ok",
		"change root ml TeamService/CreateToken [admin] ok",
		"change root default TeamService/CreateToken [operator] ok",
		"change ml/admin ml TransferService/CreateTransfer [a] ok",
		"change root ml TransferService/CreateTransfer [a] ok",
		"change operator ml TransferService/CancelTransfer [a] ok",
		"refusal ml/admin ml TransferService/CreateTransfer [b] path.denied",
		"refusal ml/admin ml TeamService/CreateToken [up] auth.denied",
		"change ml/admin ml TeamService/RevokeToken [[token]] token.invalid",
		"refusal ml/admin default TeamService/GetCaller [] namespace.not_found",
		"read ml/admin ml Content [a] result.not_ready",
		"refusal operator default Content [a] auth.denied",
		"refusal   /v1/transfers [] auth.required",
	}
	if !slices.Equal(slices.Sorted(slices.Values(got)), slices.Sorted(slices.Values(want))) {
		t.Errorf("the audit log has\n%s", strings.Join(got, "\n"))
	}
	for _, secret := range []string{admin, operator, nodetest.RootToken, "hidden"} {
		if strings.Contains(text, secret) {
			t.Errorf("the audit log contains %s:\n%s", secret, text)
		}
	}
}

func TestOIDC(t *testing.T) {
	issuer, err := mockoidc.Run()
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = issuer.Shutdown() }()
	session, err := issuer.SessionStore.NewSession("openid groups", "", &mockoidc.MockUser{Subject: "ann", Groups: []string{"research"}}, "", "")
	if err != nil {
		t.Fatal(err)
	}
	valid, err := session.IDToken(issuer.Config(), issuer.Keypair, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	sign := func(method jwt.SigningMethod, key any, changed jwt.MapClaims) string {
		claims := jwt.MapClaims{"iss": issuer.Issuer(), "aud": issuer.ClientID, "sub": "ann", "groups": "research", "exp": time.Now().Add(time.Hour).Unix()}
		maps.Copy(claims, changed)
		token, err := jwt.NewWithClaims(method, claims).SignedString(key)
		if err != nil {
			t.Fatal(err)
		}
		return token
	}
	with := func(claim string, value any) string {
		return sign(jwt.SigningMethodRS256, issuer.Keypair.PrivateKey, jwt.MapClaims{claim: value})
	}
	other := with("sub", "bob")
	refused := map[string]string{ // by a part of the cause
		"unknown issuer":    with("iss", issuer.Issuer()+"/other"),
		"expected audience": with("aud", "another-service"),
		"expired at":        with("exp", time.Now().Add(-time.Minute).Unix()),
		"not before":        with("nbf", time.Now().Add(time.Hour).Unix()),
		"no role binding":   with("groups", []string{"sales"}),
		`algorithm "HS256"`: sign(jwt.SigningMethodHS256, issuer.Keypair.PublicKey.N.Bytes(), nil),
		`algorithm "none"`:  sign(jwt.SigningMethodNone, jwt.UnsafeAllowNoneSignatureType, nil),
		"verify signature":  other[:strings.LastIndex(other, ".")] + valid[strings.LastIndex(valid, "."):],
	}
	log := filepath.Join(t.TempDir(), "audit")
	t.Run("calls", func(t *testing.T) { // the log is complete when the node has stopped
		n := startNode(t, nodetest.WithRootToken(t, config.Config{AuditLog: log, Issuers: map[string]config.Issuer{"sso": {URL: issuer.Issuer(), Audience: config.Audiences{issuer.ClientID}}}}))
		addNamespaces(t, n, &pb.Namespace{Name: "ml"})
		root := nodetest.ClientAs(t, n, nodetest.RootToken, "ml")
		binding, err := root.CreateBinding(t.Context(), &pb.Binding{Issuer: "sso", Group: "research", Role: "writer"})
		if err != nil {
			t.Fatal(err)
		}
		for token, name := range map[string]string{valid: "sso:ann", other: "sso:bob"} {
			if caller, err := nodetest.ClientAs(t, n, token, "").Caller(t.Context()); caller.GetName() != name || caller.GetRole() != "writer" || !slices.Equal(caller.GetNamespaces(), []string{"ml"}) {
				t.Errorf("%s is %v, %v", name, caller, err)
			}
		}
		for cause, token := range refused {
			if status := nodetest.GetAs(t, n, token, "/v1/transfers").StatusCode; status != http.StatusUnauthorized && status != http.StatusForbidden {
				t.Errorf("%s: status %d", cause, status)
			}
		}
		if err := root.DeleteBinding(t.Context(), binding.GetId()); err != nil || nodetest.GetAs(t, n, valid, "/v1/transfers").StatusCode != http.StatusForbidden {
			t.Errorf("the token works without its binding; %v", err)
		}
	})
	lines, text := nodetest.ReadAudit(t, log)
	for cause, token := range refused {
		if strings.Contains(text, token) || !slices.ContainsFunc(lines, func(l nodetest.AuditLine) bool { return l.Kind == "refusal" && strings.Contains(l.Cause, cause) }) {
			t.Errorf("the audit log lacks %q, or has the token:\n%s", cause, text)
		}
	}
}

func TestAServiceWithoutAuthenticationCreatesNoTokens(t *testing.T) {
	c := nodetest.ClientAs(t, startNode(t, config.Config{}), "", "")
	if caller, err := c.Caller(t.Context()); caller.GetName() != "api" || caller.GetRole() != "root" {
		t.Errorf("the caller is %v, %v", caller, err)
	}
	if _, err := c.CreateToken(t.Context(), "ci", "viewer", 0); client.CodeOf(err) != "token.invalid" {
		t.Errorf("got %v", err)
	}
}

func TestLinkWorksAsLongAsItsToken(t *testing.T) {
	t.Parallel()
	root := t.TempDir()
	source := filepath.Join(root, "a")
	if err := os.WriteFile(source, []byte("content"), 0o600); err != nil {
		t.Fatal(err)
	}
	n := startNode(t, nodetest.WithRootToken(t, config.Config{FileRoots: []string{root}}))
	admin := nodetest.ClientAs(t, n, nodetest.RootToken, "")
	token, err := admin.CreateToken(t.Context(), "ci", "writer", time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	ci := nodetest.ClientAs(t, n, token.GetSecret(), "")
	if _, err := ci.Create(t.Context(), nodetest.Between("t", "file://"+source, "file://"+source+".copy"), true); err != nil {
		t.Fatal(err)
	}
	link, expires, err := ci.LinkContent(t.Context(), "t", 0)
	if err != nil || expires.After(token.GetExpireTime().AsTime()) {
		t.Fatalf("the link expires at %s; %v", expires, err)
	}
	ofRoot, _, _ := admin.LinkContent(t.Context(), "t", 0)
	want := func(link string, status int) {
		t.Helper()
		if res := nodetest.GetAs(t, n, "", strings.TrimPrefix(link, "http://"+n.Addr())); res.StatusCode != status {
			t.Errorf("%s: %s, want %d", link, res.Status, status)
		}
	}
	want(link, http.StatusOK)
	if err := admin.RevokeToken(t.Context(), "ci"); err != nil {
		t.Fatal(err)
	}
	unbound, _, _ := strings.Cut(link, "&signer=")
	_, signer, _ := strings.Cut(ofRoot, "&signer=")
	for _, refused := range []string{link, unbound, strings.Replace(unbound, "expires=0", "expires=", 1), unbound + "&signer=" + signer} {
		want(refused, http.StatusForbidden)
	}
	want(ofRoot, http.StatusOK)
}
