package sftp

import (
	"errors"
	"io/fs"
	"path"
)

// lookup queries a path with lstat, stat or a listing of its folder, whichever the server allows.
// It follows a symbolic link unless the link is broken. The error is a refusal if the path is
// missing, or if the server allows none of these requests.
func lookup(s *session, name string) (fs.FileInfo, error) {
	info, err := s.sftp.Lstat(name)
	switch {
	case err == nil && info.Mode()&fs.ModeSymlink != 0:
		if to, err := s.sftp.Stat(name); err == nil {
			info = to
		}
	case isRefusal(err) && !errors.Is(err, fs.ErrNotExist):
		info, err = s.sftp.Stat(name)
	}
	if isRefusal(err) && !errors.Is(err, fs.ErrNotExist) {
		return listed(s, name)
	}
	return info, err
}

func listed(s *session, name string) (fs.FileInfo, error) {
	all, err := s.sftp.ReadDir(path.Dir(name))
	if err != nil {
		return nil, err
	}
	for _, info := range all {
		if info.Name() == path.Base(name) {
			return info, nil
		}
	}
	return nil, fs.ErrNotExist
}
