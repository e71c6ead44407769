//go:build integration || race

package systemtest

import (
	"maps"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"godwit/internal/faulttest"
	"godwit/internal/speedtest"
	"godwit/storage/backend/azure/azuretest"
	"godwit/storage/backend/gcs/gcstest"
	"godwit/storage/backend/s3/s3test"
	"godwit/syncs/plan"
)

// objectMove is one way to move from/file to to/file.
type objectMove struct {
	size int
	args []string
}

func (m objectMove) run(t *testing.T, w *copyWorld, code int, bucket string, flags ...string) string {
	t.Helper()
	source := bucket + "from/"
	if !slices.Contains(m.args, "-r") && m.args[0] == "mv" {
		source += "file"
	}
	return w.exits(t, code, slices.Concat(m.args, flags, []string{source, bucket + "to/"})...)
}

// inEachObjectMove runs a test for each command, size and path of the content. A rate limit makes the content pass
// through godwit.
func inEachObjectMove(t *testing.T, test func(*testing.T, *copyWorld, objectMove)) {
	const large = 11 << 20
	for name, move := range map[string]objectMove{
		"file":                    {100, []string{"mv"}},
		"empty file":              {0, []string{"mv"}},
		"streamed file":           {100, []string{"mv", "--limit-rate=1G"}},
		"large file":              {large, []string{"mv", "--part-size=5M"}},
		"large streamed file":     {large, []string{"mv", "--limit-rate=1G"}},
		"folder":                  {100, []string{"mv", "-r"}},
		"streamed folder":         {100, []string{"sync", "--remove-source", "--limit-rate=1G"}},
		"folder with large file":  {plan.LargeFile + 1, []string{"mv", "-r", "--part-size=5M"}},
		"streamed large in inbox": {plan.LargeFile + 1, []string{"sync", "--remove-source", "--limit-rate=1G"}},
	} {
		t.Run(name, func(t *testing.T) {
			if move.size > plan.LargeFile {
				speedtest.Full(t)
			}
			test(t, newCopyWorld(t), move)
		})
	}
}

func wantNoWarning(t *testing.T, output string) {
	t.Helper()
	if strings.Contains(output, "warning") {
		t.Errorf("the output has a warning:\n%s", output)
	}
}

func attributesInS3() http.Header {
	return http.Header{
		"X-Amz-Tagging":                               {"owner=Ren%C3%A9e%20B&retain=forever"},
		"X-Amz-Storage-Class":                         {"STANDARD_IA"},
		"X-Amz-Server-Side-Encryption":                {"aws:kms"},
		"X-Amz-Server-Side-Encryption-Aws-Kms-Key-Id": {"own-key"},
		"X-Amz-Website-Redirect-Location":             {"/other"},
		"X-Amz-Meta-Owner":                            {"lab"},
		"Cache-Control":                               {"max-age=60"},
	}
}

func (w *copyWorld) wantStoredWith(t *testing.T, name string, want http.Header) {
	t.Helper()
	got := w.s3.Header(name)
	for header := range want {
		if got.Get(header) != want.Get(header) {
			t.Errorf("%s has %s %q, want %q", name, header, got.Get(header), want.Get(header))
		}
	}
}

func TestMoveWithinS3KeepsAttributes(t *testing.T) {
	if speedtest.Fork(t) {
		return
	}
	inEachObjectMove(t, func(t *testing.T, w *copyWorld, move objectMove) {
		w.putObject("bucket/from/file", noise(1, move.size), attributesInS3())
		wantNoWarning(t, move.run(t, w, 0, "s3://bucket/"))
		w.wantStoredWith(t, "bucket/to/file", attributesInS3())
		if w.s3.Header("bucket/from/file") != nil {
			t.Error("the source is left")
		}
	})
}

func TestMoveOnServerThatDropsTags(t *testing.T) {
	faulttest.Total(t)
	if speedtest.Fork(t) {
		return
	}
	tags := http.Header{"X-Amz-Tagging": {"retain=forever"}}
	for name, denied := range map[string]bool{"restored": false, "tagging denied": true} {
		t.Run(name, func(t *testing.T) {
			inEachObjectMove(t, func(t *testing.T, w *copyWorld, move objectMove) {
				w.s3.DropsTags = true
				w.putObject("bucket/from/file", noise(1, move.size), tags)
				w.s3.SetFaults(func(c s3test.Call) s3test.Fault {
					if denied && c.Op == "PutObjectTagging" {
						return s3test.Fault{Status: http.StatusForbidden, Code: "AccessDenied"}
					}
					return s3test.Fault{}
				})
				// A single PUT keeps its tags.
				sentWhole := move.size == 0 || (slices.Contains(move.args, "--limit-rate=1G") && move.size < 5<<20)
				if !denied || sentWhole {
					wantNoWarning(t, move.run(t, w, 0, "s3://bucket/"))
					w.wantStoredWith(t, "bucket/to/file", tags)
					return
				}
				code := 1
				if move.args[0] == "sync" || slices.Contains(move.args, "-r") {
					code = 7
				}
				move.run(t, w, code, "s3://bucket/")
				w.wantStoredWith(t, "bucket/from/file", tags)
			})
		})
	}
}

