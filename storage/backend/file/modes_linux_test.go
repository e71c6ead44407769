package file_test

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/minio/crc64nvme"

	"godwit/storage/backend"
	"godwit/storage/storagetest"
	"godwit/transfer/content"
)

// writers are the two ways in which a file is written.
var writers = map[string]func(*testing.T, backend.PartWriter, string, string, backend.CompleteOptions) error{
	"parts": put,
	"whole": func(t *testing.T, objects backend.PartWriter, name, text string, opts backend.CompleteOptions) error {
		opts.Token = "token"
		opts.Size = int64(len(text))
		opts.CRC64 = crc64nvme.Checksum([]byte(text))
		_, err := objects.Put(t.Context(), storagetest.At(name), []byte(text), opts)
		return err
	},
}

var longAgo = time.Date(2020, 1, 2, 3, 4, 6, 0, time.UTC)

func withMode(mode uint32) backend.CompleteOptions {
	return backend.CompleteOptions{Metadata: content.Metadata{ModTime: longAgo, Mode: mode, HasMode: true}}
}

func statOf(t *testing.T, path string) (stat syscall.Stat_t) {
	t.Helper()
	if err := syscall.Stat(path, &stat); err != nil {
		t.Fatal(err)
	}
	return stat
}

// projectACL is u::rwx,g::r-x,g:7:rwx,m::rwx,o::---.
const projectACL = "\x02\x00\x00\x00" + "\x01\x00\x07\x00\xff\xff\xff\xff" + "\x04\x00\x05\x00\xff\xff\xff\xff" +
	"\x08\x00\x07\x00\x07\x00\x00\x00" + "\x10\x00\x07\x00\xff\xff\xff\xff" + "\x20\x00\x00\x00\xff\xff\xff\xff"

// A default ACL takes the place of the umask.
func TestDefaultACLOrUmask(t *testing.T) {
	defer syscall.Umask(syscall.Umask(0o022))
	for _, c := range []struct {
		acl                           bool
		umask, source, result, folder fs.FileMode
	}{
		{true, 0o022, 0o664, 0o660, 0o770},
		{true, 0o077, 0o664, 0o660, 0o770},
		{true, 0o002, 0o664, 0o660, 0o770},
		{true, 0o022, 0o444, 0o440, 0o770},
		{true, 0o022, 0o600, 0o600, 0o770},
		{false, 0o022, 0o664, 0o644, 0o755},
		{false, 0o077, 0o664, 0o600, 0o700},
		{false, 0o002, 0o666, 0o664, 0o775},
		{false, 0o022, 0o466, 0o444, 0o755},
		{false, 0o077, 0o444, 0o400, 0o700},
	} {
		for way, write := range writers {
			t.Run(fmt.Sprintf("%s, ACL %v, umask %03o, source %03o", way, c.acl, c.umask, c.source), func(t *testing.T) {
				top := t.TempDir()
				if c.acl {
					if err := syscall.Setxattr(top, "system.posix_acl_default", []byte(projectACL), 0); err != nil {
						t.Skipf("the file system has no ACLs: %v", err)
					}
				}
				name := filepath.Join(top, "new", "file")
				defer syscall.Umask(syscall.Umask(int(c.umask)))
				if err := write(t, openObjects(t), name, "text", withMode(uint32(c.source))); err != nil {
					t.Fatal(err)
				}
				result := modeOf(t, name)
				folder := modeOf(t, filepath.Dir(name))
				if result != c.result || folder != c.folder {
					t.Errorf("the mode is %o in a folder of %o, want %o in %o", result, folder, c.result, c.folder)
				}
			})
		}
	}
}

func TestNewCopyDoesNotLookUnused(t *testing.T) {
	for way, write := range writers {
		name := filepath.Join(t.TempDir(), "file")
		if err := write(t, openObjects(t), name, "text", withMode(0o644)); err != nil {
			t.Fatal(err)
		}
		stat := statOf(t, name)
		accessed := time.Unix(stat.Atim.Unix())
		modified := time.Unix(stat.Mtim.Unix())
		if accessed.Year() <= longAgo.Year() || !modified.Equal(longAgo) {
			t.Errorf("%s: the copy was accessed at %v and modified at %v", way, accessed, modified)
		}
	}
}

func TestFilesGetTheGroupOfTheirCommand(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root is sure to have other groups")
	}
	const ofCommand, ofFolder = 4711, 4712
	for way, write := range writers {
		for setgid, want := range map[fs.FileMode]uint32{0: ofCommand, fs.ModeSetgid: ofFolder} {
			top := t.TempDir()
			if err := errors.Join(os.Chown(top, -1, ofFolder), os.Chmod(top, 0o770|setgid)); err != nil {
				t.Skipf("the test cannot use other groups: %v", err)
			}
			name := filepath.Join(top, "new", "file")
			if err := write(t, openObjects(t).WithGroup(ofCommand), name, "text", withMode(0o644)); err != nil {
				t.Fatal(err)
			}
			result := statOf(t, name).Gid
			folder := statOf(t, filepath.Dir(name)).Gid
			if result != want || folder != want {
				t.Errorf("%s: the file has the group %d and its folder %d, want %d", way, result, folder, want)
			}
		}
	}
}
