package transfer

// A download to standard output is an ordinary download to a file, which one client reads from start to end. If the
// file does not fit into Spec.WindowSize, only a window of it stays on the disk:
//
//  1. No space is reserved. Parts are fetched in order, and none begins beyond the window, which shrinks
//     with the free space.
//  2. The bytes behind the reader are hashed, and reported by Consumed.
//  3. Their end is recorded in Gen.Discarded. From then on, a read before that offset fails.
//  4. Only then does Discard free their space, and the window moves.
//
// The reader gets the end of the content only after the checksum and the source's version were verified, as always. The
// published file has a hole, and the client removes it.

const (
	// minWindow is the smallest window size. It leaves room for the bytes that are retained after the reader has
	// consumed them.
	minWindow = 32 << 20
	// minSpace is the disk space needed for retained bytes and saved state, not counting the part being downloaded.
	minSpace = 10 << 20
	// maxResumableWindow limits how far the connections can get ahead of the reader.
	maxResumableWindow = 1 << 30
)

// Window returns how many bytes of the content may be on the disk at a time, or 0 if the whole file is kept.
func (s *State) Window() int64 {
	spec := &s.Spec
	size := max(spec.WindowSize, minWindow)
	fits := !s.Gen.Plan.Growing && s.Gen.Plan.Size <= spec.WindowSize
	// WindowSize is set to half of the free disk space. If there is not even room for a window, do not use one. The
	// download then waits until it can reserve space for the whole file, instead of filling the disk.
	noRoom := spec.WindowSize < (minSpace+s.Gen.Plan.PartSize)/2
	needsFile := spec.RandomAccess || spec.RemoveSource || !spec.ContinueFrom.IsZero()
	switch {
	case noRoom, fits, needsFile, !spec.Destination.Scheme().IsLocal():
		return 0
	case s.Gen.Resumable:
		// A resumable source survives a dropped idle connection, so use a smaller window and leave space for other
		// downloads.
		return min(max(size/2, minWindow), maxResumableWindow)
	}
	return size
}

func (m *machine) onConsumed(ev Consumed) {
	if !m.running() || m.Window() == 0 || ev.Offset <= m.Gen.Discarded {
		return
	}
	m.Gen.Hashed = ev.Hashed
	m.Gen.HashedBytes = ev.Offset
	m.Gen.Discarded = ev.Offset
	m.persist()
	m.do(Discard{Upload: m.Gen.Upload, Size: ev.Offset})
}
