package sftp

import (
	"errors"
	"io/fs"
	"path"

	"godwit/storage/backend/fileserver"
)

// describePath describes a file without opening it. The result is UnknownFile if the server allows no request
// for that. The error is a refusal only if the file is missing.
func (r caller) describePath(name string) (fileserver.File, error) {
	found, err := r.stat(packetStat, name)
	if isRefusal(err) && !errors.Is(err, fs.ErrNotExist) {
		found, err = r.lookup(name, nil)
		if err == nil && found.kind() == modeLink {
			return fileserver.UnknownFile, nil
		}
	}
	if errors.Is(err, fs.ErrNotExist) {
		return fileserver.File{}, err
	}
	return describeIfAllowed(found, err)
}

// lookup queries a path with lstat, stat or a listing of its folder, whichever the server allows.
// It follows a symbolic link unless the link is broken. The error is a refusal if the path is
// missing, or if the server allows none of these requests. lstat is the first request, or nil if
// that has not been started.
func (r caller) lookup(name string, lstat *call) (attributes, error) {
	if lstat == nil {
		lstat = r.start(newPacket(packetLstat, name))
	}
	found, err := r.attributes(lstat)
	switch {
	case err == nil && found.kind() == modeLink:
		if to, err := r.stat(packetStat, name); !isRefusal(err) {
			return to, err
		}
	case isRefusal(err) && !errors.Is(err, fs.ErrNotExist):
		found, err = r.stat(packetStat, name)
	}
	if isRefusal(err) && !errors.Is(err, fs.ErrNotExist) {
		return r.listed(name)
	}
	return found, err
}

// listed looks for a path in the listing of its folder.
func (r caller) listed(name string) (attributes, error) {
	var found *attributes
	err := r.readDir(fileserver.Dir(name), func(entry dirEntry) error {
		if found == nil && path.Base(entry.name) == path.Base(name) {
			found = &entry.attributes
		}
		return nil
	})
	switch {
	case err != nil:
		return attributes{}, err
	case found == nil:
		return attributes{}, &statusError{code: statusNoSuchFile}
	}
	return *found, nil
}
