package send

import (
	"slices"
	"sort"

	"godwit/storage/backend"
)

// piece is a range of the content along with its CRC-64/NVME, or a gap whose checksum is unknown.
type piece struct {
	offset, size int64
	crc          uint64
	gap          bool
}

func (p piece) end() int64 { return p.offset + p.size }

// sums holds the checksums of the ranges read so far, sorted and non-overlapping.
type sums struct{ pieces []piece }

// maxPieces limits the number of pieces. Above it, adjacent pieces are merged so that memory use does not grow with the
// content size.
const maxPieces = 4096

// from returns the index of the first piece that ends after offset.
func (s *sums) from(offset int64) int {
	return sort.Search(len(s.pieces), func(i int) bool { return s.pieces[i].end() > offset })
}

// add adds a piece, replacing any pieces that overlap it.
func (s *sums) add(p piece) {
	if p.size == 0 {
		return
	}
	i := s.from(p.offset)
	j := i
	for j < len(s.pieces) && s.pieces[j].offset < p.end() {
		j++
	}
	s.pieces = slices.Replace(s.pieces, i, j, p)
	if len(s.pieces) > maxPieces {
		s.join()
	}
}

// join merges adjacent pieces in pairs.
func (s *sums) join() {
	out := s.pieces[:0]
	for i := 0; i < len(s.pieces); i++ {
		p := s.pieces[i]
		if i+1 < len(s.pieces) && p.end() == s.pieces[i+1].offset {
			next := s.pieces[i+1]
			p = piece{offset: p.offset, size: p.size + next.size, crc: backend.CombineCRC64(p.crc, next.crc, next.size)}
			i++
		}
		out = append(out, p)
	}
	s.pieces = out
}

// cover returns the pieces of a range, and the gaps between them.
func (s *sums) cover(from, to int64) (out []piece) {
	for at := from; at < to; {
		next := piece{offset: at, size: to - at, gap: true}
		for _, p := range s.pieces[s.from(at):] {
			if p.offset >= to {
				break
			}
			if p.offset == at && p.end() <= to {
				next = p
				break
			}
			if p.offset > at {
				next.size = p.offset - at
				break
			}
		}
		out = append(out, next)
		at = next.end()
	}
	return out
}

// forget removes the pieces within a range.
func (s *sums) forget(from, to int64) {
	s.pieces = slices.DeleteFunc(s.pieces, func(p piece) bool { return p.offset >= from && p.end() <= to })
}
