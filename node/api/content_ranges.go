package api

import (
	"errors"
	"fmt"
	"io"
	"mime"
	"net/http"
	"strings"
	"time"

	"godwit/actors"
	"godwit/transfer/errcode"
)

// serveRanges responds to GET and HEAD with content, or ranges of it. The function open reads the content
// from an offset. If the first byte cannot be read, refuse writes the response instead. A later
// failure aborts the connection.
func serveRanges(w http.ResponseWriter, r *http.Request, content actors.Content, open func(offset int64) (io.ReadCloser, error), refuse func(error)) {
	header := w.Header()
	if content.Tag != "" {
		header.Set("ETag", `"`+content.Tag+`"`)
	}
	header.Set("Content-Type", mediaType(content.Type))
	header.Set("Content-Disposition", mime.FormatMediaType("inline", map[string]string{"filename": content.Name}))
	header.Set("Cache-Control", "private, no-store")
	setBrowserPolicy(header, hasSignature(r))
	source := &contentBody{size: content.Size, open: open}
	defer source.close()
	out := &contentWriter{ResponseWriter: w, body: source, head: r.Method == http.MethodHead, refuse: refuse}
	if content.Size < 0 {
		serveStream(out, r)
	} else {
		http.ServeContent(out, r, "", time.Time{}, source)
	}
	if source.err != nil && out.begun {
		panic(http.ErrAbortHandler) // the response is incomplete
	}
}

// setBrowserPolicy keeps a browser from running scripts in untrusted content. Other origins may embed the content only
// through a signed link.
func setBrowserPolicy(header http.Header, signed bool) {
	sandbox := "sandbox"
	embedders := "same-origin"
	if signed {
		embedders = "cross-origin"
	}
	// A browser's built-in media player makes its own request for the file, which fails unless the sandboxed tab keeps
	// its origin.
	if signed && isPlayable(header.Get("Content-Type")) {
		sandbox += " allow-same-origin"
	}
	header.Set("Content-Security-Policy", sandbox)
	header.Set("X-Content-Type-Options", "nosniff")
	header.Set("Cross-Origin-Resource-Policy", embedders)
}

// isPlayable reports whether a media type is audio or video. Browsers render any type that ends in +xml as a document.
func isPlayable(contentType string) bool {
	name, _, _ := strings.Cut(contentType, ";")
	kind, _, _ := strings.Cut(name, "/")
	return (kind == "audio" || kind == "video" || name == "application/ogg") && !strings.HasSuffix(name, "+xml")
}

// mediaType returns the normalized media type, or application/octet-stream if it is missing or invalid.
func mediaType(given string) string {
	if name, parameters, err := mime.ParseMediaType(given); err == nil && strings.Contains(name, "/") {
		return mime.FormatMediaType(name, parameters)
	}
	return "application/octet-stream"
}

// serveStream sends content of unknown size in full, without range support.
func serveStream(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Accept-Ranges", "none")
	w.WriteHeader(http.StatusOK)
	if r.Method != http.MethodHead {
		_, _ = io.Copy(w, w.(*contentWriter).body) // the body records any read error
	}
}

// contentBody is seekable content. It is opened at its current position when the first byte is read.
type contentBody struct {
	open      func(offset int64) (io.ReadCloser, error)
	size, pos int64
	stream    io.ReadCloser
	// ahead holds the bytes that were read ahead. err is the last read error other than EOF.
	ahead []byte
	err   error
}

// Seek implements [io.Seeker].
func (b *contentBody) Seek(offset int64, whence int) (int64, error) {
	switch whence {
	case io.SeekCurrent:
		offset += b.pos
	case io.SeekEnd:
		offset += b.size
	}
	if offset < 0 {
		return b.pos, fmt.Errorf("invalid seek offset %d", offset)
	}
	if offset != b.pos {
		b.close()
		b.pos = offset
	}
	return offset, nil
}

func (b *contentBody) close() {
	if b.stream != nil {
		_ = b.stream.Close()
	}
	b.stream = nil
	b.ahead = nil
}

// Read implements [io.Reader].
func (b *contentBody) Read(p []byte) (int, error) {
	if len(b.ahead) == 0 {
		return b.read(p)
	}
	n := copy(p, b.ahead)
	b.ahead = b.ahead[n:]
	b.pos += int64(n)
	return n, nil
}

func (b *contentBody) read(p []byte) (n int, err error) {
	if b.stream == nil {
		b.stream, err = b.open(b.pos)
	}
	if err == nil {
		n, err = b.stream.Read(p)
		b.pos += int64(n)
	}
	if err != nil && !errors.Is(err, io.EOF) {
		b.err = err
	}
	return n, err
}

// wait blocks until a byte is available, EOF is reached, or a read fails.
func (b *contentBody) wait() error {
	first := make([]byte, 32<<10) // the read size of ServeContent
	n, err := b.read(first)
	b.ahead = first[:n]
	b.pos -= int64(n)
	if errors.Is(err, io.EOF) {
		return nil
	}
	return err
}

// contentWriter delays the response header until the first byte is available, so that an earlier error can be sent as
// an error response. Each write is flushed immediately, because the next one may be a long time away.
type contentWriter struct {
	http.ResponseWriter
	body   *contentBody
	head   bool
	refuse func(error)
	// begun is set once the header of a successful response has been written. refused is set if an error response was
	// written instead.
	begun, refused bool
}

// WriteHeader implements [http.ResponseWriter].
func (a *contentWriter) WriteHeader(status int) {
	var err error
	parts := strings.HasPrefix(a.Header().Get("Content-Type"), "multipart/") // each part starts at a different offset
	switch {
	case status == http.StatusRequestedRangeNotSatisfiable:
		err = errcode.FieldErrorf(errcode.Offset, "Range", "invalid range for content of %d bytes", a.body.size)
	case status < http.StatusMultipleChoices && !a.head && !parts && a.body.size != 0:
		err = a.body.wait()
	}
	if err != nil {
		a.refused = true
		a.refuse(err)
		return
	}
	a.begun = true
	a.ResponseWriter.WriteHeader(status)
}

// Write implements [http.ResponseWriter].
func (a *contentWriter) Write(p []byte) (int, error) {
	if a.refused {
		return len(p), a.body.err
	}
	n, err := a.ResponseWriter.Write(p)
	if err == nil {
		err = http.NewResponseController(a.ResponseWriter).Flush()
	}
	return n, err
}
