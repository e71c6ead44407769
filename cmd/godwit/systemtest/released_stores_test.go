//go:build (integration || race) && linux

package systemtest

import (
	"crypto"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"

	"godwit/storage/backend/account/accounttest"
	"godwit/storage/backend/azure/azuretest"
	"godwit/storage/backend/gcs/gcstest"
)

// This file covers remotes for Azure and Google Cloud Storage. Commands keep them in the data folder "stores".

// googleKeyFile has the key of the service account that is sealed in a state.
const googleKeyFile = "google.secret"

// storedNames are the files in the container of Azure.
var storedNames = []string{"a", "folder/b"}

var syncAcross = []string{"sync", "blobs:", "objects:", "--data-dir", "stores"}

func (r *released) writeStores() {
	server := "http://" + releasedAddr
	azure := r.server.azure.Settings(server)
	r.writeFile("azure.secret", azure.Secret)
	r.writeFile(googleKeyFile, r.server.google.Secret())
	r.must("remote", "create", "blobs", "az://bucket/", "--endpoint", azure.Endpoint, "--secret-file", "azure.secret", "--data-dir", "stores")
	r.must("remote", "create", "objects", "gs://bucket/copy/", "--endpoint", server, "--secret-file", googleKeyFile, "--data-dir", "stores")
	r.must(syncAcross...)
	r.remove("azure.secret")
}

// finishStores runs the sync again, because the fakes have lost its copies.
func (r *released) finishStores() {
	r.must(syncAcross...)
	var want []string
	for _, name := range storedNames {
		want = append(want, "copy/"+name)
		if got, _ := r.server.google.Get("bucket", "copy/"+name); string(got.Data) != name {
			r.Errorf("the copy of %s has %q", name, got.Data)
		}
	}
	if got := r.server.google.Keys("bucket"); !slices.Equal(got, want) {
		r.Errorf("the bucket has %q, want %q", got, want)
	}
}

// releasedStores are fakes that accept only the secrets of a state.
type releasedStores struct {
	azure  accounttest.Store
	google *gcstest.Fake
}

func serveReleasedStores(mux *http.ServeMux, keyFile string) releasedStores {
	s := releasedStores{azure: accounttest.New("az", "bucket"), google: gcstest.New("bucket")}
	s.google.URL = "http://" + releasedAddr
	for _, name := range storedNames {
		s.azure.Put(name, []byte(name))
	}
	mux.Handle("/"+azuretest.Account+"/", s.azure)
	// The fake has a new key in each process, so the key of the state is checked here.
	mux.HandleFunc("POST /token", func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprintf(w, `{"access_token": %q, "token_type": "Bearer", "expires_in": 3600}`, r.FormValue("assertion"))
	})
	for _, prefix := range []string{"/storage/", "/upload/", "/download/"} {
		mux.HandleFunc(prefix, func(w http.ResponseWriter, r *http.Request) {
			if !signedWith(keyFile, strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer ")) {
				http.Error(w, "the token is missing or wrong", http.StatusUnauthorized)
				return
			}
			r.Header.Del("Authorization")
			s.google.ServeHTTP(w, r)
		})
	}
	return s
}

// signedWith reports whether the key of a service account has signed a JSON Web Token.
func signedWith(keyFile, token string) bool {
	var account struct {
		Key string `json:"private_key"`
	}
	text, _ := os.ReadFile(keyFile)
	_ = json.Unmarshal(text, &account)
	block, _ := pem.Decode([]byte(account.Key))
	signed, encoded, found := strings.CutLast(token, ".")
	if block == nil || !found {
		return false
	}
	key, err := x509.ParsePKCS1PrivateKey(block.Bytes)
	signature, _ := base64.RawURLEncoding.DecodeString(encoded)
	sum := sha256.Sum256([]byte(signed))
	return err == nil && rsa.VerifyPKCS1v15(&key.PublicKey, crypto.SHA256, sum[:], signature) == nil
}
