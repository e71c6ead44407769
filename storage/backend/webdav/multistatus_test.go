package webdav

import (
	"strings"
	"testing"
)

// Truncating an accepted document makes it invalid.
func FuzzParseMultistatus(f *testing.F) {
	f.Add(`<multistatus xmlns="DAV:"><response><href>http://h/a%20b/c</href><propstat><prop><resourcetype/><getcontentlength>3</getcontentlength>` +
		`<getlastmodified>Thu, 2 Jan 2020 03:04:05 GMT</getlastmodified></prop><status>HTTP/1.1 200 OK</status></propstat></response></multistatus>`)
	f.Add(`<?xml version="1.0" encoding="ISO-8859-1"?><multistatus xmlns="DAV:"><response><href>/` + "\xe9</href></response></multistatus>")
	f.Fuzz(func(t *testing.T, document string) {
		check := func(r *resource) (bool, error) {
			parent, _ := r.split()
			if info, _ := r.info(); !strings.HasPrefix(parent, "/") || info.Size < -1 {
				t.Errorf("parent %q, %+v", parent, info)
			}
			return true, nil
		}
		if parseMultistatus(strings.NewReader(document), check) != nil {
			return
		}
		if cut := document[:strings.LastIndexByte(document, '>')]; parseMultistatus(strings.NewReader(cut), check) == nil {
			t.Errorf("%q is accepted", cut)
		}
	})
}
