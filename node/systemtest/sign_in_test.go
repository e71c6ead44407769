//go:build integration || race

package systemtest

import (
	"io"
	"maps"
	"net/http"
	"net/http/cookiejar"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"github.com/oauth2-proxy/mockoidc"
	"google.golang.org/protobuf/encoding/protojson"

	"godwit/client"
	"godwit/internal/speedtest"
	"godwit/node"
	"godwit/node/config"
	"godwit/node/nodetest"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/backendtest"
)

// ssoNode is a node that accepts the tokens of a mock provider, as the issuer "sso".
type ssoNode struct {
	*node.Node
	t        *testing.T
	provider *mockoidc.MockOIDC
}

func startSSO(t *testing.T, cfg config.Config, bindings ...*pb.Binding) ssoNode {
	t.Helper()
	provider := nodetest.Must(mockoidc.Run())(t)
	t.Cleanup(func() { _ = provider.Shutdown() })
	cfg.Issuers = map[string]config.Issuer{"sso": {URL: provider.Issuer(), Audience: config.Audiences{"cli", provider.ClientID}}}
	n := startNode(t, nodetest.WithRootToken(t, cfg))
	for _, b := range bindings {
		b.Issuer = "sso"
		b.Role = "admin"
		nodetest.Must(nodetest.ClientAs(t, n, nodetest.RootToken, "").CreateBinding(t.Context(), b))(t)
	}
	return ssoNode{n, t, provider}
}

// as returns a client whose token has the given claims.
func (n ssoNode) as(own jwt.MapClaims) *client.Client {
	claims := jwt.MapClaims{"iss": n.provider.Issuer(), "aud": "cli", "sub": "1", "exp": time.Now().Add(time.Hour).Unix()}
	maps.Copy(claims, own)
	token := nodetest.Must(jwt.NewWithClaims(jwt.SigningMethodRS256, claims).SignedString(n.provider.Keypair.PrivateKey))(n.t)
	return nodetest.ClientAs(n.t, n.Node, token, "")
}

func TestAudiencesAndUnverifiedEmails(t *testing.T) {
	t.Parallel()
	n := startSSO(t, config.Config{}, &pb.Binding{Subject: "1"}, &pb.Binding{Subject: "*@a.test"}, &pb.Binding{Group: "ml"})
	const ann = "ann@a.test"
	for _, c := range []struct {
		claims jwt.MapClaims
		code   string
	}{
		{jwt.MapClaims{"aud": n.provider.ClientID}, ""},
		{jwt.MapClaims{"aud": []string{"account", "cli"}}, ""},
		{jwt.MapClaims{"aud": []string{"account", "cl"}}, "auth.required"},
		{jwt.MapClaims{"aud": nil}, "auth.required"},
		{jwt.MapClaims{"sub": ann, "email": ann}, ""},
		{jwt.MapClaims{"sub": ann, "email": ann, "email_verified": false}, "auth.denied"},
		{jwt.MapClaims{"sub": "samlp|" + ann, "email": ann, "email_verified": "false"}, "auth.denied"},
		{jwt.MapClaims{"sub": ann, "email": ann, "email_verified": false, "groups": "ml"}, ""},
		{jwt.MapClaims{"email": ann, "email_verified": false}, ""},
		{jwt.MapClaims{"sub": "2", "preferred_username": ann}, "auth.denied"},
	} {
		if _, err := n.as(c.claims).Caller(t.Context()); client.CodeOf(err) != c.code {
			t.Errorf("token with %v: %v, want code %q", c.claims, err, c.code)
		}
	}
}

