package recordlog

import (
	"bytes"
	"errors"
	"testing"

	"pgregory.net/rapid"

	_ "godwit/internal/seedtest"
	"godwit/storage"
)

func drawHeader(t *rapid.T) logHeader {
	return logHeader{
		generation: rapid.Uint64().Draw(t, "generation"),
		base:       rapid.Uint64().Draw(t, "base"),
		length:     rapid.Int64Min(0).Draw(t, "length"),
		marks:      newMarks(),
	}
}

// A header can be read if one of its copies is damaged, but not if both are.
func TestHeaderSurvivesDamageToOneCopy(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		want := drawHeader(t)
		whole := want.encode()
		if len(whole) != logStart {
			t.Fatalf("%d bytes", len(whole))
		}
		at := rapid.IntRange(0, logStart-1).Draw(t, "at")
		whole[at] ^= 1 << rapid.IntRange(0, 7).Draw(t, "bit")
		if got, err := decodeLogHeader(whole); err != nil || got != want {
			t.Fatalf("decodeLogHeader with a flipped bit in byte %d = %+v, %v; want %+v, nil", at, got, err, want)
		}
		whole[(at+headerSize)%logStart] ^= 1
		if _, err := decodeLogHeader(whole); !errors.Is(err, errBadHeader) {
			t.Fatalf("got %v", err)
		}
	})
}

func drawEntry(t *rapid.T) (entryHeader, string, []byte) {
	h := entryHeader{
		kind:    entryKind(rapid.IntRange(1, 2).Draw(t, "kind")),
		seq:     rapid.Uint64().Draw(t, "seq"),
		random:  rapid.Uint64().Draw(t, "random"),
		durable: rapid.Uint64().Draw(t, "durable"),
	}
	key := rapid.StringMatching(`[a-z0-9/._-]{1,60}`).Draw(t, "key")
	return h, key, rapid.SliceOfN(rapid.Byte(), 0, 200).Draw(t, "body")
}

// An entry is decoded as it was encoded, and an incomplete one is not decoded.
func TestEntryRoundTrip(t *testing.T) {
	marks := newMarks()
	rapid.Check(t, func(t *rapid.T) {
		h, key, body := drawEntry(t)
		file := appendEntry(nil, marks, h, key, body)
		s := &scanner{f: bytes.NewReader(file), marks: marks, size: int64(len(file))}
		e, err := s.at(0)
		if err != nil || e.kind != foundEntry || e.key != key || e.seq != h.seq || e.size != int64(len(file)) ||
			e.head.kind != h.kind || e.head.random != h.random || e.head.durable != h.durable ||
			!bytes.Equal(e.raw[entryHead+len(key):len(file)-entryFoot], body) {
			t.Fatalf("scanning an appended entry = %+v, %v; "+
				"want an intact entry of %d bytes with the head %+v, the key %q and the body %q", e, err, len(file), h, key, body)
		}
		s = &scanner{f: bytes.NewReader(file), marks: marks, size: rapid.Int64Range(0, e.size-1).Draw(t, "cut")}
		if e, err := s.at(0); err != nil || e.kind != foundNothing {
			t.Fatalf("cut: %+v, %v", e, err)
		}
	})
}

// A valid entry is found whatever precedes it, and a damaged entry is never decoded as another
// one.
func TestScanOverDamage(t *testing.T) {
	marks := newMarks()
	rapid.Check(t, func(t *rapid.T) {
		h, key, body := drawEntry(t)
		h2, key2, body2 := drawEntry(t)
		first := appendEntry(nil, marks, h, key, body)
		file := appendEntry(bytes.Clone(first), marks, h2, key2, body2)
		for range rapid.IntRange(1, 4).Draw(t, "flips") {
			file[rapid.IntRange(0, len(first)-1).Draw(t, "at")] ^= byte(rapid.IntRange(1, 255).Draw(t, "bits"))
		}
		s := &scanner{f: bytes.NewReader(file), marks: marks, size: int64(len(file))}
		e, err := s.at(0)
		switch {
		case err != nil || e.size != int64(len(first)):
			t.Fatalf("scanning a damaged entry = %+v, %v; want the size %d and no error", e, err, len(first))
		case e.kind == foundEntry || e.kind == foundBadBody:
			if e.key != key || e.seq != h.seq {
				t.Fatalf("another entry: %+v", e)
			}
		case e.kind == foundBadHead:
			if e.hash != hashKey(key) || e.seq != h.seq {
				t.Fatalf("another key: %+v", e)
			}
		case e.kind != foundGap || e.seq != h2.seq:
			t.Fatalf("scanning an unrecognizable entry = %+v, want a gap with the sequence number %d of the next entry",
				e, h2.seq)
		}
		if e, err := s.at(e.size); err != nil || e.kind != foundEntry || e.key != key2 {
			t.Fatalf("the next entry: %+v, %v", e, err)
		}
	})
}

