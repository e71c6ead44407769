package gcs

import (
	"bytes"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"godwit/internal/cloudtest"
	"godwit/internal/speedtest"
	"godwit/storage/backend"
	"godwit/storage/backend/account"
	"godwit/storage/backend/backendtest"
	"godwit/storage/backend/gcs/gcstest"
)

func TestSuite(t *testing.T) {
	t.Parallel()
	fake := gcstest.Start(t, "bucket")
	fake.PageSize = 7
	relay := backendtest.NewRelay(t, strings.TrimPrefix(fake.URL, "http://"))
	settings := account.Settings{Endpoint: "http://" + relay.Addr, Anonymous: true}
	runSuite(t, settings, plainFiles{http.DefaultClient, fake.URL, "bucket/root/"}, backendtest.Place{Relay: relay})
}

// TestOtherServers_Long uses fake-gcs-server, which has the XML API only at its public host.
func TestOtherServers_Long(t *testing.T) {
	speedtest.Long(t)
	t.Parallel()
	for api, host := range map[string]string{"XML": "127.0.0.1", "JSON": "localhost"} {
		t.Run(api, func(t *testing.T) {
			t.Parallel()
			data := t.TempDir()
			must(t, os.Mkdir(filepath.Join(data, "bucket"), 0o700))
			addr := backendtest.Serve(t, "fake-gcs-server", func(port string) []string {
				return []string{"-scheme=http", "-host=127.0.0.1", "-port=" + port, "-public-host=" + host, "-backend=memory", "-data=" + data}
			})
			relay := backendtest.NewRelay(t, addr)
			settings := account.Settings{Endpoint: "http://" + relay.Addr, Anonymous: true}
			runSuite(t, settings, plainFiles{http.DefaultClient, "http://" + addr, "bucket/root/"}, backendtest.Place{Relay: relay, AppendsRepeats: true})

			// This server appends a repeated part, and ignores the checksum of an upload.
			up, _ := beginWithParts(t, open(t, settings), "bucket/twice", large)
			next := open(t, settings)
			_, err := next.Complete(t.Context(), up, commit(t, next, up, large), optionsFor(large))
			wantError(t, err, backend.ErrNoUpload, "does not match the uploaded data")
			if _, err := next.Stat(t.Context(), at("bucket/twice")); err == nil {
				t.Error("the wrong object remains")
			}
		})
	}
}

func runSuite(t *testing.T, s account.Settings, files plainFiles, p backendtest.Place) {
	p.Backend = open(t, s)
	p.Driver = Provider.DriverWith(s, backend.NewBufferPool(8<<20))
	p.Root = at(files.root)
	p.Files = files
	backendtest.Run(t, p)
	t.Run("Metadata", func(t *testing.T) { checkMetadata(t, open(t, s), files.root) })
}

// plainFiles is a folder that is reached with the simplest requests of the JSON API.
type plainFiles struct {
	client         *http.Client
	endpoint, root string
}

func (f plainFiles) Put(t *testing.T, name string, data []byte, _ time.Time) {
	t.Helper()
	url := f.endpoint + uploadPath(f.root) + "?uploadType=media&name=" + escape(keyOf(f.root+name))
	resp, err := f.client.Post(url, "application/octet-stream", bytes.NewReader(data))
	must(t, err)
	defer resp.Body.Close()
	body, _ := io.ReadAll(resp.Body)
	if resp.StatusCode != http.StatusOK {
		t.Fatalf("uploading %s gives status %d, want 200; the body is %s", name, resp.StatusCode, body)
	}
}

func (f plainFiles) Get(t *testing.T, name string) ([]byte, bool) {
	t.Helper()
	resp, err := f.client.Get(f.endpoint + apiPath + objectPath(f.root+name) + "?alt=media")
	must(t, err)
	defer resp.Body.Close()
	data, err := io.ReadAll(resp.Body)
	must(t, err)
	if resp.StatusCode != http.StatusOK && resp.StatusCode != http.StatusNotFound {
		t.Fatalf("downloading %s gives status %d, want 200 or 404; the body is %s", name, resp.StatusCode, data)
	}
	return data, resp.StatusCode == http.StatusOK
}

// TestRcloneAgrees_Long checks the fake with an independent client, and that both clients read each other's times.
func TestRcloneAgrees_Long(t *testing.T) {
	speedtest.Long(t)
	t.Parallel()
	speedtest.Program(t, "rclone")
	fake := gcstest.Start(t)
	fake.SetBucket("bucket", gcstest.Policy{Private: true})
	fake.PageSize = 2
	rclone := func(args ...string) {
		t.Helper()
		cmd := exec.CommandContext(t.Context(), "rclone", append(args, "--config=", "--retries=1", "--low-level-retries=1",
			"--gcs-endpoint="+fake.URL+"/storage/v1/", "--gcs-service-account-credentials="+fake.Secret())...)
		cmd.Env = cloudtest.Environ(os.Environ())
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("rclone %q: %v\n%s", args, err, out)
		}
	}
	in := t.TempDir()
	files := map[string][]byte{"empty": {}, "a b/c+d": []byte("small"), "in chunks": bytes.Repeat(large, 14)}
	for name, data := range files {
		backendtest.Folder(in).Put(t, name, data, modified)
	}
	rclone("copy", in, ":gcs:bucket/first")
	rclone("move", ":gcs:bucket/first", ":gcs:bucket/rclone")
	b := open(t, account.Settings{Endpoint: fake.URL, Secret: fake.Secret()})
	for name, data := range files {
		if info, got := read(t, b, "bucket/rclone/"+name, 0); !bytes.Equal(got, data) || !info.Metadata.ModTime.Equal(modified) {
			t.Errorf("%s: godwit reads %+v", name, info)
		}
		put(t, b, "bucket/godwit/"+name, data)
	}
	out := t.TempDir()
	rclone("move", ":gcs:bucket/godwit", out)
	for name, data := range files {
		got, _ := backendtest.Folder(out).Get(t, name)
		if info, err := os.Stat(filepath.Join(out, name)); err != nil || !bytes.Equal(got, data) || !info.ModTime().Equal(modified) {
			t.Errorf("%s: rclone writes %+v, %v", name, info, err)
		}
	}
	if keys := fake.Keys("bucket"); len(keys) != len(files) {
		t.Errorf("the bucket has %q", keys)
	}
}
