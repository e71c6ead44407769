package fetch

import "sync/atomic"

// Claim registers the only reader of a download that uses a sliding [Window]. The reader keeps position updated with
// its current offset until it calls Unclaim. Claim returns false if the download already has a reader.
func (r *Readers) Claim(id string, position *atomic.Int64) bool {
	_, taken := r.positions.LoadOrStore(id, position)
	return !taken
}

// Unclaim undoes Claim. It does nothing if a different reader holds the claim.
func (r *Readers) Unclaim(id string, position *atomic.Int64) {
	r.positions.CompareAndDelete(id, position)
}

// Position returns the offset of the reader that claimed a download, or 0 if there is none.
func (r *Readers) Position(id string) int64 {
	if position, ok := r.positions.Load(id); ok {
		return position.(*atomic.Int64).Load()
	}
	return 0
}
