package web

import (
	"encoding/hex"
	"io"
	"net/http"

	"godwit/storage/backend"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// trailerAlgorithms lists the digests to compute when a response announces a digest trailer. All of them are needed,
// because the Trailer header names only the field, not the algorithm.
var trailerAlgorithms = []string{"sha256", "sha512", "sha1", "md5", "crc32c"}

// trailedBody is a response body that is verified against the digests in its trailer. On a mismatch, the last Read
// returns an error instead of data.
type trailedBody struct {
	io.ReadCloser
	// response holds the trailer values once the body is fully read.
	response *http.Response
	// left is the number of bytes remaining, or negative if unknown.
	left      int64
	digesters map[string]*content.Digester
	err       error
}

// checkTrailer wraps r.Body to verify the digests that the response announces as trailers. It does nothing unless the
// response contains the whole, unencoded content.
func checkTrailer(r *backend.Response, response *http.Response) {
	isWhole := r.Offset == 0 && r.Length == r.Size
	if len(response.Trailer) == 0 || !isWhole || encodingOf(response.Header) != "" {
		return
	}
	digesters := map[string]*content.Digester{}
	for name := range response.Trailer {
		switch name {
		case "Repr-Digest", "Content-Digest", "Digest":
			for _, algorithm := range trailerAlgorithms {
				digesters[algorithm] = content.NewDigester(algorithm)
			}
		case "Content-Md5":
			digesters["md5"] = content.NewDigester("md5")
		}
	}
	if len(digesters) > 0 {
		r.Body = &trailedBody{ReadCloser: r.Body, response: response, left: r.Length, digesters: digesters}
	}
}

// Read implements io.Reader.
func (b *trailedBody) Read(p []byte) (int, error) {
	if b.err != nil {
		return 0, b.err
	}
	n, err := b.ReadCloser.Read(p)
	for _, d := range b.digesters {
		_, _ = d.Write(p[:n]) // hashes never fail
	}
	b.left -= int64(n)
	if b.left == 0 && err == nil { // the caller may not read again
		if _, err := io.Copy(io.Discard, b.ReadCloser); err != nil {
			b.err = err
			return 0, err
		}
		err = io.EOF
	}
	if err == io.EOF { //nolint:errorlint // the error of a broken connection may wrap io.EOF
		if e := b.compare(); e != nil {
			b.err = e
			return 0, e
		}
	}
	b.err = err
	return n, err
}

func (b *trailedBody) compare() *errcode.Error {
	sums := digests{}
	sums.addList(b.response.Trailer["Repr-Digest"])
	sums.addOfMessage(b.response.Trailer)
	for _, algorithm := range trailerAlgorithms {
		d := b.digesters[algorithm]
		if d == nil {
			continue
		}
		want := hex.EncodeToString(sums[algorithm])
		if found := d.Sum(); len(want) == len(found) && want != found {
			return errcode.Errorf(errcode.Mismatch, "%s mismatch: server reported %s in the trailer, but the data has %s; "+
				"retry, or pass the correct checksum to override the server's", algorithm, want, found)
		}
	}
	return nil
}
