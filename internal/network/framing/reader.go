// Package framing rewrites HTTP/1 responses into the strict form that net/http accepts.
//
// Some gateways duplicate Transfer-Encoding and Content-Length, and some small servers omit the
// carriage return from line endings. Package net/http rejects such responses because its parser is
// shared with the server, which must guard against request smuggling. A [Reader] accepts any
// unambiguous response, and otherwise returns a descriptive error. Errors never quote the response.
package framing

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"math"
	"strconv"
	"sync/atomic"

	"github.com/dustin/go-humanize"
)

// maxChunkLine is the length limit in bytes for the line that starts a chunk.
const maxChunkLine = 4 << 10

// Error describes why a response is not valid HTTP.
type Error struct{ Reason string }

// Error implements the error interface.
func (e *Error) Error() string { return "invalid HTTP response: " + e.Reason }

func invalid(format string, args ...any) error { return &Error{fmt.Sprintf(format, args...)} }

type part int

const (
	header part = iota
	firstChunk
	nextChunk
)

// Reader reads HTTP responses from a single connection. It drops chunk extensions and all trailer fields other than
// digests.
type Reader struct {
	in        *bufio.Reader
	maxHeader int
	toHEAD    atomic.Bool

	// Read first returns the bytes in rewritten, which hold a normalized header or chunk line. It then passes through
	// left bytes of input unchanged, and then parses the part of the response given by next.
	rewritten []byte
	left      int64
	next      part
	// informational is set if the last header had a 1xx status, so the final response is still to
	// come.
	informational bool
	// buffer is the reusable backing array of rewritten.
	buffer []byte
	// lines is preallocated space for a typical header.
	lines [1 << 10]byte
	err   error
}

// NewReader returns a Reader with a buffer of bufferSize bytes, which larger reads bypass. Headers are limited to
// maxHeader bytes.
func NewReader(conn io.Reader, bufferSize, maxHeader int) *Reader {
	return &Reader{in: bufio.NewReaderSize(conn, bufferSize), maxHeader: maxHeader}
}

// Expect tells the Reader whether the next response is to a HEAD request, which has no body regardless of its header.
// It may be called during a Read.
func (r *Reader) Expect(isHEAD bool) { r.toHEAD.Store(isHEAD) }

// Complete reports whether the last Read reached the end of a response.
func (r *Reader) Complete() bool {
	return len(r.rewritten) == 0 && r.left == 0 && r.next == header && !r.informational
}

// Read implements io.Reader. It returns an *[Error] for an invalid response, and never completes a
// response that was cut off.
func (r *Reader) Read(p []byte) (int, error) {
	if len(r.rewritten) == 0 && r.left == 0 && r.err == nil {
		if r.next == header {
			r.err = r.readHeader()
		} else {
			r.err = r.readChunkStart()
		}
	}
	switch {
	case r.err != nil:
		return 0, r.err
	case len(r.rewritten) > 0:
		n := copy(p, r.rewritten)
		r.rewritten = r.rewritten[n:]
		return n, nil
	}
	n, err := r.in.Read(p[:min(int64(len(p)), r.left)])
	r.left -= int64(n)
	return n, err
}

func (r *Reader) readHeader() error {
	if err := r.checkStart(); err != nil {
		return err
	}
	lines, err := r.readLines("header")
	if err != nil {
		return err
	}
	h, err := parseHeader(lines)
	if err != nil {
		return err
	}
	r.emit(h.appendTo(r.buffer[:0]))
	r.informational = h.status/100 == 1 && h.status != 101
	switch {
	case r.informational, r.toHEAD.Load(), h.status == 204, h.status == 304:
	case h.chunked:
		r.next = firstChunk
	case h.length >= 0:
		r.left = h.length
	default:
		r.left = math.MaxInt64 // until the connection closes
	}
	return nil
}

// checkStart checks the start of a response, and fails at the first byte that cannot be HTTP. It
// does not wait for the end of the header, because a server of another protocol may never send an
// empty line.
func (r *Reader) checkStart() error {
	const start = "HTTP"
	for n := 1; n <= len(start); n++ {
		got, err := r.in.Peek(n)
		switch {
		case err != nil && n == 1:
			return err
		case err != nil:
			return unexpected(err)
		case !bytes.EqualFold(got, []byte(start[:n])):
			return invalid("missing status line; the port may use another protocol or HTTP/0.9")
		}
	}
	return nil
}

// readLines reads until it finds an empty line and returns the preceding lines, each terminated by LF. The result is
// valid only until the next call.
func (r *Reader) readLines(what string) ([]byte, error) {
	lines := r.lines[:0]
	for total := 0; ; {
		line, size, err := r.readLine(r.maxHeader - total)
		switch {
		case errors.Is(err, bufio.ErrTooLong):
			return nil, invalid("%s exceeds the limit of %s", what, humanize.IBytes(uint64(r.maxHeader)))
		case err != nil:
			return nil, err
		case len(line) == 0:
			return lines, nil
		}
		total += size
		lines = append(append(lines, line...), '\n')
	}
}

// readLine returns a line without its line ending, and the line's size including the ending. The
// line is valid until the next read. The error is bufio.ErrTooLong if the size would exceed limit.
func (r *Reader) readLine(limit int) (line []byte, size int, err error) {
	line, err = r.in.ReadSlice('\n')
	if errors.Is(err, bufio.ErrBufferFull) {
		line = bytes.Clone(line)
	}
	for errors.Is(err, bufio.ErrBufferFull) && len(line) <= limit {
		var more []byte
		more, err = r.in.ReadSlice('\n')
		line = append(line, more...)
	}
	switch {
	case len(line) > limit:
		return nil, 0, bufio.ErrTooLong
	case err != nil:
		return nil, 0, unexpected(err)
	}
	return bytes.TrimRight(line, "\r\n"), len(line), nil
}

// readChunkStart reads the end of the previous chunk and the size of the next. After the last chunk
// it reads the trailer.
func (r *Reader) readChunkStart() error {
	out := r.buffer[:0]
	if r.next == nextChunk {
		line, _, err := r.readLine(len("\r\n"))
		if len(line) > 0 || errors.Is(err, bufio.ErrTooLong) {
			return invalid("chunk is longer than its declared size")
		} else if err != nil {
			return err
		}
		out = append(out, "\r\n"...)
	}
	line, _, err := r.readLine(maxChunkLine)
	if errors.Is(err, bufio.ErrTooLong) {
		return invalid("chunk size line exceeds the limit of %s", humanize.IBytes(maxChunkLine))
	} else if err != nil {
		return err
	}
	digits, _, _ := bytes.Cut(line, []byte(";"))
	size, err := strconv.ParseUint(string(bytes.Trim(digits, " \t")), 16, 63)
	if err != nil {
		return invalid("chunk size is not a hexadecimal number below 2^63")
	}
	out = append(strconv.AppendUint(out, size, 16), "\r\n"...)
	r.left = int64(size)
	r.next = nextChunk
	if size == 0 {
		lines, err := r.readLines("trailer")
		if err != nil {
			return err
		}
		if out, err = appendDigests(out, lines); err != nil {
			return err
		}
		out = append(out, "\r\n"...)
		r.next = header
	}
	r.emit(out)
	return nil
}

// emit sets out as the next data for Read to return. The slice is kept for reuse unless it is unusually large.
func (r *Reader) emit(out []byte) {
	r.rewritten = out
	if cap(out) <= maxChunkLine {
		r.buffer = out
	}
}

func unexpected(err error) error {
	if errors.Is(err, io.EOF) {
		return io.ErrUnexpectedEOF
	}
	return err
}
