package syncio

import (
	"context"
	"io"

	"godwit/storage/backend"
	"godwit/storage/filecopy"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// chunkSize is the maximum size of one read, so that a rate limit is smooth.
const chunkSize = 128 << 10

// openFile is one version of a file that is ready to be read.
type openFile struct {
	*backend.Response
	version content.Version
	// growing allows the file to be appended to while it is read.
	growing bool
	// declared is the checksum that the user has declared, or the zero value.
	declared content.Checksum
	// transferred, if not nil, is called after each read.
	transferred func(n int) error
}

// digest describes a file that was read to its end.
type digest struct {
	version content.Version
	crc     uint64
}

// open opens a file. If whole is set, the size that a file server reports is ignored.
func (x *end) open(ctx context.Context, path string, whole bool) (*openFile, error) {
	return x.openRequest(ctx, x.request(path, whole))
}

func (x *end) request(path string, whole bool) backend.Request {
	req := x.at(path).Request()
	req.Whole = whole || x.growing || x.scheme.OverHTTP()
	req.Growing = x.growing
	return req
}

func (x *end) openRequest(ctx context.Context, req backend.Request) (*openFile, error) {
	resp, err := x.backend.Open(ctx, req)
	if err != nil {
		return nil, err
	}
	return &openFile{Response: resp, version: x.version(resp.Info()), growing: x.growing}, nil
}

// openSource opens the source of the entry, with the hooks and the declared checksum.
func (t *task) openSource(ctx context.Context) (*openFile, error) {
	if t.held != nil {
		return t.held.open(), nil
	}
	f, err := t.openWhenReady(ctx)
	if err != nil {
		return nil, err
	}
	f.declared = t.spec.Checksums[t.Path]
	if t.hooks.Transferred != nil {
		f.transferred = func(n int) error { return t.hooks.Transferred(ctx, n) }
	}
	err = t.refusePage(ctx, f.Response)
	if err == nil {
		err = t.checkSize(f)
	}
	if err != nil {
		f.close()
		return nil, err
	}
	if t.described != nil {
		return t.hold(f)
	}
	return f, nil
}

// Read reads the content without checking it; see [openFile.reader].
func (f *openFile) Read(p []byte) (int, error) {
	n, err := f.Body.Read(p[:min(len(p), chunkSize)])
	if n > 0 && f.transferred != nil {
		if err := f.transferred(n); err != nil {
			return 0, stopping(err)
		}
	}
	return n, err
}

// reader returns the content, checked against its size and its checksums.
func (f *openFile) reader() *filecopy.Reader {
	var body io.Reader = f
	if f.growing && f.Size >= 0 {
		body = io.LimitReader(f, f.Size)
	}
	r := filecopy.NewReader(body, f.Size)
	if f.File.HasCRC64 {
		r.Expect(content.CRC64Checksum(f.File.CRC64))
	}
	if f.declared.Algorithm == "" { // a declared checksum takes precedence, as in a transfer
		r.ExpectStored(f.Checksum)
	}
	r.Expect(f.declared)
	return r
}

// drain reads and closes the file.
func (f *openFile) drain() (digest, error) { return f.drainTo(io.Discard) }

// drainTo is like drain, and writes the content to w.
func (f *openFile) drainTo(w io.Writer) (digest, error) {
	defer f.close()
	r := f.reader()
	if _, err := io.Copy(w, r); err != nil {
		return digest{}, err
	}
	f.version.Size = r.Len()
	return digest{version: f.version, crc: r.CRC64()}, nil
}

func (f *openFile) close() { _ = f.Body.Close() } // the file was only read

// readSource reads the source to its end.
func (t *task) readSource(ctx context.Context) (digest, error) {
	f, err := t.openSource(ctx)
	if err != nil {
		return digest{}, err
	}
	return f.drain()
}

// readDestination is readSource for the destination.
func (t *task) readDestination(ctx context.Context) (digest, error) {
	f, err := t.destination.open(ctx, t.Path, false)
	if err != nil {
		return digest{}, err
	}
	return f.drain()
}

// checkSize refuses a web server's response that has the version of the listed file, but another
// size. A file that has merely changed since the listing has another time or ETag, and is accepted.
func (t *task) checkSize(f *openFile) error {
	listed := t.Source
	got := &f.version
	encoded := f.Validator.Encoding != ""
	if !t.source.scheme.OverHTTP() || encoded || listed.Size < 0 || got.Size < 0 || listed.Size == got.Size {
		return nil
	}
	if got.ETag == listed.ETag && (got.ModTime.IsZero() || listed.SameTime(got)) {
		return errcode.Errorf(errcode.SourceChanged, "the server lists %d bytes and sends %d", listed.Size, got.Size)
	}
	return nil
}

// VerifyContent reads a file of the destination and returns its CRC-64/NVME.
func (s *Syncer) VerifyContent(ctx context.Context, path string) (uint64, error) {
	f, err := s.destination.open(ctx, path, true)
	if err != nil {
		return 0, backend.AsError(err)
	}
	read, err := f.drain()
	if err != nil {
		return 0, backend.AsError(err)
	}
	return read.crc, nil
}
