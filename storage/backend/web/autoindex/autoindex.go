// Package autoindex parses the pages that web servers generate for folders: the HTML of nginx, Apache,
// Caddy, IIS, Nexus, Artifactory, rclone, Go's http.FileServer and Python's http.server, and the JSON of
// nginx and Caddy.
package autoindex

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"net/url"

	"godwit/storage/backend"
	"godwit/transfer/errcode"
)

const (
	// maxToken bounds a tag or text of HTML, and an entry of JSON, in bytes.
	maxToken = 1 << 20
	// signatureSize is how many bytes at the start of a page are compared with the templates of servers.
	signatureSize = 4 << 10
)

// Source says where a page of an index comes from.
type Source struct {
	// URL is the URL of the page. Folder is that of the listed folder, and its path ends in a slash.
	URL, Folder *url.URL
	// Number is 1 for the first page.
	Number int
	// AnyTitle accepts an HTML page of an unknown server, if its links show the names of their targets.
	// If Delimited is set too, the page needs no closing tags.
	AnyTitle bool
	// Delimited means that reading the page fails if it is cut off in transit.
	Delimited bool
	// Ambiguous, if not nil, is called instead of add for a file that may be a folder whose link lacks the final slash.
	Ambiguous func(backend.Info) error
}

// Parse calls add for each entry of a page, and returns the link to the next page, or "". The Path of
// an entry is its name, which may be unsafe. Parse succeeds only if the page is a whole index and no
// entry was left out; otherwise the entries that were added must be discarded. Errors of r and add are
// returned as they are.
func Parse(r io.Reader, page Source, add func(backend.Info) error) (next string, err error) {
	in := bufio.NewReaderSize(r, signatureSize)
	start, err := in.Peek(signatureSize)
	if err != nil && !errors.Is(err, io.EOF) {
		return "", err
	}
	if isGoIndex(start, page) {
		return "", parseGoIndex(in, add)
	}
	switch start = bytes.TrimLeft(start, " \t\r\n\ufeff"); {
	case bytes.HasPrefix(start, []byte("[")):
		return "", parseJSON(in, add)
	case bytes.HasPrefix(start, []byte("<")):
		p := &htmlPage{Source: page, base: page.URL, add: func(entry backend.Info, _ *url.URL) error { return add(entry) }}
		p.recognize(start)
		err := p.parse(in)
		return p.nextPage(), err
	}
	return "", notIndex()
}

const notIndexText = "the server's response is not the index of a folder; a file such as index.html may take its place"

func notIndex() error { return errcode.Errorf(errcode.ListFailed, notIndexText) }

// unknownPage returns the error for a page that Source.AnyTitle may make acceptable.
func unknownPage() error {
	return errcode.Errorf(errcode.ListFailed, notIndexText+". If the page does link to all files, use --any-index")
}

func tokenTooLong() error {
	return errcode.Errorf(errcode.ListFailed, "the index has a tag, text or value of more than %d MiB", maxToken>>20)
}

func cutShort() error { return errcode.Errorf(errcode.ListFailed, "the index page is cut short") }

// silentLimit is the number of entries after which Caddy and Nexus, by default, end an index without
// notice.
const silentLimit = 10_000

// checkSilentLimit fails if a server may have left out entries. setting names its limit.
func checkSilentLimit(count int, server, setting string) error {
	if count != silentLimit {
		return nil
	}
	return errcode.Errorf(errcode.ListFailed,
		"the index has exactly %d entries, so %s may have left out others; raise %s", count, server, setting)
}

func checkCaddyLimit(count int) error {
	return checkSilentLimit(count, "Caddy", "file_limit of its browse option")
}
