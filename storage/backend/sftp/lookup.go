package sftp

import (
	"errors"
	"io/fs"
	"path"

	"godwit/storage/backend/fileserver"
)

// describePath stats a file without opening it. It returns UnknownFile if the server rejects every way of doing that.
// It returns a status error only if the file is missing.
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

// lookup queries a path with LSTAT, STAT or a listing of its folder, whichever the server allows. It follows symlinks
// unless they are broken. It returns a status error if the path is missing or the server allows none of these requests.
// lstat is an LSTAT request that was already sent, or nil.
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

// lstat queries a path without following symlinks. It lists the path's folder if the server rejects LSTAT.
func (r caller) lstat(name string) (attributes, error) {
	found, err := r.stat(packetLstat, name)
	if isRefusal(err) && !errors.Is(err, fs.ErrNotExist) {
		return r.listed(name)
	}
	return found, err
}

// listed looks up a path by listing its parent folder.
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
