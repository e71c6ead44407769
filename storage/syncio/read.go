package syncio

import (
	"cmp"
	"context"
	"hash"
	"io"

	"github.com/minio/crc64nvme"

	"godwit/storage/backend"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// chunkSize is the maximum size of one read, so that a rate limit is smooth.
const chunkSize = 128 << 10

// reader reads one version of a file. Read returns io.EOF only if the content has its size and its
// declared checksums.
type reader struct {
	body     io.ReadCloser
	version  content.Version
	metadata content.Metadata
	encoded  bool
	// growing allows the file to be appended to while it is read.
	growing     bool
	transferred func(n int) error

	size   int64
	crc    hash.Hash64
	checks []check
}

// check is a declared checksum to verify. Its digester is nil if the checksum is a CRC-64.
type check struct {
	want     content.Checksum
	digester *content.Digester
}

// open opens a file. If whole is set, the size that a file server reports is ignored.
func (x *end) open(ctx context.Context, path string, whole bool) (*reader, error) {
	if x.store == nil {
		req := x.at(path).Request()
		req.Whole = whole || x.growing || x.scheme.OverHTTP()
		req.Growing = x.growing
		return x.request(ctx, req)
	}
	req := x.at(path).Request()
	req.Growing = x.growing
	resp, err := x.store.Open(ctx, req)
	if err != nil {
		return nil, err
	}
	r := &reader{crc: crc64nvme.New(), growing: x.growing}
	info := resp.File
	r.body = resp.Body
	r.version = x.version(info)
	r.metadata = info.Metadata
	if info.HasCRC64 {
		r.expect(content.CRC64Checksum(info.CRC64))
	}
	return r, nil
}

// request opens a file on a server.
func (x *end) request(ctx context.Context, req backend.Request) (*reader, error) {
	resp, err := x.Open(ctx, req)
	if err != nil {
		return nil, err
	}
	r := &reader{crc: crc64nvme.New(), growing: x.growing}
	r.body = resp.Body
	r.version = x.version(resp.Info())
	r.encoded = resp.Validator.Encoding != ""
	r.metadata = resp.Metadata()
	r.expect(resp.Checksum)
	return r, nil
}

// expect adds a checksum, unless it is the zero value. It must be called before the first Read.
func (r *reader) expect(sum content.Checksum) {
	switch sum.Algorithm {
	case "":
	case content.CRC64:
		r.checks = append(r.checks, check{want: sum})
	default:
		r.checks = append(r.checks, check{sum, content.NewDigester(sum.Algorithm)})
	}
}

// Read implements io.Reader.
func (r *reader) Read(p []byte) (int, error) {
	if left := r.version.Size - r.size; r.growing && r.version.Size >= 0 {
		if left == 0 {
			return 0, r.checkEnd()
		}
		p = p[:min(int64(len(p)), left)]
	}
	n, err := r.body.Read(p[:min(len(p), chunkSize)])
	r.size += int64(n)
	_, _ = r.crc.Write(p[:n]) // hashes never fail
	for _, c := range r.checks {
		if c.digester != nil {
			_, _ = c.digester.Write(p[:n])
		}
	}
	if n > 0 && r.transferred != nil {
		if err := r.transferred(n); err != nil {
			return 0, stopping(err)
		}
	}
	if r.version.Size >= 0 && r.size > r.version.Size {
		return 0, errChanged()
	}
	if err == io.EOF { //nolint:errorlint // the error of a broken connection may wrap io.EOF
		return n, r.checkEnd()
	}
	return n, err
}

// checkEnd returns io.EOF if the content is whole.
func (r *reader) checkEnd() error {
	if r.version.Size >= 0 && r.size != r.version.Size {
		return errChanged()
	}
	r.version.Size = r.size
	for _, c := range r.checks {
		got := content.CRC64Checksum(r.crc.Sum64()).Digits
		if c.digester != nil {
			got = cmp.Or(c.digester.Sums())
		}
		if got != c.want.Digits {
			return errcode.Errorf(errcode.Mismatch, "the content has the checksum %s, not %s", got, c.want)
		}
	}
	return io.EOF
}

func errChanged() error {
	return errcode.Errorf(errcode.SourceChanged, "the file changed while it was read")
}

func (r *reader) close() { _ = r.body.Close() } // the file was only read

// readAll reads content of a known size into a buffer of that size.
func (r *reader) readAll(buffer []byte) error {
	var err error
	for err == nil && r.size < int64(len(buffer)) {
		_, err = r.Read(buffer[r.size:])
	}
	for err == nil {
		_, err = r.Read(make([]byte, 1))
	}
	if err != io.EOF { //nolint:errorlint // see Read
		return err
	}
	return nil
}

// drain reads the rest of the content.
func (r *reader) drain() error {
	_, err := io.Copy(io.Discard, r)
	return err
}

// openSource opens the source of the entry, with the hooks and the declared checksum.
func (t *task) openSource(ctx context.Context) (*reader, error) {
	r, err := t.source.open(ctx, t.Path, t.whole)
	if err != nil {
		return nil, err
	}
	if t.hooks.Transferred != nil {
		r.transferred = func(n int) error { return t.hooks.Transferred(ctx, n) }
	}
	r.expect(t.spec.Checksums[t.Path])
	err = t.refusePage(ctx, r)
	if err == nil {
		err = t.checkSize(r)
	}
	if err != nil {
		r.close()
		return nil, err
	}
	return r, nil
}

// checkSize refuses a web server's response that has the version of the listed file, but another
// size. A file that has merely changed since the listing has another time or ETag, and is accepted.
func (t *task) checkSize(r *reader) error {
	listed, got := t.Source, &r.version
	if !t.source.scheme.OverHTTP() || r.encoded || listed.Size < 0 || got.Size < 0 || listed.Size == got.Size {
		return nil
	}
	if got.ETag == listed.ETag && (got.ModTime.IsZero() || sameTime(listed, got)) {
		return errcode.Errorf(errcode.SourceChanged, "the server lists %d bytes and sends %d", listed.Size, got.Size)
	}
	return nil
}

// VerifyContent reads a file of the destination and returns its CRC-64/NVME.
func (m *Mirror) VerifyContent(ctx context.Context, path string) (uint64, error) {
	r, err := m.destination.open(ctx, path, true)
	if err == nil {
		defer r.close()
		err = r.drain()
	}
	if err != nil {
		return 0, backend.AsError(err)
	}
	return r.crc.Sum64(), nil
}
