package network

import (
	"strings"
	"testing"

	"golang.org/x/net/http/httpguts"
)

var mufasa = digestRequest{Server: "s", User: "Mufasa", Password: "Circle of Life", Method: "GET", Target: "/dir/index.html"}

// The first two results are the examples of RFC 7616, section 3.9.1. The others were computed with
// Python's hashlib.
func TestResponses(t *testing.T) {
	for options, want := range map[string]string{
		`qop="auth, auth-int", algorithm=MD5`:     "8ca523f5e9506fed4657c9700eebdbec",
		`qop="auth, auth-int", algorithm=SHA-256`: "753927fa0e85d155564e2e272a28d1802ca10daf4496794697cf8db5856cb6c1",
		"domain=/":                     "7b2cc3b30e75b4777ea31027084363fd",
		"qop=auth-int":                 "8804a53d3640a40a4f73cea12c5ba451",
		"qop=auth, algorithm=MD5-sess": "e783283f46242139c486a698fec7211d",
		"qop=auth, algorithm=SHA-512-256, userhash=true": "430d05014cecc49cab6fbe03176d41a1da86cbfe24a16580e22aaad928d960d0",
	} {
		c := parseChallenges([]string{`Digest realm="http-auth@example.org", nonce="7ypf/xlj9XXwfDPEoM4URrv/xwf94BcCAzFZH4GiTo0v", opaque="a\"b", ` + options})
		n, ok := c[0].nonce(false)
		if !ok {
			t.Fatalf("%s is not supported", options)
		}
		got := parseChallenges([]string{n.respond(mufasa, "f2/wE4q74E6zIJEtWaHKaf5wv/H5QzzpXusqGemxURZJ")})[0].params
		if got["response"] != want || got["opaque"] != `a"b` || (got["username"] == mufasa.User) == n.has("userhash") {
			t.Errorf("%s: the response has the parameters %v, want response %s, opaque %q, and a hashed user name only with userhash",
				options, got, want, `a"b`)
		}
	}
}

func TestLogin(t *testing.T) {
	var cache digestCache
	// attempts returns what a request sends to a server that refuses with these challenges in turn.
	attempts := func(challenges ...string) string {
		var l digestLogin
		var sent []string
		for {
			c := parseChallenges([]string{l.Credentials(&cache, mufasa)})[0]
			sent = append(sent, c.scheme+c.params["nonce"]+strings.ReplaceAll(c.params["nc"], "0000000", "#"))
			if len(challenges) == 0 || !l.Refused(challenges[:1]) {
				return strings.Join(sent, " ")
			}
			challenges = challenges[1:]
		}
	}
	const stale = "Digest nonce=S, stale=TRUE"
	for _, step := range []struct {
		name, want string
		challenges []string
	}{
		{"wrong password for Basic", "basic", []string{"Basic realm=x"}},
		{"unknown algorithm", "basic", []string{"Digest nonce=A, algorithm=MD4"}},
		{"strongest", "basic digestB#1", []string{`Negotiate, Digest nonce=A, Basic realm="Digest nonce=X", Digest nonce=B,algorithm=sha-256,qop=auth`}},
		{"cached", "digestB#2", nil},
		{"nonce for one use", "digestB#3 digestC", []string{"Digest nonce=C"}},
		{"wrong password", "digestC digestD", []string{"Digest nonce=D", "Digest nonce=E"}},
		{"always stale", "digestD digestS digestS digestS digestS", []string{stale, stale, stale, stale, stale, stale}},
		{"back to Basic", "digestS basic", []string{"Basic realm=x", "Basic realm=x"}},
	} {
		if got := attempts(step.challenges...); got != step.want {
			t.Errorf("%s: %s, want %s", step.name, got, step.want)
		}
	}
}

func TestUnsupported(t *testing.T) {
	for value, want := range map[string]string{
		"": "", "NTLM": "NTLM", "NTLM abc==, Basic realm=x": "", "Digest nonce=1": "", "Digest nonce=1, qop=other": "a variant of Digest", "Secret": "",
	} {
		if got := unsupportedDigest([]string{value}); got != want {
			t.Errorf("%q: %q, want %q", value, got, want)
		}
	}
}

func FuzzChallenge(f *testing.F) {
	f.Add(`Digest realm="a\"", nonce=b==, qop="auth", Basic realm=x`, "bob\r\n")
	f.Fuzz(func(t *testing.T, value, user string) {
		var l digestLogin
		cache := &digestCache{}
		r := digestRequest{User: user, Target: "/"}
		l.Credentials(cache, r)
		if !httpguts.ValidHeaderFieldValue(value) || !l.Refused([]string{value}) {
			return
		}
		sent := l.Credentials(cache, r)
		if got := parseChallenges([]string{sent})[0].params["nonce"]; got != l.nonce.params["nonce"] || !httpguts.ValidHeaderFieldValue(sent) {
			t.Errorf("%q is answered with %q", value, sent)
		}
	})
}
