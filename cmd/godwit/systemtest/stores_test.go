//go:build integration || race

package systemtest

import (
	"bytes"
	"crypto/md5"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"godwit/internal/cloudtest"
	"godwit/internal/speedtest"
	"godwit/storage/backend/account/accounttest"
	"godwit/storage/backend/azure/azuretest"
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
)

// servedStore is an account with the bucket "bucket".
type servedStore struct {
	accounttest.Store
	url string
	// signed counts the requests with credentials.
	signed atomic.Int32
}

func serveStore(t *testing.T, scheme string) *servedStore {
	s := &servedStore{Store: accounttest.New(scheme, "bucket")}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "" {
			s.signed.Add(1)
		}
		s.ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	s.url = server.URL
	return s
}

// use makes the store that of the environment.
func (s *servedStore) use(t *testing.T) *servedStore {
	t.Setenv(s.Variable(s.url))
	return s
}

// remoteFlags returns the flags of a remote in the store.
func (s *servedStore) remoteFlags(t *testing.T) []string {
	settings := s.Settings(s.url)
	return []string{"--endpoint", settings.Endpoint, "--secret-file", fileWith(t, settings.Secret)}
}

func (s *servedStore) wantKeys(t *testing.T, want ...string) {
	t.Helper()
	if got := s.Keys(); !slices.Equal(got, want) {
		t.Errorf("the store has %q, want %q", got, want)
	}
}

// fileWith returns the path of a file with the name "file" in a new folder.
func fileWith(t *testing.T, text string) string {
	name := filepath.Join(t.TempDir(), "file")
	writeDated(t, name, text, time.Unix(1e9, 0))
	return name
}

func wantInOutput(t *testing.T, output, want string) {
	t.Helper()
	if !strings.Contains(output, want) {
		t.Errorf("the output lacks %q:\n%s", want, output)
	}
}

// inEachStore runs a test for each store with a provider. The argument bucket is a URL with a final slash.
func inEachStore(t *testing.T, test func(t *testing.T, w *copyWorld, scheme, bucket string)) {
	for _, scheme := range accounttest.Schemes {
		t.Run(scheme, func(t *testing.T) { test(t, newCopyWorld(t), scheme, scheme+"://bucket/") })
	}
}

func TestTreeThroughAllStores_Long(t *testing.T) {
	speedtest.Long(t)
	w := newCopyWorld(t)
	stores := []*servedStore{serveStore(t, "az").use(t), serveStore(t, "gs").use(t)}
	files := map[string][]byte{"empty": {}, "sub/ä b%41+?#.txt": noise(1, 1000), "large": noise(2, plan.LargeFile+1)}
	header := http.Header{
		"Content-Type":     {"application/x-example"},
		"Cache-Control":    {"max-age=60"},
		"X-Amz-Meta-Owner": {"lab"},
		"X-Amz-Meta-Mtime": {"1000000000.25"},
	}
	for name, data := range files {
		w.putObject(strings.NewReplacer("%", "%25", " ", "%20", "?", "%3F", "#", "%23").Replace("results/in/"+name), data, header)
	}
	local := t.TempDir()
	for _, step := range [][2]string{
		{"s3://results/in/", "az://bucket/"}, {"az://bucket/", "gs://bucket/"}, {"gs://bucket/", local}, {"gs://bucket/", "s3://results/back/"},
	} {
		w.succeeds(t, "sync", step[0], step[1], "--retries=0")
		wantInOutput(t, w.exits(t, 0, "sync", step[0], step[1]), "3 unchanged")
		w.succeeds(t, "check", step[0], step[1])
	}
	for name, data := range files {
		for _, store := range stores {
			if o, _ := store.Get(name); !bytes.Equal(o.Data, data) || o.ContentType != header.Get("Content-Type") {
				t.Errorf("%s in %s has %d bytes of type %q", name, store.Provider().Scheme, len(o.Data), o.ContentType)
			}
		}
		got, _ := os.ReadFile(filepath.Join(local, name))
		info, err := os.Stat(filepath.Join(local, name))
		if err != nil || !bytes.Equal(got, data) || !info.ModTime().Equal(time.Unix(1e9, 25e7)) {
			t.Errorf("%s has arrived as %v, %v", name, info, err)
		}
	}
	w.wantHeaders(t, "results/back/empty", header)
	w.wantHeaders(t, "results/back/large", header)
}

