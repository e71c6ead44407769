//go:build (integration || race) && linux

package systemtest

import (
	"crypto/ed25519"
	"encoding/base64"
	"fmt"
	"os"
	"strings"
	"syscall"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"godwit/client"
	pb "godwit/protos/godwit/v1"
)

// This file covers fields that 0.9.0 added without a new format: the user names of callers, and how each member of a
// completion group has ended. A killed service has them in the data folder "fields".

// releasedUser is the user name in an OIDC token. It is not part of the token's subject.
const releasedUser = "ann@example.com"

func (r *released) writeFields() {
	r.writeIssuer()
	address, stop := r.startNode("--data-dir", "fields", "--api-token-file", "root.token", "--config", "sso.yaml")
	defer stop(syscall.SIGKILL)
	r.writeUserNames(address)
	r.writeMixedGroup(r.clientWith(address, "root.token"))
}

func (r *released) finishFields() {
	r.must("state", "fsck", "--data-dir", "fields")
	address, stop := r.startNode("--data-dir", "fields", "--api-token-file", "root.token", "--config", "sso.yaml")
	defer stop(syscall.SIGTERM)
	r.finishUserNames(address)
	r.finishMixedGroup(r.clientWith(address, "root.token"))
}

// clientWith returns a client with the token in a file of the state.
func (r *released) clientWith(address, tokenFile string) *client.Client {
	token, err := os.ReadFile(r.path(tokenFile))
	if err != nil {
		r.Fatal(err)
	}
	c, err := client.New(client.Config{Servers: []string{address}, Token: string(token), RepeatFor: time.Minute})
	if err != nil {
		r.Fatal(err)
	}
	return c
}

// writeIssuer writes the configuration of an OIDC issuer, and a token of releasedUser.
func (r *released) writeIssuer() {
	public, private, err := ed25519.GenerateKey(nil)
	if err != nil {
		r.Fatal(err)
	}
	token, err := jwt.NewWithClaims(jwt.SigningMethodEdDSA, jwt.MapClaims{
		"iss": "sso", "aud": "godwit", "sub": "4711", "preferred_username": releasedUser, "exp": time.Now().Add(time.Hour).Unix(),
	}).SignedString(private)
	if err != nil {
		r.Fatal(err)
	}
	r.writeFile("sso.token", token)
	r.writeFile("sso.json", fmt.Sprintf(`{"keys": [{"kty": "OKP", "crv": "Ed25519", "x": %q}]}`, base64.RawURLEncoding.EncodeToString(public)))
	r.writeFile("sso.yaml", "issuers: {sso: {url: sso, audience: godwit, keys-file: sso.json}}\n")
}

// writeUserNames creates a token, a remote and a sync as releasedUser. Afterwards, only the state has that name.
func (r *released) writeUserNames(server string) {
	r.must("binding", "create", "--issuer", "sso", "--subject", "4711", "--role", "admin", "--server", server, "--api-token-file", "root.token")
	r.writeFiles("files/left", "behind")
	for _, args := range [][]string{
		{"token", "create", "left", "--role", "viewer"},
		{"remote", "create", "left", releasedURL("")},
		{"sync", "create", "left", here + "files/left", here + "files/taken", "--cron", "0 0 29 2 *"},
	} {
		r.must(append(args, "--server", server, "--api-token-file", "sso.token")...)
	}
	r.remove("sso.token")
}

// finishUserNames checks that an administrator can still find what a user has left behind.
func (r *released) finishUserNames(server string) {
	for _, kind := range []string{"token", "remote", "sync"} {
		out := r.must(kind, "ls", "-o", "json", "--server", server, "--api-token-file", "root.token")
		if !strings.Contains(out, releasedUser) {
			r.Errorf("%s ls does not name %s:\n%s", kind, releasedUser, out)
		}
	}
}

// writeMixedGroup ends a completion group with a canceled member and a failed one. Its counts do not tell which is which.
func (r *released) writeMixedGroup(c *client.Client) {
	ctx := r.Context()
	if _, err := c.CreateCompletionGroup(ctx, &pb.CompletionGroup{Id: "mixed"}); err != nil {
		r.Fatal(err)
	}
	for _, id := range []string{"dropped", "missing"} {
		r.transfer(c.Create(ctx, &pb.Transfer{
			Id: id, CompletionGroup: "mixed",
			Source: &pb.Endpoint{Url: releasedURL(id)}, Destination: &pb.Endpoint{Url: here + "files/mixed/" + id},
		}, false))
	}
	r.transfer(c.Cancel(ctx, "dropped", "not wanted"))
	if _, err := c.EnableCompletionGroup(ctx, "mixed"); err != nil {
		r.Fatal(err)
	}
	if _, err := c.WaitCompletionGroup(ctx, "mixed", nil); err != nil {
		r.Fatal(err)
	}
}

// finishMixedGroup checks that the group reports the failed member, although the canceled one sorts first.
func (r *released) finishMixedGroup(c *client.Client) {
	mixed, err := c.CompletionGroup(r.Context(), "mixed")
	if err != nil || !strings.HasPrefix(mixed.GetMemberError().GetMessage(), "missing: ") {
		r.Errorf("the completion group with a failed and a canceled member is %v, %v", mixed, err)
	}
}
