package manifest

import (
	"bufio"
	"bytes"
	"cmp"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode/utf8"

	"godwit/internal/textfile"
	"godwit/transfer/errcode"
)

const (
	// maxEntry is the maximum size in bytes of a line or of a single entry in a document.
	maxEntry = 16 << 20
	// maxXMLText is the length in bytes at which XML text is truncated. The result is still too long to be a valid URL.
	maxXMLText = 1 << 20
	// overlongValue is the placeholder that [Read] substitutes for a JSON value larger than maxEntry, so that [Parse]
	// can reject the entry.
	overlongValue = `"\u0000overlong"`
	// lookahead is the number of bytes of a JSON value that are searched for a URL. headSize is the number of bytes of
	// input used to detect the format.
	lookahead = 4 << 10
	headSize  = 64 << 10
	// checkInterval is the number of bytes between calls to [Read]'s check function.
	checkInterval = 4 << 20
)

// errOverlong is returned for a line or entry longer than maxEntry.
func errOverlong(what string) error {
	return errcode.Errorf(errcode.URLTooLong, "%s must be at most %d bytes", what, maxEntry)
}

// Read returns a list's text for [Parse]. Oversized entries are truncated, keeping just enough for Parse to reject
// them. size is the expected size in bytes, or 0. Read calls check periodically and stops if it returns an error.
func Read(saved io.Reader, size int64, o Options, check func() error) ([]byte, error) {
	buffered := bufio.NewReader(io.MultiReader(saved)) // a terminal reports EOF only once
	limited := &io.LimitedReader{R: buffered, N: o.MaxBytes + 1}
	magic, _ := buffered.Peek(2) // the next read returns the same error
	compressed := isCompressed(magic)
	if compressed {
		var err error
		if limited.R, err = gzip.NewReader(buffered); err != nil {
			return nil, fmt.Errorf("cannot decompress file: %w", err)
		}
	}
	r := reader{in: bufio.NewReaderSize(textfile.NewReader(limited), headSize), text: make([]byte, 0, size), check: check}
	head, _ := r.in.Peek(headSize)
	switch head = textfile.Normalize(head); {
	case LooksLikeMetalink(head), looksLikePrefetchList(head):
		r.copyXML()
	case looksLikeJSON(withoutComments(head)):
		r.copyJSON(o.URLColumn)
	default:
		for len(r.peek()) > 0 {
			r.copyThrough("\r\n", maxEntry)
		}
	}
	switch {
	case limited.N == 0:
		return nil, fmt.Errorf("text exceeds %d bytes", o.MaxBytes)
	case compressed && r.failed != nil:
		return nil, fmt.Errorf("cannot decompress file: %w", r.failed)
	}
	return r.text, cmp.Or(r.failed, r.refused)
}

// reader copies a list into memory.
type reader struct {
	in    *bufio.Reader
	text  []byte
	check func() error
	// failed is the error from reading the input. refused is any other error that stopped the read.
	failed, refused error
}

// peek returns the next bytes without consuming them. The result is empty at EOF or after an error.
func (r *reader) peek() []byte {
	ahead, err := r.in.Peek(max(lookahead, r.in.Buffered()))
	if err != nil && !errors.Is(err, io.EOF) {
		r.failed = err
	}
	if r.failed != nil || r.refused != nil {
		return nil
	}
	return ahead
}

// keep consumes the peeked bytes in next and appends them to the text. It calls r.check after every checkInterval
// bytes.
func (r *reader) keep(next []byte) {
	if len(r.text)%checkInterval+len(next) >= checkInterval {
		r.refused = r.check()
	}
	r.text = append(r.text, next...)
	_, _ = r.in.Discard(len(next)) // cannot fail: already buffered
}

// copyPart copies input until the end callback returns a non-negative offset. The callback sees each byte exactly once.
// If the part is longer than limit bytes, copyPart discards the rest of it and returns true.
func (r *reader) copyPart(limit int, end func(next []byte) int) (cut bool) {
	start := len(r.text)
	for n := -1; n < 0 && len(r.peek()) > 0; {
		next := r.peek()
		if n = end(next); n >= 0 {
			next = next[:n]
		}
		if cut {
			_, _ = r.in.Discard(len(next)) // cannot fail: already buffered
		} else {
			r.keep(next)
			cut = len(r.text)-start > limit
		}
	}
	for i := len(r.text) - 1; cut && i >= start && r.text[i] >= utf8.RuneSelf; i-- {
		r.text[i] = '_' // a partial UTF-8 sequence would invalidate the whole list
	}
	return cut
}

// copyThrough is like copyPart, but copies up to and including the next byte in chars.
func (r *reader) copyThrough(chars string, limit int) {
	r.copyPart(limit, func(next []byte) int { return bytes.IndexAny(next, chars) })
	if next := r.peek(); len(next) > 0 {
		r.keep(next[:1])
	}
}

// copyXML copies an XML list, truncating oversized text. It rejects an entry that is too large because it has too many
// elements.
func (r *reader) copyXML() {
	for entry := 0; len(r.peek()) > 0; r.copyThrough(`<>"`, maxXMLText) {
		if bytes.HasPrefix(r.peek(), []byte("file")) || bytes.HasPrefix(r.peek(), []byte("uri")) {
			entry = len(r.text)
		} else if len(r.text)-entry > maxEntry {
			r.refused = errOverlong("an entry")
		}
	}
}

// copyJSON copies a JSON list, replacing oversized values with overlongValue. The array of files may be any length, so
// the limit applies to its elements instead. A member is assumed to be that array if it has a known name or there is a
// URL near its start.
func (r *reader) copyJSON(urlColumn string) {
	chosen, _, _ := strings.Cut(urlColumn, ".")
	names := append([]string{chosen}, listMembers...)
	var key []byte
	mayBeList := func(head []byte) bool {
		return len(key) == 0 || bytes.Contains(head, []byte(`://`)) || bytes.Contains(head, []byte(`:\/`)) ||
			slices.ContainsFunc(names, func(name string) bool { return strings.EqualFold(name, string(bytes.Trim(key, `"`))) })
	}
	inList := false
	for next := r.peek(); len(next) > 0; next = r.peek() {
		switch c := next[0]; {
		case strings.IndexByte(betweenValues, c) >= 0:
			r.keep(next[:1])
		case c == ']', c == '}', (c == '[' || c == '{') && !inList && mayBeList(next[:min(len(next), lookahead)]):
			inList = c == '['
			key = nil
			r.keep(next[:1])
		default:
			start := len(r.text)
			if r.copyPart(maxEntry, new(valueScanner).end) {
				r.text = append(r.text[:start], overlongValue...)
			}
			key = r.text[start:]
		}
	}
}
