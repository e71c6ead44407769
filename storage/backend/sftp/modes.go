package sftp

import (
	"context"
	"errors"
	"io/fs"
	"net/url"

	"godwit/internal/network"
	"godwit/storage/backend"
	"godwit/storage/backend/fileserver"
	"godwit/storage/backend/upload"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// Special bits in an SFTP file mode.
const (
	modeSticky = 0o1000
	modeSetgid = 0o2000
)

// copiedMode returns the permission bits and, for a folder, the rest of [backend.FolderBits].
func (a attributes) copiedMode() fs.FileMode {
	if a.kind() == modeDir && a.mode&modeSticky != 0 {
		return a.perm() | fs.ModeSticky
	}
	return a.perm()
}

// reportedMode is like copiedMode, but reports mode 000 as owner-only access, because 0 means unknown. This keeps the
// copy private, but still usable if the server simply left the bits empty.
func (a attributes) reportedMode() fs.FileMode {
	switch {
	case !a.hasMode || a.perm() != 0:
	case a.kind() == modeDir:
		return modeOwnerAccess
	case a.kind() == modeRegular:
		return content.PrivateMode
	}
	return a.copiedMode()
}

// Describe implements [backend.ModeSetter].
func (c *Client) Describe(ctx context.Context, at backend.Location) (backend.Info, error) {
	return c.Guard.Stat(ctx, at, c.describeAny)
}

// describeAny implements Describe without the access check.
func (c *Client) describeAny(ctx context.Context, at backend.Location) (info backend.Info, _ error) {
	err := c.withAttributes(ctx, at, func(_ caller, _ string, found attributes) error {
		info = dirEntry{attributes: found}.info()
		return nil
	})
	return info, err
}

// SetMode implements [backend.ModeSetter].
func (c *Client) SetMode(ctx context.Context, at backend.Location, mode fs.FileMode) error {
	return c.Guard.Change(ctx, at, func(ctx context.Context, at backend.Location) error {
		return c.withAttributes(ctx, at, func(r caller, name string, found attributes) error {
			return r.setMode(name, found, mode)
		})
	})
}

// CreateFolder implements [backend.ModeSetter].
func (c *Client) CreateFolder(ctx context.Context, at backend.Location, mode fs.FileMode) error {
	return c.Guard.Change(ctx, at, func(ctx context.Context, at backend.Location) error {
		return c.createWith(ctx, at, func(r caller, name string) error { return r.makePrivateFolder(name, mode) })
	})
}

// makePrivateFolder is like makeFolder, but limits the permissions of the innermost folder to mode.
func (r caller) makePrivateFolder(name string, mode fs.FileMode) error {
	if err := r.makeFolderWith(name, mode); err != nil {
		return err
	}
	// Many servers ignore the mode passed to MKDIR.
	found, err := r.stat(packetStat, name)
	if err != nil || found.perm()&^mode == 0 {
		return err
	}
	return r.do(newPacket(packetSetstat, name).uint32(attrPermissions).uint32(found.mode & modeBits &^ uint32(fs.ModePerm&^mode)))
}

// makePrivateFolders creates those of a folder and its parents whose modes are private. modes starts with the folder's
// own mode. Existing folders are left unchanged.
func (r caller) makePrivateFolders(name string, modes []fs.FileMode) error {
	if len(modes) == 0 {
		return nil
	}
	if err := r.makePrivateFolders(fileserver.Dir(name), modes[1:]); err != nil || !backend.IsPrivateFolder(modes[0]) {
		return err
	}
	return optional(r.makePrivateFolder(name, modes[0]|modeOwnerAccess))
}

// setMode sets the mode and then verifies it, because some servers report success without making the change.
func (r caller) setMode(name string, found attributes, mode fs.FileMode) error {
	if found.copiedMode() == mode {
		return nil
	}
	bits := uint32(mode.Perm())
	if mode&fs.ModeSticky != 0 {
		bits |= modeSticky
	}
	if found.kind() == modeDir { // keep setgid, from which new files in a shared folder get their group
		bits |= found.mode & modeSetgid
	}
	if err := upload.MayChange(r.ctx); err != nil {
		return err
	}
	err := r.do(newPacket(packetSetstat, name).uint32(attrPermissions).uint32(bits))
	if err == nil {
		found, err = r.stat(packetStat, name)
	}
	switch {
	case errors.Is(err, fs.ErrNotExist), optional(err) != nil:
		return err
	case err != nil, found.perm() != 0 && found.perm() != mode.Perm():
		return errcode.Errorf(errcode.Status, "failed to set permissions %03o%s; omit --perms", mode.Perm(), serverText(err))
	}
	return nil
}

// withAttributes calls use with the attributes of a file or a folder. It follows symbolic links.
func (c *Client) withAttributes(ctx context.Context, at backend.Location, use func(caller, string, attributes) error) error {
	u, err := url.Parse(at.URL())
	if err != nil {
		return errcode.Errorf(errcode.URLInvalid, "not an sftp:// URL")
	}
	name := fileserver.Clean(pathOf(u))
	var refusal error
	err = c.inSession(ctx, c.accountFor(at.Request(), u), func(r caller) error {
		found, err := r.stat(packetStat, name)
		if err == nil {
			err = use(r, name, found)
		}
		if errcode.Has(err, errcode.Status) { // the session stays usable
			refusal = err
			return nil
		}
		return err
	})
	switch {
	case err == nil:
		return refusal
	case isRefusal(err) && !errors.Is(err, fs.ErrNotExist):
		return errcode.Errorf(errcode.Status, "failed to stat path%s", serverText(err))
	}
	return network.Describe(ctx, refused(err, name), u.Host)
}
