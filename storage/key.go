package storage

import "strings"

// Maximum record key lengths in bytes.
const (
	MaxKeySegment = 255
	MaxKey        = 900
)

// ValidKey reports whether key is a valid record key (see [RecordStore]). The segments "." and ".." are rejected,
// because file systems cannot store them.
func ValidKey(key string) bool {
	if key == "" || len(key) > MaxKey {
		return false
	}
	for segment := range strings.SplitSeq(key, "/") {
		switch segment {
		case "", ".", "..":
			return false
		}
		if len(segment) > MaxKeySegment || !keyBytes(segment) {
			return false
		}
	}
	return true
}

// ValidPrefix reports whether prefix is the beginning of a valid key, or empty.
func ValidPrefix(prefix string) bool {
	if prefix == "" {
		return true
	}
	last := prefix
	if folder, name, found := strings.CutLast(prefix, "/"); found {
		last = name
		if !ValidKey(folder) {
			return false
		}
	}
	return len(prefix) <= MaxKey && len(last) <= MaxKeySegment && keyBytes(last)
}

func keyBytes(segment string) bool {
	for i := range len(segment) {
		switch c := segment[i]; {
		case 'a' <= c && c <= 'z', 'A' <= c && c <= 'Z', '0' <= c && c <= '9':
		case c == '.', c == '_', c == '-':
		default:
			return false
		}
	}
	return true
}
