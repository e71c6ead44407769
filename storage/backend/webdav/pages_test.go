package webdav_test

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"godwit/storage/backend"
	"godwit/storage/backend/backendtest"
)

// writeListing responds with the folder /dav/ and its files, which have a status.
func writeListing(w http.ResponseWriter, status int, names ...string) {
	const row = "<response><href>/dav/%s</href><status>HTTP/1.1 %d X</status></response>"
	w.WriteHeader(http.StatusMultiStatus)
	fmt.Fprint(w, `<multistatus xmlns="DAV:">`)
	if len(names) > 0 {
		fmt.Fprintf(w, row, "", http.StatusOK)
	}
	for _, name := range names {
		fmt.Fprintf(w, row, name, status)
	}
	fmt.Fprint(w, "</multistatus>")
}

func listed(t *testing.T, handle fault) string {
	at := root(serve(t, t.TempDir(), handle))
	return strings.Join(backendtest.Paths(newClient(t).List(t.Context(), at, backend.ListOptions{})), " ")
}

func TestListingWithPages(t *testing.T) {
	// The keys are the links from the second page to the third.
	for link, want := range map[string]string{
		"?page=c":                 "a b c",
		"http://HOST/dav/?page=c": "a b c",
		"?page=empty":             "a b",
		"?page=missing":           "!list.failed",
		"?page=b":                 "!list.failed",
		"https://HOST/dav/":       "!list.failed",
	} {
		got := listed(t, func(w http.ResponseWriter, r *http.Request, _ http.Handler) {
			if r.Method != "PROPFIND" || r.Header.Get("Depth") != "1" {
				t.Errorf("%s with depth %q", r.Method, r.Header.Get("Depth"))
			}
			switch page := r.URL.Query().Get("page"); page {
			case "":
				w.Header().Set("Link", `</dav/?page=b>; rel="next"`)
				writeListing(w, http.StatusOK, "a")
			case "b":
				w.Header().Set("Link", "<"+strings.Replace(link, "HOST", r.Host, 1)+">; rel=next")
				writeListing(w, http.StatusOK, page)
			case "empty":
				writeListing(w, http.StatusOK)
			case "missing":
				w.WriteHeader(http.StatusNotFound)
			default:
				writeListing(w, http.StatusOK, page)
			}
		})
		if got != want {
			t.Errorf("%s: got %q, want %q", link, got, want)
		}
	}
}

func TestEntryRemovedDuringTheListing(t *testing.T) {
	var removed atomic.Bool
	got := listed(t, func(w http.ResponseWriter, _ *http.Request, _ http.Handler) {
		if removed.Swap(true) {
			writeListing(w, http.StatusOK, "a")
		} else {
			writeListing(w, http.StatusNotFound, "gone")
		}
	})
	if got != "a" {
		t.Errorf("got %q", got)
	}
}

func TestListingThatRepeatsItself(t *testing.T) {
	for copies, want := range map[int]string{3: "a", 11_000: "!list.failed"} {
		addr := serve(t, t.TempDir(), func(w http.ResponseWriter, _ *http.Request, _ http.Handler) {
			writeListing(w, http.StatusOK, slices.Repeat([]string{"a"}, copies)...)
		})
		if got := backendtest.Paths(newClient(t).List(t.Context(), root(addr), backend.ListOptions{})); !slices.Equal(got, []string{want}) {
			t.Errorf("%d copies of an entry: got %q, want %q", copies, got, want)
		}
	}
}
