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

// probeSize is the size in bytes of the hole that tests a file system. One without holes fills it with zeros.
const probeSize = 1 << 20

// makeSparse extends an empty file to size bytes. It reports false if the file system does not support holes.
func makeSparse(f *os.File, size int64) bool {
	return (disk.PunchHole(f, 0, size) == nil || growsByHoles(f)) && f.Truncate(size) == nil
}

// growsByHoles reports whether extending the empty file f takes no space. That works on gVisor and NFS before 4.2, which
// cannot punch holes.
func growsByHoles(f *os.File) bool {
	if f.Truncate(probeSize) != nil {
		return false
	}
	info, err := f.Stat()
	return f.Truncate(0) == nil && err == nil && hasHoles(info)
}

// makeZero reports whether it made a range of f read as zeros without writing to it.
func makeZero(f *os.File, zeros []byte, offset int64) bool {
	if disk.PunchHole(f, offset, int64(len(zeros))) == nil {
		return true
	}
	found := make([]byte, len(zeros))
	_, err := f.ReadAt(found, offset)
	return err == nil && bytes.Equal(found, zeros)
}

// writeAt writes data to a file, in pieces of at most maxWrite bytes. If sparse is set, the range must lie within the
// file's size, and blocks of zeros become holes. They are not simply skipped, because an earlier attempt may have left
// other bytes there.
func writeAt(f *os.File, data []byte, offset int64, sparse bool) error {
	isZero := func(at int) bool { return sparse && bytes.HasPrefix(data[at:], zeroBlock[:]) }
	for start, end := 0, 0; start < len(data); start = end {
		zero := isZero(start)
		for end < len(data) && end-start < maxWrite && isZero(end) == zero {
			end = min(end+holeSize, len(data))
		}
		if zero && makeZero(f, data[start:end], offset+int64(start)) {
			continue
		}
		if _, err := f.WriteAt(data[start:end], offset+int64(start)); err != nil {
			return err
		}
	}
	return nil
}
