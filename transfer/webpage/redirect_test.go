package webpage

import (
	"cmp"
	"strings"
	"testing"

	"godwit/transfer/content"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

func TestJudgeUpload(t *testing.T) {
	const form = `<html><form><INPUT name="p" type="password"></form></html>`
	for name, c := range map[string]struct {
		url, final, body string
		status           int
		post, secure     bool
		want             string
	}{
		"login form":             {status: 200, body: form, secure: true, want: "refusal"},
		"redirect to a page":     {status: 200, body: page, final: "http://h/welcome", want: "refusal"},
		"see the login":          {status: 303, final: "http://h/login", want: "refusal"},
		"post sees the login":    {status: 303, final: "http://h/login", post: true, want: "refusal"},
		"some page":              {status: 200, body: page, want: "doubt"},
		"see another host":       {status: 303, final: "http://hotel/welcome", want: "doubt"},
		"post gets a login form": {status: 200, body: form, post: true, want: "doubt"},
		"Apache":                 {status: 201, body: page},
		"text":                   {status: 200, body: "stored"},
		"page with certificate":  {status: 200, body: page, secure: true},
		"escaped name":           {url: "http://h/a b.bin?x=1", status: 200, body: page, final: "http://h/a%20b.bin", secure: true},
		"echo of a page":         {url: "http://h/a.html", status: 200, body: form, secure: true},
		"redirect of a store":    {status: 200, final: "http://node2/blocks/7"},
		"see the result":         {status: 303, final: "http://h/result"},
		"post gets a result":     {status: 200, body: page, final: "http://h/result", post: true},
		"post sees a result":     {status: 303, final: "http://other/thanks", post: true},
	} {
		url := cmp.Or(c.url, "http://h/a.bin")
		response := content.Response{StatusCode: c.status, ActualURL: cmp.Or(c.final, url)}
		if c.status == 303 {
			response.ActualURL = url
			response.Headers = []place.Header{{Name: "Location", Value: c.final}}
		}
		warning, refusal := JudgeUpload(url, !c.post, !c.secure, &response, []byte(c.body))
		if (warning != nil) != (c.want == "doubt") || (refusal != nil) != (c.want == "refusal") {
			t.Errorf("%s: doubt %v, refusal %v; want %q", name, warning, refusal, c.want)
		}
	}
}

func TestGuessIsAWarningOnlyForAPlainDownload(t *testing.T) {
	for name, c := range map[string]struct {
		spec    request.Spec
		listing Listing
		want    Result
	}{
		"download":          {want: Warn},
		"move":              {spec: request.Spec{RemoveSource: true}, want: Refuse},
		"listed file":       {listing: Listed, want: Refuse},
		"listing that fits": {listing: ListedAlike, want: Accept},
	} {
		c.spec.Source = place.EndAt("http://h/run.xyz")
		c.spec.Destination = place.EndAt("file:///run.xyz")
		response := Content{Type: "text/html", Head: []byte(page), Listing: c.listing, Redacted: content.Response{ActualURL: "http://hotel/welcome"}}
		if got, err := Judge(&c.spec, response, &Previous{}); got != c.want {
			t.Errorf("%s: verdict %d, %v; want %d", name, got, err, c.want)
		}
	}
}

func TestRefusalNamesAPortal(t *testing.T) {
	spec := &request.Spec{Source: place.EndAt("http://h/a.iso"), Destination: place.EndAt("file:///a.iso")}
	_, err := Judge(spec, Content{Type: "text/html", Head: []byte(page)}, &Previous{})
	if err == nil || !strings.Contains(err.Message, "portal") {
		t.Errorf("the refusal is %v", err)
	}
}
