package gcs

import (
	"bufio"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/iotest"

	"godwit/storage"
	"godwit/storage/backend/account"
	"godwit/storage/backend/gcs/gcstest"
	"godwit/storage/backend/objstore"
)

// publicCaching is the Cache-Control that the XML API reports for a public object that has none.
const publicCaching = "public, max-age=3600"

func TestCachedContentIsNotRead(t *testing.T) {
	t.Parallel()
	for _, caching := range []string{publicCaching, "public,max-age=86400", "max-age=60"} {
		cache := gcstest.New("bucket")
		fake, settings := behind(t, func(fake *gcstest.Fake, w http.ResponseWriter, r *http.Request) {
			if !strings.HasPrefix(r.URL.Path, apiPath) {
				fake = cache
			}
			fake.ServeHTTP(w, r)
		})
		old := gcstest.Object{Data: []byte("old"), CacheControl: caching}
		cache.Put("bucket", "file", old)
		fake.Put("bucket", "file", old)
		b := open(t, settings)
		wantContent(t, b, "bucket/file", old.Data)
		fake.Put("bucket", "file", gcstest.Object{Data: []byte("new")})
		wantContent(t, b, "bucket/file", []byte("new"))
		fake.Delete("bucket", "file")
		_, err := b.Open(t.Context(), at("bucket/file").Request())
		wantError(t, err, storage.ErrNotFound, "")
	}
}

func TestMetadataThatNoHeaderCanHave(t *testing.T) {
	t.Parallel()
	for _, withMedia := range []bool{false, true} {
		fake := gcstest.Start(t, "bucket")
		fake.MetadataWithMedia = withMedia
		b := open(t, account.Settings{Endpoint: fake.URL, Anonymous: true})
		for _, want := range []map[string]string{{"v1/width": "1"}, {"größe": "1"}, {"a b": "1"}, {"dc:title": "1"}, {"a": "\x01"}} {
			fake.Put("bucket", "file", gcstest.Object{Data: []byte("image"), Metadata: want})
			if info, data := read(t, b, "bucket/file", 2); string(data) != "age" || !maps.Equal(info.Metadata.User, want) {
				t.Errorf("got %q with %q, want %q", data, info.Metadata.User, want)
			}
		}
	}
}

func TestHeaderFilterVerifiesTheServer(t *testing.T) {
	t.Parallel()
	fake := gcstest.New("bucket")
	fake.Put("bucket", "file", gcstest.Object{Metadata: map[string]string{"a/b": "1"}})
	server := httptest.NewTLSServer(fake)
	defer server.Close()
	roots := x509.NewCertPool()
	web := http.Client{Transport: withoutMetadata(objstore.NewTransport(objstore.Direct(nil), nil, roots))}
	if _, err := web.Get(server.URL + "/bucket/file"); !errors.As(err, new(*tls.CertificateVerificationError)) {
		t.Errorf("an unknown CA: %v", err)
	}
	roots.AddCert(server.Certificate())
	resp, err := web.Get(server.URL + "/bucket/file")
	must(t, err)
	resp.Body.Close()
}

func FuzzHeaderFilter(f *testing.F) {
	f.Add("a/b: 1", "x-goog-meta-a: content\r\n\r\n")
	f.Fuzz(func(t *testing.T, line, body string) {
		if strings.Contains(line, "\n") || len(line) > maxHeaderLine/2 {
			return
		}
		const status = "HTTP/1.1 200 OK\r\n"
		response := strings.NewReader(status + "X-Goog-Meta-" + line + "\r\n\r\n" + body)
		got, err := io.ReadAll(iotest.OneByteReader(&headerFilter{in: bufio.NewReaderSize(response, maxHeaderLine)}))
		if err != nil || string(got) != status+"\r\n"+body {
			t.Errorf("got %q, %v", got, err)
		}
	})
}
