package ftp

import (
	"context"
	"fmt"
	"path"
	"strconv"
	"strings"

	"godwit/internal/network"
	"godwit/storage/backend"
	"godwit/storage/backend/upload"
)

// modeOwnerAccess lets the owner of a folder change its entries.
const modeOwnerAccess = 0o700

// CloneFolder implements [backend.FolderCloner]. It sets only the mode, and does nothing unless the server
// tells that in its reply to MLST.
func (c *Client) CloneFolder(ctx context.Context, model, at backend.Location) error {
	return c.guard.CreateFolders(ctx, at, func(ctx context.Context, at backend.Location) error {
		u, invalid := c.parse(at.URL())
		if invalid != nil {
			return invalid
		}
		original, invalid := c.parse(model.URL())
		if invalid != nil {
			return invalid
		}
		on, err := c.command(ctx, c.accountFor(at.Request(), u), func(on *conn) error {
			if err := upload.MayChange(ctx); err != nil {
				return err
			}
			return on.cloneFolder(path.Clean(pathOf(original)), path.Clean(pathOf(u)))
		})
		if err != nil {
			return network.Describe(ctx, err, u.Host)
		}
		c.give(on)
		return nil
	})
}

// cloneFolder creates a folder with the mode of a model, unless its name exists. A refusal is no error.
func (c *conn) cloneFolder(model, name string) error {
	if !c.features.offers("MLST") {
		return nil
	}
	existing, err := c.ask("MLST", name)
	if err != nil || existing.class() == completed {
		return err
	}
	original, err := c.ask("MLST", model)
	if err != nil {
		return err
	}
	mode, known := original.mode()
	if !known {
		return nil
	}
	if err := c.makeFolders(path.Dir(name)); err != nil {
		return err
	}
	err = c.run("MKD", name)
	if err == nil {
		err = c.run("SITE", fmt.Sprintf("CHMOD %o %s", mode|modeOwnerAccess, name))
	}
	if isRefusal(err) {
		return nil
	}
	return err
}

// mode returns the fact UNIX.mode of a reply to MLST, which may include the type of the file.
func (r *reply) mode() (mode uint64, known bool) {
	for _, line := range r.lines {
		facts, _ := splitFacts(strings.TrimSpace(line))
		for fact := range strings.SplitSeq(strings.ToLower(facts), ";") {
			if digits, found := strings.CutPrefix(fact, "unix.mode="); found {
				mode, err := strconv.ParseUint(digits, 8, 32)
				return mode & 0o7777, err == nil
			}
		}
	}
	return 0, false
}
