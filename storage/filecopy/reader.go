package filecopy

import (
	"hash"
	"io"

	"github.com/minio/crc64nvme"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// Reader verifies a file's content as it is read. Read returns io.EOF only if the size and all expected checksums
// match; otherwise it fails with source.changed or checksum.mismatch.
type Reader struct {
	body io.Reader
	// size is the expected size, or content.UnknownSize. read counts the bytes so far.
	size, read int64
	crc        hash.Hash64
	checks     []check
}

// check is an expected checksum. Its digester is nil if the checksum is a CRC-64.
type check struct {
	want     content.Checksum
	digester *content.Digester
	// stored is set if the checksum was reported by the server.
	stored bool
}

// NewReader returns a Reader for a body with the given size, which may be content.UnknownSize.
func NewReader(body io.Reader, size int64) *Reader {
	return &Reader{body: body, size: size, crc: crc64nvme.New()}
}

// Expect adds a checksum, unless it is the zero value. It must be called before the first Read.
func (r *Reader) Expect(sum content.Checksum) { r.expect(sum, false) }

// ExpectStored is like Expect, for a checksum reported by the server.
func (r *Reader) ExpectStored(sum content.Checksum) { r.expect(sum, true) }

func (r *Reader) expect(sum content.Checksum, stored bool) {
	switch sum.Algorithm {
	case "":
	case content.CRC64:
		r.checks = append(r.checks, check{want: sum, stored: stored})
	default:
		r.checks = append(r.checks, check{want: sum, stored: stored, digester: content.NewDigester(sum.Algorithm)})
	}
}

// Read implements io.Reader.
func (r *Reader) Read(p []byte) (int, error) {
	n, err := r.body.Read(p)
	r.read += int64(n)
	if r.size >= 0 && r.read > r.size {
		return 0, errChanged()
	}
	_, _ = r.crc.Write(p[:n]) // hashes never fail
	for _, c := range r.checks {
		if c.digester != nil {
			_, _ = c.digester.Write(p[:n])
		}
	}
	if isEnd(err) {
		return n, r.checkEnd()
	}
	return n, err
}

// checkEnd returns io.EOF if the size and checksums match.
func (r *Reader) checkEnd() error {
	if r.read < r.size {
		return errChanged()
	}
	for _, c := range r.checks {
		got := content.CRC64Checksum(r.crc.Sum64()).Digits
		if c.digester != nil {
			got = c.digester.Sum()
		}
		switch {
		case got == c.want.Digits:
		case c.stored:
			return errcode.Errorf(errcode.Mismatch, "checksum mismatch: server reported %s, but the content has %s; "+
				"if the server is wrong, upload the file again, or pass the correct checksum to override it", c.want, got)
		default:
			return errcode.Errorf(errcode.Mismatch, "checksum mismatch: got %s, expected %s", got, c.want)
		}
	}
	return io.EOF
}

// Len returns the number of bytes read so far.
func (r *Reader) Len() int64 { return r.read }

// CRC64 returns the CRC-64/NVME of the bytes read so far.
func (r *Reader) CRC64() uint64 { return r.crc.Sum64() }

// isEnd reports whether err is exactly io.EOF. A broken connection's error may wrap io.EOF.
func isEnd(err error) bool {
	return err == io.EOF //nolint:errorlint // see above
}

func errChanged() error {
	return errcode.Errorf(errcode.SourceChanged, "file changed while being read")
}