// Objects of one size that were uploaded at the same time are not thereby equal.
func TestSyncComparesUnknownObjects(t *testing.T) {
	inEachStore(t, func(t *testing.T, w *copyWorld, scheme, bucket string) {
		store := serveStore(t, scheme).use(t)
		store.Put("from/a", []byte("new"))
		store.Put("to/a", []byte("old"))
		store.Put("from/b", []byte("same"))
		store.Put("to/b", []byte("same"))
		wantInOutput(t, w.exits(t, 0, "sync", bucket+"from/", bucket+"to/"), "1 adopted")
		if o, _ := store.Get("to/a"); string(o.Data) != "new" {
			t.Errorf("the destination has %q", o.Data)
		}
	})
}

func TestStaleMD5OfABlob(t *testing.T) {
	speedtest.Full(t)
	if speedtest.Fork(t) {
		return
	}
	w := newCopyWorld(t)
	fake := azuretest.Start(t, "box")
	t.Setenv("AZURE_STORAGE_CONNECTION_STRING", azuretest.ConnectionString(fake.Endpoint))
	data := []byte("new")
	fake.Put("box/in/a", azuretest.Blob{Data: data, Header: http.Header{"Content-Md5": {"2UCSJv6jSVE7I7+8h/z0BQ=="}}})
	const cause = "server reported md5:d9409226"
	wantInOutput(t, w.exits(t, 7, "sync", "az://box/in/", t.TempDir(), "--retries=0"), cause)
	wantInOutput(t, w.exits(t, 7, "check", fileWith(t, "new"), "az://box/in/a"), cause)
	if output := w.exits(t, 9, "cp", "az://box/in/a", "az://box/b"); strings.Contains(output, "range requests") {
		t.Errorf("the cause is wrong:\n%s", output)
	}
	sums := fileWith(t, fmt.Sprintf("MD5 (a) = %x\n", md5.Sum(data)))
	wantInOutput(t, w.exits(t, 0, "sync", "az://box/in/", t.TempDir(), "--checksum-file", sums), "1 new")
}

func TestCommandsInEachStore(t *testing.T) {
	if speedtest.Fork(t) {
		return
	}
	inEachStore(t, func(t *testing.T, w *copyWorld, scheme, bucket string) {
		store := serveStore(t, scheme).use(t)
		file := fileWith(t, "text")
		w.succeeds(t, "put", file, bucket+"cold", "--storage-class", "archive", "--s3-header", "Content-Type: a/b")
		if o, _ := store.Get("cold"); !strings.EqualFold(o.StorageClass, "archive") || o.ContentType != "a/b" {
			t.Errorf("stored as %+v", o)
		}
		wantInOutput(t, w.exits(t, 2, "put", file, bucket+"x", "--storage-class", "GLACIER"), "storage class for")
		wantInOutput(t, w.exits(t, 2, "put", file, bucket+"x", "--s3-header", "x-amz-acl: private"), "requires an S3 destination")
		w.succeeds(t, "mv", file, bucket+"a.txt")
		w.succeeds(t, "cp", bucket+"*.txt", bucket+"in/")
		w.succeeds(t, "mv", "-r", bucket+"in/", bucket+"out/")
		w.succeeds(t, "sync", bucket, t.TempDir(), "--skip-archived")
		store.wantKeys(t, "a.txt", "cold", "out/a.txt")
		w.succeeds(t, "rm", "-r", "--yes", bucket+"out/")
		w.succeeds(t, "rm", bucket+"c*")
		store.wantKeys(t, "a.txt")
	})
}

