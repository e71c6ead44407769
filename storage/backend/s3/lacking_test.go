package s3_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/minio/crc64nvme"

	"godwit/internal/faulttest"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/s3"
	"godwit/storage/backend/s3/s3test"
	"godwit/storage/storagetest"
	"godwit/transfer/content"
)

// backblazeFaults responds as Backblaze B2 is documented to: no conditional writes, and no
// checksums but MD5.
func backblazeFaults(c s3test.Call) s3test.Fault {
	if c.Header.Get("If-None-Match") != "" {
		return s3test.Fault{Status: http.StatusNotImplemented, Code: "NotImplemented"}
	}
	for name := range c.Header {
		if strings.HasPrefix(name, "X-Amz-Checksum-") {
			return s3test.Fault{Status: http.StatusBadRequest, Code: "InvalidArgument"}
		}
	}
	return s3test.Fault{}
}

// Cloudflare R2 supports neither tags nor ACLs, as documented.
func TestStoreWithoutTags(t *testing.T) {
	f := s3test.NewFake(t)
	f.SetFaults(func(c s3test.Call) s3test.Fault {
		if c.Header.Get("X-Amz-Tagging")+c.Header.Get("X-Amz-Acl") != "" {
			return s3test.Fault{Status: http.StatusNotImplemented, Code: "NotImplemented"}
		}
		return s3test.Fault{}
	})
	store := openObjects(t, s3.Config{Endpoint: f.Endpoint, Region: "auto"})
	header := http.Header{"X-Amz-Tagging": {"secret=canary"}}
	_, err := store.Begin(t.Context(), storagetest.At("bucket/k"), backend.BeginOptions{Token: "t", Header: header})
	wantKind(t, err, storage.ErrUnsupported)
	if !strings.Contains(err.Error(), "X-Amz-Tagging") || strings.Contains(err.Error(), "canary") {
		t.Error(err)
	}
	publish(t, store, "bucket/k")
}

func TestStoreWithoutConditionsOrChecksums(t *testing.T) {
	f := s3test.NewFake(t)
	f.SetFaults(backblazeFaults)
	store := openObjects(t, s3.Config{Endpoint: f.Endpoint})
	publish(t, store, "bucket/k")
	up, parts, opts := putParts(t, store, "bucket/k", "late", "late")
	_, err := store.Complete(t.Context(), up, parts, opts)
	wantKind(t, err, storage.ErrExists)
	for _, content := range []string{"hello", ""} {
		up, parts, opts := putParts(t, store, "bucket/k", "t"+content, content)
		if content == "" {
			parts = nil
		}
		opts.Replace = true
		if _, err := store.Complete(t.Context(), up, parts, opts); err != nil {
			t.Fatal(err)
		}
		body, info, err := storagetest.Open(t.Context(), store, "bucket/k", 0)
		if err != nil || info.Size != int64(len(content)) {
			t.Fatalf("Open after an upload of %q = %+v, %v; want the size %d and no error", content, info, err, len(content))
		}
		body.Close()
	}
}

// Whether a server supports conditions is checked once.
func TestConditionsAreAskedForOnce(t *testing.T) {
	f := s3test.NewFake(t)
	store := openObjects(t, s3.Config{Endpoint: f.Endpoint})
	for range 2 {
		if _, err := store.Begin(t.Context(), storagetest.At("bucket/k"), backend.BeginOptions{Token: "t"}); err != nil {
			t.Fatal(err)
		}
	}
	if n := f.Calls("CompleteMultipartUpload"); n != 1 {
		t.Errorf("asked %d times", n)
	}
}

// Additional headers of an object are signed, also for an empty one.
func TestHeadersOfObjects(t *testing.T) {
	f := s3test.NewFake(t)
	os := openObjects(t, s3.Config{Endpoint: f.Endpoint})
	header := http.Header{"X-Amz-Tagging": {"team=a"}, "Content-Type": {"text/x-own"}}
	signed := map[string]bool{}
	f.SetFaults(func(c s3test.Call) s3test.Fault {
		if c.Op == "CreateMultipartUpload" || c.Op == "PutObject" {
			faulttest.Hit(t)
			signed[c.Op] = c.Header.Get("X-Amz-Tagging") == "team=a" && c.Header.Get("Content-Type") == "text/x-own" &&
				strings.Contains(c.Header.Get("Authorization"), "x-amz-tagging")
		}
		return s3test.Fault{}
	})
	up, err := os.Begin(t.Context(), storagetest.At("bucket/k"), backend.BeginOptions{Token: "t", Metadata: content.Metadata{ContentType: "text/html"}, Header: header})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := os.Complete(t.Context(), up, nil, backend.CompleteOptions{Token: "t", Header: header}); err != nil {
		t.Fatal(err)
	}
	if !signed["CreateMultipartUpload"] || !signed["PutObject"] {
		t.Errorf("signed: %v", signed)
	}
}

