package s3_test

import (
	"cmp"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"godwit/storage/backend"
	"godwit/storage/backend/backendtest"
)

// page returns a listing response that contains the given keys below root/, and the extra XML
// elements in more.
func page(more string, keys ...string) string {
	for _, key := range keys {
		more += "<Contents><Key>root/" + key + "</Key><Size>0</Size></Contents>"
	}
	return "<ListBucketResult>" + more + "</ListBucketResult>"
}

func TestListingsOfOddServers(t *testing.T) {
	const truncated = "<IsTruncated>true</IsTruncated>"
	next := func(token string) string {
		return truncated + "<NextContinuationToken>" + token + "</NextContinuationToken>"
	}
	for name, tc := range map[string]struct {
		// pages is keyed by continuation token or marker.
		pages map[string]string
		want  string
	}{
		"empty page":       {map[string]string{"": page(next("1"), "a"), "1": page(next("2")), "2": page("", "a", "b")}, "a,b"},
		"markers":          {map[string]string{"": page("", "", "d/", "d/f", "e/")}, "d/f"},
		"only a marker":    {map[string]string{"": page("", "")}, ""},
		"encoded":          {map[string]string{"": page("<EncodingType>url</EncodingType>", "a+b%2B%0A")}, "a b+\n"},
		"not encoded":      {map[string]string{"": page("", "a+b%2B")}, "a+b%2B"},
		"unsorted":         {map[string]string{"": page(next("1"), "b", "c"), "1": page("", "a")}, "a,b,c"},
		"first version":    {map[string]string{"": page(truncated, "a"), "root/a": page("", "b")}, "a,b"},
		"repeated token":   {map[string]string{"": page(next("1"), "a"), "1": page(next("1"), "b")}, "!list.failed"},
		"cycle":            {map[string]string{"": page(next("1"), "a"), "1": page(next("2"), "b"), "2": page(next("1"), "a")}, "!list.failed"},
		"no way to go on":  {map[string]string{"": page(truncated)}, "!list.failed"},
		"web page":         {map[string]string{"": "<html><body>Sign in</body></html>"}, "!list.failed"},
		"cut short":        {map[string]string{"": strings.TrimSuffix(page("", "a"), "</ListBucketResult>")}, "!list.failed"},
		"another prefix":   {map[string]string{"": page("<Contents><Key>other</Key></Contents>")}, "!list.failed"},
		"no keys":          {map[string]string{"": page("")}, "!source.not_found"},
		"key with parents": {map[string]string{"": page("", "../a", "b")}, "../a!list.name,b"},
	} {
		t.Run(name, func(t *testing.T) {
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				_, _ = io.WriteString(w, tc.pages[cmp.Or(r.FormValue("continuation-token"), r.FormValue("marker"))])
			}))
			t.Cleanup(server.Close)
			p := placeAt(t, server.URL)
			got := backendtest.Paths(p.Backend.(backend.Lister).List(t.Context(), p.Root, backend.ListOptions{Recursive: true}))
			if want := strings.FieldsFunc(tc.want, func(r rune) bool { return r == ',' }); !slices.Equal(got, want) {
				t.Errorf("got %q, want %q", got, want)
			}
		})
	}
}

func TestListingThatRepeatsItself(t *testing.T) {
	var pages atomic.Int64
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		next := fmt.Sprintf("<NextContinuationToken>%d</NextContinuationToken>", pages.Add(1))
		if pages.Load() > 100 {
			next = ""
		}
		_, _ = io.WriteString(w, page(next, slices.Repeat([]string{"a"}, 500)...))
	}))
	t.Cleanup(server.Close)
	p := placeAt(t, server.URL)
	got := backendtest.Paths(p.Backend.(backend.Lister).List(t.Context(), p.Root, backend.ListOptions{}))
	if !slices.Equal(got, []string{"!list.failed"}) {
		t.Errorf("got %q, want list.failed", got)
	}
}
