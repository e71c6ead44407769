package address

import (
	"os"
	"path/filepath"
	"strings"

	"godwit/cmd/godwit/internal/cli"
	"godwit/internal/abspath"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// Folder resolves destinations relative to the current folder. It is not safe for concurrent use.
type Folder struct {
	// current is the absolute current folder.
	current string
	// isFolder reports whether a path is an existing folder.
	isFolder func(path string) bool
}

// Resolve converts DEST to a destination URL. If DEST is empty, is an existing folder or ends with
// a slash, the name of the source is appended. Relative paths start at the current folder.
func (f Folder) Resolve(dest, source string) (string, error) {
	return f.ResolveAs(dest, place.FileName(source))
}

// ResolveAs is like [Folder.Resolve], but appends name instead of the name of the source.
func (f Folder) ResolveAs(dest, name string) (string, error) {
	prefix, rest, isURL := strings.Cut(dest, "://")
	switch scheme := place.SchemeNamed(prefix); {
	case dest == "-":
		return "", cli.Usagef("destination must be a file or an object; use 'godwit transfer cat ID' to write to standard output")
	case !isURL:
		return place.FileURL(f.file(dest, name)), nil
	case scheme.IsLocal():
		if _, invalid := place.Parse(dest, "destination"); invalid != nil && invalid.Code == errcode.PathInvalid {
			return "", invalid // escaping the path again would hide a mistyped escape
		}
		return place.FileURL(f.named(place.NameInStore(dest), name)), nil
	case scheme.HasBuckets():
		return scheme.Prefix() + object(rest, name), nil
	case scheme.TakesHTTPOptions():
		return "", cli.Usagef("DEST must not be an HTTP URL; to download multiple files, list them one per line and use -i")
	default:
		return "", cli.Usagef("DEST must be a path, file:///path or an object such as s3://bucket/key, not %s://", cli.Printable(prefix))
	}
}

// TakesName reports whether DEST is a folder, in which case the source name is appended to it.
func (f Folder) TakesName(dest string) bool {
	a, _ := f.ResolveAs(dest, "a")
	b, _ := f.ResolveAs(dest, "b")
	return a != b
}

func (f Folder) file(dest, name string) string {
	if dest == "" {
		return filepath.Join(f.current, name)
	}
	if !filepath.IsAbs(dest) || strings.Contains(dest, "/..") {
		// Nodes reject "..", but scripts use it, as in "$DIR/../data/". It is safe to resolve here because the user
		// typed the path.
		slash := strings.HasSuffix(dest, "/")
		dest = abspath.Join(f.current, dest)
		if slash {
			dest += "/"
		}
	}
	return f.named(dest, name)
}

// named returns the destination path for a file called name. If path is a folder, the file is placed inside it;
// otherwise path is returned unchanged.
func (f Folder) named(path, name string) string {
	if strings.HasSuffix(path, "/") || f.isFolder(path) {
		return strings.TrimSuffix(path, "/") + "/" + name
	}
	return path
}

// object returns the destination, as BUCKET/KEY, for a file called name. If key is only a bucket name or ends with a
// slash, name is appended; otherwise key is returned unchanged.
func object(key, name string) string {
	if !strings.Contains(key, "/") {
		key += "/"
	}
	if strings.HasSuffix(key, "/") {
		return key + name
	}
	return key
}

// CurrentFolder returns the current folder of this process.
func CurrentFolder() (Folder, error) {
	current, err := os.Getwd()
	if err != nil {
		return Folder{}, &cli.Error{Code: cli.CodeUnreadable, Message: "cannot determine the current folder", Err: err}
	}
	return Folder{current: current, isFolder: new(folderCheck).isFolder}, nil
}

// folderCheck caches its last result, because the same destination is checked several times in a row.
type folderCheck struct {
	path   string
	answer bool
	// parent is the parent folder of the last path checked. If it does not exist, other paths inside it can skip the
	// stat call.
	parent        string
	parentMissing bool
}

func (c *folderCheck) isFolder(path string) bool {
	if parent, _ := filepath.Split(path); parent != c.parent {
		_, err := os.Stat(parent)
		c.parent = parent
		c.parentMissing = parent != "" && os.IsNotExist(err)
	}
	if c.parentMissing {
		return false
	}
	if path != c.path {
		info, err := os.Stat(path)
		c.path = path
		c.answer = err == nil && info.IsDir()
	}
	return c.answer
}
