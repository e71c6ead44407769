package recordlog

import (
	"encoding/binary"
	"os"
)

// notes are two counters in the lock file that all processes share; see read for their meaning. They are never synced:
// after a power loss, a stale value is still valid, and a missing one only makes the next reader check more.
type notes struct {
	f *os.File
}

// Each note is a number and its complement, written in a single write.
const (
	durableAt    = 0
	syncFailedAt = 16
	notesSize    = 32
)

// openNotes preallocates space for the notes, so that they can be written when the disk is full.
func openNotes(f *os.File) (notes, error) {
	_, err := f.WriteAt([]byte{0}, notesSize)
	return notes{f}, err
}

// read returns the two notes; a note that was never written is 0.
//
// durable is the sequence number up to which everything is synced. The caller must read it before reading the log, so
// that the log contains all entries up to that number.
//
// failedGeneration is the generation of a log whose sync failed. Data that is still readable from that file may not be
// on disk even if later syncs succeed, so no more of its entries are acknowledged.
func (n notes) read() (durable, failedGeneration uint64) {
	b := make([]byte, notesSize)
	// A short file means that no note was written yet.
	_, _ = n.f.ReadAt(b, 0)
	return decodeNote(b[durableAt:]), decodeNote(b[syncFailedAt:])
}

// setDurable records that everything up to seq is synced, unless noted, the last value read, is already that high. If
// two processes race, the lower value may win, which is still correct.
func (n notes) setDurable(seq, noted uint64) error {
	if seq <= noted {
		return nil
	}
	return n.write(durableAt, seq)
}

// setSyncFailed records the generation of a log whose sync failed, so that no more of its entries are acknowledged.
func (n notes) setSyncFailed(generation uint64) error { return n.write(syncFailedAt, generation) }

func (n notes) write(at int64, value uint64) error {
	b := binary.LittleEndian.AppendUint64(make([]byte, 0, 16), value)
	_, err := n.f.WriteAt(binary.LittleEndian.AppendUint64(b, ^value), at)
	return err
}

func decodeNote(b []byte) uint64 {
	value := binary.LittleEndian.Uint64(b)
	if binary.LittleEndian.Uint64(b[8:]) != ^value {
		return 0
	}
	return value
}
