package content

import (
	"crypto/md5"
	"fmt"
	"hash"
	"slices"
	"strconv"
	"strings"
)

// partsMD5 is the algorithm of the ETag that S3 gives to an object that was uploaded in parts: the MD5 of
// the parts' MD5s, a hyphen, and the number of parts.
const partsMD5 = "md5-of-parts"

// maxGuesses is the maximum number of part sizes that a [Proof] tries. Each costs one MD5 pass.
const maxGuesses = 3

// usualPartSizes lists the part sizes in MiB that common tools use, starting with the AWS CLI, rclone, MinIO, s5cmd and
// s3cmd.
var usualPartSizes = []int64{8, 5, 16, 50, 15, 64, 32, 128, 100, 10, 256, 512, 1024}

// TagChecksum interprets an object store's ETag as a checksum, or returns the zero value if it does not look like one.
// An ETag that looks like a checksum may not be one, so a match is conclusive but a mismatch is not.
func TagChecksum(etag string) Checksum {
	tag := strings.ToLower(strings.Trim(etag, `"`))
	digits, count, inParts := strings.Cut(tag, "-")
	if len(digits) != 2*md5.Size || strings.Trim(digits, hexDigits) != "" {
		return Checksum{}
	}
	if !inParts {
		return Checksum{"md5", digits}
	}
	if n, err := strconv.ParseUint(count, 10, 31); err != nil || n == 0 {
		return Checksum{}
	}
	return Checksum{partsMD5, tag}
}

// Prefixes in the ETags of a repository's files. They tell hashes of 64 digits from the SHA-256 of the content.
const (
	// GitTagPrefix marks a Git blob ID in a repository of the SHA-256 format.
	GitTagPrefix = "git-"
	// XetTagPrefix marks a hash of Hugging Face's Xet storage, which identifies a version but cannot be verified.
	XetTagPrefix = "xet-"
)

// RepositoryChecksum interprets an ETag from a Git-based repository as a SHA-256 or Git blob hash. It returns the zero
// value if the ETag is neither.
func RepositoryChecksum(etag string, size int64) Checksum {
	digits, isBlob := strings.CutPrefix(BareTag(etag), GitTagPrefix)
	switch sum, _ := ReadChecksum(digits); {
	case sum.Algorithm == "sha256" && !isBlob:
		return sum
	case size < 0:
	case sum.Algorithm == "sha256":
		return Checksum{fmt.Sprint(gitBlobSHA256, "/", size), sum.Digits}
	case sum.Algorithm == "sha1":
		return Checksum{fmt.Sprint(gitBlob, "/", size), sum.Digits}
	}
	return Checksum{}
}

// Proof is a writer that checks whether the content written to it matches a checksum.
type Proof struct {
	want     Checksum
	digester *Digester
	guesses  []*partsHash
}

// NewProof returns a Proof for content of the given size. The algorithm must not be [CRC64].
func NewProof(want Checksum, size int64) *Proof {
	if want.Algorithm != partsMD5 {
		digester := NewDigester(want.Algorithm)
		return &Proof{want: want, digester: digester}
	}
	p := &Proof{want: want}
	_, digits, _ := strings.Cut(want.Digits, "-")
	count, _ := strconv.ParseInt(digits, 10, 64) // validated by TagChecksum
	for _, partSize := range guessPartSizes(size, count) {
		guess := &partsHash{partSize: partSize, part: md5.New(), sums: md5.New()}
		p.guesses = append(p.guesses, guess)
	}
	return p
}

// Write implements io.Writer.
func (p *Proof) Write(data []byte) (int, error) {
	if p.digester != nil {
		return p.digester.Write(data)
	}
	for _, guess := range p.guesses {
		guess.add(data)
	}
	return len(data), nil
}

// Holds reports whether the content matches the checksum. Call it once, after the last write.
func (p *Proof) Holds() bool {
	if p.digester != nil {
		return p.digester.Sum() == p.want.Digits
	}
	return slices.ContainsFunc(p.guesses, func(guess *partsHash) bool { return guess.finish() == p.want.Digits })
}

// guessPartSizes returns the likely part sizes of an upload, which S3 does not list.
func guessPartSizes(size, count int64) (sizes []int64) {
	const mebibyte = 1 << 20
	if count == 1 {
		return []int64{max(size, 1)}
	}
	smallest := (size-1)/(count*mebibyte) + 1 // the size that a tool picks to stay within a part count limit
	for _, n := range append(slices.Clone(usualPartSizes), smallest) {
		partSize := n * mebibyte
		if (size-1)/partSize+1 == count && len(sizes) < maxGuesses && !slices.Contains(sizes, partSize) {
			sizes = append(sizes, partSize)
		}
	}
	return sizes
}

// partsHash computes the ETag of a multipart upload with a fixed part size.
type partsHash struct {
	partSize int64
	// filled is the number of bytes in the current part, and count the number of parts before it.
	filled, count int64
	part, sums    hash.Hash
}

func (h *partsHash) add(rest []byte) {
	for len(rest) > 0 {
		if h.filled == h.partSize {
			h.endPart()
		}
		n := min(int64(len(rest)), h.partSize-h.filled)
		_, _ = h.part.Write(rest[:n]) // hashes never fail
		h.filled += n
		rest = rest[n:]
	}
}

func (h *partsHash) endPart() {
	_, _ = h.sums.Write(h.part.Sum(nil)) // hashes never fail
	h.part.Reset()
	h.filled = 0
	h.count++
}

// finish ends the last part and returns the ETag.
func (h *partsHash) finish() string {
	h.endPart()
	return fmt.Sprintf("%x-%d", h.sums.Sum(nil), h.count)
}
