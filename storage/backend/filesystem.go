package backend

import (
	"context"
	"io/fs"
	"time"
)

// FolderBits are the bits of a folder's mode that decide who may use the folder.
const FolderBits = fs.ModePerm | fs.ModeSticky

// FileSystem is a [PartWriter] for local folders, which also have symbolic links, hard links and
// permissions. A token names the temporary file of a call, as in [CompleteOptions].
type FileSystem interface {
	PartWriter
	Lister
	FolderRemover
	Renamer
	// Below returns a variant for the files below a folder. It follows no symbolic link below that
	// folder, and fails with path.invalid for a path through a link.
	Below(top Location) FileSystem
	// Lstat describes an entry of any type, and does not follow a link.
	Lstat(ctx context.Context, at Location) (Info, error)
	// HasWriter reports whether a process is known to have a file open for writing. It follows no link.
	HasWriter(ctx context.Context, at Location) bool
	// Unlink is like Remove, but also accepts a symbolic link.
	Unlink(ctx context.Context, at Location) error
	// PutLink creates a symbolic link. Unless replace is set, it fails with dest.exists if a file or
	// a different link has the name.
	PutLink(ctx context.Context, at Location, target, token string, replace bool) error
	// LinkTo creates a hard link to a file or a symbolic link, and replaces any entry at to, which is
	// reached through other. Both must be on one file system. Without hard links, the error is ErrUnsupported.
	LinkTo(ctx context.Context, at Location, other FileSystem, to Location, token string) error
	// MoveTo is like Rename for a name that is reached through other, and creates its folders. Both must be
	// on one file system.
	MoveTo(ctx context.Context, at Location, other FileSystem, to Location) error
	// DiscardPut removes the partial file that an interrupted Put has left.
	DiscardPut(ctx context.Context, at Location, token string) error
	// Chmod sets the permission bits of a file.
	Chmod(ctx context.Context, at Location, mode fs.FileMode) error
	// Chtimes sets the modification time of a file.
	Chtimes(ctx context.Context, at Location, modified time.Time) error
	// MakeFolder creates the missing folders above a file, and makes them durable.
	MakeFolder(ctx context.Context, at Location) error
	// SyncFolder makes the name of a file or folder durable.
	SyncFolder(ctx context.Context, at Location) error
	// CreateFolder creates a folder with a mode, limited by the umask, unless its name exists.
	// Missing folders above it get the default mode. The folder becomes durable with the first file
	// that is published in or below it, or by SyncFolder.
	CreateFolder(ctx context.Context, at Location, mode fs.FileMode) error
	// ChmodFolder sets the [FolderBits] of a folder.
	ChmodFolder(ctx context.Context, at Location, mode fs.FileMode) error
}
