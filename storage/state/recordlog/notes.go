package recordlog

import (
	"encoding/binary"
	"os"
)

// notes provides access to two counters that all processes share through the lock file. One records how much of the log
// is synced, and the other records a failed sync; see read. They are never synced to disk: after a power loss, a stale
// value is still valid, and a missing value only causes extra checks.
type notes struct {
	f *os.File
}

// Each counter is stored as a number followed by its complement, using a single write.
const (
	durableAt    = 0
	syncFailedAt = 16
	notesSize    = 32
)

// openNotes preallocates space for the shared counters, so that they can be updated even when the disk is full.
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
	// Ignore the error: a short read means that the counters have not been written yet.
	_, _ = n.f.ReadAt(b, 0)
	return decodeNote(b[durableAt:]), decodeNote(b[syncFailedAt:])
}

// setDurable tells other processes that all entries up to seq are synced. It skips the write if noted, the value last
// read from the lock file, already covers seq. If two processes race, the lower value may win, which is safe because it
// only understates what is synced.
func (n notes) setDurable(seq, noted uint64) error {
	if seq <= noted {
		return nil
	}
	return n.write(durableAt, seq)
}

// setSyncFailed records that a sync failed for the given generation of the log, so that no further writes to that file
// are acknowledged.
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
