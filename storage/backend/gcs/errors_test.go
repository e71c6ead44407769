package gcs

import (
	"encoding/json"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"
	"unicode"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/account"
	"godwit/storage/backend/gcs/gcstest"
)

func listError(t *testing.T, b *Backend, folder string) error {
	for _, err := range b.List(t.Context(), at(folder), backend.ListOptions{}) {
		return err
	}
	return nil
}

func TestErrorsNameTheCause(t *testing.T) {
	t.Parallel()
	fake := gcstest.Start(t)
	fake.SetBucket("private", gcstest.Policy{Private: true})
	fake.SetBucket("paid", gcstest.Policy{RequesterPays: true})
	fake.SetBucket("denied", gcstest.Policy{Denied: []string{"storage.objects.get", "storage.objects.create", "storage.objects.list"}})
	for _, c := range []struct {
		bucket, secret string
		cause          error
		text           string
	}{
		{"missing", "", storage.ErrNotFound, "bucket does not exist"},
		{"private", "", storage.ErrDenied, "Anonymous caller"},
		{"private", fake.WrongSecret(), storage.ErrDenied, "credentials are missing, invalid or expired"},
		{"private", `{"type": "service_account"}`, storage.ErrInvalid, "private key"},
		{"denied", fake.Secret(), backend.ErrNotPermitted, gcstest.Email + " does not have storage.objects."},
		{"paid", fake.Secret(), storage.ErrDenied, "--request-payer requester"},
	} {
		b := open(t, account.Settings{Endpoint: fake.URL, Secret: c.secret, Anonymous: c.secret == ""})
		_, err := b.Open(t.Context(), at(c.bucket+"/file").Request())
		wantError(t, err, c.cause, c.text)
		_, err = b.Put(t.Context(), at(c.bucket+"/file"), []byte{}, optionsFor(nil))
		wantError(t, err, c.cause, c.text)
		if err := listError(t, b, c.bucket+"/"); err == nil || !strings.Contains(err.Error(), c.text) {
			t.Errorf("listing %s: %v", c.bucket, err)
		}
	}
}

func TestMissingBucketOfAnEmulator(t *testing.T) {
	t.Parallel()
	_, settings := behind(t, func(fake *gcstest.Fake, w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != apiPath+"/b/bucket/o" {
			http.NotFound(w, r)
			return
		}
		fake.ServeHTTP(w, r)
	})
	b := open(t, settings)
	for name, want := range map[string]string{"bucket/a": "source does not", "other/a": "bucket does not"} {
		_, err := b.Stat(t.Context(), at(name))
		wantError(t, err, storage.ErrNotFound, want)
		_, err = b.Open(t.Context(), at(name).Request())
		wantError(t, err, storage.ErrNotFound, want)
	}
}

func TestErrorsInOtherFormats(t *testing.T) {
	t.Parallel()
	for body, want := range map[string]string{
		"Invalid range.\nmore": "Invalid range.",
		"<?xml version='1.0'?><Error><Message>No.</Message></Error>": "No.",
		"<html><p>Log in":                "",
		"cannot PUT /o?upload_id=secret": "",
		"refused: Bearer secret":         "",
	} {
		if got := parseError(http.StatusBadRequest, []byte(body)).message; got != want {
			t.Errorf("%q: got %q, want %q", body, got, want)
		}
	}
}

func TestPlaceholderWithContentIsExplained(t *testing.T) {
	t.Parallel()
	fake, settings := behind(t, (*gcstest.Fake).ServeHTTP)
	fake.Put("bucket", "folder/", gcstest.Object{Data: []byte("x")})
	var last error
	for _, err := range open(t, settings).List(t.Context(), at("bucket/"), backend.ListOptions{Recursive: true}) {
		last = err
	}
	if last == nil || !strings.Contains(last.Error(), "is not empty; rename or remove") {
		t.Errorf("got %v", last)
	}
}

func TestOtherJSONIsNoEmptyBucket(t *testing.T) {
	t.Parallel()
	_, settings := behind(t, func(_ *gcstest.Fake, w http.ResponseWriter, _ *http.Request) { io.WriteString(w, "{}") })
	wantError(t, listError(t, open(t, settings), "bucket/"), errNotAPI, "")
}

func TestDecompressedContentIsRefused(t *testing.T) {
	t.Parallel()
	fake, settings := behind(t, func(fake *gcstest.Fake, w http.ResponseWriter, r *http.Request) {
		r.Header.Del("Accept-Encoding")
		fake.ServeHTTP(w, r)
	})
	fake.Put("bucket", "packed", gcstest.Object{Data: []byte("x"), ContentEncoding: "gzip"})
	_, err := open(t, settings).Open(t.Context(), at("bucket/packed").Request())
	wantError(t, err, storage.ErrUnsupported, "encoding")
}

func FuzzResponse(f *testing.F) {
	f.Add(403, `{"error": {"message": "a\nb", "errors": [{"reason": "forbidden"}]}}`)
	f.Add(200, `{"items": [{"name": "a", "size": "1", "crc32c": "AAAAAA==", "metadata": {"mtime": "1"}}], "prefixes": ["b/"]}`)
	f.Add(206, "crc32c=AAAAAA==, md5=")
	f.Fuzz(func(t *testing.T, status int, text string) {
		err := new(request).refused(parseError(status, []byte(text)), nil)
		if storage.KindOf(err) == "" || strings.ContainsFunc(err.Error(), unicode.IsControl) {
			t.Errorf("got %q", err)
		}
		var p listResponse
		json.Unmarshal([]byte(text), &p)
		p.keys()
		for _, item := range p.Items {
			item.info()
		}
		header := http.Header{"X-Goog-Hash": {text}, "X-Goog-Stored-Content-Length": {text}, "X-Goog-Meta-Mtime": {text}}
		if sum := objectOf(header).info().Checksum; sum.Digits != "" && len(sum.Digits) != 8 {
			t.Errorf("got %v", sum)
		}
	})
}

func TestOnlyWrongClockMakesRejectedTokenLapse(t *testing.T) {
	for _, c := range []struct {
		status int
		token  string
		skew   time.Duration
		want   bool
	}{
		{http.StatusUnauthorized, "token", time.Hour, true},
		{http.StatusUnauthorized, "token", -time.Hour, true},
		{http.StatusUnauthorized, "token", time.Minute, false},
		{http.StatusUnauthorized, "", time.Hour, false},
		{http.StatusForbidden, "token", time.Hour, false},
	} {
		header := http.Header{"Date": {time.Now().Add(c.skew).UTC().Format(http.TimeFormat)}}
		r := request{sentToken: c.token}
		if e := backend.AsError(r.refused(parseError(c.status, nil), header)); e.IsOutage() != c.want {
			t.Errorf("%+v: got %v", c, e)
		}
	}
}
