package backend

import (
	"context"
	"io/fs"
	"time"
)

// FolderBits are the mode bits that control access to a folder.
const FolderBits = fs.ModePerm | fs.ModeSticky

// IsPrivateFolder reports whether a folder's mode lacks any of the group and other bits that the usual umask leaves set.
func IsPrivateFolder(mode fs.FileMode) bool {
	const othersListing = 0o055
	return mode&othersListing != othersListing
}

// FileSystem is a [PartWriter] for local folders, with support for symlinks, hard links and permissions. Token
// arguments are used to name temporary files, as in [CompleteOptions].
type FileSystem interface {
	PartWriter
	Lister
	FolderRemover
	Renamer
	// Below returns a FileSystem restricted to the files under top. It does not follow symlinks under top, and fails
	// with path.invalid for paths that contain one.
	Below(top Location) FileSystem
	// Lstat returns information about an entry of any type, without following symlinks.
	Lstat(ctx context.Context, at Location) (Info, error)
	// HasWriter reports whether any process is known to have the file open for writing. It does not follow symlinks.
	HasWriter(ctx context.Context, at Location) bool
	// Unlink is like Remove, but also accepts a symbolic link.
	Unlink(ctx context.Context, at Location) error
	// PutLink creates a symlink. Unless replace is set, it fails with dest.exists if a file or a different symlink
	// already has that name.
	PutLink(ctx context.Context, at Location, target, token string, replace bool) error
	// LinkTo creates a hard link to a file or symlink, replacing any existing entry. The destination is accessed
	// through the other FileSystem, but both paths must be on the same underlying file system. It returns
	// ErrUnsupported if hard links are not supported.
	LinkTo(ctx context.Context, at Location, other FileSystem, to Location, token string) error
	// MoveTo is like Rename, but accesses the destination through the other FileSystem and creates any missing parent
	// folders. Both paths must be on the same underlying file system.
	MoveTo(ctx context.Context, at Location, other FileSystem, to Location) error
	// DiscardPut removes the partial file left by an interrupted Put.
	DiscardPut(ctx context.Context, at Location, token string) error
	// Chmod sets the permission bits of a file.
	Chmod(ctx context.Context, at Location, mode fs.FileMode) error
	// Chtimes sets the modification time of a file.
	Chtimes(ctx context.Context, at Location, modified time.Time) error
	// MakeFolder creates a file's missing parent folders and makes them durable.
	MakeFolder(ctx context.Context, at Location) error
	// SyncFolder syncs the parent folder of the given location, making the location's directory entry durable.
	SyncFolder(ctx context.Context, at Location) error
	// CreateFolder creates a folder with the given mode, limited by the umask, unless the name already exists. Missing
	// parents get the default mode. The folder becomes durable when the first file is published in or below it, or when
	// SyncFolder is called.
	CreateFolder(ctx context.Context, at Location, mode fs.FileMode) error
	// ChmodFolder sets the [FolderBits] of a folder.
	ChmodFolder(ctx context.Context, at Location, mode fs.FileMode) error
}
