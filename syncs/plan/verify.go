package plan

import (
	"iter"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// Audit checks a destination listing against the state recorded by the last sync and yields an entry for each synced file. The
// outcome is Unchanged if the file matches, Failed if it does not, and Skipped if that cannot be determined. Files that a
// recipient is expected to remove are omitted if they are missing.
//
// If an entry has action Verify, the caller must read the file and call [Entry.VerifyCRC64]. If read is true,
// files are read even if their version is unchanged.
func Audit(rules *Rules, destination iter.Seq[File], index iter.Seq2[[]Entry, error], read bool) iter.Seq2[Entry, error] {
	return func(yield func(Entry, error) bool) {
		var folderErr *errcode.Error
		listed := newListing(destination, "", func(_ string, err *errcode.Error) { folderErr = err })
		defer listed.stop()
		for entries, err := range index {
			if err != nil {
				yield(Entry{}, err)
				return
			}
			for _, last := range entries {
				if last.Synced == nil || !rules.Filter.SelectsPath(last.Path) {
					continue
				}
				for listed.head != nil && listed.head.Path < last.Path {
					listed.advance()
				}
				e := Entry{Path: last.Path, Synced: last.Synced, Outcome: Unchanged}
				switch found, known := listed.take(e.Path); {
				case !known:
					e.Fail(folderErr)
				case found == nil && rules.IsFeed():
					continue
				default:
					e.audit(found, read)
				}
				if !yield(e, nil) {
					return
				}
			}
		}
	}
}

func (e *Entry) audit(found *content.Version, read bool) {
	was := &e.Synced.Destination
	readsContent := read && found.IsRegular()
	switch {
	case found == nil:
		e.Fail(errcode.Errorf(errcode.DestMissing, "the file is missing"))
	case !mayBeEqual(was, found):
		e.Fail(errcode.Errorf(errcode.DestChanged, "size, type or symlink target changed"))
	case was.Same(found) && !readsContent:
	case e.Synced.HasCRC64 && (read || !showsModification(was, found)):
		e.Action = Verify
	case !was.Same(found) && was.Comparable() && found.Comparable():
		e.Fail(errcode.Errorf(errcode.DestChanged, "modification time or ETag changed"))
	default:
		e.Outcome = Skipped
	}
}

// showsModification reports whether two versions of a file differ in a way that a chmod or a lack of precision cannot explain.
func showsModification(was, now *content.Version) bool {
	return was.Comparable() && now.Comparable() && !sameExceptCtime(was, now)
}

// VerifyCRC64 marks e as failed if crc differs from the checksum recorded when the file was copied.
func (e *Entry) VerifyCRC64(crc uint64) {
	e.Action = NoAction
	if crc != e.Synced.CRC64 {
		e.Fail(errcode.Errorf(errcode.DestChanged, "content changed: CRC-64/NVME is %016x, expected %016x", crc, e.Synced.CRC64))
	}
}
