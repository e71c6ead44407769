//go:build integration || race

package systemtest

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"godwit/internal/speedtest"
	"godwit/storage/backend/azure/azuretest"
	"godwit/storage/backend/gcs/gcstest"
)

// useAzure and useGoogle make a fake with the bucket "bucket" the store of the environment.
func useAzure(t *testing.T) *azuretest.Fake {
	fake := azuretest.Start(t, "bucket")
	t.Setenv("AZURE_STORAGE_CONNECTION_STRING", azuretest.ConnectionString(fake.Endpoint))
	return fake
}

func useGoogle(t *testing.T) *gcstest.Fake {
	fake := gcstest.Start(t, "bucket")
	t.Setenv("STORAGE_EMULATOR_HOST", fake.URL)
	return fake
}

func wantFileText(t *testing.T, name, want string) {
	t.Helper()
	if got, err := os.ReadFile(name); string(got) != want || err != nil {
		t.Errorf("%s has %q, %v, want %q", name, got, err, want)
	}
}

func TestChangeOfMetadataDoesNotRenewGoogleObject(t *testing.T) {
	const day = 24 * time.Hour
	w := newCopyWorld(t)
	fake := useGoogle(t)
	uploaded := time.Now().Add(-90 * day)
	fake.Put("bucket", "in/report", gcstest.Object{Data: []byte("old"), TimeCreated: uploaded})
	local := t.TempDir()
	writeDated(t, filepath.Join(local, "report"), "edited", time.Now().Add(-30*day))

	w.exits(t, 0, "sync", "gs://bucket/in/", local, "--update")
	wantFileText(t, filepath.Join(local, "report"), "edited")
	wantInOutput(t, w.exits(t, 0, "ls", "gs://bucket/in/", "-o", "json"), uploaded.UTC().Format(time.DateOnly))
	w.exits(t, 0, "sync", local, "gs://bucket/in/", "--update")
	if o, _ := fake.Get("bucket", "in/report"); string(o.Data) != "edited" {
		t.Errorf("the object has %q", o.Data)
	}
}

func TestUnfinishedAzureCopyIsNotAnEmptyFile(t *testing.T) {
	if speedtest.Fork(t) {
		return
	}
	for _, status := range []string{"pending", "failed", "aborted"} {
		t.Run(status, func(t *testing.T) {
			w := newCopyWorld(t)
			fake := useAzure(t)
			unfinished := azuretest.Blob{Header: http.Header{"X-Ms-Copy-Status": {status}}}
			fake.Put("bucket/in/file", unfinished)
			good := fileWith(t, "good")
			empty := fileWith(t, "")

			wantInOutput(t, w.exits(t, 7, "sync", "az://bucket/in/", filepath.Dir(good)), "unfinished copy")
			wantInOutput(t, w.exits(t, 1, "cp", "az://bucket/in/file", good, "--if-exists=overwrite"), "unfinished copy")
			wantFileText(t, good, "good")
			w.exits(t, 7, "check", "az://bucket/in/", filepath.Dir(empty))
			w.exits(t, 7, "mv", "-r", "az://bucket/in/", "az://bucket/out/")
			w.exits(t, 1, "mv", "az://bucket/in/file", "az://bucket/out/")
			if names := fake.Names(); len(names) != 1 || names[0] != "bucket/in/file" {
				t.Fatalf("the account has %q", names)
			}

			for _, source := range []string{good, empty} {
				fake.Put("bucket/in/file", unfinished)
				w.exits(t, 0, "sync", filepath.Dir(source), "az://bucket/in/")
				if b, _ := fake.Get("bucket/in/file"); b.Header.Get("X-Ms-Copy-Status") != "" {
					t.Error("the sync has not replaced the blob")
				}
			}
			fake.Put("bucket/in/file", unfinished)
			w.exits(t, 0, "rm", "-r", "--yes", "az://bucket/in/")
			if names := fake.Names(); len(names) > 0 {
				t.Errorf("rm has left %q", names)
			}
		})
	}
}

func TestSignatureIsNeitherStoredNorPrinted(t *testing.T) {
	const query = "?sv=2022-11-02&sp=rw&sig=topsecret"
	w := newCopyWorld(t)
	fake := useAzure(t)
	file := fileWith(t, "text")
	folder := filepath.Dir(file)
	for _, args := range [][]string{
		{"cp", file, "az://bucket/a" + query},
		{"cp", "az://bucket/a" + query, folder},
		{"put", file, "s3://results/a?X-Amz-Signature=topsecret"},
		{"mv", file, "box:a" + query},
		{"sync", folder, "az://bucket/a/" + query},
		{"sync", folder, "az://bucket/a/", "--backup-dir=az://bucket/b" + query},
		{"ls", "az://bucket" + query},
		{"rm", "az://bucket/a" + query},
		{"check", folder, "az://bucket/", "az://bucket/" + query},
		{"remote", "create", "box", "az://bucket/" + query},
	} {
		out := w.godwit(t, 2, args...)
		if strings.Contains(out, "topsecret") || !strings.Contains(out, "AZURE_STORAGE_SAS_TOKEN") {
			t.Errorf("%s prints %s", args, out)
		}
	}
	w.exits(t, 0, "cp", file, "az://bucket/what?.txt")
	if names := fake.Names(); len(names) != 1 || names[0] != "bucket/what?.txt" {
		t.Errorf("the account has %q", names)
	}
}
