package network

import (
	"net/http"
	"strings"
	"testing"
)

var nextLinks = map[string]string{
	`<https://h/a?b=1,2>; rel="next"`:                "https://h/a?b=1,2",
	`</1>; rel=prev, </3>;REL = Next; type=text/xml`: "/3",
	`</3>; title="a, <b>"; rel="last next"`:          "/3",
	`</3>; rel="next-archive"`:                       "",
	`</3>; title="rel=next"; rel=help`:               "",
	`rel=next`:                                       "",
}

func TestNextLink(t *testing.T) {
	for value, want := range nextLinks {
		if got := NextLink(http.Header{"Link": {"</s.css>; rel=preload", value}}); got != want {
			t.Errorf("%s: got %q, want %q", value, got, want)
		}
	}
}

func FuzzNextLink(f *testing.F) {
	for value := range nextLinks {
		f.Add(value)
	}
	f.Fuzz(func(t *testing.T, value string) {
		if got := NextLink(http.Header{"Link": {value}}); !strings.Contains(value, got) || strings.Contains(got, ">") {
			t.Errorf("got %q", got)
		}
	})
}
