//go:build integration || race

package systemtest

import (
	"bufio"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"github.com/oauth2-proxy/mockoidc"

	"godwit/node/config"
	"godwit/node/nodetest"
	pb "godwit/protos/godwit/v1"
)

func TestForbiddenCallIsDeniedBeforeItsBodyIsRead(t *testing.T) {
	t.Parallel()
	n := startNode(t, nodetest.WithRootToken(t, config.Config{}))
	addNamespaces(t, n, &pb.Namespace{Name: "ml"})
	viewer := "Authorization: Bearer " + nodetest.IssueToken(t, n, "default", "viewer")
	foreign := "Authorization: Bearer " + nodetest.IssueToken(t, n, "ml", "writer") + "\r\nGodwit-Namespace: default"
	for caller, want := range map[string]string{viewer: " 403 ", foreign: " 404 "} {
		for _, request := range []string{"POST /godwit.v1.SyncService/CreateSync", "POST /godwit.v1.TransferService/CreateTransfer", "PUT /v1/transfers/t/content"} {
			for _, length := range []string{"Content-Length: 1000000", "Transfer-Encoding: chunked"} {
				// The server sends "100 Continue" when the handler starts to read the body.
				headers := []string{request + " HTTP/1.1", "Host: localhost", "Content-Type: application/json", "Expect: 100-continue", caller, length}
				conn := nodetest.Must(net.Dial("tcp", n.Addr()))(t)
				nodetest.Must(io.WriteString(conn, strings.Join(headers, "\r\n")+"\r\n\r\n"))(t)
				if line, err := bufio.NewReader(conn).ReadString('\n'); !strings.Contains(line, want) {
					t.Errorf("%s with %s: got %q (%v), want%s", request, length, line, err, want)
				}
				_ = conn.Close()
			}
		}
	}
}

func TestLinkOutlivesOIDCTokenButNotItsBinding(t *testing.T) {
	t.Parallel()
	issuer := nodetest.Must(mockoidc.Run())(t)
	defer func() { _ = issuer.Shutdown() }()
	claims := jwt.MapClaims{"iss": issuer.Issuer(), "aud": issuer.ClientID, "sub": "ann", "exp": time.Now().Add(5 * time.Minute).Unix()}
	token := nodetest.Must(jwt.NewWithClaims(jwt.SigningMethodRS256, claims).SignedString(issuer.Keypair.PrivateKey))(t)
	root := t.TempDir()
	source := filepath.Join(root, "a")
	if err := os.WriteFile(source, []byte("content"), 0o600); err != nil {
		t.Fatal(err)
	}
	issuers := map[string]config.Issuer{"sso": {URL: issuer.Issuer(), Audience: config.Audiences{issuer.ClientID}}}
	n := startNode(t, nodetest.WithRootToken(t, config.Config{FileRoots: []string{root}, Issuers: issuers}))
	admin := nodetest.ClientAs(t, n, nodetest.RootToken, "")
	binding := nodetest.Must(admin.CreateBinding(t.Context(), &pb.Binding{Issuer: "sso", Subject: "ann", Role: "writer"}))(t)
	ann := nodetest.ClientAs(t, n, token, "")
	nodetest.Must(ann.Create(t.Context(), nodetest.Between("t", "file://"+source, "file://"+source+".copy"), true))(t)
	link, expires, err := ann.LinkContent(t.Context(), "t", time.Hour)
	if err != nil || time.Until(expires) < 50*time.Minute || !strings.Contains(link, "signer=0.") {
		t.Fatalf("link %s expires at %s (%v), want in an hour regardless of the token", link, expires, err)
	}
	path := strings.TrimPrefix(link, "http://"+n.Addr())
	if res := nodetest.GetAs(t, n, "", path); res.StatusCode != http.StatusOK {
		t.Errorf("with the binding: %s", res.Status)
	}
	if err := admin.DeleteBinding(t.Context(), binding.GetId()); err != nil {
		t.Fatal(err)
	}
	if res := nodetest.GetAs(t, n, "", path); res.StatusCode != http.StatusForbidden {
		t.Errorf("without the binding: %s", res.Status)
	}
}
