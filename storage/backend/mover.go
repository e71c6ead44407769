package backend

import "context"

// Mover is a Backend whose renames can take the place of a copy. Its Rename also accepts two folders, whose
// URLs end in a slash.
type Mover interface {
	Renamer
	// Replace is like Rename, but replaces the file at to, which is reached through other. The caller must know
	// that both are files, and not one file under two names.
	Replace(ctx context.Context, from Location, other Backend, to Location) error
}

// FolderCloner is a Backend whose folders have owners and modes.
type FolderCloner interface {
	// CloneFolder creates an empty folder with the attributes of a model in the same place, as far as this user
	// may set them, unless its name exists. The user gets full access. Missing folders above it get the defaults.
	CloneFolder(ctx context.Context, model, at Location) error
}

// LinkDescriber is a Backend that tells a symbolic link from its target without a listing.
type LinkDescriber interface {
	// Lstat describes an entry of any type, and does not follow a link.
	Lstat(ctx context.Context, at Location) (Info, error)
}

// LinkResolver is a Backend whose server can resolve the symbolic links in the path of a folder.
type LinkResolver interface {
	// RealPath returns the absolute path that the server reports for a folder. It returns "" if the folder is
	// missing, or if the server does not tell.
	RealPath(ctx context.Context, at Location) (string, error)
}
