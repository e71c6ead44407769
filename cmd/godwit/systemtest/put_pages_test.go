//go:build integration || race

package systemtest

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"godwit/internal/speedtest"
)

func TestUploadAnsweredByAPage(t *testing.T) {
	t.Parallel()
	const thanks = "<html><title>Tides</title><p>Thank you.</html>"
	file := strings.Repeat(zipStart, 20_000)
	text := func(body string) http.HandlerFunc {
		return func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, body) }
	}
	status := func(code int) http.HandlerFunc {
		return func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(code) }
	}
	var visits atomic.Int32
	portal := func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, `<html><input name=session value=s%d><p>Accept the terms to visit %s</html>`, visits.Add(1), r.URL)
	}
	seeOther := func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/guest" {
			portal(w, r)
		} else {
			http.Redirect(w, r, "/guest?from="+r.URL.Path, http.StatusSeeOther)
		}
	}
	onlyForm := func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/in/a.bin" {
			_, _ = io.WriteString(w, thanks)
		} else {
			http.NotFound(w, r)
		}
	}
	for name, c := range map[string]struct {
		upload, get http.HandlerFunc
		form        bool
		flags       []string
		exit        int
	}{
		"portal":               {upload: portal, get: portal, exit: 1},
		"portal that is gone":  {upload: portal, get: http.NotFound, exit: 1},
		"portal with 303":      {upload: seeOther, get: seeOther, exit: 1},
		"earlier version":      {upload: portal, get: text(file[:len(file)-1] + "x"), exit: 1},
		"longer file":          {upload: portal, get: text(file + "x"), exit: 1},
		"busy server":          {upload: portal, get: status(502), flags: []string{"--retries", "0"}, exit: 1},
		"form and portal":      {upload: portal, get: portal, form: true, exit: 1},
		"form and 303":         {upload: seeOther, get: seeOther, form: true, exit: 1},
		"readable":             {upload: text(thanks), get: text(file)},
		"no GET":               {upload: text(thanks), get: status(405)},
		"signed for PUT":       {upload: text(thanks), get: status(403)},
		"login for reading":    {upload: text(thanks), get: status(401), flags: []string{"-u", "bob:tiger"}},
		"page wanted":          {upload: text(thanks), get: text(thanks), flags: []string{"-H", "Accept: text/html"}},
		"result elsewhere":     {upload: seeOther, get: http.NotFound},
		"form":                 {upload: text(thanks), get: http.NotFound, form: true},
		"form that stays":      {upload: text(thanks), get: onlyForm, form: true},
		"form under all paths": {upload: text(thanks), get: text(plainPage), form: true},
		"form and its result":  {upload: seeOther, get: text(plainPage), form: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var uploads atomic.Int32
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if n, _ := io.Copy(io.Discard, r.Body); n == 0 {
					c.get(w, r)
					return
				}
				uploads.Add(1)
				c.upload(w, r)
			}))
			defer server.Close()
			dir := speedtest.MemoryDir(t)
			writeFiles(t, dir, map[string]string{"a.bin": file})
			source := filepath.Join(dir, "a.bin")
			if c.form {
				source = "--form=file=@" + source
			}
			args := []string{"put", "-q", "--data-dir", filepath.Join(dir, "data"), "--protocol=put", source, server.URL + "/in/a.bin"}
			if c.form {
				args[4] = "--protocol=post"
			}
			var out strings.Builder
			exit := run(t.Context(), append(args, c.flags...), http.NoBody, &out, &out)
			if exit != c.exit || uploads.Load() != 1 || strings.Contains(out.String(), "warning") {
				t.Errorf("exit code %d after %d uploads, want %d after one:\n%s", exit, uploads.Load(), c.exit, &out)
			}
		})
	}
}
