package ftp

import (
	"context"
	"fmt"
	"io/fs"
	"path"
	"strconv"
	"strings"
	"time"

	"godwit/internal/lazyregexp"
	"godwit/internal/network"
	"godwit/storage/backend"
	"godwit/storage/backend/fileserver"
	"godwit/storage/backend/upload"
	"godwit/transfer/errcode"
)

// ownerReadWrite is the mode bits that an upload needs to write and verify its file.
const ownerReadWrite = 0o600

// Describe implements [backend.ModeSetter]. It reports only the mode, and takes a URL that ends in a slash to be a folder.
func (c *Client) Describe(ctx context.Context, at backend.Location) (backend.Info, error) {
	return c.Guard.Stat(ctx, at, func(ctx context.Context, at backend.Location) (info backend.Info, _ error) {
		info.Dir = strings.HasSuffix(at.URL(), "/")
		err := c.withCleanPath(ctx, at, func(on *conn, name string) (err error) {
			if info.Dir { // STAT would list the whole folder
				info.Mode, err = on.modeFact(name)
			} else {
				info.Mode, err = on.mode(name)
			}
			return ignoreRefusal(err)
		})
		return info, err
	})
}

// SetMode implements [backend.ModeSetter] for files.
func (c *Client) SetMode(ctx context.Context, at backend.Location, mode fs.FileMode) error {
	return c.Guard.Change(ctx, at, func(ctx context.Context, at backend.Location) error {
		if err := upload.MayChange(ctx); err != nil {
			return err
		}
		var after fs.FileMode
		err := c.withCleanPath(ctx, at, func(on *conn, name string) (err error) {
			_, after, err = on.setMode(name, mode)
			return err
		})
		if err == nil && after != mode {
			return errcode.Errorf(errcode.Status, "failed to set permissions %03o", mode)
		}
		return err
	})
}

// CreateFolder implements [backend.ModeSetter].
func (c *Client) CreateFolder(ctx context.Context, at backend.Location, mode fs.FileMode) error {
	return c.Guard.Change(ctx, at, func(ctx context.Context, at backend.Location) error {
		return c.withCleanPath(ctx, at, func(on *conn, name string) error {
			err := on.makeFolders(fileserver.Dir(name))
			if err == nil {
				err = on.run("MKD", name)
			}
			if err == nil {
				err = on.chmod(name, mode)
			}
			return ignoreRefusal(err)
		})
	})
}

// withPath calls use with a connection and the path of a location on its server. If use returns a refusal, so does
// withPath. Other errors are of type *errcode.Error.
func (c *Client) withPath(ctx context.Context, at backend.Location, use func(on *conn, name string) error) error {
	u, err := c.parse(at.URL())
	if err != nil {
		return err
	}
	on, err := c.command(ctx, c.accountFor(at.Request(), u), func(on *conn) error { return use(on, pathOf(u)) })
	if isRefusal(err) {
		return err
	}
	if err != nil {
		return network.Describe(ctx, err, u.Host)
	}
	c.give(on)
	return nil
}

// withCleanPath is like withPath, but applies [fileserver.Clean] to the path.
func (c *Client) withCleanPath(ctx context.Context, at backend.Location, use func(on *conn, name string) error) error {
	return c.withPath(ctx, at, func(on *conn, name string) error { return use(on, fileserver.Clean(name)) })
}

// mode returns the permissions of a file, or 0 if it is missing or the server does not report them.
func (c *conn) mode(name string) (fs.FileMode, error) {
	mode, err := c.modeFact(name)
	failed := err != nil && !isUnknownCommand(err)
	if mode != 0 || failed {
		return mode, ignoreRefusal(err)
	}
	if strings.HasPrefix(name, "-") {
		name = "./" + name // STAT takes the options of ls
	}
	r, err := c.optional("STAT", name)
	if err != nil {
		return 0, ignoreRefusal(err)
	}
	return r.listedMode(path.Base(name)), nil
}

// modeFact returns the permissions that MLST reports, or 0.
func (c *conn) modeFact(name string) (fs.FileMode, error) {
	if !c.features.offers("MLST") {
		return 0, nil
	}
	r, err := c.optional("MLST", name)
	if err != nil {
		return 0, err
	}
	return r.modeFact(), nil
}

// setMode tries to set a file's permissions, and returns those that the server reports before and afterwards. It
// changes nothing if they already match, because some servers report the same fake mode for every file.
func (c *conn) setMode(name string, mode fs.FileMode) (before, after fs.FileMode, err error) {
	before, err = c.mode(name)
	if err != nil || before == mode {
		return before, before, err
	}
	if err := c.chmod(name, mode); err != nil {
		return before, before, ignoreRefusal(err)
	}
	after, err = c.mode(name)
	return before, after, err
}

func (c *conn) chmod(name string, mode fs.FileMode) error {
	_, err := c.optional("SITE", fmt.Sprintf("CHMOD %03o %s", mode.Perm(), name))
	return err
}

// unixModeFact matches the permission digits of the fact unix.mode, which may have a prefix such as 0 or 0o.
var unixModeFact = lazyregexp.New(`(?i)(?:^|;)unix\.mode=[0-7o]*([0-7]{3})(?:;|$)`)

// modeFact returns the permissions in a reply to MLST, or 0. The permissions of a symlink are meaningless.
func (r *reply) modeFact() fs.FileMode {
	for _, line := range r.lines {
		line = strings.TrimLeft(line, " ")
		facts, _ := splitFacts(line)
		entry, _ := parseMLSD(line, time.Time{})
		if m := unixModeFact().FindStringSubmatch(facts); m != nil && !entry.Link {
			bits, _ := strconv.ParseUint(m[1], 8, 32) // the pattern matches only octal digits
			return fs.FileMode(bits)
		}
	}
	return 0
}

// listedMode returns the permissions of the regular file with the given base name in a reply to STAT, or 0.
func (r *reply) listedMode(name string) (mode fs.FileMode) {
	for _, line := range r.lines {
		line = strings.TrimLeft(line, " ")
		if m := unixLine().FindStringSubmatch(line); m == nil || m[1] != "-" || path.Base(m[4]) != name {
			continue
		}
		for _, letter := range line[1:len("-rwxrwxrwx")] {
			mode <<= 1
			if strings.ContainsRune("rwxst", letter) {
				mode |= 1
			}
		}
		break
	}
	return mode
}
