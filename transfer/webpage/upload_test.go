package webpage

import (
	"cmp"
	"testing"

	"godwit/transfer/content"
	"godwit/transfer/place"
)

func TestJudgeUpload(t *testing.T) {
	const form = `<html><form><INPUT name="p" type="password"></form></html>`
	for name, c := range map[string]struct {
		url, final, body, accept string
		status                   int
		post                     bool
		want                     Result
	}{
		"login form":             {status: 200, body: form, want: Refuse},
		"redirect to a page":     {status: 200, body: page, final: "http://h/welcome", want: Refuse},
		"see the login":          {status: 303, final: "http://h/login", accept: "text/html", want: Refuse},
		"post sees the login":    {status: 303, final: "http://h/login", post: true, want: Refuse},
		"post gets a login form": {status: 200, body: form, post: true, want: Refuse},
		"some page":              {status: 200, body: page, want: NeedsReadBack},
		"Accept of a browser":    {status: 200, body: page, accept: "text/html, */*", want: NeedsReadBack},
		"see another host":       {status: 303, final: "http://hotel/welcome", want: NeedsReadBack},
		"escaped name":           {url: "http://h/a b.bin?x=1", status: 200, body: page, final: "http://h/a%20b.bin", want: NeedsReadBack},
		"echo of a page":         {url: "http://h/a.html", status: 200, body: form, want: NeedsReadBack},
		"see the result":         {status: 303, final: "http://h/result", want: NeedsProbe},
		"post gets a result":     {status: 200, body: page, final: "http://h/result", post: true, want: NeedsProbe},
		"post sees a result":     {status: 303, final: "http://other/thanks", post: true, want: NeedsProbe},
		"post sees the home":     {status: 303, final: "http://h/", post: true},
		"Apache":                 {status: 201, body: page},
		"text":                   {status: 200, body: "stored"},
		"redirect of a store":    {status: 200, final: "http://node2/blocks/7"},
		"page wanted":            {status: 200, body: form, accept: "text/html"},
	} {
		to := place.EndAt(cmp.Or(c.url, "http://h/a.bin"))
		to.Headers = []place.Header{{Name: "Accept", Value: c.accept}}
		response := content.Response{StatusCode: c.status, ActualURL: cmp.Or(c.final, to.URL())}
		if c.status == 303 {
			response.ActualURL = to.URL()
			response.Headers = []place.Header{{Name: "Location", Value: c.final}}
		}
		if got := JudgeUpload(to, !c.post, &response, []byte(c.body)); got != c.want {
			t.Errorf("%s: result %d, want %d", name, got, c.want)
		}
	}
}
