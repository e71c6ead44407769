package s3_test

import (
	"encoding/pem"
	"errors"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/s3"
	"godwit/storage/backend/s3/s3test"
	"godwit/storage/storagetest"
	"godwit/transfer/errcode"
)

// certificateOf returns the certificate of a server in PEM form.
func certificateOf(server *httptest.Server) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
}

// publish stores an object and reads it back.
func publish(t *testing.T, store *s3.Backend, name string) {
	t.Helper()
	if _, err := store.Stat(t.Context(), storagetest.At(name)); storage.KindOf(err) != storage.ErrNotFound {
		t.Fatal(err)
	}
	up, parts, opts := putParts(t, store, name, "ours", "hello")
	if info, err := store.Complete(t.Context(), up, parts, opts); err != nil || info.Size != 5 {
		t.Fatalf("Complete of %s = %+v, %v; want the size 5 and no error", name, info, err)
	}
}

// The region of a bucket is learned from the server's response, in each form that it can have.
func TestRegionIsThatOfTheBucket(t *testing.T) {
	body := `<Error><Code>AuthorizationHeaderMalformed</Code><Region>eu-west-1</Region></Error>`
	header := http.Header{"X-Amz-Bucket-Region": {"eu-west-1"}}
	for name, refusal := range map[string]s3test.Fault{
		"400 with a body": {Status: 400, Raw: body},
		"301 with header": {Status: 301, Raw: " ", Header: header},
		"403 with header": {Status: 403, Raw: " ", Header: header},
	} {
		t.Run(name, func(t *testing.T) {
			f := s3test.NewFake(t)
			refused := 0
			f.SetFaults(func(c s3test.Call) s3test.Fault {
				if strings.Contains(c.Header.Get("Authorization"), "/eu-west-1/s3/") {
					return s3test.Fault{}
				}
				refused++
				return refusal
			})
			publish(t, openObjects(t, s3.Config{Endpoint: f.Endpoint}), "bucket/k")
			if refused > 2 {
				t.Errorf("%d requests went to the wrong region", refused)
			}
			rs := openRecords(t, s3.Config{Endpoint: f.Endpoint, Bucket: "records"})
			if _, err := rs.Create(t.Context(), "k", []byte("1")); err != nil {
				t.Error(err)
			}
		})
	}
}

// The response to HEAD contains no reason, so the reason from a GET is used.
func TestRefusedHeadIsExplained(t *testing.T) {
	for code, permitted := range map[string]bool{"AccessDenied": false, "InvalidAccessKeyId": true} {
		f := s3test.NewFake(t)
		f.SetFaults(func(s3test.Call) s3test.Fault { return s3test.Fault{Status: 403, Code: code} })
		_, err := openObjects(t, s3.Config{Endpoint: f.Endpoint}).Stat(t.Context(), storagetest.At("bucket/k"))
		wantKind(t, err, storage.ErrDenied)
		if !strings.Contains(err.Error(), code) || errors.Is(err, backend.ErrNotPermitted) == permitted {
			t.Errorf("Stat that is refused with %s: error %v; want that code in its text, and errors.Is(err, ErrNotPermitted) = %t",
				code, err, !permitted)
		}
	}
}

// An invalid region is ignored, and redirects are not followed.
func TestOddRegionIsNotBelieved(t *testing.T) {
	f := s3test.NewFake(t)
	f.SetFaults(always("HeadObject", 100, s3test.Fault{Status: 301, Raw: " ", Header: http.Header{"X-Amz-Bucket-Region": {"evil.example/"}}}))
	if _, err := openObjects(t, s3.Config{Endpoint: f.Endpoint}).Stat(t.Context(), storagetest.At("bucket/k")); err == nil {
		t.Error("no error")
	}
}

