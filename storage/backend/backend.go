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

// Location is an end as the node reaches it. Its URL is canonical.
type Location struct {
	place.End
	// Site identifies the server, as [place.Scheme.SiteIn] returns it. If it is "", the server
	// from the current settings is used.
	Site string
	// Admitted reports that the URL has already passed the access rules, as the URLs of a transfer
	// have. The Resolver then does not check it again.
	Admitted bool
	// Side is set for the ends of a copy within one host.
	Side hostgate.Side
	// Patience is the value for [hostgate.Call].
	Patience time.Duration
	// Disk must be mounted for each call.
	Disk Disk
}

// LocationOf returns the location of an end of a transfer, or of a sync with this template. The access rules
// were checked when the request was accepted.
func LocationOf(spec *request.Spec, end place.End) Location {
	at := Location{End: end, Site: end.Scheme().SiteIn(spec.Site), Admitted: true, Side: sideOf(spec, end), Patience: patienceOf(spec, end)}
	// Without a server, the source has the network settings of both ends. The proxy of a server may be for that
	// server alone, because the bucket may be in the local network.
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

// Request returns a request for the whole content of any version.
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
	// Path is relative to the listed folder, with slashes and without escapes. The path of a
	// folder ends in a slash. Stat leaves Path empty.
	Path string
	Dir  bool
	// Link marks a symbolic link, which listings never follow. Target is its text, if known.
	Link   bool
	Target string
	// Special marks a device, a pipe or a socket.
	Special bool
	// Size is in bytes, or content.UnknownSize.
	Size int64
	// Decoded is that of the [Response] that has described the file.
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
	// Changed is the time of the last change of any kind, including a rename, and Mode holds the
	// permissions. A listing has them only for local files, and Mode also on SFTP, where 0 is unknown.
	Changed time.Time
	Mode    fs.FileMode

	// Only a [PartWriter] sets the remaining fields, and not in listings.

	// ServerTime is the date of a bucket's response to Stat, by the clock that has set ModTime. It is zero if unknown.
	ServerTime time.Time
	// Token is the BeginOptions.Token that the file was built with, if the backend keeps it and the
	// size is still the same.
	Token string
	// Metadata is what a copy of the file keeps. The result of a write may lack it.
	Metadata content.Metadata
	// CRC64 is the CRC-64/NVME of the content, if HasCRC64 is set.
	CRC64    uint64
	HasCRC64 bool
	// OpaqueETag means that the ETag is not derived from the content, as under encryption with KMS.
	OpaqueETag bool
	// Tagged means that the response shows tags or a custom time; see [ObjectDescriber].
	Tagged bool
	// NotedMD5 is the MD5 that the uploader has put into the metadata, or the zero value. No server checks it.
	NotedMD5 content.Checksum
	// Checksum is a digest of the whole content that the server has stored with it, or the zero value.
	Checksum content.Checksum
	// Verified, in the result of a write, means that the server has confirmed a checksum of the content
	// that it has received.
	Verified bool
}

// Version returns the version of the file. It is the same for a listing, a response and a write.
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
	// Open returns a range of a file, or fails with source.changed unless the content has the
	// requested version. The body returns io.EOF only after the server has confirmed that the
	// range is complete.
	Open(ctx context.Context, req Request) (*Response, error)
}

// Backend reads the files of one kind of place. It is bound to the [Guard] that its [Driver] was
// given, and asks that guard in each call. The errors of all its methods, including those of the
// optional interfaces, are of type *errcode.Error.
type Backend interface {
	Opener
	// Stat describes a file without reading it. A missing file is an error.
	Stat(ctx context.Context, at Location) (Info, error)
}

