package file

import (
	"bytes"
	"os"

	"godwit/storage/disk"
)

// A copy of a sparse file starts as a single hole of the final size, and only blocks that contain data are written.
// Holes in a partial file do not show that its source is sparse, because parts are written in any order.

// holeSize is the minimum size of a hole in bytes, equal to the typical block size.
const holeSize = 4096

var zeroBlock [holeSize]byte

// makeSparse extends an empty file to size bytes. It reports false if the file system does not support holes.
func makeSparse(f *os.File, size int64) bool {
	return disk.PunchHole(f, 0, size) == nil && f.Truncate(size) == nil
}

// writeAt writes data to a file, in pieces of at most maxWrite bytes. If sparse is set, the range must lie within the
// file's size, and blocks of zeros become holes. They are punched instead of skipped, because an earlier attempt may
// have left other bytes there.
func writeAt(f *os.File, data []byte, offset int64, sparse bool) error {
	isZero := func(at int) bool { return sparse && bytes.HasPrefix(data[at:], zeroBlock[:]) }
	for start, end := 0, 0; start < len(data); start = end {
		zero := isZero(start)
		for end < len(data) && end-start < maxWrite && isZero(end) == zero {
			end = min(end+holeSize, len(data))
		}
		if zero && disk.PunchHole(f, offset+int64(start), int64(end-start)) == nil {
			continue
		}
		if _, err := f.WriteAt(data[start:end], offset+int64(start)); err != nil {
			return err
		}
	}
	return nil
}
