//go:build integration || race

package systemtest

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"godwit/internal/speedtest"
	"godwit/storage/backend/azure/azuretest"
	"godwit/storage/backend/gcs/gcstest"
)

// fileNamedF returns the path of a file "f" in a new folder.
func fileNamedF(t *testing.T, data []byte) string {
	t.Helper()
	name := filepath.Join(t.TempDir(), "f")
	if err := os.WriteFile(name, data, 0o600); err != nil {
		t.Fatal(err)
	}
	return name
}

func TestPastedSASURL(t *testing.T) {
	if speedtest.Fork(t) {
		return
	}
	const query = "?sv=2022-11-02&sr=c&sp=rwdl&sig=hidden"
	const command = `godwit remote create azure az://bucket/ --secret-file FILE", and use "azure:in/"`
	w := newCopyWorld(t)
	fake := azuretest.Start(t, "bucket")
	folder := fake.Endpoint + "/bucket/in/" + query
	file := fileNamedF(t, []byte("text"))
	w.succeeds(t, "cp", file, folder)
	w.succeeds(t, "put", fileNamedF(t, nil), fake.Endpoint+"/bucket/in/empty"+query)
	w.succeeds(t, "ls", fake.Endpoint+"/bucket/in/f"+query)
	for _, command := range []string{"cp", "put"} {
		w.succeeds(t, command, fileNamedF(t, []byte(command)), fake.Endpoint+"/bucket"+query)
		if got, _ := fake.Get("bucket/f"); string(got.Data) != command {
			t.Errorf("%s to a container stores %q", command, got.Data)
		}
	}
	out := t.TempDir()
	for _, c := range []struct {
		code int
		want string
		args []string
	}{
		{1, command, []string{"ls", folder}},
		{1, command, []string{"cp", "-r", folder, out}},
		{2, command, []string{"cp", "-r", out, folder}},
		{2, command, []string{"rm", "-r", "--yes", folder}},
		{1, `use "azure:in/*" instead of the URL`, []string{"cp", fake.Endpoint + "/bucket/in/*" + query, out}},
		{2, "backslashes in names to slashes", []string{"cp", file, fake.Endpoint + "/bucket/in%5Cf" + query}},
		{1, "has no blob name", []string{"cp", file, fake.Endpoint + "/" + query}},
		{2, "remote create", []string{"mv", file, folder}},
		{2, "remote create", []string{"cp", file, folder, "--if-exists", "skip"}},
		{2, "remote create", []string{"cp", file, folder, "--if-exists", "fail"}},
		{2, command, []string{"remote", "create", "azure", folder}},
		{1, "write permission", []string{"cp", file, fake.Endpoint + "/bucket/g?sr=c&sp=r&sig=hidden"}},
	} {
		if got := w.exits(t, c.code, c.args...); !strings.Contains(got, c.want) || strings.Contains(got, "hidden") {
			t.Errorf("%s: got %s, want %s", c.args, got, c.want)
		}
	}
	w.succeeds(t, "remote", "create", "azure", "az://bucket/", "--secret-file", fileNamedF(t, []byte(folder+"\n")))
	w.succeeds(t, "cp", "-r", "azure:in/", out)
	wantFileText(t, filepath.Join(out, "f"), "text")
	wantFileText(t, filepath.Join(out, "empty"), "")
}

func TestLeftoverBlocksAreExplained(t *testing.T) {
	speedtest.Full(t)
	if speedtest.Fork(t) {
		return
	}
	large := fileNamedF(t, noise(1, 6<<20))
	// The file has two blocks. The limit leaves room for those of the failed upload, which may arrive late.
	for want, maxBlocks := range map[string]int{"uncommitted blocks from another program": 0, "too many uncommitted blocks": 4} {
		w := newCopyWorld(t)
		fake := azuretest.Start(t, "bucket")
		fake.MaxBlocks = maxBlocks
		t.Setenv("AZURE_STORAGE_CONNECTION_STRING", "BlobEndpoint="+fake.Endpoint+";SharedAccessSignature=sp=w&sig=x")
		for _, id := range []string{"AAAAAAAA", "BBBBBBBB", "CCCCCCCC", "DDDDDDDD"} {
			leftover := httptest.NewRequest(http.MethodPut, "/bucket/f?comp=block&sp=w&sig=x&blockid="+id, strings.NewReader("x"))
			fake.ServeHTTP(httptest.NewRecorder(), leftover)
		}
		if got := w.exits(t, 1, "cp", large, "az://bucket/f"); !strings.Contains(got, want) || strings.Contains(got, "bucket exists") {
			t.Errorf("got %s, want %s", got, want)
		}
		w.succeeds(t, "cp", fileNamedF(t, nil), "az://bucket/f", "--if-exists", "overwrite")
		w.succeeds(t, "cp", large, "az://bucket/f", "--if-exists", "overwrite")
	}
}

