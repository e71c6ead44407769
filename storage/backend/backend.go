package backend

import (
	"context"
	"io"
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
	// Site is the object store endpoint that was recorded in the job, so that the job keeps using the same server. If
	// it is empty, the currently configured endpoint is used.
	Site string
	// Admitted is true if the URL has already passed the access check.
	Admitted bool
	// Side distinguishes the source from the destination when both are on the same host.
	Side hostgate.Side
	// MaxBanWait is the maximum time to wait if the server has temporarily blocked this client; see [hostgate.Call].
	MaxBanWait time.Duration
	// NoRepeats is set if the user limited the job's connections or bandwidth, so that no request may be sent twice to
	// save time.
	NoRepeats bool
	// Connections is the number of connections that the user asked for, or 0.
	Connections int
	// Disk is the disk that must be mounted for calls to succeed.
	Disk Disk
}

// LocationOf returns the Location for the source or destination of a request that has passed the access check.
func LocationOf(spec *request.Spec, end place.End) Location {
	at := Location{End: end, Site: end.Scheme().SiteIn(spec.Site), Admitted: true, Side: sideOf(spec, end), MaxBanWait: maxBanWaitOf(spec, end)}
	at.Connections = spec.Connections
	at.NoRepeats = spec.Connections > 0 || spec.HasOwnRate()
	// When transferring between a bucket and another server, the configured proxy is meant for the other server and may
	// be unable to reach a bucket on the local network. In that case, use the proxy for S3 only if the user asked for
	// it.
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

// LoginConnections returns how many connections all files of the location's login may use unless a limit is configured
// for the host. It returns 0 if the host's default applies.
func (l Location) LoginConnections() int {
	if !l.Scheme().FewLogins {
		return 0
	}
	return max(l.Scheme().Connections, l.Connections)
}

// At returns a Location for url with default settings.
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
	// Unfollowed is set for a symlink that a listing with FollowLinks must not or cannot follow, although it is not known to
	// be broken or part of a loop.
	Unfollowed bool
	// Special reports whether the entry is a device, pipe or socket.
	Special bool
	// Size is in bytes, or content.UnknownSize.
	Size int64
	// Decoded reports whether the content was decompressed in transit.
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
	// Changed is the status change time (ctime) of a local file. Mode holds the permission bits, or 0 if they are unknown.
	Changed time.Time
	Mode    fs.FileMode

	// The remaining fields are set only by a [PartWriter], and never in listings.

	// ServerTime is the server's time when it responded to Stat, on the same clock as ModTime. It is zero if unknown.
	ServerTime time.Time
	// Token is the value of BeginOptions.Token when the file was written. It is empty if the backend does not store tokens or the
	// file size has changed.
	Token string
	// Rewritten reports whether another program may have written to the file since it got its Token.
	Rewritten bool
	// Metadata is the metadata to preserve when copying the file. It may be unset in the result of a write.
	Metadata content.Metadata
	// CRC64 is the CRC-64/NVME of the content, if HasCRC64 is set.
	CRC64    uint64
	HasCRC64 bool
	// OpaqueETag reports whether the ETag is unrelated to the content, as with KMS encryption.
	OpaqueETag bool
	// Tagged reports whether the object has tags or a Custom-Time attribute; see [ObjectDescriber].
	Tagged bool
	// NotedMD5 is the MD5 the uploader stored in the metadata, if any. The server does not verify it.
	NotedMD5 content.Checksum
	// Checksum is the whole-file checksum stored by the server, if any.
	Checksum content.Checksum
	// Verified reports whether the server verified a checksum of the uploaded content.
	// It is set only in the result of a write.
	Verified bool
}

// Version returns the file's version. The result is the same whether i came from a listing, a read or a write.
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

// Backend provides access to one type of storage. Every call is authorized by the [Guard] that the backend was created with. All
// methods, including those of the optional interfaces, return errors of type *errcode.Error.
type Backend interface {
	Opener
	// Stat returns information about a file without reading it. It fails if the file does not exist.
	Stat(ctx context.Context, at Location) (Info, error)
}