// Whatever a file contains, scanned entries are within it and have valid keys.
func FuzzScan(f *testing.F) {
	marks := newMarks()
	entry := appendEntry(nil, marks, entryHeader{kind: entryPut, seq: 7}, "a/b", []byte("body"))
	f.Add([]byte{}, []byte{})
	f.Add([]byte{1}, []byte("before"))
	f.Add(entry[8:], []byte(nil))
	f.Fuzz(func(t *testing.T, junk, between []byte) {
		file := bytes.Join([][]byte{marks.entry[:], junk, entry, between, entry[:len(entry)/2], marks.foot[:], junk, entry}, nil)
		s := &scanner{f: bytes.NewReader(file), marks: marks, size: int64(len(file))}
		for off := int64(0); off < s.size; {
			e, err := s.at(off)
			if err != nil {
				t.Fatal(err)
			}
			if e.kind == foundNothing {
				break
			}
			if e.size <= 0 || off+e.size > s.size {
				t.Fatalf("%+v in %d bytes", e, s.size)
			}
			if e.kind == foundEntry && e.key != "a/b" {
				t.Fatalf("nobody wrote %+v", e)
			}
			off += e.size
		}
	})
}

// Versions order by sequence and differ by random bytes.
func TestVersions(t *testing.T) {
	a := version(1, 9)
	b := version(2, 0)
	if a >= b || a == version(1, 8) || len(a) != 32 {
		t.Fatalf("version(1, 9) = %q and version(2, 0) = %q; "+
			"want the first to have 32 characters, sort first and differ from version(1, 8)", a, b)
	}
	if got := string(version(1, 2)); got != "00000000000000010000000000000002" {
		t.Fatalf("version(1, 2) = %q, want %q", got, "00000000000000010000000000000002")
	}
}

// TestDecide covers all results of decide.
func TestDecide(t *testing.T) {
	there := state{location: location{seq: 5, random: 6}, present: true}
	damaged := there
	hidden := state{kind: storage.ErrCorrupt}
	damaged.kind = storage.ErrCorrupt
	right := version(5, 6)
	wrong := version(5, 7)
	for _, test := range []struct {
		kind  opKind
		st    state
		old   storage.Version
		want  storage.Kind
		write bool
	}{
		{opCreate, state{}, "", "", true},
		{opCreate, there, "", storage.ErrExists, false},
		{opCreate, damaged, "", storage.ErrExists, false},
		{opCreate, hidden, "", storage.ErrCorrupt, false},
		{opSwap, state{}, right, storage.ErrNotFound, false},
		{opSwap, there, right, "", true},
		{opSwap, there, wrong, storage.ErrMismatch, false},
		{opSwap, there, "", storage.ErrMismatch, false},
		{opSwap, damaged, right, storage.ErrCorrupt, false},
		{opSwap, hidden, right, storage.ErrCorrupt, false},
		{opDelete, state{}, right, "", false},
		{opDelete, there, right, "", true},
		{opDelete, there, wrong, storage.ErrMismatch, false},
		{opDelete, damaged, right, storage.ErrCorrupt, false},
	} {
		if got, write := decide(test.kind, test.st, test.old); got != test.want || write != test.write {
			t.Errorf("decide(%v, %+v, %q) = %q, %t; want %q, %t", test.kind, test.st, test.old, got, write, test.want, test.write)
		}
	}
}
