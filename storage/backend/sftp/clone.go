package sftp

import (
	"context"
	"net/url"

	"godwit/storage/backend"
	"godwit/storage/backend/fileserver"
	"godwit/storage/backend/upload"
	"godwit/transfer/errcode"
)

const (
	// modeBits masks the permission, setuid, setgid and sticky bits.
	modeBits = 0o7777
	// modeOwnerAccess gives a folder's owner full access.
	modeOwnerAccess = 0o700
)

// CloneFolder implements [backend.FolderCloner].
func (c *Client) CloneFolder(ctx context.Context, model, at backend.Location) error {
	return c.Guard.Change(ctx, at, func(ctx context.Context, at backend.Location) error {
		original, err := url.Parse(model.URL())
		if err != nil {
			return errcode.Errorf(errcode.URLInvalid, "not an sftp:// URL")
		}
		return c.createWith(ctx, at, func(r caller, name string) error {
			if err := upload.MayChange(ctx); err != nil {
				return err
			}
			return r.cloneFolder(fileserver.Clean(pathOf(original)), name)
		})
	})
}

// cloneFolder creates a folder with the same owner and mode as model. If the name already exists, it leaves it
// unchanged.
func (r caller) cloneFolder(model, name string) error {
	if _, err := r.lookup(name, nil); !isRefusal(err) { // on some servers, MKDIR succeeds for an existing folder
		return err
	}
	original, err := r.lookup(model, nil)
	if err != nil {
		return err
	}
	if err := r.makeFolder(name); err != nil || original.mode&modeBits == 0 {
		return err
	}
	if original.hasOwner {
		if err := r.setOwner(name, original); err != nil {
			return err
		}
	}
	return r.do(newPacket(packetSetstat, name).uint32(attrPermissions).uint32(original.mode&modeBits | modeOwnerAccess))
}

// setOwner copies model's owner and group to name. If the server rejects that, it tries to set only the group.
func (r caller) setOwner(name string, model attributes) error {
	chown := func(owner uint32) error {
		return r.do(newPacket(packetSetstat, name).uint32(attrOwner).uint32(owner).uint32(model.group))
	}
	if err := chown(model.owner); !isRefusal(err) {
		return err
	}
	own, err := r.lookup(name, nil)
	if err == nil {
		err = chown(own.owner)
	}
	return optional(err)
}
