package s3_test

import (
	"errors"
	"net/http"
	"testing"

	"github.com/minio/crc64nvme"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/s3"
	"godwit/storage/backend/s3/s3test"
	"godwit/storage/storagetest"
)

func TestEmptyCopyIsReplaced(t *testing.T) {
	asUpload := s3test.Fault{Apply: true, Status: http.StatusOK, Raw: " ", Header: http.Header{"Etag": {`"d41d8cd98f00b204e9800998ecf8427e"`}}}
	for name, faults := range map[string]map[string]s3test.Fault{
		"result":    nil,
		"no result": {"CopyObject": asUpload},
		"part":      {"CopyObject": {Status: http.StatusNotImplemented, Code: "NotImplemented"}},
	} {
		f, store, from := emptyCopier(t, faults)
		err := store.Duplicate(t.Context(), from, storagetest.At("bucket/copy"), backend.CompleteOptions{Token: "u"})
		if err != nil || string(f.Objects()["bucket/copy"]) != "abc" {
			t.Errorf("%s: the bucket has %q: %v", name, f.Objects(), err)
		}
	}
}

func TestCopyCheckKeepsAnotherObject(t *testing.T) {
	other := s3test.Fault{Status: http.StatusOK, Raw: `<CopyObjectResult><ETag>"other"</ETag></CopyObjectResult>`}
	f, store, from := emptyCopier(t, nil)
	lookups := f.Calls("HeadObject")
	f.SetFaults(func(call s3test.Call) s3test.Fault {
		if call.Op == "HeadObject" && call.N == lookups+1 { // the other object appears after the name was checked
			return s3test.Fault{Status: http.StatusNotFound, Code: "NoSuchKey"}
		}
		return map[string]s3test.Fault{"CopyObject": other}[call.Op]
	})
	from.URL = "s3://bucket/source"
	_, err := store.CopyFile(t.Context(), from, storagetest.At("bucket/k"), backend.CompleteOptions{Token: "u", Size: 9, TrustServer: true})
	if f.Calls("CopyObject") == 0 {
		t.Error("nothing was copied")
	}
	if !errors.Is(err, storage.ErrExists) || string(f.Objects()["bucket/k"]) != "abc" {
		t.Errorf("the bucket has %q: %v", f.Objects(), err)
	}
}

// emptyCopier returns a server whose copies are empty, and its only object.
func emptyCopier(t *testing.T, faults map[string]s3test.Fault) (*s3test.Fake, backend.Copier, backend.CopySource) {
	t.Helper()
	f := s3test.NewFake(t)
	store := openObjects(t, s3.Config{Endpoint: f.Endpoint, Pool: backend.NewBufferPool(1)})
	data := []byte("abc")
	info, err := store.Put(t.Context(), storagetest.At("bucket/k"), data, backend.CompleteOptions{Token: "t", Size: 3, CRC64: crc64nvme.Checksum(data)})
	if err != nil {
		t.Fatal(err)
	}
	f.Ignore("X-Amz-Copy-Source")
	if len(faults) > 0 {
		f.SetFaults(func(call s3test.Call) s3test.Fault { return faults[call.Op] })
	}
	return f, store, backend.CopySource{URL: "s3://bucket/k", ETag: info.ETag}
}
