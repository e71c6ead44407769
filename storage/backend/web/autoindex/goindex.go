package autoindex

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"net/url"
	"strings"

	"godwit/storage/backend"
	"godwit/transfer/content"
)

// Index pages from Go's http.FileServer have no title, so they are recognized by their exact markup. They are not
// parsed as HTML, because Go does not escape "&" in link targets.
const (
	// goHead is the page preamble, which older versions of Go omit.
	goHead   = "<!doctype html>\n<meta name=\"viewport\" content=\"width=device-width\">\n"
	goStart  = "<pre>\n"
	goRowEnd = "</a>\n"
	goEnd    = "</pre>\n"
)

// goEscaper escapes a name the way http.FileServer does in link text.
var goEscaper = strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;", `"`, "&#34;", "'", "&#39;")

// isGoIndex reports whether a page begins like the index of Go's http.FileServer.
func isGoIndex(start []byte, page Source) bool {
	list, hasHead := bytes.CutPrefix(start, []byte(goHead))
	return bytes.HasPrefix(list, []byte(goStart)) && (hasHead || !page.AnyTitle)
}

func parseGoIndex(r io.Reader, add func(backend.Info) error) error {
	rows := bufio.NewScanner(r)
	rows.Buffer(nil, maxToken)
	rows.Split(splitGoRows)
	ended := false
	for first := true; rows.Scan() && rows.Err() == nil; first = false {
		row := rows.Text()
		if first {
			_, row, _ = strings.Cut(row, goStart)
		}
		if row == goEnd {
			ended = true
			continue
		}
		if !strings.HasSuffix(row, goRowEnd) && !strings.Contains(row, "</pre>") {
			return cutShort()
		}
		href, text, _ := strings.Cut(strings.TrimPrefix(row, `<a href="`), `">`)
		path, err := url.PathUnescape(strings.TrimPrefix(href, "./"))
		name, isDir := strings.CutSuffix(path, "/")
		if err != nil || name == "" || strings.Contains(name, "/") || text != goEscaper.Replace(path)+goRowEnd {
			return unknownPage()
		}
		if err := add(backend.Info{Path: name, Dir: isDir, Size: content.UnknownSize}); err != nil {
			return err
		}
	}
	switch err := rows.Err(); {
	case errors.Is(err, bufio.ErrTooLong):
		return tokenTooLong()
	case err != nil:
		return err
	case !ended:
		return cutShort()
	}
	return nil
}

// splitGoRows is a [bufio.SplitFunc] that ends a token after each link. A name may contain line feeds.
func splitGoRows(data []byte, atEOF bool) (advance int, token []byte, err error) {
	if i := bytes.Index(data, []byte(goRowEnd)); i >= 0 {
		return i + len(goRowEnd), data[:i+len(goRowEnd)], nil
	}
	if atEOF && len(data) > 0 {
		return len(data), data, nil
	}
	return 0, nil, nil
}