// StreamWriter is a Backend that sends files as a stream and resumes at the offset of the server.
// Its methods do not retry. A nil Failure is success.
type StreamWriter interface {
	// Probe chooses the protocol of an upload.
	Probe(ctx context.Context, u *upload.Upload) (upload.Choice, *upload.Failure)
	// OpenSession creates the place on the server that receives the content, if the protocol has one.
	OpenSession(ctx context.Context, u *upload.Upload) (upload.Opened, *upload.Failure)
	// FindSession asks how much of the content the server has.
	FindSession(ctx context.Context, u *upload.Upload) (upload.Found, *upload.Failure)
	// Send sends the content, starting at an offset, and publishes the file.
	Send(ctx context.Context, u *upload.Upload, from int64, p upload.Progress) (*upload.Answer, *upload.Failure)
	// Discard deletes an unfinished session. A missing session is no error.
	Discard(ctx context.Context, u *upload.Upload, session string) *errcode.Error
}

// ListOptions select the entries of a listing.
type ListOptions struct {
	// Recursive lists the files of all folders below, and no folders.
	Recursive bool
	// Folders makes a recursive listing include folders, each before its content. In a bucket those are
	// only the folders that have a marker.
	Folders bool
	// After omits all paths up to and including this path.
	After string
	// Skip, if not nil, omits the entries for which it returns true. An omitted folder is not read.
	// A listing makes one call at a time, but possibly in another goroutine and while it yields an entry.
	Skip func(path string) bool
	// Temporary, if not nil, gets the paths of godwit's temporary files, which are omitted. It is called like Skip.
	Temporary func(path string)
	// Probes includes those temporary files with which godwit tests a folder.
	Probes bool
	// Concurrency, if not 0, lowers the number of folders or ranges that a recursive listing reads at a time.
	Concurrency int
	// SplitPoints, if not nil, tells where a large bucket can be divided into ranges. It affects only the speed.
	SplitPoints SplitPoints
	// Retry repeats the requests for the later pages of a bucket, so that the listing keeps its position. Resuming with
	// After may read all pages again, and trusts the server's order. The policy gets errors of type *errcode.Error.
	Retry retry.Policy
	// SortFirst reads a whole S3 listing before the first entry, for servers that do not sort.
	SortFirst bool
	// AnyIndex accepts the index page of an unknown web server.
	AnyIndex bool
	// FollowLinks lists the targets of symbolic links instead of the links. A link that is broken or forms a
	// loop is listed as a link. So is one that leads out of the listed folder, unless FollowOutside is set.
	FollowLinks, FollowOutside bool
	// Unfollowed, if not nil, selects further links that are listed as links. It may be called concurrently.
	Unfollowed func(path string) bool
	// Avoided is "" or the real path of a folder on the listed server. Links into it or above it are listed as links.
	Avoided string
}

// SplitPoints yields ascending paths after a path, each with an estimate of the number of files since the one before.
// The paths need not exist. It is called in another goroutine, and must end when ctx does.
type SplitPoints func(ctx context.Context, after string) iter.Seq2[string, int64]

// Lister is a Backend that lists folders.
type Lister interface {
	// List yields entries in the byte order of their paths, without godwit's temporary files. The
	// URL of dir may end in a slash. A listing is complete only if it yields no error.
	//
	// An error with an empty Info.Path ends the listing: source.not_found if there is no such
	// folder, or list.not_folder if the backend can tell that dir is a file. An error with a path
	// concerns that entry alone, and the listing continues: the entry is a folder that cannot be
	// read, or its name is unsafe. All other paths are relative and have no empty, "." or ".."
	// element and no zero byte. They may contain control characters and invalid UTF-8.
	List(ctx context.Context, dir Location, opts ListOptions) iter.Seq2[Info, error]
}

// BucketLister is a Backend of an object store that lists the buckets of an account.
type BucketLister interface {
	// ListBuckets returns the buckets as folders, in any order. The URL of the location is only a scheme.
	ListBuckets(ctx context.Context, at Location) ([]Info, error)
}

// Pinner is a Backend whose URLs may name a revision that moves, such as a branch.
type Pinner interface {
	// Pin returns the URL of a location at the revision that is current now.
	Pin(ctx context.Context, at Location) (url string, err error)
}

// Remover is a Backend that removes files.
type Remover interface {
	// Remove removes a file, never a folder. A missing file is no error.
	Remove(ctx context.Context, at Location) error
}

