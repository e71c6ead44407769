package content

import (
	"crypto/md5"
	"crypto/sha1"
	"crypto/sha256"
	"crypto/sha512"
	"encoding"
	"encoding/hex"
	"fmt"
	"hash"
	"hash/crc32"
	"slices"
	"strings"
)

type algorithm struct {
	name string
	// size is the length of a digest in bytes.
	size int
	make func() hash.Hash
}

var algorithms = []algorithm{
	{"sha256", sha256.Size, sha256.New},
	{"sha512", sha512.Size, sha512.New},
	{"sha384", sha512.Size384, sha512.New384},
	{"sha1", sha1.Size, sha1.New},
	{"md5", md5.Size, md5.New},
}

// digestSize returns the digest length in bytes for the named algorithm, or 0 if the algorithm is unknown.
func digestSize(name string) int {
	i := slices.IndexFunc(algorithms, func(a algorithm) bool { return a.name == strings.ToLower(name) })
	if i < 0 {
		return 0
	}
	return algorithms[i].size
}

// CRC64 is the name of the CRC-64/NVME algorithm, which is computed for every transfer.
const CRC64 = "crc64nvme"

// CRC64Checksum returns a CRC-64/NVME as a checksum.
func CRC64Checksum(sum uint64) Checksum { return Checksum{CRC64, fmt.Sprintf("%016x", sum)} }

// gitHashes maps the names of Git's blob hash algorithms to their hash functions. A slash and the file size follow the
// name, because Git hashes the size before the content.
var gitHashes = map[string]func() hash.Hash{gitBlob: sha1.New, gitBlobSHA256: sha256.New}

const (
	gitBlob       = "git-blob"
	gitBlobSHA256 = "git-blob-sha256"
)

// serverAlgorithms lists the digest algorithms that servers may report, cheapest first.
var serverAlgorithms = append([]algorithm{
	{CRC64, 8, nil},
	{"crc32c", crc32.Size, func() hash.Hash { return crc32.New(crc32.MakeTable(crc32.Castagnoli)) }},
	{"crc32", crc32.Size, func() hash.Hash { return crc32.NewIEEE() }},
}, algorithms...)

// ServerChecksum chooses, among the digests that a server sent, the digest that is cheapest to
// verify. The map sums is keyed by algorithm. Invalid digests are ignored.
func ServerChecksum(sums map[string][]byte) Checksum {
	for _, a := range serverAlgorithms {
		if sum := sums[a.name]; len(sum) == a.size {
			return Checksum{a.name, hex.EncodeToString(sum)}
		}
	}
	return Checksum{}
}

// Digester computes the digests of content in several algorithms.
type Digester struct {
	names  []string
	hashes []hash.Hash
}

// NewDigester returns a Digester for the named algorithms.
func NewDigester(names ...string) *Digester {
	d := &Digester{names: names}
	for _, name := range names {
		if git, size, ok := strings.Cut(name, "/"); ok {
			h := gitHashes[git]()
			_, _ = h.Write([]byte("blob " + size + "\x00")) // never fails
			d.hashes = append(d.hashes, h)
			continue
		}
		i := slices.IndexFunc(serverAlgorithms, func(a algorithm) bool { return a.name == name })
		d.hashes = append(d.hashes, serverAlgorithms[i].make())
	}
	return d
}

// Write implements io.Writer.
func (d *Digester) Write(p []byte) (int, error) {
	for _, h := range d.hashes {
		_, _ = h.Write(p)
	}
	return len(p), nil
}

// State returns the serialized hash state, which another process can pass to Restore.
func (d *Digester) State() []byte {
	var state []byte
	for _, h := range d.hashes {
		state = append(state, marshalHash(h)...)
	}
	return state
}

// Restore resumes from a state, and reports whether the state was valid. An empty state is the
// initial state.
func (d *Digester) Restore(state []byte) bool {
	if len(state) == 0 {
		return true
	}
	for _, h := range d.hashes {
		size := min(len(marshalHash(h)), len(state))
		if !restoreHash(h, state[:size]) {
			return false
		}
		state = state[size:]
	}
	return len(state) == 0
}

// Sum returns the digest in the first algorithm, in hex.
func (d *Digester) Sum() string { return hex.EncodeToString(d.hashes[0].Sum(nil)) }

// Sums returns the digests, in the order of their algorithms in the call of [NewDigester].
func (d *Digester) Sums() Checksums {
	var sums Checksums
	for i, h := range d.hashes {
		sums = append(sums, Checksum{d.names[i], hex.EncodeToString(h.Sum(nil))})
	}
	return sums
}

func marshalHash(h hash.Hash) []byte {
	state, err := h.(encoding.BinaryMarshaler).MarshalBinary()
	if err != nil {
		return nil
	}
	return state
}

func restoreHash(h hash.Hash, state []byte) bool {
	return h.(encoding.BinaryUnmarshaler).UnmarshalBinary(state) == nil
}