func TestSameCommandInAnotherAccount(t *testing.T) {
	if speedtest.Fork(t) {
		return
	}
	inEachStore(t, func(t *testing.T, w *copyWorld, scheme, bucket string) {
		// Both fakes give their first object the same version.
		one := serveStore(t, scheme)
		two := serveStore(t, scheme)
		one.Put("own", []byte("one"))
		two.Put("own", []byte("two"))
		file := fileWith(t, "text")
		folder := filepath.Dir(file)
		local := t.TempDir()

		one.use(t)
		w.succeeds(t, "get", bucket+"own", local+"/got")
		w.succeeds(t, "sync", bucket, local+"/synced")
		w.succeeds(t, "sync", folder, bucket+"to/", "--delete", "--max-delete=off")
		w.succeeds(t, "cp", file, bucket+"copy")
		w.succeeds(t, "sync", "create", "named", folder, bucket+"named/", "--delete=all", "--max-delete=off")

		two.use(t)
		two.Put("to/file", []byte("text"))
		two.Put("named/foreign", nil)
		w.exits(t, 5, "get", bucket+"own", local+"/got")
		w.succeeds(t, "sync", bucket, local+"/synced")
		if got, _ := os.ReadFile(local + "/synced/own"); string(got) != "two" {
			t.Errorf("the sync has left %q", got)
		}
		w.succeeds(t, "cp", file, bucket+"copy")
		if err := os.Rename(file, file+"2"); err != nil {
			t.Fatal(err)
		}
		w.exits(t, 5, "sync", folder, bucket+"to/", "--delete", "--max-delete=off")
		wantInOutput(t, w.exits(t, 7, "sync", "run", "named"), "was created for "+one.url)
		two.wantKeys(t, "copy", "named/foreign", "own", "to/file", "to/file2")

		// A remote shows the same objects as a URL only in the same account.
		w.succeeds(t, append([]string{"remote", "create", "one", bucket}, one.remoteFlags(t)...)...)
		w.succeeds(t, "sync", "one:to", bucket+"to/")
		one.use(t)
		wantInOutput(t, w.exits(t, 2, "sync", "one:to", bucket, "--delete=all"), "overlap")
	})
}

// The server would receive the user's token for the other store.
func TestVariablesForS3DoNotApplyToOtherStores(t *testing.T) {
	for _, variable := range cloudtest.Environ(nil) { // a failure runs the credential chains
		name, value, _ := strings.Cut(variable, "=")
		t.Setenv(name, value)
	}
	inEachStore(t, func(t *testing.T, w *copyWorld, scheme, bucket string) {
		serveStore(t, scheme).use(t).Put("own", nil)
		other := serveStore(t, scheme)
		other.Put("foreign", nil)
		t.Setenv("GODWIT_SOURCE_ENDPOINT_URL", other.Settings(other.url).Endpoint)
		wantInOutput(t, w.exits(t, 0, "ls", bucket), "own")
		t.Setenv("GODWIT_SOURCE_PROFILE", "lab")
		w.succeeds(t, "get", bucket+"own", t.TempDir()+"/got")
		wantInOutput(t, w.exits(t, 2, "ls", bucket, "--source-profile", "lab"), "only to s3:// URLs")
	})
}

func TestImportedRemotesInEachStore(t *testing.T) {
	inEachStore(t, func(t *testing.T, w *copyWorld, scheme, bucket string) {
		store := serveStore(t, scheme)
		secret := store.Settings(store.url).Secret
		section := map[string]string{
			"az": "type = azureblob\nconnection_string = " + secret,
			"gs": fmt.Sprintf("type = google cloud storage\nendpoint = %s/storage/v1/\nservice_account_file = %s", store.url, fileWith(t, secret)),
		}[scheme]
		shown := w.exits(t, 0, "remote", "import", fileWith(t, "[far]\n"+section))
		shown += w.exits(t, 0, "remote", "show", "far", "-o", "json")
		if !strings.Contains(shown, `"`+store.Settings(store.url).Endpoint+`"`) {
			t.Fatalf("the remote has another endpoint:\n%s", shown)
		}
		shown += w.exits(t, 0, "cp", fileWith(t, "text"), "far:bucket/", "-o", "json")
		wantInOutput(t, w.exits(t, 0, "ls", "far:"), "bucket/")
		store.wantKeys(t, "file")
		if store.signed.Load() == 0 {
			t.Error("the secret was not used")
		}
		shown += w.exits(t, 2, "remote", "set", "far", "--endpoint", serveStore(t, scheme).url)
		shown += w.exits(t, 2, "remote", "set", "far", "--secret-file", fileWith(t, `{"type": "external_account", "x": "CANARY"}`))
		_ = filepath.WalkDir(w.data, func(name string, entry os.DirEntry, err error) error {
			if err == nil && entry.Type().IsRegular() {
				stored, _ := os.ReadFile(name)
				shown += string(stored)
			}
			return nil
		})
		for _, part := range []string{"AccountKey", "PRIVATE KEY", "CANARY"} {
			if strings.Contains(shown, part) {
				t.Errorf("the output or the data folder has %q", part)
			}
		}
	})
}

