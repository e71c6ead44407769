package backend

import (
	"context"
	"io/fs"
	"iter"
	"net/http"
	"strings"
	"time"

	"godwit/internal/hostgate"
	"godwit/internal/retry"
	"godwit/storage/backend/upload"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// Location is a source or destination, with the settings a node needs to access it. Its URL is canonical.
type Location struct {
	place.End
	// Site identifies the server, as [place.Scheme.SiteIn] returns it. If it is "", the server
	// from the current settings is used.
	Site string
	// Admitted reports whether the URL has already passed the access checks, as a transfer's URLs have.
	// If set, the Resolver skips them.
	Admitted bool
	// Side marks the location as the source or destination of a same-host copy.
	Side hostgate.Side
	// MaxBanWait is how long a request waits for a server to lift a ban; see [hostgate.Call].
	MaxBanWait time.Duration
	// Disk is the disk that must be mounted for calls to succeed.
	Disk Disk
}

// LocationOf returns the Location for the source or destination of a transfer or sync template.
// It sets Admitted, since access was checked when the request was accepted.
func LocationOf(spec *request.Spec, end place.End) Location {
	at := Location{End: end, Site: end.Scheme().SiteIn(spec.Site), Admitted: true, Side: sideOf(spec, end), MaxBanWait: maxBanWaitOf(spec, end)}
	// If the transfer involves no server, the source holds the network settings for both sides. A server's proxy
	// applies to the bucket only with ProxyS3, since the bucket may be on the local network.
	if server := spec.Server(); end.Scheme().S3 && (!server.Scheme().HasHost() || server.Network.ProxyS3) {
		at.Network = server.Network
	}
	switch end.Place {
	case spec.Destination.Place:
		at.Disk = Disk{spec.Disks().Destination, errcode.DestUnmounted}
	case spec.Source.Place:
		at.Disk = Disk{spec.Disks().Source, errcode.SourceUnmounted}
	}
	return at
}

// At returns the location of a URL that needs no headers or network settings, such as the URL of a
// [PartWriter].
func At(url string) Location { return Location{End: place.EndAt(url)} }

// Request returns a request for the entire file, without a version constraint.
func (l Location) Request() Request {
	return Request{
		URL:     l.URL(),
		Headers: l.Headers,
		Network: l.Network,
		Length:  content.UnknownSize,
		Size:    content.UnknownSize,
	}
}

// Info describes a file or folder.
type Info struct {
	// Path is the slash-separated, unescaped path relative to the listed folder. Folder paths end
	// in a slash. Stat leaves Path empty.
	Path string
	Dir  bool
	// Link reports whether the entry is an unfollowed symlink. Target is the link target, if known.
	Link   bool
	Target string
	// Special reports whether the entry is a device, pipe or socket.
	Special bool
	// Size is in bytes, or content.UnknownSize.
	Size int64
	// Decoded is copied from the [Response] that described the file.
	Decoded bool
	// ModTime is zero if the server reports none. Precision is its granularity. A time without a
	// zone, as in FTP's LIST and in index pages, is read as UTC.
	ModTime   time.Time
	Precision time.Duration
	// ETag changes whenever the content changes; "" if the server reports none.
	ETag string

	// Validator identifies this version of the file, and can be passed to Open to request that
	// version. Listings and writes do not set it.
	Validator content.Validator
	// Changed is the status change time (ctime), which includes renames. Mode holds the permission bits.
	// Listings set both for local files. SFTP listings set only Mode, using 0 if it is unknown.
	Changed time.Time
	Mode    fs.FileMode

	// The remaining fields are set only by a [PartWriter], and never in listings.

	// ServerTime is the server's time when it responded to Stat, on the same clock as ModTime. It is zero if unknown.
	ServerTime time.Time
	// Token is the BeginOptions.Token the file was written with. It is empty if the backend does not
	// store tokens or the file size has changed.
	Token string
	// Metadata is the metadata to preserve when copying the file. It may be unset in the result of a write.
	Metadata content.Metadata
	// CRC64 is the CRC-64/NVME of the content, if HasCRC64 is set.
	CRC64    uint64
	HasCRC64 bool
	// OpaqueETag reports whether the ETag is unrelated to the content, as with KMS encryption.
	OpaqueETag bool
	// Tagged reports whether the object has tags or a custom time; see [ObjectDescriber].
	Tagged bool
	// NotedMD5 is the MD5 the uploader stored in the metadata, if any. The server does not verify it.
	NotedMD5 content.Checksum
	// Checksum is the whole-file checksum stored by the server, if any.
	Checksum content.Checksum
	// Verified reports whether the server verified a checksum of the uploaded content.
	// It is set only in the result of a write.
	Verified bool
}

// Version returns the file's version. Listings, reads and writes all yield the same value for it.
func (i Info) Version() content.Version {
	switch {
	case i.Link:
		return content.Version{Kind: content.Link, ETag: i.Target}
	case i.Special, i.Dir:
		return content.Version{Kind: content.Special}
	}
	v := content.Version{Size: i.Size, Changed: i.Changed.UTC(), ETag: content.BareTag(i.ETag), Seen: i.Validator.Date}
	if !i.ModTime.IsZero() {
		v.ModTime = i.ModTime.UTC()
		v.Precision = i.Precision
	}
	return v
}

// Opener reads ranges of files.
type Opener interface {
	// Open opens a byte range of a file. It fails with source.changed if the file does not match the
	// requested version. The body returns io.EOF only after the server confirms that the range is
	// complete.
	Open(ctx context.Context, req Request) (*Response, error)
}

// Backend reads files from one kind of storage. It is bound to the [Guard] passed to its [Driver],
// and checks that guard on every call. All methods, including those of the optional interfaces,
// return errors of type *errcode.Error.
type Backend interface {
	Opener
	// Stat returns information about a file without reading it. It fails if the file does not exist.
	Stat(ctx context.Context, at Location) (Info, error)
}

// StreamWriter is a Backend that uploads files as a stream and resumes from the offset the server reports.
// Its methods do not retry, and return a nil Failure on success.
type StreamWriter interface {
	// Probe selects the upload protocol.
	Probe(ctx context.Context, u *upload.Upload) (upload.Choice, *upload.Failure)
	// OpenSession creates an upload session on the server, if the protocol uses one.
	OpenSession(ctx context.Context, u *upload.Upload) (upload.Opened, *upload.Failure)
	// FindSession queries how many bytes the server has received.
	FindSession(ctx context.Context, u *upload.Upload) (upload.Found, *upload.Failure)
	// Send uploads the content starting at offset from, and publishes the file.
	Send(ctx context.Context, u *upload.Upload, from int64, p upload.Progress) (*upload.Answer, *upload.Failure)
	// Discard deletes an unfinished session. It returns nil if the session does not exist.
	Discard(ctx context.Context, u *upload.Upload, session string) *errcode.Error
}

// ListOptions configures a listing.
type ListOptions struct {
	// Recursive lists files in all subfolders and omits the folders themselves.
	Recursive bool
	// Folders includes folders in a recursive listing, each before its contents. In a bucket, only
	// folders with a marker object are included.
	Folders bool
	// After omits all paths up to and including this path.
	After string
	// Skip, if not nil, omits entries for which it returns true. Skipped folders are not read. Calls are
	// serialized, but may run on another goroutine, concurrently with the consumer of the listing.
	Skip func(path string) bool
	// Temporary, if not nil, is called with each godwit temporary file that is omitted. It runs like Skip.
	Temporary func(path string)
	// Probes includes the temporary probe files that godwit writes to test a folder.
	Probes bool
	// Concurrency, if nonzero, limits how many folders or key ranges a recursive listing reads in parallel.
	Concurrency int
	// SplitPoints, if not nil, suggests where to split a large bucket into key ranges. It affects only performance.
	SplitPoints SplitPoints
	// Retry is the retry policy for bucket pages after the first, and receives *errcode.Error values. Retrying in place
	// keeps the listing's position; resuming with After may reread all pages and relies on the server's sort order.
	Retry retry.Policy
	// SortFirst buffers and sorts a whole S3 listing before yielding entries, for servers that do not sort.
	SortFirst bool
	// AnyIndex accepts index pages from unrecognized web servers.
	AnyIndex bool
	// FollowLinks lists symlink targets instead of the symlinks. Broken and cyclic symlinks are not followed.
	// Symlinks that point outside the listed folder are followed only if FollowOutside is set.
	FollowLinks, FollowOutside bool
	// Unfollowed, if not nil, reports whether a symlink must not be followed. It may be called concurrently.
	Unfollowed func(path string) bool
	// Avoided is an optional real folder path on the server. Symlinks into it or to its ancestors are not followed.
	Avoided string
}

// SplitPoints yields paths greater than after in ascending order, each with the estimated file count since the previous
// one. The paths need not exist. It runs on a separate goroutine and must return when ctx is done.
type SplitPoints func(ctx context.Context, after string) iter.Seq2[string, int64]

// Lister is a Backend that lists folders.
type Lister interface {
	// List yields entries sorted bytewise by path, omitting godwit's temporary files. The URL of dir
	// may end in a slash. The listing is complete only if it yields no error.
	//
	// An error with an empty Info.Path ends the listing: source.not_found if the folder does not
	// exist, or list.not_folder if dir is known to be a file. An error with a path applies only to
	// that entry (an unreadable folder or an unsafe name), and the listing continues. All other paths
	// are relative and contain no NUL bytes and no empty, "." or ".." elements. They may contain
	// control characters and invalid UTF-8.
	List(ctx context.Context, dir Location, opts ListOptions) iter.Seq2[Info, error]
}

// BucketLister is an object store Backend that can list an account's buckets.
type BucketLister interface {
	// ListBuckets returns the buckets as folders, in no particular order. The URL in at contains only a scheme.
	ListBuckets(ctx context.Context, at Location) ([]Info, error)
}

// Pinner is a Backend whose URLs can refer to a mutable revision, such as a branch.
type Pinner interface {
	// Pin resolves the revision in at and returns a URL pinned to it.
	Pin(ctx context.Context, at Location) (url string, err error)
}

// Remover is a Backend that removes files.
type Remover interface {
	// Remove removes a file, never a folder. It returns nil if the file does not exist.
	Remove(ctx context.Context, at Location) error
}

// VersionRemover is a Remover that supports conditional deletes.
type VersionRemover interface {
	// RemoveVersion is like Remove, but returns ErrMismatch if the file's ETag does not match. Servers
	// that do not support conditional requests ignore etag.
	RemoveVersion(ctx context.Context, at Location, etag string) error
}

// Renamer is a Backend that renames files.
type Renamer interface {
	// Rename moves a file or symlink into an existing folder on the same server. It fails with dest.exists
	// if the target exists; if the server cannot enforce that, Rename checks beforehand. A rejection by the
	// server is always a permanent error.
	Rename(ctx context.Context, from, to Location) error
}

// IsAside reports whether at ends in [place.AsideSuffix]. Such names are private to one writer, so a [Renamer] that
// can guard only one side of a rename against races should guard the old name.
func IsAside(at Location) bool { return strings.HasSuffix(at.Path(), place.AsideSuffix) }

// Guarded is a Backend whose [Guard] can be queried before making a call.
type Guarded interface {
	// Permits returns the error the guard would return for use, or nil. It does not contact the server.
	Permits(ctx context.Context, use Use, at Location) error
}

// FolderRemover is a Backend that removes empty folders, or their markers in a bucket.
type FolderRemover interface {
	// RemoveFolder removes an empty folder, and fails for anything else.
	RemoveFolder(ctx context.Context, at Location) error
}

// FolderRetainer is an object store Backend that has real folders in some accounts.
type FolderRetainer interface {
	FolderRemover
	// KeepsFolders reports whether a folder may remain after its last file is removed.
	KeepsFolders(ctx context.Context, at Location) bool
}

// FolderMarker is an object store Backend that represents empty folders with marker objects.
type FolderMarker interface {
	// MarkFolder creates the marker object for a folder, whose URL must end in a slash. It succeeds if the marker
	// already exists. Only opts.Token and opts.Header are used.
	MarkFolder(ctx context.Context, at Location, opts CompleteOptions) error
}

// ObjectDescriber is an object store Backend that reports all the attributes a move must preserve.
type ObjectDescriber interface {
	// Describe is like Stat, but may need several requests.
	Describe(ctx context.Context, at Location) (content.Object, error)
}

// FolderCreator is a server Backend that can create folders.
type FolderCreator interface {
	// CreateFolders creates a folder and any missing parents. The URL must end in a slash. It may return nil
	// if the server rejects the request, since many servers report an existing folder the same way.
	CreateFolders(ctx context.Context, at Location) error
}

// TimeSetter is a server Backend that can change a file's modification time without uploading
// the file again.
type TimeSetter interface {
	// SetModTime sets the modification time and returns the file's new ETag, or "" if the server has no
	// ETags. It returns a permanent error if the change is unsupported or denied.
	SetModTime(ctx context.Context, at Location, change TimeChange) (etag string, err error)
}

// ClockReader is a Backend that measures clock skew for servers whose responses carry no timestamp.
type ClockReader interface {
	// ClockOffset returns how far the server's file timestamps are ahead of the local clock. It may write a
	// temporary file next to at; known is false if the server does not allow that.
	ClockOffset(ctx context.Context, at Location) (offset time.Duration, known bool, err error)
}

// ModeSetter is a server Backend that supports file and folder permissions. Its methods follow symlinks.
type ModeSetter interface {
	// Describe is like Stat, but also accepts folders.
	Describe(ctx context.Context, at Location) (Info, error)
	// CreateFolder is like [FolderCreator.CreateFolders], but limits the permissions of the innermost folder to mode
	// if the server supports it. An existing folder keeps its mode.
	CreateFolder(ctx context.Context, at Location, mode fs.FileMode) error
	// SetMode sets the permissions of a file, or the [FolderBits] of a folder. It returns a permanent error
	// if the server rejects or ignores the change.
	SetMode(ctx context.Context, at Location, mode fs.FileMode) error
}

// TimeChange is the argument of [TimeSetter.SetModTime].
type TimeChange struct {
	ModTime time.Time
	// ETag restricts the change to this version of the file, if the server supports ETags.
	ETag string
	// Header holds the user's object headers, for servers that must rewrite the object.
	Header http.Header
}