func TestRecordsHaveUserNames(t *testing.T) {
	t.Parallel()
	root := t.TempDir()
	if err := os.CopyFS(root, fstest.MapFS{"from/new": {}, "to/old": {}}); err != nil {
		t.Fatal(err)
	}
	log := filepath.Join(t.TempDir(), "audit")
	t.Run("calls", func(t *testing.T) { // the log is complete when the node has stopped
		ctx := t.Context()
		n := startSSO(t, config.Config{AuditLog: log, FileRoots: []string{root}, EgressAllow: []string{"127.0.0.1/32"}}, &pb.Binding{Subject: "*"})
		want := func(what, got, want string) {
			t.Helper()
			if got != want {
				t.Errorf("%s = %q, want %q", what, got, want)
			}
		}
		ann := n.as(jwt.MapClaims{"preferred_username": "ann"})
		want("user", nodetest.Must(ann.Caller(ctx))(t).GetUser(), "ann")
		want("token's creator", nodetest.Must(ann.CreateToken(ctx, "ci", "viewer", 0))(t).GetCreatedByUser(), "ann")

		// Repeating a request under another name neither conflicts with the record nor changes it.
		bob := n.as(jwt.MapClaims{"sub": "2", "preferred_username": "bob"})
		wanted := syncBetween("s", root+"/from", root+"/to")
		wanted.Delete = pb.Sync_ALL
		wanted.MaxDelete = "0"
		for _, c := range []*client.Client{ann, n.as(jwt.MapClaims{"preferred_username": "renamed"}), bob} {
			transfer := nodetest.Must(c.Create(ctx, idleTransfer("a", root), false))(t)
			want("transfer's creator", transfer.GetCreatedBy()+" "+transfer.GetCreatedByUser(), "sso:1 ann")
			remote := nodetest.Must(c.CreateRemote(ctx, &pb.Remote{Name: "box", Url: "https://example.com/"}))(t)
			want("remote's creator", remote.GetCreatedBy()+" "+remote.GetCreatedByUser(), "sso:1 ann")
			sync := nodetest.Must(c.CreateSync(ctx, &pb.CreateSyncRequest{Sync: wanted}))(t)
			want("sync's configurer", sync.GetConfiguredBy()+" "+sync.GetConfiguredByUser(), "sso:1 ann")
		}
		copied := idleTransfer("b", root)
		copied.CreatedByUser = new("ann")
		want("copied transfer's creator", nodetest.Must(bob.Create(ctx, copied, false))(t).GetCreatedByUser(), "bob")
		want("canceling user", nodetest.Must(bob.Cancel(ctx, "a", ""))(t).GetCanceledByUser(), "bob")
		nodetest.Must(bob.UpdateRemote(ctx, &pb.Remote{Name: "box", ReadOnly: true}, "read_only"))(t)
		want("updated remote's creator", nodetest.Must(bob.Remote(ctx, "box"))(t).GetCreatedByUser(), "ann")

		await := func(run int32) (last *pb.Sync) {
			for state, err := range ann.WatchSync(ctx, "s", run) {
				last = nodetest.Must(state, err)(t)
			}
			return last
		}
		nodetest.Must(ann.CreateSync(ctx, &pb.CreateSyncRequest{Sync: wanted, Run: true}))(t)
		await(1)
		nodetest.Must(bob.ApproveSync(ctx, "s"))(t)
		await(2) // follows the approved run
		want("approving user", await(1).GetApprovedByUser(), "bob")
	})
	lines, text := nodetest.ReadAudit(t, log)
	var got []string
	for _, l := range lines {
		got = append(got, strings.Join([]string{l.Action, l.Caller, l.User, l.Details["approvedByUser"]}, " "))
	}
	for _, want := range []string{"TransferService/CancelTransfer sso:2 bob ", "SyncDeletedFiles sso:1 ann bob"} {
		if !slices.Contains(got, want) {
			t.Errorf("audit log has no line for %q:\n%s", want, text)
		}
	}
}

// startSignInProxy runs oauth2-proxy with the flags in docs/web.md, and returns its URL.
func startSignInProxy(t *testing.T, n ssoNode) string {
	t.Helper()
	page := nodetest.Must(os.ReadFile("../../docs/web.md"))(t)
	command := regexp.MustCompile("(?s)\noauth2-proxy (.*?)```").FindSubmatch(page)
	if command == nil {
		t.Fatal("manual has no oauth2-proxy command")
	}
	dir := t.TempDir()
	for name, secret := range map[string]string{"client.secret": n.provider.ClientSecret, "cookie.secret": strings.Repeat("0123abcd", 4)} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(secret), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return "http://" + backendtest.Serve(t, "oauth2-proxy", func(port string) []string {
		flags := strings.NewReplacer(
			"https://login.example.com", n.provider.Issuer(),
			"https://godwit.example", "http://127.0.0.1:"+port,
			"127.0.0.1:4180", "127.0.0.1:"+port,
			"127.0.0.1:7480", n.Addr(),
			"godwit-web", n.provider.ClientID,
			"-file=", "-file="+dir+"/",
			"refresh=1m", "refresh=1s",
			"\\", "",
			"'", "",
		).Replace(string(command[1]))
		return append(strings.Fields(flags), "--cookie-secure=false", "--request-logging=false")
	})
}

func TestSignInThroughProxy_Long(t *testing.T) {
	speedtest.Long(t)
	t.Parallel()
	n := startSSO(t, config.Config{}, &pb.Binding{Subject: "1"})
	n.provider.QueueUser(&mockoidc.MockUser{Subject: "1", PreferredUsername: "ann", Email: "ann@a.test", EmailVerified: true})
	proxy := startSignInProxy(t, n)
	browser := &http.Client{Jar: nodetest.Must(cookiejar.New(nil))(t)}
	send := func(method, path string) []byte {
		req := nodetest.Must(http.NewRequestWithContext(t.Context(), method, proxy+path, strings.NewReader("{}")))(t)
		req.Header.Set("Content-Type", "application/json")
		req.Header.Set("Origin", proxy)
		res := nodetest.Must(browser.Do(req))(t)
		defer func() { _ = res.Body.Close() }()
		body := nodetest.Must(io.ReadAll(res.Body))(t)
		if res.StatusCode != http.StatusOK {
			t.Fatalf("%s %s: %s: %s", method, path, res.Status, body)
		}
		return body
	}
	whoami := func() *pb.Caller {
		var caller pb.Caller
		if err := protojson.Unmarshal(send(http.MethodPost, "/godwit.v1.TeamService/GetCaller"), &caller); err != nil {
			t.Fatal(err)
		}
		return &caller
	}
	if page := send(http.MethodGet, "/oauth2/start?rd=/ui/"); !strings.Contains(string(page), "<title>godwit</title>") {
		t.Fatalf("sign-in did not end at the page:\n%s", page)
	}
	first := whoami()
	if first.GetName() != "sso:1" || first.GetUser() != "ann" {
		t.Errorf("caller = %v, want sso:1 with the user name ann", first)
	}
	poll := time.NewTicker(200 * time.Millisecond)
	defer poll.Stop()
	for range 300 {
		if whoami().GetExpireTime().AsTime().After(first.GetExpireTime().AsTime()) {
			return
		}
		<-poll.C
	}
	t.Error("proxy did not refresh the token")
}
