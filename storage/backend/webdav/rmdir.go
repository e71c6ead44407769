package webdav

import (
	"context"
	"math/rand/v2"
	"net/http"
	"strings"

	"godwit/internal/retry"
	"godwit/storage/backend"
	"godwit/storage/backend/web"
	"godwit/storage/backend/web/httpupload"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// probeName is the name of the folder created to test whether listings include dotfiles.
const probeName = ".godwit-probe-listed"

// probeRetries is how many times removing the probe folder is retried if the server is busy.
const probeRetries = 6

// removeFolder implements RemoveFolder once the call has been authorized. DELETE is recursive, so it must first verify
// that the folder is empty. An empty listing is not enough, because nginx omits dotfiles. removeFolder therefore
// creates a probe folder whose name starts with a dot, and checks that the listing contains the probe and nothing else.
func (c *Client) removeFolder(ctx context.Context, at backend.Location) error {
	at.Place = place.Of(strings.TrimSuffix(at.URL(), "/") + "/")
	probe := at
	probe.Place = place.Of(at.URL() + probeName + "/")
	if _, err := c.listsProbe(ctx, at); err != nil {
		return err
	}
	r, f := c.change(ctx, probe, httpupload.Message{Method: "MKCOL"})
	if f == nil && !r.OK() && r.Status != http.StatusMethodNotAllowed { // 405: left by an earlier attempt
		f = refused(r, "check that the folder is empty")
	}
	if f != nil {
		return f.Err
	}
	listed, err := c.listsProbe(ctx, at)
	if err == nil && !listed {
		err = errcode.Errorf(errcode.ListHidden, "folder not removed: it may contain dotfiles, which the server does not list")
	}
	if err == nil {
		err = c.deleteWithProbe(ctx, at)
	}
	if err != nil {
		c.removeProbe(ctx, probe)
	}
	return err
}

// deleteWithProbe deletes a folder whose only entry is the probe.
//
// If the folder's path on the server's disk is longer than about 175 bytes, Apache deletes only the probe and responds
// with 207. A second DELETE succeeds. See TestRemoveFolderWithLongPath.
func (c *Client) deleteWithProbe(ctx context.Context, folder backend.Location) error {
	if err := c.delete(ctx, folder); !hasStatus(err, http.StatusMultiStatus) {
		return err
	}
	if _, err := c.listsProbe(ctx, folder); err != nil { // a file may have arrived since the last listing
		return err
	}
	return c.delete(ctx, folder)
}

// removeProbe removes the probe after a failure. A leftover probe would make the folder look non-empty to the next
// attempt.
func (c *Client) removeProbe(ctx context.Context, probe backend.Location) {
	_ = retry.Do(ctx, retry.Soon(probeRetries, backend.IsBusy, rand.Float64), func() error { // the caller reports the original error
		return c.delete(ctx, probe)
	})
}

// listsProbe reports whether the folder's listing contains probeName. Any other entry is an error.
func (c *Client) listsProbe(ctx context.Context, folder backend.Location) (listed bool, _ error) {
	err := c.propfind(ctx, folder, folder.URL(), "1", func(requested string, r *resource) (isEntry bool, err error) {
		return addMember(requested, r, func(info backend.Info) error {
			if info.Path != probeName {
				return errcode.Errorf(errcode.DestExists, "folder is not empty")
			}
			listed = true
			return nil
		})
	})
	if err != nil {
		return false, web.ListError(err)
	}
	return listed, nil
}
