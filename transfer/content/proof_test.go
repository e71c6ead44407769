package content_test

import (
	"crypto/md5"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"godwit/internal/speedtest"
	"godwit/transfer/content"
)

func TestProofOfAnUploadInParts(t *testing.T) {
	speedtest.Slow(t)
	const mebibyte = 1 << 20
	data := make([]byte, 14*mebibyte)
	_, _ = rand.NewChaCha8([32]byte{}).Read(data)
	for partSize, want := range map[int]bool{
		5 * mebibyte:   true,
		7 * mebibyte:   true, // no usual size, and the last part is full
		8 * mebibyte:   true,
		50 * mebibyte:  true,
		5*mebibyte + 1: false,
	} {
		var sums []byte
		for part := range slices.Chunk(data, partSize) {
			sum := md5.Sum(part)
			sums = append(sums, sum[:]...)
		}
		tag := content.TagChecksum(fmt.Sprintf(`"%X-%d"`, md5.Sum(sums), len(sums)/md5.Size))
		proof := content.NewProof(tag, int64(len(data)))
		for chunk := range slices.Chunk(data, 1_000_003) {
			_, _ = proof.Write(chunk)
		}
		if got := proof.Holds(); got != want {
			t.Errorf("parts of %d bytes: %v", partSize, got)
		}
	}
}

func TestTagsThatAreNoChecksums(t *testing.T) {
	const digits = "d41d8cd98f00b204e9800998ecf8427e"
	for _, tag := range []string{"", "5f3a-1b", digits + "-0", digits + "-gzip", digits + "0"} {
		if sum := content.TagChecksum(tag); sum.Algorithm != "" {
			t.Errorf("TagChecksum(%q) = %v, want no checksum", tag, sum)
		}
	}
}
