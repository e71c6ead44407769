package send

import (
	"cmp"
	"context"
	"io"
	"io/fs"
	"sync"
	"sync/atomic"

	"github.com/minio/crc64nvme"

	"godwit/actors/internal/copying/fetch"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// pieceSize is the size of the smallest range that gets its own checksum. If the server confirms
// only part of such a range, that part is read again to compute its checksum.
const pieceSize = 1 << 20

// Content is the body of an upload: a sequence of literal text and source files. It is safe for concurrent use.
type Content struct {
	segments []segment
	size     int64
	// serverFile is the source file if it is on a remote server, and nil otherwise.
	serverFile *ServerFile
	pieceSize  int64
	// verify, if not nil, is called before the last bytes are sent. If it fails, they are withheld so that the server
	// cannot complete the upload.
	verify func(context.Context) error
	// run counts and rate-limits the bytes sent. onSent is also called with each count.
	run    *fetch.Run
	onSent func(n int64)

	// latest is the most recently opened reader, or nil.
	latest atomic.Pointer[reader]

	mu   sync.Mutex
	sums sums
}

// segment is a request.Segment with its offset.
type segment struct {
	offset, size int64
	text         []byte
	source       Source // nil for text
}

// Source is a specific version of a file to upload: a [Pinned] or a [ServerFile].
type Source interface {
	// OpenRange returns a reader for length bytes starting at offset. The reader's errors are of type *errcode.Error.
	// If the file has changed, the reader withholds the final bytes so that the server cannot complete the upload.
	OpenRange(ctx context.Context, offset, length int64) (io.ReadCloser, error)
	// Lost returns the reason why this version has become unreadable, or nil if it is still readable.
	Lost() *errcode.Error
}

// NewContent returns the content made up of segments. sourceOf returns the Source for each segment that is not literal
// text. counted is called with the number of bytes sent, and run counts and rate-limits them.
func NewContent(run *fetch.Run, segments []request.Segment, sourceOf func(request.Segment) Source, counted func(n int64)) *Content {
	c := &Content{run: run, onSent: counted, pieceSize: pieceSize}
	for _, s := range segments {
		size := s.Size()
		if size == 0 && s.Source.IsZero() {
			continue
		}
		at := segment{offset: c.size, size: size, text: s.Text}
		if !s.Source.IsZero() {
			at.source = sourceOf(s)
		}
		if serverFile, ok := at.source.(*ServerFile); ok {
			// Keep a separate checksum for every read, however small. Otherwise, if the destination confirms only part
			// of a range, that part would have to be fetched from the source server again to compute its checksum.
			c.serverFile = serverFile
			c.pieceSize = 1
		}
		c.segments = append(c.segments, at)
		c.size += size
	}
	return c
}

// Size returns the length of the content in bytes.
func (c *Content) Size() int64 { return c.size }

// mode returns the file's permissions if the content is a single file. It returns 0 otherwise, or
// if the file was not opened yet.
func (c *Content) mode() fs.FileMode {
	if len(c.segments) == 1 {
		if stored, ok := c.segments[0].source.(*Pinned); ok {
			return fs.FileMode(stored.mode.Load())
		}
	}
	return 0
}

// Lost returns the reason why the content can no longer be sent, or nil if it still can.
func (c *Content) Lost() *errcode.Error {
	for i := range c.segments {
		if p := c.segments[i].source; p != nil && p.Lost() != nil {
			return p.Lost()
		}
	}
	return nil
}

// Open returns a reader for sending length bytes starting at offset. The bytes are counted, rate-limited and
// checksummed. The reader implements io.WriterTo with large buffers.
func (c *Content) Open(ctx context.Context, offset, length int64) (io.ReadCloser, error) {
	ctx, cancel := context.WithCancel(ctx)
	raw, err := c.open(ctx, offset, length)
	if err != nil {
		cancel()
		return nil, err
	}
	r := &reader{raw: raw, cancel: cancel, content: c, start: offset, at: offset}
	if refused := c.latest.Swap(r); refused != nil && refused.start == offset { // resent bytes do not count as progress
		c.run.RemoveInFlight(min(refused.sent.Load(), c.run.InFlight()))
	}
	return r, nil
}

// openQuietly is like Open, but for bytes that are only read and not sent.
func (c *Content) openQuietly(ctx context.Context, offset, length int64) (io.ReadCloser, error) {
	raw, err := c.open(ctx, offset, length)
	if err != nil {
		return nil, err
	}
	return raw, nil
}

// open is like Open, but without counting or rate limiting.
func (c *Content) open(ctx context.Context, offset, length int64) (*rawReader, error) {
	if offset < 0 || length < 0 || offset > c.size-length {
		return nil, errcode.Errorf(errcode.Internal, "invalid byte range %d to %d for size %d", offset, offset+length, c.size)
	}
	r := &rawReader{ctx: ctx, content: c, at: offset, end: offset + length}
	// Open the source now to detect a change before anything is sent.
	if err := r.next(); err != nil {
		return nil, err
	}
	return r, nil
}

// rawReader reads a range of the content across its segments.
type rawReader struct {
	ctx     context.Context
	content *Content
	at, end int64
	index   int
	body    io.ReadCloser // current segment's reader; nil for text or none
}

// next advances to the segment that contains the next byte.
func (r *rawReader) next() error {
	r.close()
	for r.index < len(r.content.segments) {
		s := &r.content.segments[r.index]
		unread := s.offset+s.size > r.at
		emptyAhead := s.size == 0 && s.offset >= r.at
		if unread || emptyAhead {
			break
		}
		r.index++
	}
	atEnd := r.at == r.end && r.end > 0
	if r.index == len(r.content.segments) || atEnd {
		return nil
	}
	s := &r.content.segments[r.index]
	if s.source == nil {
		return nil
	}
	body, err := s.source.OpenRange(r.ctx, r.at-s.offset, min(s.offset+s.size, r.end)-r.at)
	r.body = body
	return err
}

// Read implements io.Reader. It fails with an *errcode.Error.
func (r *rawReader) Read(p []byte) (int, error) {
	if r.at == r.end {
		return 0, io.EOF
	}
	s := &r.content.segments[r.index]
	left := min(s.offset+s.size, r.end) - r.at
	n, err := r.readSegment(s, p[:min(int64(len(p)), left)])
	r.at += int64(n)
	if err == nil && r.at == s.offset+s.size && r.at < r.end {
		r.index++
		err = r.next()
	}
	return n, err
}

func (r *rawReader) readSegment(s *segment, p []byte) (int, error) {
	switch {
	case len(p) == 0: // an empty segment
		return 0, nil
	case s.source == nil:
		return copy(p, s.text[r.at-s.offset:]), nil
	}
	return r.body.Read(p)
}

// Close implements io.Closer.
func (r *rawReader) Close() error {
	r.close()
	return nil
}

func (r *rawReader) close() {
	if r.body != nil {
		_ = r.body.Close() // read-only, so the error is irrelevant
		r.body = nil
	}
}

// reader reads content for sending. It may be closed during a read, as the HTTP transport does
// after an early response.
type reader struct {
	content *Content
	cancel  context.CancelFunc
	// start is the offset at which the reader began. sent is the number of bytes sent since then.
	start int64
	sent  atomic.Int64

	mu     sync.Mutex
	raw    *rawReader
	closed bool
	// failed is the error returned by Content.verify, if any.
	failed error
	// at is the offset of the range currently being checksummed. size and crc are the length and checksum of the data
	// read from that range so far.
	at, size int64
	crc      uint64
}

// Read implements io.Reader.
func (r *reader) Read(p []byte) (int, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.closed {
		return 0, io.ErrClosedPipe
	}
	if r.failed != nil {
		return 0, r.failed
	}
	r.content.run.AwaitSource(1)
	n, err := r.raw.Read(p[:r.content.run.ChunkSize(len(p))])
	r.content.run.AwaitSource(-1)
	if n > 0 {
		r.crc = crc64nvme.Update(r.crc, p[:n])
		r.size += int64(n)
		if r.size >= r.content.pieceSize || r.raw.at == r.raw.end {
			r.addSum()
		}
		if verify := r.content.verify; verify != nil && r.raw.at == r.content.size {
			r.failed = verify(r.raw.ctx)
			if r.failed != nil {
				return 0, r.failed
			}
		}
		r.sent.Add(int64(n))
		r.content.onSent(int64(n))
		err = cmp.Or(err, r.content.run.Sent(n))
	}
	return n, err
}

// buffers pools copy buffers.
var buffers = sync.Pool{New: func() any { return new([backend.StreamBuffer]byte) }}

// WriteTo implements io.WriterTo with large reads.
func (r *reader) WriteTo(w io.Writer) (total int64, err error) {
	buf := buffers.Get().(*[backend.StreamBuffer]byte)
	defer buffers.Put(buf)
	for {
		n, err := r.Read(buf[:])
		if n > 0 {
			written, writeErr := w.Write(buf[:n])
			total += int64(written)
			if writeErr != nil {
				return total, writeErr
			}
		}
		switch {
		case err == io.EOF: //nolint:errorlint // a wrapped EOF is a broken connection
			return total, nil
		case err != nil:
			return total, err
		}
	}
}

// addSum records the checksum of the current range and starts a new range.
func (r *reader) addSum() {
	r.content.mu.Lock()
	r.content.sums.add(piece{offset: r.at, size: r.size, crc: r.crc})
	r.content.mu.Unlock()
	r.at += r.size
	r.size = 0
	r.crc = 0
}

// Close implements io.Closer. It records the checksum of the last range read.
func (r *reader) Close() error {
	r.cancel()
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.closed {
		r.closed = true
		r.addSum()
		r.raw.close()
	}
	return nil
}

// crc64 returns the CRC-64/NVME of size bytes starting at offset. Ranges without a cached checksum are read again;
// those reads are not counted or rate-limited.
func (c *Content) crc64(ctx context.Context, offset, size int64) (crc uint64, err error) {
	c.mu.Lock()
	pieces := c.sums.cover(offset, offset+size)
	c.mu.Unlock()
	for _, p := range pieces {
		if p.gap {
			if p.crc, err = c.sum(ctx, p.offset, p.size); err != nil {
				return 0, err
			}
		}
		crc = backend.CombineCRC64(crc, p.crc, p.size)
	}
	return crc, nil
}

func (c *Content) sum(ctx context.Context, offset, size int64) (uint64, error) {
	h := crc64nvme.New()
	if err := c.copy(ctx, h, offset, size); err != nil {
		return 0, err
	}
	return h.Sum64(), nil
}

// copy reads a range without counting it.
func (c *Content) copy(ctx context.Context, w io.Writer, offset, size int64) error {
	raw, err := c.open(ctx, offset, size)
	if err != nil {
		return err
	}
	defer raw.close()
	buf := buffers.Get().(*[backend.StreamBuffer]byte)
	defer buffers.Put(buf)
	_, err = io.CopyBuffer(w, struct{ io.Reader }{raw}, buf[:])
	return err
}

// forget drops the cached checksums of a range. They are no longer needed once the server has confirmed the range.
func (c *Content) forget(offset, size int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.sums.forget(offset, offset+size)
}