func TestNamespaceNeverGetsTheAccountOfTheNode(t *testing.T) {
	newCopyWorld(t)
	store := serveStore(t, "az").use(t)
	serveStore(t, "gs").use(t)
	store.Put("key", []byte("text"))
	server := serveHere(t, t.TempDir())
	exits := func(code int, args ...string) string {
		t.Helper()
		var out lockedBuffer
		if got := run(t.Context(), append(args, "--server", server), strings.NewReader(""), &out, &out); got != code {
			t.Errorf("%s: exit code %d, want %d\n%s", args, got, code, out.String())
		}
		return out.String()
	}
	exits(0, "namespace", "create", "team", "--egress-allow", "127.0.0.0/8")
	exits(0, "namespace", "create", "closed")
	for _, scheme := range accounttest.Schemes {
		bucket := scheme + "://bucket/"
		for _, args := range [][]string{
			{"ls", bucket}, {"ls", scheme + "://"}, {"rm", bucket + "key"}, {"cp", bucket + "key", bucket + "copy"}, {"sync", bucket + "a/", bucket + "b/"},
		} {
			wantInOutput(t, exits(2, append(args, "-n", "team")...), "only in the default namespace")
		}
	}
	endpoint := store.Settings(store.url).Endpoint
	exits(0, "remote", "create", "bare", "az://bucket/", "--endpoint", endpoint, "-n", "team")
	exits(3, "ls", "bare:", "-n", "team")
	exits(3, "ls", "az://bucket/", "--source-endpoint-url", endpoint, "-n", "team")
	if n := store.signed.Load(); n > 0 {
		t.Errorf("%d requests were signed", n)
	}

	// The egress rules also see an endpoint that only the secret names.
	secret := fileWith(t, store.Settings(store.url).Secret)
	wantInOutput(t, exits(3, "remote", "create", "own", "az://bucket/", "--secret-file", secret, "-n", "closed"), "egress")
	exits(0, "remote", "create", "own", "az://bucket/", "--secret-file", secret, "-n", "team")
	wantInOutput(t, exits(0, "ls", "own:", "-n", "team"), "key")

	serveStore(t, "az").use(t) // the service does not use the environment of the command
	wantInOutput(t, exits(0, "ls", "az://bucket/"), "key")
}

func TestServiceHidesItsCredentialFiles(t *testing.T) {
	w := newCopyWorld(t)
	root := t.TempDir()
	t.Setenv("HOME", root)
	t.Setenv("AZURE_CONFIG_DIR", "")
	secrets := map[string]string{".aws/sso/cache/token": "", ".azure/token": "", ".config/gcloud/token": ""}
	for _, variable := range []string{
		"GOOGLE_APPLICATION_CREDENTIALS", "AZURE_CLIENT_CERTIFICATE_PATH", "AZURE_FEDERATED_TOKEN_FILE", "AWS_SHARED_CREDENTIALS_FILE",
	} {
		t.Setenv(variable, filepath.Join(root, variable))
		secrets[variable] = ""
	}
	writeFiles(t, root, secrets)
	mustWrite(t, root+"/public", "")
	own := w.exits(t, 0, "ls", "-r", root)
	server := serveHere(t, root)
	var served lockedBuffer
	run(t.Context(), []string{"ls", "-r", root, "--server", server}, strings.NewReader(""), &served, &served)
	wantInOutput(t, served.String(), "public")
	for name := range secrets {
		wantInOutput(t, own, name)
		if strings.Contains(served.String(), name) {
			t.Errorf("the service lists %s", name)
		}
		var out lockedBuffer
		run(t.Context(), []string{"cp", root + "/" + name, root + "/copy", "--server", server}, strings.NewReader(""), &out, &out)
		wantInOutput(t, out.String(), string(errcode.PathDenied))
	}
}
