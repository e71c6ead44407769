package s3_test

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/minio/crc64nvme"

	"godwit/internal/faulttest"
	"godwit/internal/speedtest"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/s3"
	"godwit/storage/backend/s3/s3test"
	"godwit/storage/storagetest"
)

// listedFiles is enough files for a store to test the condition of its server.
const listedFiles = 20

// listed returns the options with which a sync writes a file whose name was free in its listing.
func listed(token, text string) backend.CompleteOptions {
	return backend.CompleteOptions{Token: token, Size: int64(len(text)), CRC64: crc64nvme.Checksum([]byte(text)), TrustServer: true}
}

func putListedFiles(t *testing.T, store *s3.Backend) {
	t.Helper()
	for i := range listedFiles {
		if _, err := store.Put(t.Context(), storagetest.At(fmt.Sprint("bucket/", i)), []byte("old"), listed("first", "old")); err != nil {
			t.Fatal(err)
		}
	}
}

// checkKeepsOtherWriters lets a sync write, in each way, to a name that another program has taken since the listing.
func checkKeepsOtherWriters(t *testing.T, store *s3.Backend) {
	t.Helper()
	putListedFiles(t, store)
	source, err := store.Stat(t.Context(), storagetest.At("bucket/0"))
	if err != nil {
		t.Fatal(err)
	}
	at := storagetest.At("bucket/taken")
	theirs, err := store.Put(t.Context(), at, []byte("newer"), listed("other", "newer"))
	if err != nil {
		t.Fatal(err)
	}
	changed := listed("sync", "old")
	changed.Replace = true
	changed.ReplaceETag = source.ETag
	for want, opts := range map[storage.Kind]backend.CompleteOptions{storage.ErrExists: listed("sync", "old"), storage.ErrMismatch: changed} {
		_, putErr := store.Put(t.Context(), at, []byte("old"), opts)
		_, copyErr := store.CopyFile(t.Context(), backend.CopySource{URL: "s3://bucket/0", ETag: source.ETag}, at, opts)
		if !errors.Is(putErr, want) || !errors.Is(copyErr, want) {
			t.Errorf("the upload ends with %v and the copy with %v, want %v", putErr, copyErr, want)
		}
	}
	if now, err := store.Stat(t.Context(), at); err != nil || now.ETag != theirs.ETag {
		t.Errorf("the object of the other program was replaced: %+v, %v", now, err)
	}
}

func TestListedNameIsProtectedOnEveryServer(t *testing.T) {
	for name, prepare := range map[string]func(*testing.T, *s3test.Fake){
		"obeys":   func(*testing.T, *s3test.Fake) {},
		"ignores": func(_ *testing.T, f *s3test.Fake) { f.Ignore("If-None-Match", "If-Match") },
		"refuses": func(_ *testing.T, f *s3test.Fake) { f.SetFaults(backblazeFaults) },
		"ignores in copies": func(t *testing.T, f *s3test.Fake) {
			faulttest.AllowMisses(t) // the client must refuse before it sends such a copy
			f.SetFaults(func(c s3test.Call) s3test.Fault {
				if c.Op == "CopyObject" {
					c.Header.Del("If-None-Match")
					c.Header.Del("If-Match")
				}
				return s3test.Fault{}
			})
		},
	} {
		t.Run(name, func(t *testing.T) {
			f := s3test.NewFake(t)
			prepare(t, f)
			checkKeepsOtherWriters(t, openObjects(t, s3.Config{Endpoint: f.Endpoint}))
		})
	}
}

func TestVersityProtectsListedName(t *testing.T) {
	t.Parallel()
	v := s3test.StartVersity(t)
	v.Bucket(t, "bucket")
	checkKeepsOtherWriters(t, openObjects(t, s3.Config{Endpoint: v.Endpoint}))
}

func TestMinIOProtectsListedName_Long(t *testing.T) {
	speedtest.Long(t)
	t.Parallel()
	checkKeepsOtherWriters(t, openObjects(t, s3.Config{Endpoint: s3test.StartMinIO(t)}))
}

func TestServerThatObeysSavesTheLookups(t *testing.T) {
	f := s3test.NewFake(t)
	putListedFiles(t, openObjects(t, s3.Config{Endpoint: f.Endpoint}))
	lookups := f.Calls("HeadObject")
	puts := f.Calls("PutObject")
	if lookups != 16 || puts != listedFiles+1 {
		t.Errorf("%d files took %d lookups and %d uploads, want 16 lookups and one more upload than files", listedFiles, lookups, puts)
	}
}

func TestCopyHasTheConditionOfR2(t *testing.T) {
	f := s3test.NewFake(t)
	store := openObjects(t, s3.Config{Endpoint: f.Endpoint})
	source, err := store.Put(t.Context(), storagetest.At("bucket/a"), []byte("a"), listed("t", "a"))
	if err != nil {
		t.Fatal(err)
	}
	f.SetFaults(func(c s3test.Call) s3test.Fault {
		faulttest.Hit(t)
		if got := c.Header.Get("Cf-Copy-Destination-If-None-Match"); c.Op == "CopyObject" && got != "*" {
			t.Errorf("the copy has the condition %q, want *", got)
		}
		return s3test.Fault{}
	})
	from := backend.CopySource{URL: "s3://bucket/a", ETag: source.ETag}
	if _, err := store.CopyFile(t.Context(), from, storagetest.At("bucket/b"), listed("t", "a")); err != nil {
		t.Fatal(err)
	}
}

func TestListingReplacesARefusedLookup(t *testing.T) {
	f := s3test.NewFake(t)
	f.SetFaults(func(c s3test.Call) s3test.Fault {
		if c.Op == "HeadObject" || c.Op == "GetObject" {
			return s3test.Fault{Status: http.StatusForbidden, Code: "AccessDenied"}
		}
		return backblazeFaults(c)
	})
	store := openObjects(t, s3.Config{Endpoint: f.Endpoint})
	if _, err := store.Put(t.Context(), storagetest.At("bucket/k"), []byte("a"), listed("first", "a")); err != nil {
		t.Fatal(err)
	}
	_, err := store.Put(t.Context(), storagetest.At("bucket/k"), []byte("b"), listed("second", "b"))
	wantKind(t, err, storage.ErrExists)
}

func TestWriteWithoutConditionOrLookupIsRefused(t *testing.T) {
	f := s3test.NewFake(t)
	f.SetFaults(func(c s3test.Call) s3test.Fault {
		if c.Op == "HeadObject" || c.Op == "GetObject" || strings.HasPrefix(c.Op, "ListObjects") {
			return s3test.Fault{Status: http.StatusForbidden, Code: "AccessDenied"}
		}
		return backblazeFaults(c)
	})
	store := openObjects(t, s3.Config{Endpoint: f.Endpoint})
	_, beginErr := store.Begin(t.Context(), storagetest.At("bucket/k"), backend.BeginOptions{Token: "t"})
	_, putErr := store.Put(t.Context(), storagetest.At("bucket/k"), []byte("a"), listed("t", "a"))
	wantKind(t, beginErr, storage.ErrUnsupported)
	wantKind(t, putErr, storage.ErrUnsupported)
	if len(f.Objects())+len(f.Uploads()) > 0 {
		t.Errorf("the bucket has the objects %q and the uploads %q, want none", f.Objects(), f.Uploads())
	}
}
