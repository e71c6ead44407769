package fileserver

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"

	"godwit/internal/network"
	"godwit/storage/backend"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// The size that an SFTP or FTP server reports is only a hint. For gateways, mainframes and generated files it may be 0,
// too small, too large or missing. Only the protocol's end-of-file signal is reliable.

// smallFile is the maximum reported size of a file that is read into memory before the response is returned. The
// response can then carry the actual size, which avoids a second request if the server reported the wrong one.
const smallFile = backend.SmallFile

// FileStream reads an open file on an SFTP or FTP server, starting at the response's offset.
type FileStream interface {
	// Read returns io.EOF only after the server has confirmed the end of the file.
	network.Stream
	// Stat stops reading and fetches the file's attributes again. It returns UnknownFile if the server does not report
	// them, for example because a delete-on-read server already removed the file.
	Stat() (File, error)
}

// Small reports whether the file is small enough to be read in full when it is opened.
func (f File) Small() bool { return f.Size <= smallFile }

// ReadsToEnd reports whether r's body extends to the end of the file.
func (f File) ReadsToEnd(r *backend.Response) bool {
	return r.Length == content.UnknownSize || r.Offset+r.Length == f.Size
}

// Deliver sets the body of a response returned by Answer. The body withholds the file's last byte until the server has
// confirmed EOF and the file is known to be unchanged. Deliver may correct the size in the response. On error, it
// closes the stream.
func (f File) Deliver(ctx context.Context, t *network.Transport, host string, req backend.Request, r *backend.Response, s FileStream) *errcode.Error {
	b := &fileBody{FileStream: s, file: f, at: r.Offset, end: r.Offset + r.Length, growing: req.Growing}
	small := r.Offset == 0 && f.Small() && f.ReadsToEnd(r) && !req.DescribesOnly()
	length := r.Length
	r.ReportedSize = f.Size
	if small || length == content.UnknownSize {
		b.end = content.UnknownSize
		length = content.UnknownSize
	}
	r.Body = t.Watch(ctx, host, length, b)
	if !small {
		return nil
	}
	return readAhead(ctx, host, r)
}

// readAhead reads a supposedly small file into memory and updates r with its actual size.
func readAhead(ctx context.Context, host string, r *backend.Response) *errcode.Error {
	var head bytes.Buffer
	head.Grow(int(max(r.Size, 0)) + bytes.MinRead)
	n, err := head.ReadFrom(io.LimitReader(r.Body, smallFile+1))
	rest := r.Body
	switch {
	case err == nil && n <= smallFile:
		_ = rest.Close() // the content is complete
		r.Ranges = r.Ranges && n == r.Size
		r.Size = n
		r.Length = n
		r.Body = io.NopCloser(&head)
		return nil
	case err == nil:
		r.Size = content.UnknownSize
		r.Length = content.UnknownSize
		r.Ranges = false
	case n >= r.Size:
		_ = rest.Close()
		return network.Describe(ctx, err, host)
	}
	// Deliver the bytes that were read before any error, so that the download can resume after them. Reading further
	// returns the same error again.
	r.Body = struct {
		io.Reader
		io.Closer
	}{io.MultiReader(&head, rest), rest}
	return nil
}

// fileBody reads a range of a file.
type fileBody struct {
	FileStream
	// file holds the attributes that the server reported when the file was opened.
	file File
	// at is the offset of the next byte to read. end is the end offset of the range, or content.UnknownSize to read
	// until EOF.
	at, end int64
	// growing allows the file to be appended to while it is read.
	growing bool
}

// Read implements io.Reader.
func (b *fileBody) Read(p []byte) (int, error) {
	if b.at == b.end {
		return 0, io.EOF
	}
	if b.end != content.UnknownSize {
		p = p[:min(int64(len(p)), b.end-b.at)]
	}
	n, err := b.FileStream.Read(p)
	b.at += int64(n)
	switch {
	case isEnd(err) && (b.end == content.UnknownSize || b.at == b.end):
		err = b.checkUnchanged()
	case isEnd(err):
		err = b.wrongSize("less")
	case errcode.IsMissing(err): // callers would take this code to mean the open failed
		err = errcode.Errorf(errcode.Reset, "file was removed from the server while being read")
	case err != nil:
	case b.at == b.end && b.end == b.file.Size:
		err = b.checkEnd()
	default:
		return n, nil
	}
	if err != nil {
		return 0, err
	}
	b.end = b.at
	return n, io.EOF
}

// isEnd reports whether err is a confirmed end of file. It does not unwrap err, because errors from a broken connection
// may wrap io.EOF.
func isEnd(err error) bool {
	return err == io.EOF //nolint:errorlint // see above
}

// checkEnd checks that the file ends at its reported size.
func (b *fileBody) checkEnd() error {
	n, err := io.ReadFull(b.FileStream, make([]byte, 1))
	switch {
	case n > 0:
		return b.wrongSize("more")
	case !isEnd(err):
		return err
	}
	return b.checkUnchanged()
}

// checkUnchanged checks that the server reports the same attributes as when the file was opened.
func (b *fileBody) checkUnchanged() error {
	if b.file == UnknownFile {
		return nil
	}
	now, err := b.Stat()
	if err != nil || now == UnknownFile {
		return err
	}
	if b.growing && now.Size >= b.file.Size {
		return nil
	}
	sizeChanged := b.file.Size >= 0 && now.Size != b.file.Size
	timeChanged := !b.file.Modified.IsZero() && !now.Modified.Equal(b.file.Modified)
	if sizeChanged || timeChanged {
		return errcode.Errorf(errcode.SourceChanged, "file changed while being read")
	}
	return nil
}

// wrongSize returns the error for a file that does not end at its reported size.
func (b *fileBody) wrongSize(sent string) error {
	if err := b.checkUnchanged(); err != nil {
		return err
	}
	return errcode.Errorf(errcode.WrongSize, "server reported a size of %d bytes, but sent %s", b.file.Size, sent)
}

// ConnectionLost converts an error from a broken connection so that readers do not mistake it for EOF.
func ConnectionLost(err error) error {
	if !errors.Is(err, io.EOF) {
		return err
	}
	return fmt.Errorf("server closed the connection: %w", io.ErrUnexpectedEOF)
}
