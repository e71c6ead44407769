package storage

import "context"

// Version is an opaque token that identifies one revision of a record. Writes with different bodies never share a
// version. An S3 ETag is only an MD5 of the body, so every body that godwit writes includes a unique write ID.
type Version string

// Unversioned is the version of a damaged record for which the store reports none, such as a file modified directly
// underneath an S3 gateway. Only Delete accepts it.
const Unversioned Version = "unversioned"

// Record is a value in the store, along with the version that a caller must pass to replace it.
type Record struct {
	Key     string
	Body    []byte
	Version Version
}

// Listed is an entry in a key listing. Version is empty if the store does not report versions in listings.
type Listed struct {
	Key     string
	Version Version
}

// KeysOf returns the keys of a listing, along with err.
func KeysOf(listed []Listed, err error) ([]string, error) {
	var keys []string
	for _, l := range listed {
		keys = append(keys, l.Key)
	}
	return keys, err
}

// RecordStore keeps small bodies (at most [MaxRecordSize]) under keys and changes them only
// conditionally.
//
// Keys are slash-separated segments of [A-Za-z0-9._-], at most 255 bytes per segment and 900 bytes
// in total; no key is a parent folder of another key. Reads see the last acknowledged write
// (read-after-write for one key); there is no guarantee across keys.
//
// Every method returns a *[Error] when it fails. A write that fails with [ErrUnknown] may have
// happened: use [Settle]. Implementations never retry such a write automatically.
type RecordStore interface {
	// Create writes the body if the key does not exist. It returns ErrExists if the key exists, and
	// ErrConflict if the store cannot tell which concurrent write won.
	Create(ctx context.Context, key string, body []byte) (Version, error)
	// CompareAndSwap replaces the body if its current version equals old. It returns ErrMismatch if
	// the version differs, ErrNotFound if the key does not exist, and ErrConflict if the store
	// cannot tell which concurrent write won.
	CompareAndSwap(ctx context.Context, key string, body []byte, old Version) (Version, error)
	// Get returns the body and the version from one read. It returns ErrNotFound if the key does
	// not exist.
	Get(ctx context.Context, key string) (Record, error)
	// List returns up to limit keys under prefix that sort after startAfter, in
	// byte order. Fewer than limit keys means the end was reached. The listing
	// may lag behind writes; correctness never depends on it.
	List(ctx context.Context, prefix, startAfter string, limit int) ([]string, error)
	// ListVersions is like List, but also returns the version of each record.
	ListVersions(ctx context.Context, prefix, startAfter string, limit int) ([]Listed, error)
	// Delete removes the key if its current version equals old. Deleting an absent key succeeds.
	// Some stores ignore the condition, so callers delete only keys that are never written again.
	Delete(ctx context.Context, key string, old Version) error
}

// MaxRecordSize is the maximum size of a record body in bytes, for both writes and reads.
const MaxRecordSize = 4 << 20