func TestWildcardSkipsFolderMarkers(t *testing.T) {
	speedtest.Full(t)
	if speedtest.Fork(t) {
		return
	}
	w := newCopyWorld(t)
	azure := useAzure(t)
	google := useGoogle(t)
	for name, text := range map[string]string{"in/bar": "", "in/bar.txt": "", "in/bar/deep": "", "in/bar/deep/log": "log"} {
		w.putObject("bucket/"+name, []byte(text), http.Header{})
		azure.Put("bucket/"+name, azuretest.Blob{Data: []byte(text)})
		google.Put("bucket", name, gcstest.Object{Data: []byte(text)})
	}
	w.succeeds(t, "cp", "az://bucket/in/**", "gs://bucket/copy/")
	if keys := google.Keys("bucket"); !slices.Contains(keys, "copy/bar") {
		t.Errorf("a bucket gets only %q", keys)
	}
	for _, scheme := range []string{"s3", "az", "gs"} {
		for _, command := range [][]string{{"cp"}, {"get"}, {"cp", "-r"}, {"mv"}} {
			out := t.TempDir() + "/"
			w.succeeds(t, append(command, scheme+"://bucket/in/*", out)...)
			w.succeeds(t, append(command, scheme+"://bucket/in/**", out)...)
			wantFileText(t, out+"bar.txt", "")
			wantFileText(t, out+"bar/deep/log", "log")
		}
	}
}

func TestMoveRemovesMarkersOfEmptiedFolders(t *testing.T) {
	speedtest.Full(t)
	if speedtest.Fork(t) {
		return
	}
	for args, want := range map[string]string{
		"**":                "",
		"** --dry-run":      "a a/b a/b/log c c/x f",
		"*":                 "a a/b a/b/log c c/x",
		"* -r":              "",
		" -r":               "",
		" -r --exclude x":   "c c/x",
		" -r --include log": "a a/b c c/x f",
	} {
		w := newCopyWorld(t)
		google := useGoogle(t)
		for name, text := range map[string]string{"a": "", "a/b": "", "a/b/log": "log", "c": "", "c/x": "x", "f": ""} {
			google.Put("bucket", "in/"+name, gcstest.Object{Data: []byte(text)})
		}
		w.succeeds(t, append(strings.Fields("mv gs://bucket/in/"+args), t.TempDir())...)
		if got := strings.ReplaceAll(strings.Join(google.Keys("bucket"), " "), "in/", ""); got != want {
			t.Errorf("%s leaves %q, want %q", args, got, want)
		}
	}
}

// Terraform's markers have a byte of content.
func TestListingAcceptsSmallMarkers(t *testing.T) {
	w := newCopyWorld(t)
	google := useGoogle(t)
	google.Put("bucket", "a/", gcstest.Object{Data: []byte(" ")})
	google.Put("bucket", "a/f", gcstest.Object{Data: []byte("text")})
	out := t.TempDir() + "/"
	w.succeeds(t, "ls", "-r", "gs://bucket/")
	w.succeeds(t, "cp", "gs://bucket/**", out)
	wantFileText(t, out+"a/f", "text")
	google.Put("bucket", "data/", gcstest.Object{Data: make([]byte, 2000)})
	w.exits(t, 7, "ls", "-r", "gs://bucket/")
}

func TestOddMetadataIsCopied(t *testing.T) {
	w := newCopyWorld(t)
	azure := useAzure(t)
	useGoogle(t).Put("bucket", "f", gcstest.Object{Data: []byte("x"), Metadata: map[string]string{"v1/width": "7", "bell": "\a"}})
	w.succeeds(t, "cp", "gs://bucket/f", "s3://bucket/f")
	w.wantStoredWith(t, "bucket/f", http.Header{"X-Amz-Meta-V1%2fwidth": {"7"}, "X-Amz-Meta-Bell": {"=?UTF-8?b?Bw==?="}})
	w.succeeds(t, "cp", "gs://bucket/f", "az://bucket/f")
	if got, _ := azure.Get("bucket/f"); got.Header.Get("X-Ms-Meta-V1_x2f_width") != "7" {
		t.Errorf("the blob has %v", got.Header)
	}
}
