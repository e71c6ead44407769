package outgoing

import (
	"cmp"
	"slices"
	"time"
)

// Session is the state of an upload on its server. Knowing its URLs may be enough to write to the
// server, so a Session is as secret as a credential.
type Session struct {
	// Protocol is the protocol in use, or "" until one is chosen. Reason explains the choice.
	Protocol Protocol `record:"protocol"`
	Reason   string   `record:"reason"`
	// URL identifies the upload's resource on the server. It is "" until the resource is created.
	URL string `record:"url"`
	// Offset is the number of contiguous bytes from the start that the server confirmed, and CRC64 is their
	// CRC-64/NVME. Offset never decreases.
	Offset int64  `record:"offset"`
	CRC64  uint64 `record:"crc64"`
	// Synced is the number of confirmed bytes that an SFTP server flushed to disk.
	Synced int64 `record:"synced"`
	// Parts lists the parts that were sent out of order, sorted by number.
	Parts []SessionPart `record:"parts"`
	// PartSize is the size of each entry in Parts, or 0 if bytes are sent in order. Concatenate is set if each part is
	// a separate upload and the parts are concatenated at the end.
	PartSize    int64 `record:"part_size"`
	Concatenate bool  `record:"concatenate"`
	// MinAppend and MaxAppend limit the size of one append request. Zero means no limit.
	MinAppend int64 `record:"min_append"`
	MaxAppend int64 `record:"max_append"`
	// Checksum is the checksum algorithm for appended data, or "" for none.
	Checksum string `record:"checksum"`
	// Expires is when the server will delete the upload, or zero if unknown.
	Expires time.Time `record:"expires"`
	// Sent is set if the request with the whole content was sent and may have been executed.
	Sent bool `record:"sent"`
	// Exposed is set if an earlier attempt may have written directly to the destination file, as an in-place upload
	// does.
	Exposed bool `record:"exposed"`
}

// SessionPart is a part that the server has. Ref is its ETag, or its URL if the part is a separate
// upload.
type SessionPart struct {
	Number int    `record:"number"`
	Offset int64  `record:"offset"`
	Size   int64  `record:"size"`
	Ref    string `record:"ref"`
	CRC64  uint64 `record:"crc64"`
}

// Bytes returns how many bytes the server has confirmed.
func (s *Session) Bytes() int64 {
	n := s.Offset
	for _, p := range s.Parts {
		n += p.Size
	}
	return n
}

// find returns the index of the part with the given number, or the index at which it would be inserted, and reports
// whether it was found.
func (s *Session) find(number int) (int, bool) {
	return slices.BinarySearchFunc(s.Parts, number, func(p SessionPart, n int) int { return cmp.Compare(p.Number, n) })
}

// Has reports whether the server has a part.
func (s *Session) Has(number int) bool {
	_, found := s.find(number)
	return found
}

// MustBeReplaced reports whether an upload that would resume at offset must open a new session instead. A write at
// offset 0 truncates the temporary file, and if such a write was interrupted, the server might still execute it during
// the next attempt.
func (s *Session) MustBeReplaced(offset int64) bool {
	return s.Protocol.WritesFiles() && s.URL != "" && offset == 0
}

// Leftovers returns the URLs of the server resources that must be cleaned up. abort is the abort URL of a presigned
// upload, or "". It is included even if the transfer never ran, because the user has already created that upload. It is
// omitted once the upload has been removed, which is indicated by a session with a protocol but no part size.
func (s *Session) Leftovers(abort string) (urls []string) {
	if s.URL != "" {
		urls = append(urls, s.URL)
	}
	removed := s.Protocol != "" && s.PartSize <= 0
	if abort != "" && !removed {
		urls = append(urls, abort)
	}
	if s.Concatenate {
		for _, p := range s.Parts {
			urls = append(urls, p.Ref)
		}
	}
	return urls
}

// Add inserts a part in the order of part numbers, and reports whether it was new.
func (s *Session) Add(p SessionPart) bool {
	i, found := s.find(p.Number)
	if !found {
		parts := make([]SessionPart, 0, len(s.Parts)+1)
		s.Parts = append(append(append(parts, s.Parts[:i]...), p), s.Parts[i:]...)
	}
	return !found
}
