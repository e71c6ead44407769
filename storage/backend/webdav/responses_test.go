package webdav_test

import (
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"

	"godwit/internal/speedtest"
	"godwit/storage/backend"
	"godwit/storage/backend/backendtest"
)

const (
	multistatusStart = `<multistatus xmlns="DAV:">`
	folderItself     = "<response><href>/dav/</href></response>"
)

func TestEncodingsOfResponses(t *testing.T) {
	for _, c := range []struct {
		declared string
		actual   encoding.Encoding
	}{
		{"UTF-16", unicode.UTF16(unicode.LittleEndian, unicode.UseBOM)},
		{"UTF-16", unicode.UTF16(unicode.BigEndian, unicode.UseBOM)},
		{"UTF-16LE", unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM)},
		{"UTF-16BE", unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM)},
		{"utf-16", unicode.UTF8},
		{"ISO-8859-1", charmap.ISO8859_1},
	} {
		document, err := c.actual.NewEncoder().String(`<?xml version="1.0" encoding="` + c.declared + `"?>` +
			multistatusStart + folderItself + "<response><href>/dav/café</href></response></multistatus>")
		must(t, err)
		addr := serve(t, t.TempDir(), func(w http.ResponseWriter, _ *http.Request, _ http.Handler) {
			w.WriteHeader(http.StatusMultiStatus)
			_, _ = io.WriteString(w, document)
		})
		got := backendtest.Paths(newClient(t).List(t.Context(), root(addr), backend.ListOptions{}))
		if !slices.Equal(got, []string{"café"}) {
			t.Errorf("%v as %s: got %q", c.actual, c.declared, got)
		}
	}
}

func TestEndlessResponses(t *testing.T) {
	speedtest.Slow(t)
	for start, repeated := range map[string]string{"": folderItself, "<response><href>": "x", folderItself: " "} {
		addr := serve(t, t.TempDir(), func(w http.ResponseWriter, _ *http.Request, _ http.Handler) {
			w.WriteHeader(http.StatusMultiStatus)
			_, err := io.WriteString(w, multistatusStart+start)
			for err == nil {
				_, err = io.WriteString(w, strings.Repeat(repeated, 1000))
			}
		})
		var listErr error
		for _, err := range newClient(t).List(t.Context(), root(addr), backend.ListOptions{}) {
			listErr = err
		}
		for _, err := range []error{listErr, newClient(t).Remove(t.Context(), root(addr))} {
			if err == nil || !strings.Contains(err.Error(), "more than 1 MiB without a complete entry") {
				t.Errorf("%q for ever: %v", repeated, err)
			}
		}
	}
}
