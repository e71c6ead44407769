package framing

import (
	"bufio"
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/iotest"
)

const (
	ok      = "HTTP/1.1 200 OK\r\n"
	chunked = ok + "Transfer-Encoding: chunked\r\n\r\n"
	chunks  = "2\r\nhe\r\n3\r\nllo\r\n0\r\n\r\n"
)

// sloppy are responses whose content is "hello", and whose end does not depend on the connection.
var sloppy = map[string]string{
	"strict":              ok + "Content-Length: 5\r\n\r\nhello",
	"line feeds":          "HTTP/1.1 200 OK\nContent-Length: 5\n\nhello",
	"status line":         "http/1.1  200OK\r\nContent-Length: 5\r\n\r\nhello",
	"version 2":           "HTTP/2 200\r\nContent-Length: 5\r\n\r\nhello",
	"repeated length":     ok + "Content-Length: 5, 05\r\ncontent-length:5\r\n\r\nhello",
	"space before colon":  ok + "Content-Length : 5\r\n\r\nhello",
	"folded length":       ok + "Content-Length:\r\n\t5\r\n\r\nhello",
	"odd fields":          ok + "Größe (alt): 1\r\n: x\r\nA: \x01\rb\r\nContent-Length: 5\r\n\r\nhello",
	"long field":          ok + "A: " + strings.Repeat("a", 500) + "\r\nContent-Length: 5\r\n\r\nhello",
	"identity":            ok + "Transfer-Encoding: identity\r\nContent-Length: 5\r\n\r\nhello",
	"informational":       "HTTP/1.1 103 Early Hints\nLink: </a>\n\n" + chunked + chunks,
	"chunked twice":       ok + "Transfer-Encoding: chunked\r\nTransfer-Encoding: identity, Chunked\r\n\r\n" + chunks,
	"chunks and length":   ok + "Content-Length: 2\r\nTransfer-Encoding: chunked\r\n\r\n" + chunks,
	"chunks in HTTP/1.0":  "HTTP/1.0 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n" + chunks,
	"chunks without CR":   chunked + strings.ReplaceAll(chunks, "\r", ""),
	"digest in a trailer": ok + "Trailer: A, digest\r\nTransfer-Encoding: chunked\r\n\r\n5\r\nhello\r\n0\r\nDigest : a\x00b\nodd\n\r\n",
	"extension, trailers": ok + "Trailer: Content-Length\r\nTransfer-Encoding: chunked\r\n\r\n00000000000000000005 ;a=b\r\nhello\r\n0\r\nodd\nA: b\r\n\r\n",
}

// next reads a final response as net/http does.
func next(in *bufio.Reader, method string) (*http.Response, string, error) {
	for {
		response, err := http.ReadResponse(in, &http.Request{Method: method})
		if err != nil {
			return nil, "", err
		}
		body, err := io.ReadAll(response.Body)
		_ = response.Body.Close()
		if response.StatusCode >= 200 || response.StatusCode == 101 || err != nil {
			return response, string(body), err
		}
	}
}

func reader(in io.Reader) *Reader { return NewReader(in, 64, 1<<10) }

func TestSloppyResponsesAreRead(t *testing.T) {
	for name, text := range sloppy {
		for _, conn := range []io.Reader{strings.NewReader(text + text), iotest.OneByteReader(strings.NewReader(text + text))} {
			r := reader(conn)
			in := bufio.NewReader(r)
			for range 2 {
				if _, body, err := next(in, http.MethodGet); err != nil || body != "hello" || !r.Complete() {
					t.Errorf("%s: %q, %v, complete: %v", name, body, err, r.Complete())
				}
			}
		}
	}
}

func TestCutResponsesAreNeverWhole(t *testing.T) {
	for name, text := range sloppy {
		for n := range len(text) {
			_, body, err := next(bufio.NewReader(reader(strings.NewReader(text[:n]))), http.MethodGet)
			if !errors.Is(err, io.ErrUnexpectedEOF) {
				t.Errorf("%s, cut after %d bytes: %q, %v", name, n, body, err)
			}
		}
	}
}

func TestResponsesWithoutBody(t *testing.T) {
	for first, method := range map[string]string{
		chunked: http.MethodHead, ok + "Content-Length: 9\r\n\r\n": http.MethodHead,
		"HTTP/1.1 304 Not Modified\r\nContent-Length: 9\r\n\r\n": http.MethodGet, "HTTP/1.1 204\r\n\r\n": http.MethodGet,
	} {
		r := reader(strings.NewReader(first + sloppy["chunks without CR"]))
		in := bufio.NewReader(r)
		r.Expect(method == http.MethodHead)
		if _, body, err := next(in, method); err != nil || body != "" || !r.Complete() {
			t.Errorf("reading the response %q gives the body %q and the error %v, want a complete response without a body",
				first, body, err)
		}
		r.Expect(false)
		if _, body, err := next(in, http.MethodGet); err != nil || body != "hello" {
			t.Errorf("after %q: %q, %v", first, body, err)
		}
	}
}

func TestErrorsSayWhatIsWrong(t *testing.T) {
	for text, want := range map[string]string{
		"SSH-2.0-x":                                      "missing status line",
		"HTTP/1.1 20 OK\r\n\r\n":                         "three-digit",
		"HTTPS/1.1 200 OK\r\n\r\n":                       "HTTP version",
		ok + "A: \x00\r\n\r\n":                           "NUL byte",
		ok + "Content-Length 5\r\n\r\n":                  "no colon",
		ok + "Content-Length\v: 5\r\n\r\n":               "control character",
		ok + "Content-Length: 5, 6\r\n\r\n":              "Content-Length values 5 and 6",
		ok + "Content-Length: -5\r\n\r\n":                "not a decimal number",
		ok + "Transfer-Encoding: gzip, chunked\r\n\r\n":  "Transfer-Encoding gzip",
		ok + "Transfer-Encoding: chunky\r\n\r\n":         "unknown Transfer-Encoding",
		ok + strings.Repeat("A: b\r\n", 200):             "header exceeds the limit of 1.0 KiB",
		chunked + "0\r\n" + strings.Repeat("a", 2000):    "trailer exceeds the limit of 1.0 KiB",
		chunked + "1;" + strings.Repeat("a", 5000):       "limit of 4.0 KiB",
		chunked + "hello\r\n":                            "hexadecimal",
		chunked + "\r\n\r\n":                             "hexadecimal",
		chunked + "4\r\nhello\n0\r\n\r\n":                "longer than its declared size",
		chunked + "8000000000000000\r\nhello\r\n0\r\n\r": "below 2^63",
	} {
		_, _, err := next(bufio.NewReader(reader(strings.NewReader(text))), http.MethodGet)
		if invalid, found := errors.AsType[*Error](err); !found || !strings.Contains(invalid.Reason, want) {
			t.Errorf("%.60q: %v, want %q", text, err, want)
		}
	}
}

// Package net/http accepts whatever a Reader delivers, and agrees on where a response ends.
func FuzzReader(f *testing.F) {
	for _, text := range sloppy {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		r := reader(strings.NewReader(text))
		in := bufio.NewReader(r)
		response, _, err := next(in, http.MethodGet)
		_, invalid := errors.AsType[*Error](err)
		switch {
		case invalid, errors.Is(err, io.ErrUnexpectedEOF):
		case err != nil:
			t.Fatal(err)
		case !response.Close && response.StatusCode >= 200 && (!r.Complete() || in.Buffered() > 0):
			t.Fatal("the ends differ")
		}
	})
}
