package httpupload

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strings"
	"time"

	"godwit/storage/backend/upload"
	"godwit/transfer/place"
)

// Once a folder has accepted a file by PUT, further small files for it need neither a probe nor a new connection, each
// of which takes as long as the upload itself.
const (
	maxSmallPut  = 1 << 20
	folderMemory = time.Minute
)

// folderOf identifies the folder and the credentials of a small PUT that can be repeated without harm. It returns "" for
// other uploads. A URL that does not name the file may be an endpoint with a protocol of its own.
func folderOf(d *upload.Upload) string {
	target := d.URL
	if strings.HasSuffix(target, "/") && d.Outgoing.Name != "" { // a probe precedes the appending of the name
		target = place.BelowURL(target, d.Outgoing.Name)
	}
	u, err := url.Parse(target)
	if err != nil || u.RawQuery != "" || path.Base(u.Path) != d.Name {
		return ""
	}
	isCondition := func(h place.Header) bool { return strings.HasPrefix(strings.ToLower(h.Name), "if-") }
	isPut := d.Method == http.MethodPut || d.Method == ""
	isSmallPut := isPut && d.Size <= maxSmallPut
	if !isSmallPut || slices.ContainsFunc(d.Headers, isCondition) {
		return ""
	}
	key := sha256.Sum256(fmt.Appendf(nil, "%q %#v %#v", target[:strings.LastIndexByte(target, '/')], d.Headers, d.Network))
	return string(key[:])
}

// acceptsPut reports whether the upload's folder recently accepted a similar file.
func (c *Client) acceptsPut(d *upload.Upload) bool {
	_, known := c.putFolders.Get(folderOf(d))
	return known
}

// notePut records that the upload's folder accepted it in one request.
func (c *Client) notePut(d *upload.Upload) {
	if folder := folderOf(d); folder != "" {
		c.putFolders.Put(folder, struct{}{}, folderMemory)
	}
}
