package parts

import (
	"cmp"
	"slices"
	"sort"

	"godwit/transfer/content"
)

// Range is a range of bytes.
type Range struct{ Offset, Length int64 }

// Ledger records the stored parts by number, and the stored prefixes of incomplete parts. The zero value is ready to
// use.
//
// A Ledger is not safe for concurrent use. Copies share memory until one of them changes, so use Clone before handing
// one off.
type Ledger struct {
	// parts holds the complete parts, sorted by number and without duplicates.
	parts []Part
	// begun holds the stored prefixes of incomplete parts, sorted by number. It has about one element per connection.
	// Elements are never changed in place.
	begun []Part
	// bytes is the total size of parts and begun.
	bytes int64
}

// Add adds a part, and reports whether it was new.
func (l *Ledger) Add(p Part) bool {
	i, found := l.find(p.Number)
	if found || p.Number < 1 {
		return false
	}
	l.dropBeginning(p.Number)
	l.parts = slices.Insert(l.parts, i, p)
	l.bytes += p.Size
	return true
}

// AddBeginning adds the stored bytes of an incomplete part. It returns false if the ledger already
// had at least as many.
func (l *Ledger) AddBeginning(p Part) bool {
	if l.Has(p.Number) || p.Number < 1 || p.Size <= l.Beginning(p.Number).Size {
		return false
	}
	l.dropBeginning(p.Number)
	i, _ := findPart(l.begun, p.Number)
	l.begun = slices.Insert(slices.Clone(l.begun), i, p)
	l.bytes += p.Size
	return true
}

// Beginning returns the stored prefix of the incomplete part n. Its size is 0 if there is none.
func (l *Ledger) Beginning(n int) Part {
	if i, found := findPart(l.begun, n); found {
		return l.begun[i]
	}
	return Part{}
}

// Beginnings returns a copy of the incomplete parts, sorted by number.
func (l *Ledger) Beginnings() []Part { return slices.Clone(l.begun) }

func (l *Ledger) dropBeginning(n int) {
	if i, found := findPart(l.begun, n); found {
		l.bytes -= l.begun[i].Size
		l.begun = slices.Delete(slices.Clone(l.begun), i, i+1)
	}
}

// Drop removes part n, if it is there.
func (l *Ledger) Drop(n int) {
	l.dropBeginning(n)
	if i, found := l.find(n); found {
		l.bytes -= l.parts[i].Size
		l.parts = slices.Delete(l.parts, i, i+1)
	}
}

// Has reports whether part n is stored.
func (l *Ledger) Has(n int) bool {
	_, found := l.find(n)
	return found
}

// Get returns part n and reports whether it is stored.
func (l *Ledger) Get(n int) (Part, bool) {
	if i, found := l.find(n); found {
		return l.parts[i], true
	}
	return Part{}, false
}

// Bytes returns the number of stored bytes, including those of incomplete parts.
func (l *Ledger) Bytes() int64 { return l.bytes }

// Count returns the number of complete parts.
func (l *Ledger) Count() int { return len(l.parts) }

// Parts returns a copy of the parts in order of their numbers.
func (l *Ledger) Parts() []Part { return slices.Clone(l.parts) }

// Complete reports whether the stored parts cover the planned size without gaps or overlaps. It returns false while the
// size is unknown.
func (l *Ledger) Complete(p Plan) bool {
	if p.Size < 0 || l.bytes != p.Size {
		return false
	}
	var end int64
	for i, part := range l.parts {
		if part.Number != i+1 || part.Offset != end {
			return false
		}
		end += part.Size
	}
	return true
}

// FirstMissing returns the number of the first part that is not stored, or false if all parts are
// stored. If the size is unknown, a part is always missing.
func (l *Ledger) FirstMissing(p Plan) (n int, ok bool) {
	n = l.prefix() + 1
	return n, p.Size == content.UnknownSize || n <= p.Count()
}

// PrefixSize returns the number of bytes in complete parts that are stored without a gap from the start.
func (l *Ledger) PrefixSize() int64 {
	last, _ := l.Get(l.prefix())
	return last.Offset + last.Size
}

// prefix returns the number of parts stored without a gap from number 1.
func (l *Ledger) prefix() int {
	return sort.Search(len(l.parts), func(i int) bool { return l.parts[i].Number != i+1 })
}

// Ranges returns the stored bytes as ascending ranges, with adjacent ranges merged.
func (l *Ledger) Ranges() []Range {
	var out []Range
	add := func(p Part) {
		if k := len(out) - 1; k >= 0 && out[k].Offset+out[k].Length == p.Offset {
			out[k].Length += p.Size
			return
		}
		out = append(out, Range{Offset: p.Offset, Length: p.Size})
	}
	begun := l.begun
	for _, p := range l.parts {
		for ; len(begun) > 0 && begun[0].Number < p.Number; begun = begun[1:] {
			add(begun[0])
		}
		add(p)
	}
	for _, p := range begun {
		add(p)
	}
	return out
}

// Intervals returns the stored part numbers as ascending intervals [first, last], with adjacent
// intervals merged.
func (l *Ledger) Intervals() [][2]int {
	var out [][2]int
	for _, p := range l.parts {
		if k := len(out) - 1; k >= 0 && out[k][1]+1 == p.Number {
			out[k][1] = p.Number
			continue
		}
		out = append(out, [2]int{p.Number, p.Number})
	}
	return out
}

// Clone returns a copy of l that can be modified independently.
func (l *Ledger) Clone() Ledger {
	return Ledger{parts: slices.Clone(l.parts), begun: l.begun, bytes: l.bytes}
}

func (l *Ledger) find(n int) (i int, found bool) { return findPart(l.parts, n) }

func findPart(parts []Part, n int) (i int, found bool) {
	return slices.BinarySearchFunc(parts, n, func(p Part, n int) int {
		return cmp.Compare(p.Number, n)
	})
}
