package s3_test

import (
	"maps"
	"net/http"
	"testing"
	"time"

	"github.com/minio/crc64nvme"

	"godwit/internal/faulttest"
	"godwit/storage/backend"
	"godwit/storage/backend/s3"
	"godwit/storage/backend/s3/s3test"
	"godwit/storage/filecopy"
	"godwit/storage/filemove"
	"godwit/storage/storagetest"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

var testTags = map[string]string{"keep": "for ever", "größe": "a+b&c"}

// taggedObject returns a server that drops the tags of copies, and a tagged object in it.
func taggedObject(t *testing.T) (*s3test.Fake, *s3.Backend, filecopy.Source) {
	t.Helper()
	f := s3test.NewFake(t)
	f.DropsTags = true
	store := openObjects(t, s3.Config{Endpoint: f.Endpoint})
	if err := putObject(t, store, "bucket/in", backend.CompleteOptions{Inherited: content.Attributes{Tags: testTags}}); err != nil {
		t.Fatal(err)
	}
	at := storagetest.At("bucket/in")
	info, err := store.Stat(t.Context(), at)
	if err != nil {
		t.Fatal(err)
	}
	return f, store, filecopy.Source{Backend: store, At: at, Version: content.Version{Size: info.Size, ETag: info.ETag}}
}

func wantTags(t *testing.T, store *s3.Backend, at backend.Location) {
	t.Helper()
	if o, err := store.Describe(t.Context(), at); err != nil || !maps.Equal(o.Tags, testTags) {
		t.Errorf("%s has the tags %v, error %v; want %v", at.Name(), o.Tags, err, testTags)
	}
}

// denyTagging denies PutObjectTagging from its nth call on.
func denyTagging(n int) func(s3test.Call) s3test.Fault {
	return func(c s3test.Call) s3test.Fault {
		if c.Op == "PutObjectTagging" && c.N >= n {
			return s3test.Fault{Status: http.StatusForbidden, Code: "AccessDenied"}
		}
		return s3test.Fault{}
	}
}

func copyTarget(store *s3.Backend) filecopy.Target {
	to := filecopy.Target{Backend: store, At: storagetest.At("bucket/out")}
	to.Token = "copy"
	return to
}

func TestCopyRestoresDroppedTags(t *testing.T) {
	f, store, from := taggedObject(t)
	// Ceph 16 stores the tags of a copy in a form that it cannot read.
	f.SetFaults(func(c s3test.Call) s3test.Fault {
		if c.Op == "GetObjectTagging" && c.Name == "bucket/out" && f.Calls("PutObjectTagging") == 0 {
			return s3test.Fault{Status: http.StatusOK, Raw: " "}
		}
		return s3test.Fault{}
	})
	to := copyTarget(store)
	if err := filecopy.Duplicate(t.Context(), from, to); err != nil {
		t.Fatal(err)
	}
	wantTags(t, store, to.At)
}

func TestMultipartUploadRestoresDroppedTags(t *testing.T) {
	_, store, _ := taggedObject(t)
	up, parts, opts := putParts(t, store, "bucket/out", "t", payload)
	opts.Inherited.Tags = testTags
	if _, err := store.Complete(t.Context(), up, parts, opts); err != nil {
		t.Fatal(err)
	}
	wantTags(t, store, storagetest.At("bucket/out"))
}

func TestMoveChecksTags(t *testing.T) {
	f, store, from := taggedObject(t)
	f.SetFaults(denyTagging(1))
	to := copyTarget(store)
	if err := filecopy.Inherit(t.Context(), from, &to); err != nil || to.HasAll {
		t.Errorf("Inherit: HasAll = %v, error %v; want false", to.HasAll, err)
	}
	if err := filecopy.Duplicate(t.Context(), from, to); !errcode.Has(err, errcode.NotRemoved) {
		t.Errorf("Duplicate = %v, want %s", err, errcode.NotRemoved)
	}
	// The copy without tags exists now, and must not count as the archived object.
	source := filemove.Copied{File: filemove.File{Backend: store, At: from.At}, Version: from.Version}
	for range 3 {
		if err := filemove.Archive(t.Context(), source, to); !errcode.Has(err, errcode.NotRemoved) {
			t.Errorf("Archive = %v, want %s", err, errcode.NotRemoved)
		}
	}
	if n := f.Calls("CopyObject"); n != 2 {
		t.Errorf("the failed attempts made %d copies, want 2", n)
	}
	wantTags(t, store, from.At)

	to.NoMetadata = true
	if err := filemove.Archive(t.Context(), source, to); err != nil {
		t.Errorf("Archive with NoMetadata = %v, want nil", err)
	}
}

func TestTagsAreNotWrittenToAnotherObject(t *testing.T) {
	for name, respond := range map[string]func(*testing.T, *s3.Backend) s3test.Fault{
		"another writer replaced the copy": func(t *testing.T, store *s3.Backend) s3test.Fault {
			other := backend.CompleteOptions{Token: "other", Replace: true, Size: 5, CRC64: crc64nvme.Checksum([]byte("other"))}
			if _, err := store.Put(t.Context(), storagetest.At("bucket/out"), []byte("other"), other); err != nil {
				t.Error(err)
			}
			return s3test.Fault{}
		},
		"the server responds with the object": func(*testing.T, *s3.Backend) s3test.Fault {
			return s3test.Fault{Status: http.StatusOK, Raw: "plain text"}
		},
	} {
		t.Run(name, func(t *testing.T) {
			f, store, from := taggedObject(t)
			f.SetFaults(func(c s3test.Call) s3test.Fault {
				if c.Op == "GetObjectTagging" && c.Name == "bucket/out" {
					faulttest.Hit(t)
					return respond(t, store)
				}
				return s3test.Fault{}
			})
			_ = filecopy.Duplicate(t.Context(), from, copyTarget(store))
			copies := f.Calls("CopyObject")
			writes := f.Calls("PutObjectTagging")
			if copies != 1 || writes != 0 {
				t.Errorf("got %d copies and %d writes of tags, want 1 and 0", copies, writes)
			}
		})
	}
}

func TestSetModTimeKeepsTags(t *testing.T) {
	for name, test := range map[string]struct {
		faults  func(s3test.Call) s3test.Fault
		wantErr errcode.Code
	}{
		"restored":       {},
		"tagging denied": {denyTagging(1), errcode.StoreDenied},
		"response lost": {func(c s3test.Call) s3test.Fault {
			return s3test.Fault{Drop: c.Op == "CopyObject", Apply: true}
		}, errcode.StoreUnavailable},
		"tagging ignored": {func(c s3test.Call) s3test.Fault {
			if c.Op == "PutObjectTagging" {
				return s3test.Fault{Status: http.StatusOK, Raw: " "}
			}
			return s3test.Fault{}
		}, errcode.AttributesLost},
		"tagging denied after the copy": {denyTagging(2), errcode.AttributesLost},
	} {
		t.Run(name, func(t *testing.T) {
			f, store, object := taggedObject(t)
			f.SetFaults(test.faults)
			_, err := store.SetModTime(t.Context(), object.At, backend.TimeChange{ModTime: time.Unix(1e9, 0), ETag: object.Version.ETag})
			if (err != nil || test.wantErr != "") && !errcode.Has(err, test.wantErr) {
				t.Errorf("SetModTime = %v, want %q", err, test.wantErr)
			}
			if test.wantErr != errcode.AttributesLost {
				wantTags(t, store, object.At)
			}
		})
	}
}
