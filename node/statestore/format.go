package statestore

import (
	"archive/tar"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"io"
	"strings"
	"time"

	"godwit/storage"
)

// A backup is a tar archive with a header, one entry for each record, and a trailer.
//
//	godwit-state.json       {"format":1,"clusterId":…,"time":…,"version":…}
//	records/<key>           the record exactly as it is stored
//	godwit-state.sum.json   {"records":N,"bytes":N,"sha256":…,"leftOut":[…]}
//
// Sync pages are stored like records.
//
// The checksum is the SHA-256 of the header's bytes, followed for each record by the key length and the record length
// (64 bits each, little endian), the key, and the record. An archive without a trailer is incomplete.
const (
	copyFormat   = 1
	headerName   = "godwit-state.json"
	trailerName  = "godwit-state.sum.json"
	recordFolder = "records/"
)

// maxMetadata is the maximum size of the header or trailer in bytes.
const maxMetadata = 16 << 20

// Header is the first entry of a backup.
type Header struct {
	Format    int       `json:"format"`
	ClusterID string    `json:"clusterId"`
	Time      time.Time `json:"time"`
	// Version is the version of godwit that wrote the backup.
	Version string `json:"version"`
}

// Trailer is the last entry of a backup.
type Trailer struct {
	Records int64 `json:"records"`
	// Bytes is the total size of all records.
	Bytes  int64  `json:"bytes"`
	SHA256 string `json:"sha256"`
	// LeftOut are the keys of records that were omitted because they were damaged.
	LeftOut []string `json:"leftOut"`
}

// Summary describes a backup after an export or import.
type Summary struct {
	Header
	Trailer
	// Store is the URL of the state store that was read or written, without secrets.
	Store string `json:"store"`
	// Access describes who can use the cluster after an import. It is nil for an export.
	*Access
	// WrongKeys is set if the configured secrets keys cannot decrypt any of the imported secrets.
	WrongKeys bool `json:"-"`
}

// ErrCopy is wrapped by the error for a file that is not a complete backup.
var ErrCopy = errors.New("invalid or incomplete state store backup")

// sum is the running checksum of a backup.
type sum struct{ hash.Hash }

func newSum(header []byte) sum {
	s := sum{sha256.New()}
	s.Write(header)
	return s
}

func (s sum) add(key string, body []byte) {
	lengths := binary.LittleEndian.AppendUint64(nil, uint64(len(key)))
	s.Write(binary.LittleEndian.AppendUint64(lengths, uint64(len(body))))
	s.Write([]byte(key))
	s.Write(body)
}

func (s sum) text() string { return hex.EncodeToString(s.Sum(nil)) }

type copyWriter struct {
	tar     *tar.Writer
	sum     sum
	at      time.Time
	trailer Trailer
}

func newCopyWriter(w io.Writer, h Header) (*copyWriter, error) {
	text, err := json.MarshalIndent(h, "", "  ")
	if err != nil {
		return nil, err
	}
	c := &copyWriter{tar: tar.NewWriter(w), sum: newSum(text), at: h.Time, trailer: Trailer{LeftOut: []string{}}}
	return c, c.entry(headerName, text)
}

func (c *copyWriter) entry(name string, body []byte) error {
	err := c.tar.WriteHeader(&tar.Header{
		Typeflag: tar.TypeReg,
		Name:     name,
		Size:     int64(len(body)),
		Mode:     0o600,
		ModTime:  c.at,
	})
	if err == nil {
		_, err = c.tar.Write(body)
	}
	if err != nil {
		return fmt.Errorf("write %s: %w", name, err)
	}
	return nil
}

func (c *copyWriter) record(key string, body []byte) error {
	c.sum.add(key, body)
	c.trailer.Records++
	c.trailer.Bytes += int64(len(body))
	return c.entry(recordFolder+key, body)
}

// close writes the trailer.
func (c *copyWriter) close() error {
	c.trailer.SHA256 = c.sum.text()
	text, err := json.MarshalIndent(c.trailer, "", "  ")
	if err == nil {
		err = c.entry(trailerName, text)
	}
	if err != nil {
		return err
	}
	if err := c.tar.Close(); err != nil {
		return fmt.Errorf("finish backup: %w", err)
	}
	return nil
}

func invalidCopy(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrCopy, fmt.Sprintf(format, args...))
}

// readCopy calls visit for each record in a backup, and returns its summary. If the error wraps ErrCopy, the whole
// backup is invalid, including the records already visited.
func readCopy(r io.Reader, visit func(key string, body []byte) error) (Summary, error) {
	archive := tar.NewReader(r)
	name, text, err := nextEntry(archive, maxMetadata)
	if err != nil {
		return Summary{}, err
	}
	var out Summary
	if name != headerName || json.Unmarshal(text, &out.Header) != nil {
		return out, invalidCopy("first entry is not %s", headerName)
	}
	if out.Format != copyFormat {
		return out, invalidCopy("unsupported format %d (expected %d)", out.Format, copyFormat)
	}
	found := Trailer{}
	for s := newSum(text); ; {
		name, body, err := nextEntry(archive, maxMetadata)
		if err != nil {
			return out, err
		}
		if name == trailerName {
			found.SHA256 = s.text()
			return out, out.end(archive, body, found)
		}
		key, isRecord := strings.CutPrefix(name, recordFolder)
		if !isRecord || !storage.ValidKey(key) || len(body) > storage.MaxRecordSize {
			return out, invalidCopy("unexpected entry %q", name)
		}
		s.add(key, body)
		found.Records++
		found.Bytes += int64(len(body))
		if err := visit(key, body); err != nil {
			return out, err
		}
	}
}

// end compares the trailer with the records that were read.
func (s *Summary) end(archive *tar.Reader, text []byte, found Trailer) error {
	if json.Unmarshal(text, &s.Trailer) != nil {
		return invalidCopy("cannot decode trailer")
	}
	if s.Records != found.Records || s.Bytes != found.Bytes || s.SHA256 != found.SHA256 {
		return invalidCopy("found %d records with checksum %s, expected %d with checksum %s", found.Records, found.SHA256, s.Records, s.SHA256)
	}
	if _, err := archive.Next(); !errors.Is(err, io.EOF) {
		return invalidCopy("unexpected data after trailer")
	}
	return nil
}

func nextEntry(archive *tar.Reader, maxSize int64) (string, []byte, error) {
	header, err := archive.Next()
	switch {
	case errors.Is(err, io.EOF):
		return "", nil, invalidCopy("missing trailer")
	case err != nil:
		return "", nil, invalidCopy("%s", err)
	case header.Typeflag != tar.TypeReg || header.Size > maxSize:
		return "", nil, invalidCopy("%q is too large or not a regular file", header.Name)
	}
	body, err := io.ReadAll(archive)
	if err != nil {
		return "", nil, invalidCopy("%s", err)
	}
	return header.Name, body, nil
}