func TestEndpointWithPath(t *testing.T) {
	fake := s3test.NewServer(t)
	server := httptest.NewTLSServer(http.StripPrefix("/storage/v1/s3", fake))
	defer server.Close()
	cfg := s3.Config{Endpoint: server.URL + "/storage/v1/s3/", RootCAs: server.Client().Transport.(*http.Transport).TLSClientConfig.RootCAs}
	publish(t, openObjects(t, cfg), "bucket/a folder/k")
	if len(fake.Objects()) != 1 {
		t.Errorf("%d objects", len(fake.Objects()))
	}
	cfg.RootCAs = nil
	_, err := openObjects(t, cfg).Stat(t.Context(), storagetest.At("bucket/k"))
	wantKind(t, err, storage.ErrUnavailable)
	if !errcode.Has(err, errcode.TLSVerify) || !strings.Contains(err.Error(), "AWS_CA_BUNDLE") {
		t.Errorf("no way out: %v", err)
	}
}

// With virtual addressing the bucket is in the name of the host.
func TestAddressing(t *testing.T) {
	for addressing, want := range map[s3.Addressing]string{
		s3.AddressAuto: "store.test/bucket/k", s3.AddressPath: "store.test/bucket/k", s3.AddressVirtual: "bucket.store.test/k",
	} {
		got := ""
		store := openObjects(t, s3.Config{Endpoint: "http://store.test", Addressing: addressing, WrapTransport: func(http.RoundTripper) http.RoundTripper {
			return roundTripper(func(r *http.Request) (*http.Response, error) {
				got = r.URL.Host + r.URL.Path
				return &http.Response{StatusCode: http.StatusNotFound, Header: http.Header{}, Body: http.NoBody, Request: r}, nil
			})
		}})
		_, err := store.Stat(t.Context(), storagetest.At("bucket/k"))
		wantKind(t, err, storage.ErrNotFound)
		if got != want {
			t.Errorf("%s: asked %s, want %s", addressing, got, want)
		}
	}
}

// At AWS the host contains the region, even one that minio-go does not know.
func TestHostsOfAWS(t *testing.T) {
	var asked []string
	answer := func(http.RoundTripper) http.RoundTripper {
		return roundTripper(func(r *http.Request) (*http.Response, error) {
			asked = append(asked, r.URL.Host)
			resp := &http.Response{StatusCode: http.StatusNotFound, Header: http.Header{}, Body: http.NoBody, Request: r}
			if !strings.Contains(r.URL.Host, "eu-west-1") {
				resp.StatusCode = http.StatusMovedPermanently
				resp.Header.Set("X-Amz-Bucket-Region", "eu-west-1")
			}
			return resp, nil
		})
	}
	_, err := openObjects(t, s3.Config{Region: "moon-west-1", WrapTransport: answer}).Stat(t.Context(), storagetest.At("bucket/k"))
	wantKind(t, err, storage.ErrNotFound)
	if asked[0] != "bucket.s3.dualstack.moon-west-1.amazonaws.com" || !slices.Contains(asked, "bucket.s3.dualstack.eu-west-1.amazonaws.com") {
		t.Errorf("asked %q", asked)
	}
}

// An upload resumes on the server where it began, even if the settings name a different server.
func TestSites(t *testing.T) {
	private := s3test.NewFake(t)
	other := s3test.NewFake(t)
	first := openObjects(t, s3.Config{Endpoint: private.Endpoint, Region: "eu-west-1", Addressing: s3.AddressPath})
	second := openObjects(t, s3.Config{Endpoint: other.Endpoint})
	up, parts, opts := putParts(t, first, "bucket/k", "ours", "hello")
	there := second.At(first.Site())
	if _, err := there.Complete(t.Context(), up, parts, opts); err != nil {
		t.Fatal(err)
	}
	if len(private.Objects()) != 1 || second.At(first.Site()) != there || second.At(second.Site()) != backend.PartWriter(second) {
		t.Error("it is not where it began")
	}
	_, err := second.At("ftp://canary").Stat(t.Context(), storagetest.At("bucket/k"))
	wantKind(t, err, storage.ErrInvalid)
}
