package auth

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"godwit/transfer/chars"
	"godwit/transfer/errcode"
)

// readClaims reads the members of a JSON object as the claims of a token.
func readClaims(t *testing.T, subject, groupsClaim, members string) Claims {
	t.Helper()
	var s claimSet
	if err := json.Unmarshal([]byte("{"+members+"}"), &s); err != nil {
		t.Fatal(err)
	}
	return s.read(subject, groupsClaim)
}

func TestGroupsClaim(t *testing.T) {
	const zitadel = "urn:zitadel:iam:org:project:roles"
	for _, c := range []struct{ name, claim, members, want string }{
		{"list", "groups", `"groups": ["/ml", "ops"]`, "/ml ops"},
		{"mixed list", "groups", `"groups": [1, null, "ml"]`, "ml"},
		{"null", "groups", `"groups": null`, ""},
		{"GitHub", "repository_owner", `"repository_owner": "acme"`, "acme"},
		{"Keycloak realm", "realm_access.roles", `"realm_access": {"roles": ["ml"]}`, "ml"},
		{"Keycloak client", "resource_access.my.client.roles", `"resource_access": {"my": {}, "my.client": {"roles": ["ml"]}}`, "ml"},
		{"other Keycloak client", "resource_access.my.roles", `"resource_access": {"my.client": {"roles": ["ml"]}}`, ""},
		{"Auth0", "https://acme.example/roles", `"https://acme.example/roles": ["ml"]`, "ml"},
		{"nested Auth0", "https://acme.example/app.roles", `"https://acme.example/app": {"roles": ["ml"]}`, "ml"},
		{"Kubernetes", "kubernetes.io.namespace", `"kubernetes.io": {"namespace": "ml"}`, "ml"},
		{"Zitadel", zitadel, `"` + zitadel + `": {"ops": {"1": "acme.example"}, "ml": {"1": "acme.example"}}`, "ml ops"},
		{"object without roles", "groups", `"groups": {"admin": false, "roles": ["ml"]}`, ""},
		{"whole name first", "a.b", `"a.b": ["whole"], "a": {"b": ["nested"]}`, "whole"},
		{"empty whole name", "a.b", `"a.b": [], "a": {"b": ["nested"]}`, ""},
		{"path through a string", "a.b", `"a": "b"`, ""},
		{"verified email", "email", `"email": "ann@a.test", "email_verified": true`, "ann@a.test"},
		{"verified as a string", "email", `"email": "ann@a.test", "email_verified": "true"`, "ann@a.test"},
		{"email without a mark", "email", `"email": "ann@a.test"`, "ann@a.test"},
		{"unverified email", "email", `"email": "ann@a.test", "email_verified": false`, ""},
		{"unverified as a string", "email", `"email": "ann@a.test", "email_verified": "false"`, ""},
		{"email as user name", "upn", `"upn": "ann@a.test", "email": "Ann@a.test", "email_verified": false`, ""},
		{"nested email", "user.email", `"user": {"email": "ann@a.test", "email_verified": false}`, ""},
		{"only the mark", "emails", `"emails": ["ann@a.test"], "email_verified": false`, ""},
		{"other groups", "groups", `"groups": ["ml", "joann@a.test"], "email": "ann@a.test", "email_verified": false`, "ml joann@a.test"},
		{"Keycloak service account", "groups", `"groups": ["ml"], "email_verified": false`, "ml"},
	} {
		if got := readClaims(t, "1", c.claim, c.members).groups; !slices.Equal(got, strings.Fields(c.want)) {
			t.Errorf("%s: groups = %q, want %q", c.name, got, c.want)
		}
	}
}

func TestUserName(t *testing.T) {
	for members, want := range map[string]string{
		`"name": "Ann Lee", "email": "ann@a.test", "preferred_username": "ann"`: "ann",
		`"name": "Ann Lee", "upn": "ann@a.test"`:                                "ann@a.test",
		`"name": "Ann Lee", "email": "ann@a.test", "preferred_username": 1`:     "ann@a.test",
		`"name": "Ann Lee", "email": "ann@a.test", "email_verified": false`:     "Ann Lee",
		`"actor": "octocat"`:                          "octocat",
		`"name": "a\n\u202eb"`:                        "a\uFFFD\uFFFDb",
		`"name": "` + strings.Repeat("é", 1000) + `"`: strings.Repeat("é", 128),
		``: "",
	} {
		if got := readClaims(t, "1", "groups", members).User; got != want {
			t.Errorf("user name of {%.80s} = %q, want %q", members, got, want)
		}
	}
}

func TestDenial(t *testing.T) {
	many := strings.Repeat(`"`+strings.Repeat("g", 500)+`", `, 199) + `"last"`
	for members, want := range map[string]string{
		`"groups": ["/ml", "a\u001b\u202e"]`:              `groups ["/ml" "a\x1b\u202e"];`,
		`"groups": []`:                                    `groups [];`,
		`"groups": [` + many + `]`:                        `g"] and 180 more;`,
		`"roles": ["ml"]`:                                 `no "groups" claim`,
		`"_claim_names": {"groups": "src1"}`:              "provider omitted",
		`"hasgroups": true`:                               "provider omitted",
		`"groups": "ann@a.test", "email_verified": false`: "not verified",
	} {
		got := readClaims(t, "1", "groups", members).Denial().Error()
		if !strings.Contains(got, want) || len(got) > 2500 || errcode.Denied.AdviceFor(got) != "" {
			t.Errorf("denial of {%.80s} = %q, want a short message with %q and its own hint", members, got, want)
		}
	}
}

func FuzzClaims(f *testing.F) {
	f.Add("a.b.c", `{"a.b": {"c": ["x", {"y": {}}]}, "name": "\n", "email_verified": false}`)
	f.Add("..", `{"": {"": {"": "x"}}}`)
	f.Fuzz(func(t *testing.T, claim, payload string) {
		var s claimSet
		if json.Unmarshal([]byte(payload), &s) != nil {
			return
		}
		c := s.read("1", claim)
		if text := fmt.Sprint(c.User, c.Denial()); !utf8.ValidString(text) || strings.ContainsFunc(text, chars.Unprintable) {
			t.Errorf("user name or denial is not printable: %q", text)
		}
	})
}