// VersionRemover is a Remover whose server can tell versions apart.
type VersionRemover interface {
	// RemoveVersion is like Remove, but returns ErrMismatch if the file has another ETag. Servers without
	// conditional requests ignore the ETag.
	RemoveVersion(ctx context.Context, at Location, etag string) error
}

// Renamer is a Backend that renames files.
type Renamer interface {
	// Rename moves a file or a symbolic link to a name in an existing folder of the same server. It fails
	// with dest.exists if the name is taken. Where the server cannot ensure that, Rename looks first. A
	// refusal is never a temporary error.
	Rename(ctx context.Context, from, to Location) error
}

// IsAside reports whether a location ends in [place.AsideSuffix]. No other writer competes for it, so a [Renamer] that
// must choose protects the old name from races instead of this one.
func IsAside(at Location) bool { return strings.HasSuffix(at.Path(), place.AsideSuffix) }

// Guarded is a Backend that tells beforehand what its [Guard] allows.
type Guarded interface {
	// Permits returns the error with which the guard would refuse a use. It does not ask the server.
	Permits(ctx context.Context, use Use, at Location) error
}

// FolderRemover is a Backend that removes empty folders, or their markers in a bucket.
type FolderRemover interface {
	// RemoveFolder removes an empty folder, and fails for anything else.
	RemoveFolder(ctx context.Context, at Location) error
}

// FolderKeeper is a Backend of an object store in which some accounts have real folders.
type FolderKeeper interface {
	FolderRemover
	// KeepsFolders reports whether a folder may stay when its last file is removed.
	KeepsFolders(ctx context.Context, at Location) bool
}

// FolderMarker is a Backend of an object store that makes an empty folder exist.
type FolderMarker interface {
	// MarkFolder stores the marker of a folder, whose URL ends in a slash. An existing marker is no error. Of opts
	// it uses Token and Header.
	MarkFolder(ctx context.Context, at Location, opts CompleteOptions) error
}

// ObjectDescriber is a Backend of an object store that tells all that a move has to keep.
type ObjectDescriber interface {
	// Describe is like Stat, but may need several requests.
	Describe(ctx context.Context, at Location) (content.Object, error)
}

// FolderCreator is a Backend on a server that creates folders.
type FolderCreator interface {
	// CreateFolders creates a folder, whose URL ends in a slash, and the missing folders above it. A
	// refusal need not be an error, because many servers refuse a folder that exists in the same way.
	CreateFolders(ctx context.Context, at Location) error
}

// TimeSetter is a Backend on a server that changes the modification time of a file without receiving
// its content again.
type TimeSetter interface {
	// SetModTime returns the new ETag of the file, or "" if the server has no ETags. If the server
	// cannot or may not change the time, the error is not temporary.
	SetModTime(ctx context.Context, at Location, change TimeChange) (etag string, err error)
}

// ClockReader is a Backend on a server whose responses do not tell the time.
type ClockReader interface {
	// ClockOffset returns how far the dates that the server gives to new files are ahead of the local clock. It may
	// write a temporary file beside at. The offset is unknown if the server does not allow that.
	ClockOffset(ctx context.Context, at Location) (offset time.Duration, known bool, err error)
}

// ModeSetter is a Backend on a server whose files and folders have permissions. Its methods follow symbolic links.
type ModeSetter interface {
	// Describe is like Stat, but also describes a folder.
	Describe(ctx context.Context, at Location) (Info, error)
	// CreateFolder is like [FolderCreator.CreateFolders], but a new last folder gets no permissions beyond a mode, as far
	// as the server allows. An existing folder keeps its mode.
	CreateFolder(ctx context.Context, at Location, mode fs.FileMode) error
	// SetMode sets the permissions of a file, or the [FolderBits] of a folder. If the server refuses or ignores
	// the change, the error is not temporary.
	SetMode(ctx context.Context, at Location, mode fs.FileMode) error
}

// TimeChange is the argument of [TimeSetter.SetModTime].
type TimeChange struct {
	ModTime time.Time
	// ETag is the only version that may be changed, if the server has ETags.
	ETag string
	// Header has the user's headers for objects, for a server that has to store the object again.
	Header http.Header
}
