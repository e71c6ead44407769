package gcs

import (
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"godwit/storage/backend"
	"godwit/storage/backend/backendtest"
	"godwit/storage/backend/gcs/gcstest"
)

func TestListingThatRepeatsItself(t *testing.T) {
	for _, entries := range []string{`"items": [` + strings.Repeat(`{"name": "a"},`, 500) + `{"name": "b"}]`, `"prefixes": [` + strings.Repeat(`"a/",`, 500) + `"b/"]`} {
		var pages atomic.Int64
		_, settings := behind(t, func(_ *gcstest.Fake, w http.ResponseWriter, _ *http.Request) {
			next := strconv.FormatInt(pages.Add(1), 10)
			if pages.Load() > 100 {
				next = ""
			}
			fmt.Fprintf(w, `{"kind": "storage#objects", "nextPageToken": %q, %s}`, next, entries)
		})
		got := backendtest.Paths(open(t, settings).List(t.Context(), at("bucket/"), backend.ListOptions{}))
		if !slices.Equal(got, []string{"!list.failed"}) {
			t.Errorf("%.20s: got %q, want list.failed", entries, got)
		}
	}
}