// A bucket with Object Lock requires a checksum, also for empty objects and on servers without
// CRC-64/NVME.
func TestEverythingHasChecksum(t *testing.T) {
	f := s3test.NewFake(t)
	os := openObjects(t, s3.Config{Endpoint: f.Endpoint})
	f.SetFaults(func(c s3test.Call) s3test.Fault {
		switch {
		case c.Op == "CreateMultipartUpload" && c.Name == "bucket/plain" && c.Header.Get("X-Amz-Checksum-Algorithm") != "",
			(c.Op == "PutObject" || c.Op == "UploadPart") && c.Header.Get("Content-Md5")+c.Header.Get("X-Amz-Checksum-Crc64nvme") == "":
			return s3test.Fault{Status: 400, Code: "InvalidRequest"}
		}
		return s3test.Fault{}
	})
	for name, contents := range map[string][]string{"bucket/empty": nil, "bucket/full": {"hello"}, "bucket/plain": {"hello"}} {
		up, parts, opts := putParts(t, os, name, "ours", contents...)
		if _, err := os.Complete(t.Context(), up, parts, opts); err != nil {
			t.Errorf("Complete of %s in a store that requires checksums failed: %v", name, err)
		}
	}
}

// Only Complete sends the condition: CreateMultipartUpload does not support it.
func TestCompleteCondition(t *testing.T) {
	f := s3test.NewFake(t)
	os := openObjects(t, s3.Config{Endpoint: f.Endpoint})
	conditions := make(chan string, 10)
	f.SetFaults(func(c s3test.Call) s3test.Fault {
		if c.Op == "CreateMultipartUpload" || c.Op == "CompleteMultipartUpload" {
			faulttest.Hit(t)
			conditions <- c.Op + " " + c.Header.Get("If-None-Match")
		}
		return s3test.Fault{}
	})
	for _, replace := range []bool{false, true} {
		up, parts, opts := putParts(t, os, "bucket/k", "t", "hello")
		opts.Replace = replace
		if _, err := os.Complete(t.Context(), up, parts, opts); err != nil {
			t.Fatal(err)
		}
	}
	for _, want := range []string{"CreateMultipartUpload ", "CompleteMultipartUpload *", "CreateMultipartUpload ", "CompleteMultipartUpload "} {
		if got := <-conditions; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

// limitMetadata refuses user metadata beyond 2 KB, as AWS does.
func limitMetadata(c s3test.Call) s3test.Fault {
	size := 0
	for name := range c.Header {
		if key, isUser := strings.CutPrefix(name, "X-Amz-Meta-"); isUser {
			size += len(key) + len(c.Header.Get(name))
		}
	}
	if size > 2048 {
		return s3test.Fault{Status: http.StatusBadRequest, Code: "MetadataTooLarge"}
	}
	return s3test.Fault{}
}

func TestAddedMetadataGivesWayToThatOfTheSource(t *testing.T) {
	f := s3test.NewFake(t)
	f.SetFaults(limitMetadata)
	store := openObjects(t, s3.Config{Endpoint: f.Endpoint})
	ctx := t.Context()
	data := []byte("hello")
	modified := time.Unix(1_000_000_000, 0)
	for _, c := range []struct {
		size              int
		hasTime, hasToken bool
	}{{2019, true, true}, {2020, false, true}, {2047, false, false}} {
		user := map[string]string{"a": strings.Repeat("x", c.size)}
		opts := backend.CompleteOptions{Token: "t", Size: 5, CRC64: crc64nvme.Checksum(data)}
		opts.Metadata = content.Metadata{ModTime: modified, User: user}
		prefix := fmt.Sprintf("bucket/%d/", c.size)
		put, err := store.Put(ctx, storagetest.At(prefix+"put"), data, opts)
		if err != nil {
			t.Fatalf("Put with %d bytes of metadata failed: %v", c.size, err)
		}
		opts.NoCRC64 = true
		from := backend.CopySource{URL: storagetest.At(prefix + "put").URL(), ETag: put.ETag}
		if _, err := store.CopyFile(ctx, from, storagetest.At(prefix+"copy"), opts); err != nil {
			t.Fatalf("CopyFile with %d bytes of metadata failed: %v", c.size, err)
		}
		up, err := store.Begin(ctx, storagetest.At(prefix+"parts"), backend.BeginOptions{Token: "t", Metadata: opts.Metadata, NoCRC64: true})
		if err != nil {
			t.Fatalf("Begin with %d bytes of metadata failed: %v", c.size, err)
		}
		part := backend.Part{Number: 1, Size: opts.Size, CRC64: opts.CRC64}
		if part.ETag, err = store.CopyPart(ctx, from, up, part); err != nil {
			t.Fatalf("CopyPart with %d bytes of metadata failed: %v", c.size, err)
		}
		if _, err := store.Complete(ctx, up, []backend.Part{part}, opts); err != nil {
			t.Fatalf("Complete with %d bytes of metadata failed: %v", c.size, err)
		}
		for _, name := range []string{"put", "copy", "parts"} {
			info, err := store.Stat(ctx, storagetest.At(prefix+name))
			if err != nil || info.Metadata.User["a"] != user["a"] || info.Metadata.ModTime.Equal(modified) != c.hasTime || (info.Token != "") != c.hasToken {
				t.Errorf("%s has the time %v and the token %q: %v", prefix+name, info.Metadata.ModTime, info.Token, err)
			}
		}
		// Equal metadata and an equal size do not make an object the result of another write.
		opts.Token = "u"
		_, err = store.CopyFile(ctx, from, storagetest.At(prefix+"copy"), opts)
		wantKind(t, err, storage.ErrExists)
	}
}
