package webtest

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"io"
)

// BlockSize is the size in bytes of the blocks that make up the content. Each block begins with its
// seed, generation and offset, so that a misplaced block shows where it came from.
const BlockSize = 4096

const headerSize = 24

// Content is a deterministic sequence of bytes of any size.
type Content struct {
	Seed       uint64
	Generation uint64
	// Size is in bytes.
	Size int64
}

// ReadAt implements io.ReaderAt.
func (c Content) ReadAt(p []byte, off int64) (int, error) {
	if off < 0 || off > c.Size {
		return 0, fmt.Errorf("webtest: offset %d outside of %d bytes", off, c.Size)
	}
	var err error
	if rest := c.Size - off; int64(len(p)) > rest {
		p = p[:rest]
		err = io.EOF
	}
	for done := 0; done < len(p); {
		at := off + int64(done)
		done += c.fill(p[done:], at)
	}
	return len(p), err
}

// fill copies as much as fits into p from the block that contains off, and returns the number of
// bytes.
func (c Content) fill(p []byte, off int64) int {
	within := int(off % BlockSize)
	start := off - int64(within)
	if within == 0 && len(p) >= BlockSize {
		c.block(p[:BlockSize], start)
		return BlockSize
	}
	var block [BlockSize]byte
	c.block(block[:], start)
	return copy(p, block[within:])
}

// block generates the whole block that begins at offset start.
func (c Content) block(p []byte, start int64) {
	binary.LittleEndian.PutUint64(p, c.Seed)
	binary.LittleEndian.PutUint64(p[8:], c.Generation)
	binary.LittleEndian.PutUint64(p[16:], uint64(start))
	fillNoise(p, mix(c.Seed^mix(c.Generation^mix(uint64(start)))))
}

// fillNoise fills a block after its header. The race detector would check each byte separately, and
// already sees the writes of the header.
//
//go:norace
func fillNoise(p []byte, x uint64) {
	for i := headerSize; i < BlockSize; i += 8 {
		x += 0x9e3779b97f4a7c15
		binary.LittleEndian.PutUint64(p[i:], mix(x))
	}
}

// GenerationIn returns the content version number stored at the start of a block, or 0 if the block is too short.
func GenerationIn(block []byte) uint64 {
	if len(block) < headerSize {
		return 0
	}
	return binary.LittleEndian.Uint64(block[8:])
}

// mix is the finaliser of SplitMix64.
func mix(x uint64) uint64 {
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

// Reader returns a reader for the content, starting at offset off.
func (c Content) Reader(off int64) io.Reader {
	return io.NewSectionReader(c, off, c.Size-off)
}

// SHA256 returns the SHA-256 digest of the content in lowercase hex.
func (c Content) SHA256() string {
	h := sha256.New()
	// Writing to a hash never fails, and the reader stays within the bounds of the content.
	_, _ = io.CopyBuffer(h, struct{ io.Reader }{c.Reader(0)}, make([]byte, 64<<10))
	return hex.EncodeToString(h.Sum(nil))
}

// Verify reads r until EOF and returns an error if it differs from the content. The error gives the position of the
// mismatch, and the seed, generation and offset stored in the mismatched block.
func (c Content) Verify(r io.Reader) error {
	var got, want [BlockSize]byte
	for off := int64(0); ; off += BlockSize {
		n, err := io.ReadFull(r, got[:])
		if err != nil && err != io.EOF && err != io.ErrUnexpectedEOF {
			return fmt.Errorf("webtest: read at %d: %w", off, err)
		}
		rest := min(max(c.Size-off, 0), BlockSize)
		if n > 0 && rest > 0 {
			c.block(want[:], off)
			if e := compare(got[:min(int64(n), rest)], want[:rest], off); e != nil {
				return e
			}
		}
		if int64(n) != rest {
			return fmt.Errorf("webtest: size is not %d: %d bytes at offset %d, want %d", c.Size, n, off, rest)
		}
		if rest < BlockSize {
			return nil
		}
	}
}

func compare(got, want []byte, off int64) error {
	if bytes.Equal(got, want[:len(got)]) {
		return nil
	}
	for i := range got {
		if got[i] == want[i] {
			continue
		}
		e := fmt.Errorf("webtest: byte %d differs", off+int64(i))
		if len(got) >= headerSize {
			e = fmt.Errorf("%w: the block says seed %d generation %d offset %d, want generation %d offset %d", e,
				binary.LittleEndian.Uint64(got), binary.LittleEndian.Uint64(got[8:]),
				binary.LittleEndian.Uint64(got[16:]), binary.LittleEndian.Uint64(want[8:]), off)
		}
		return e
	}
	return nil
}
