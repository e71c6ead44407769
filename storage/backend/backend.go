package backend

import (
	"context"
	"iter"
	"time"

	"godwit/transfer/remote"
)

// Location is a file or folder together with the credentials and settings that reach it.
type Location struct {
	// URL is canonical. It may carry a secret query.
	URL string
	// Headers are the user's. The login of an SFTP or FTP server is an Authorization header.
	Headers []remote.Header
	// Network has the proxies, TLS and SSH settings for the server.
	Network remote.Network
}

// Info describes a file or folder.
type Info struct {
	// Path is relative to the listed folder, with slashes and without escapes. The path of a
	// folder ends in a slash. Stat leaves Path empty.
	Path string
	Dir  bool
	// Size is in bytes, or content.UnknownSize.
	Size int64
	// ModTime is zero if the server reports none. Precision is its granularity.
	ModTime   time.Time
	Precision time.Duration
	// ETag changes whenever the content changes; "" if the server reports none.
	ETag string
}

// Backend reads the files of one kind of place. Errors are of type *errcode.Error.
type Backend interface {
	// Open returns a range of a file, or fails with source.changed unless the content has the
	// requested version. The body returns io.EOF only after the server has confirmed that the
	// range is complete.
	Open(ctx context.Context, req Request) (*Response, error)
}

// ListOptions select the entries of a listing.
type ListOptions struct {
	// Recursive lists the files of all folders below, and no folders.
	Recursive bool
	// After leaves out all paths up to and including this path.
	After string
}

// Lister is a Backend that lists folders.
type Lister interface {
	// List yields entries in the byte order of their paths. A listing that may be incomplete ends
	// with an error.
	List(ctx context.Context, dir Location, opts ListOptions) iter.Seq2[Info, error]
}

// Remover is a Backend that removes files.
type Remover interface {
	// Remove removes a file, never a folder. A missing file is no error.
	Remove(ctx context.Context, at Location) error
}
