package address

import (
	"os"
	"path/filepath"
	"strings"

	"godwit/cmd/godwit/failure"
	"godwit/cmd/godwit/terminal"
	"godwit/transfer/locator"
)

// Folder resolves destinations relative to the current folder.
type Folder struct {
	// current is the absolute current folder.
	current string
	// isFolder tells whether a path is an existing folder.
	isFolder func(path string) bool
}

// Resolve makes DEST a destination URL. An empty one, an existing folder and
// one with a trailing slash take the name of the source; relative paths are
// those of the current folder.
func (f Folder) Resolve(dest, source string) (string, error) {
	name, rest, isURL := strings.Cut(dest, "://")
	switch scheme := locator.SchemeNamed(name); {
	case dest == "-":
		return "", failure.Usagef("a download goes to a file or an object; for standard output use 'godwit transfer cat ID'")
	case !isURL:
		return locator.FileURL(f.file(dest, source)), nil
	case scheme.IsLocal():
		return locator.FileURL(f.named(locator.NameInStore(dest), source)), nil
	case scheme.HasBuckets():
		return locator.ObjectURL(object(rest, source)), nil
	case scheme.TakesHTTPOptions():
		return "", failure.Usagef("DEST must not be a web address; to download several files give them with -i, one a line")
	default:
		return "", failure.Usagef("DEST is a path, file:///path or s3://bucket/key, not %s://", terminal.Printable(name))
	}
}

func (f Folder) file(dest, source string) string {
	if dest == "" {
		return filepath.Join(f.current, locator.RemoteName(source))
	}
	if !filepath.IsAbs(dest) {
		// A relative path may lead out of the current folder: the user has typed it.
		slash := strings.HasSuffix(dest, "/")
		dest = filepath.Join(f.current, dest)
		if slash {
			dest += "/"
		}
	}
	return f.named(dest, source)
}

// named adds the source's name to a folder.
func (f Folder) named(path, source string) string {
	if strings.HasSuffix(path, "/") || f.isFolder(path) {
		return strings.TrimSuffix(path, "/") + "/" + locator.RemoteName(source)
	}
	return path
}

// object adds the source's name to a bucket or a prefix.
func object(name, source string) string {
	if !strings.Contains(name, "/") {
		name += "/"
	}
	if strings.HasSuffix(name, "/") {
		return name + locator.RemoteName(source)
	}
	return name
}

// CurrentFolder returns the current folder of this process.
func CurrentFolder() (Folder, error) {
	current, err := os.Getwd()
	if err != nil {
		return Folder{}, &failure.Error{Code: failure.CodeUnreadable, Message: "the current folder cannot be found", Err: err}
	}
	return Folder{current: current, isFolder: func(path string) bool {
		info, err := os.Stat(path)
		return err == nil && info.IsDir()
	}}, nil
}
