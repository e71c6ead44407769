package azure

import (
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	retries "godwit/internal/retry"
	"godwit/internal/speedtest"
	"godwit/storage/backend"
	"godwit/storage/backend/azure/azuretest"
	"godwit/storage/backend/backendtest"
)

func TestListingResumesAtItsMarker(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	fake, _ := newScene(t)
	fake.PageSize = 1
	want := []string{"a", "b", "c"}
	for _, name := range want {
		fake.Put("box/"+name, azuretest.Blob{})
	}
	var pages atomic.Int32
	var waited atomic.Bool
	s := behind(t, func(w http.ResponseWriter, r *http.Request) {
		if pages.Load() == 2 && !waited.Load() {
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		if r.URL.Query().Get("comp") == "list" {
			pages.Add(1)
		}
		fake.ServeHTTP(w, r)
	})
	policy := retries.Policy{
		Retries:   1,
		Retryable: retries.IsTemporary,
		Backoff:   func(int) time.Duration { return 0 },
		Waiting:   func(error, time.Duration) { waited.Store(true) },
	}
	got := backendtest.Paths(s.b.List(t.Context(), s.at(""), backend.ListOptions{Recursive: true, Retry: policy}))
	if !slices.Equal(got, want) || pages.Load() != 3 {
		t.Errorf("got %q from %d pages, want %q from 3", got, pages.Load(), want)
	}
}

// Package walk repairs only disorder among the first 2,000 keys.
func TestNamesInUTF16Order(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	const plain = 2000
	want := []string{"a（", "a📷.b", "a📷/", "a📷/x", "b", "（（", "（📷", "📷"}
	for _, size := range []int{plain + 1, plain + 3, plain + 7} {
		fake, s := newScene(t)
		fake.PageSize = size
		for i := range plain {
			fake.Put(fmt.Sprint("box/", i), azuretest.Blob{})
		}
		for _, name := range want {
			fake.Put("box/"+name, azuretest.Blob{})
		}
		fake.Delete("box/a📷/")
		fake.Put("box/a📷", azuretest.Blob{Header: http.Header{"X-Ms-Meta-Hdi_isfolder": {"true"}}})
		got := backendtest.Paths(s.b.List(t.Context(), s.at(""), backend.ListOptions{Recursive: true, Folders: true, After: "a"}))
		if !slices.Equal(got, want) {
			t.Errorf("pages of %d: got %q", size, got)
		}
	}
}

func TestListingThatRepeatsItself(t *testing.T) {
	var pages atomic.Int64
	s := behind(t, func(w http.ResponseWriter, r *http.Request) {
		next := strconv.FormatInt(pages.Add(1), 10)
		if pages.Load() > 100 {
			next = ""
		}
		if r.FormValue("comp") == "list" {
			blobs := strings.Repeat("<Blob><Name>a</Name></Blob>", 500)
			fmt.Fprintf(w, "<EnumerationResults><Blobs>%s</Blobs><NextMarker>%s</NextMarker></EnumerationResults>", blobs, next)
		}
	})
	if got := backendtest.Paths(s.b.List(t.Context(), s.at(""), backend.ListOptions{})); !slices.Equal(got, []string{"!list.failed"}) {
		t.Errorf("got %q, want list.failed", got)
	}
}