// StreamWriter is a Backend that uploads files as a stream and resumes from the offset the server reports.
// Its methods do not retry, and return a nil Failure on success.
type StreamWriter interface {
	// Probe asks the server which upload protocols it supports and selects one.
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
	// Temporary, if not nil, is called for each of godwit's own temporary files, which are not listed. Like Skip, it may be
	// called from another goroutine.
	Temporary func(path string)
	// Probes causes the listing to include the temporary files that godwit creates to test a server's capabilities.
	Probes bool
	// Concurrency, if nonzero, limits how many folders or key ranges a recursive listing reads in parallel.
	Concurrency int
	// SplitPoints, if not nil, suggests where to split a large bucket into key ranges. It affects only performance.
	SplitPoints SplitPoints
	// Retry is the retry policy for fetching each page of a bucket listing, so that a single failed request does not
	// restart the whole listing. The errors passed to it are of type *errcode.Error.
	Retry retry.Policy
	// SortFirst buffers and sorts a whole S3 listing before yielding entries, for servers that do not sort.
	SortFirst bool
	// AnyIndex accepts index pages from unrecognized web servers.
	AnyIndex bool
	// FollowLinks lists the targets of symlinks. FollowOutside also allows targets outside the listed folder.
	FollowLinks, FollowOutside bool
	// OmitBroken allows omitting broken symlinks, which saves a request for each folder on FTP.
	OmitBroken bool
	// Unfollowed, if not nil, reports whether a symlink must not be followed, or an entry below a followed symlink must
	// be omitted. It may be called concurrently.
	Unfollowed func(path string) bool
	// Avoided is the resolved path of a folder, or "". Symlinks that point into that folder, or to one of its parents,
	// are not followed.
	Avoided string
}

// SplitPoints returns an iterator over paths at which a listing can be split, in ascending order and starting after the given
// path. Each path comes with the estimated number of files since the previous one, and need not exist. The iterator runs in a
// separate goroutine and must stop when ctx is done.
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
	// ListBuckets returns the buckets as folder entries, in no particular order. The location's URL contains only a
	// scheme.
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

// IsAside reports whether at names a file that has been set aside, that is, given a temporary name just before it is
// removed. No other writer uses such names, so a [Renamer] need not guard against replacing another file there, and
// only has to protect the original name against concurrent changes.
func IsAside(at Location) bool { return strings.HasSuffix(at.Path(), place.AsideSuffix) }

// Guarded is a Backend that can check in advance whether an operation is allowed.
type Guarded interface {
	// Permits returns an error if the operation is not allowed at the given location. It does not contact the server.
	Permits(ctx context.Context, use Access, at Location) error
}

// SessionSharer is a Backend whose requests for small files may share a session.
type SessionSharer interface {
	// HasSharedSession reports whether such a session is open, so that many requests can start without a login.
	HasSharedSession(at Location) bool
}

// FolderRemover is a Backend that removes empty folders, or their markers in a bucket.
type FolderRemover interface {
	// RemoveFolder removes an empty folder, and fails for anything else.
	RemoveFolder(ctx context.Context, at Location) error
}

// FolderRetainer is implemented by object stores that may have real folders, depending on the account.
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

// ObjectDescriber is implemented by object stores that can return all attributes of an object, so that a move can preserve them.
type ObjectDescriber interface {
	// Describe is like Stat, but may need several requests.
	Describe(ctx context.Context, at Location) (content.Object, error)
}

// FolderCreator is a Backend that can create folders on a server.
type FolderCreator interface {
	// CreateFolders creates a folder and any missing parents. The URL must end in a slash. A nil error does not guarantee that the
	// folder exists, because many servers respond to "already exists" and "permission denied" in the same way.
	CreateFolders(ctx context.Context, at Location) error
}

// TimeSetter is a Backend that can change a file's modification time without uploading the file again.
type TimeSetter interface {
	// SetModTime sets the modification time and returns the file's new ETag, or "" if the server has no
	// ETags. It returns a permanent error if the change is unsupported or denied.
	SetModTime(ctx context.Context, at Location, change TimeChange) (etag string, err error)
}

// ClockReader is a Backend that measures clock skew for servers whose responses carry no timestamp.
type ClockReader interface {
	// ClockOffset returns how far the server's file timestamps are ahead of the local clock. It may write a temporary
	// file next to the given location. If the server does not allow that, known is false.
	ClockOffset(ctx context.Context, at Location) (offset time.Duration, known bool, err error)
}

// ModeSetter is a Backend that supports file and folder permissions. Its methods follow symlinks.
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

// ReadCloser reads from one source and closes another, such as the body that the source wraps.
type ReadCloser struct {
	io.Reader
	io.Closer
}
