package gcstest

import (
	"crypto"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
)

// The project and email address of the service account that every Fake accepts.
const (
	Project = "test-project"
	Email   = "robot@test-project.example"
)

var accountKey = sync.OnceValue(newKey)

func newKey() *rsa.PrivateKey {
	key, err := rsa.GenerateKey(rand.Reader, 1024) // a longer key takes too long
	if err != nil {
		panic(err)
	}
	return key
}

// Secret returns the JSON key of the service account. Its token URL is at f.URL.
func (f *Fake) Secret() string { return f.keyFile(accountKey()) }

// WrongSecret is like Secret, but the private key does not belong to the service account.
func (f *Fake) WrongSecret() string { return f.keyFile(newKey()) }

func (f *Fake) keyFile(key *rsa.PrivateKey) string {
	file, _ := json.Marshal(map[string]string{ // it cannot fail
		"type":         "service_account",
		"project_id":   Project,
		"client_email": Email,
		"private_key":  string(pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key)})),
		"token_uri":    f.URL + "/token",
	})
	return string(file)
}

// isSigned reports whether a JSON Web Token was signed by the service account.
func isSigned(token string) bool {
	signed, encoded, found := strings.CutLast(token, ".")
	signature, err := base64.RawURLEncoding.DecodeString(encoded)
	if !found || err != nil {
		return false
	}
	sum := sha256.Sum256([]byte(signed))
	return rsa.VerifyPKCS1v15(&accountKey().PublicKey, crypto.SHA256, sum[:], signature) == nil
}

// RevokeTokens invalidates all access tokens issued so far.
func (f *Fake) RevokeTokens() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.revocations++
}

func (c *call) currentToken() string { return "access-" + strconv.Itoa(c.revocations) }

// hasWrongToken reports whether the request has a token that is neither current nor signed by the service account.
func (c *call) hasWrongToken() bool {
	token, found := strings.CutPrefix(c.header.Get("Authorization"), "Bearer ")
	return found && token != c.currentToken() && !isSigned(token)
}

// issueToken exchanges a signed JWT assertion for an access token.
func (c *call) issueToken(assertion string) reply {
	if !isSigned(assertion) {
		return replyJSON(http.StatusBadRequest, fields{"error": "invalid_grant", "error_description": "Invalid JWT Signature."})
	}
	return replyJSON(http.StatusOK, fields{"access_token": c.currentToken(), "token_type": "Bearer", "expires_in": 3600})
}

// admit returns an error response if the caller may not perform action on the bucket's objects, and nil otherwise.
func (c *call) admit(bucket, action string) reply {
	b := c.buckets[bucket]
	permission := "storage.objects." + action
	hasToken := strings.HasPrefix(c.header.Get("Authorization"), "Bearer ")
	switch {
	case b == nil:
		return refuse(http.StatusNotFound, "notFound", "The specified bucket does not exist.")
	case b.Private && !hasToken:
		return refuse(http.StatusUnauthorized, "required", "Anonymous caller does not have "+permission+" access.")
	case slices.Contains(b.Denied, permission):
		return refuse(http.StatusForbidden, "forbidden", Email+" does not have "+permission+" access.")
	case b.RequesterPays && c.header.Get("X-Goog-User-Project") == "" && !c.query.Has("userProject"):
		return refuse(http.StatusBadRequest, "required", "Bucket is a requester pays bucket but no user project provided.")
	}
	return nil
}
