package backend

import "context"

// Mover is a Backend that can move files by renaming instead of copying them. Its Rename also accepts two folder URLs,
// which end in a slash.
type Mover interface {
	Renamer
	// Replace is like Rename, but overwrites the destination file, which is accessed through the other Backend. The
	// caller must ensure that the two paths refer to distinct files and not to folders.
	Replace(ctx context.Context, from Location, other Backend, to Location) error
}

// FolderCloner is a Backend whose folders have owners and modes.
type FolderCloner interface {
	// CloneFolder creates an empty folder at the given location, unless the name already exists. It copies the
	// attributes of model, a folder in the same store, as far as the user is permitted to set them, and gives the user
	// full access. Missing parents get default attributes.
	CloneFolder(ctx context.Context, model, at Location) error
}

// LinkDescriber is a Backend that can distinguish a symlink from its target without listing the folder.
type LinkDescriber interface {
	// Lstat returns information about an entry of any type, without following symlinks.
	Lstat(ctx context.Context, at Location) (Info, error)
}

// LinkResolver is a Backend whose server can resolve symlinks in a folder's path.
type LinkResolver interface {
	// RealPath returns the absolute path that the server reports for a folder. It returns "" if the folder is missing
	// or the server does not report its path.
	RealPath(ctx context.Context, at Location) (string, error)
}