func TestMoveWithinAzureKeepsAttributes(t *testing.T) {
	if speedtest.Fork(t) {
		return
	}
	inEachObjectMove(t, func(t *testing.T, w *copyWorld, move objectMove) {
		fake := useAzure(t)
		want := azuretest.Blob{
			Data: noise(1, move.size),
			Header: http.Header{
				"X-Ms-Meta-Costcenter":  {"7"},
				"X-Ms-Access-Tier":      {"Cold"},
				"X-Ms-Encryption-Scope": {"own-scope"},
				"Content-Language":      {"de"},
			},
			Tags:      url.Values{"retain": {"for ever"}},
			Spellings: []string{"CostCenter"},
		}
		fake.Put("bucket/from/file", want)
		wantNoWarning(t, move.run(t, w, 0, "az://bucket/"))
		got, _ := fake.Get("bucket/to/file")
		for name := range want.Header {
			if got.Header.Get(name) != want.Header.Get(name) {
				t.Errorf("%s is %q", name, got.Header.Get(name))
			}
		}
		if got.Tags.Encode() != want.Tags.Encode() || !slices.Equal(got.Spellings, want.Spellings) || len(fake.Names()) != 1 {
			t.Errorf("the account has %q, with the tags %v and the names %q", fake.Names(), got.Tags, got.Spellings)
		}
	})
}

func TestMoveWithinGoogleKeepsAttributes(t *testing.T) {
	if speedtest.Fork(t) {
		return
	}
	inEachObjectMove(t, func(t *testing.T, w *copyWorld, move objectMove) {
		fake := useGoogle(t)
		want := gcstest.Object{
			Data:         noise(1, move.size),
			Metadata:     map[string]string{"downloadToken": "1", "DownloadToken": "2", "mtime": "at noon"},
			CustomTime:   "2020-01-01T00:00:00Z",
			StorageClass: "ARCHIVE",
			KMSKeyName:   "projects/p/cryptoKeys/own/cryptoKeyVersions/1",
			CacheControl: "private, max-age=0",
		}
		fake.Put("bucket", "from/file", want)
		wantNoWarning(t, move.run(t, w, 0, "gs://bucket/"))
		got, _ := fake.Get("bucket", "to/file")
		got.Data = nil
		metadata := maps.Clone(got.Metadata)
		delete(metadata, "godwit-token")
		stored := []string{got.CustomTime, got.StorageClass, got.KMSKeyName, got.CacheControl}
		same := slices.Equal(stored, []string{want.CustomTime, want.StorageClass, want.KMSKeyName, want.CacheControl})
		if !same || !maps.Equal(metadata, want.Metadata) || len(fake.Keys("bucket")) != 1 {
			t.Errorf("the bucket has %q, with %+v", fake.Keys("bucket"), got)
		}
	})
}

// The exit code of a file that fails is 1, and that of a folder with such a file is 7.
var fileAndFolder = map[int]objectMove{1: {args: []string{"mv"}}, 7: {args: []string{"mv", "-r"}}}

func TestMoveKeepsBlobOfAnotherType(t *testing.T) {
	for code, move := range fileAndFolder {
		w := newCopyWorld(t)
		fake := useAzure(t)
		fake.Put("bucket/from/file", azuretest.Blob{Data: noise(1, 512), Header: http.Header{"X-Ms-Blob-Type": {"PageBlob"}}})
		wantInOutput(t, move.run(t, w, code, "az://bucket/"), "page blob")
		if names := fake.Names(); !slices.Equal(names, []string{"bucket/from/file"}) {
			t.Errorf("the account has %q", names)
		}
		move.run(t, w, 0, "az://bucket/", "--no-metadata")
	}
}

func TestMoveKeepsSourceOfPoorerCopy(t *testing.T) {
	for code, move := range fileAndFolder {
		w := newCopyWorld(t)
		w.putObject("bucket/from/file", []byte("same"), http.Header{"X-Amz-Tagging": {"retain=forever"}})
		w.putObject("bucket/to/file", []byte("same"), http.Header{})
		for range 2 {
			wantInOutput(t, move.run(t, w, code, "s3://bucket/"), "is missing its tags")
		}
		w.exits(t, 0, "rm", "s3://bucket/to/file")
		move.run(t, w, 0, "s3://bucket/")
		w.wantStoredWith(t, "bucket/to/file", http.Header{"X-Amz-Tagging": {"retain=forever"}})
	}
}

