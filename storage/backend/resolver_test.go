package backend_test

import (
	"errors"
	"testing"

	"godwit/storage/backend"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

type client struct {
	backend.Backend
	closed int
}

func (c *client) Bind(backend.Location, backend.Guard) (backend.Backend, error) { return c, nil }

func (c *client) Close() { c.closed++ }

func TestResolver(t *testing.T) {
	web := &client{}
	files := &client{}
	r := &backend.Resolver{Rules: func(url string) *errcode.Error {
		if url == "file:///private" {
			return errcode.Errorf(errcode.PathDenied, "denied")
		}
		return nil
	}}
	r.RegisterClient(web, "http", "https")
	r.Register(files.Bind, "file")
	for _, tc := range []struct {
		at   backend.Location
		want backend.Backend
		code errcode.Code
	}{
		{at: backend.At("https://origin.example/file://"), want: web},
		{at: backend.At("file:///public"), want: files},
		{at: backend.At("file:///private"), code: errcode.PathDenied},
		{at: backend.Location{End: place.EndAt("file:///private"), Admitted: true}, want: files},
		{at: backend.At("s3://bucket/key"), code: errcode.URLScheme},
	} {
		got, err := r.Resolve(tc.at)
		if got != tc.want || (tc.want == nil && !errors.Is(err, &errcode.Error{Code: tc.code})) {
			t.Errorf("Resolve(%+v) = %v, %v", tc.at, got, err)
		}
	}
	r.Close()
	if web.closed != 1 || files.closed != 0 {
		t.Errorf("Close closed the client %d times and the other backend %d times", web.closed, files.closed)
	}
}