func TestMoveTakesTheUsersStorageClass(t *testing.T) {
	for _, move := range fileAndFolder {
		w := newCopyWorld(t)
		w.putObject("bucket/from/file", []byte("text"), attributesInS3())
		move.run(t, w, 0, "s3://bucket/", "--storage-class=GLACIER_IR", "--s3-header=x-amz-server-side-encryption: AES256")
		want := attributesInS3()
		want.Set("X-Amz-Storage-Class", "GLACIER_IR")
		want.Set("X-Amz-Server-Side-Encryption", "AES256")
		want.Set("X-Amz-Server-Side-Encryption-Aws-Kms-Key-Id", "")
		w.wantStoredWith(t, "bucket/to/file", want)
	}
}

func TestMoveWhoseTagsAreRefused(t *testing.T) {
	for refusal, warns := range map[int]bool{http.StatusForbidden: true, http.StatusNotImplemented: false} {
		for _, move := range fileAndFolder {
			w := newCopyWorld(t)
			w.s3.SetFaults(func(c s3test.Call) s3test.Fault {
				if c.Op == "GetObjectTagging" {
					return s3test.Fault{Status: refusal, Code: "Refused"}
				}
				return s3test.Fault{}
			})
			w.putObject("bucket/from/file", []byte("text"), http.Header{})
			if out := move.run(t, w, 0, "s3://bucket/"); strings.Contains(out, "no permission to read") != warns {
				t.Errorf("after status %d the output is:\n%s", refusal, out)
			}
		}
	}
}

func TestMoveToAnotherKindOfPlaceWarns(t *testing.T) {
	w := newCopyWorld(t)
	useGoogle(t)
	for _, to := range []string{"gs://bucket/", t.TempDir() + "/"} {
		for _, tags := range []string{"", "retain=forever"} {
			for _, args := range [][]string{{"mv", "s3://bucket/from/file"}, {"mv", "-r", "s3://bucket/from/"}} {
				w.putObject("bucket/from/file", []byte("text"), http.Header{"X-Amz-Tagging": {tags}})
				out := w.exits(t, 0, append(args, to+args[1][:2]+tags+"/")...)
				if strings.Contains(out, "tags") != (tags != "") {
					t.Errorf("%s to %s with the tags %q prints:\n%s", args, to, tags, out)
				}
			}
		}
	}
}

func TestArchivedSourceKeepsAttributes(t *testing.T) {
	w := newCopyWorld(t)
	w.putObject("bucket/from/file", []byte("text"), attributesInS3())
	w.exits(t, 0, "sync", "s3://bucket/from/", t.TempDir(), "--archive-dir=s3://bucket/done/")
	w.wantStoredWith(t, "bucket/done/file", attributesInS3())
}

func TestMoveBetweenBucketsKeepsEmptyFolders(t *testing.T) {
	w := newCopyWorld(t)
	azure := useAzure(t)
	azure.Hierarchical = true
	google := useGoogle(t)
	w.putObject("bucket/0/full/file", []byte("text"), http.Header{})
	for _, marker := range []string{"0/", "0/full/", "0/a/", "0/a/empty/"} {
		w.putObject("bucket/"+marker, nil, http.Header{})
	}
	places := []string{"s3://bucket/0/", "s3://bucket/1/", "az://bucket/2/", "az://bucket/3/", "gs://bucket/4/", "gs://bucket/5/"}
	for i, to := range places[1:] {
		w.exits(t, 0, "mv", "-r", places[i], to)
	}
	want := []string{"5/a/empty/", "5/full/file"}
	if got := google.Keys("bucket"); !slices.Equal(got, want) || len(azure.Names())+len(w.s3.Objects()) > 0 {
		t.Errorf("Google has %q, want %q; Azure has %q and S3 %q", got, want, azure.Names(), w.s3.Objects())
	}
}

func TestMoveIntoBucketWarnsOfEmptyFolders(t *testing.T) {
	w := newCopyWorld(t)
	source := t.TempDir()
	for _, folder := range []string{"full", "a/empty"} {
		if err := os.MkdirAll(filepath.Join(source, folder), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	writeDated(t, filepath.Join(source, "full", "file"), "text", time.Unix(1e9, 0))
	wantInOutput(t, w.exits(t, 0, "mv", "-r", source, "s3://bucket/to/"), "empty source folders not created at the destination: 1")
}
