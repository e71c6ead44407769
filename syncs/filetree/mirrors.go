package filetree

import (
	"net/url"

	"godwit/storage/backend"
	"godwit/transfer/content"
)

// MayBeOtherMirror reports whether the ETag in the result of Stat may differ from a recorded one only because another
// server built it. Mirrors behind a redirector or a load balancer have the same files, but each has its own ETags.
func (t *Tree) MayBeOtherMirror(recorded *content.Version, info backend.Info) bool {
	now := t.Version(info)
	if recorded.ETag == "" || now.ETag == "" || (recorded.MD5() != "" && now.MD5() != "") {
		return false
	}
	return recorded.TagTimeUnit() != now.TagTimeUnit() || t.isOtherServer(info.Validator.Resource)
}

// isOtherServer reports whether a [content.Validator.Resource] is on another server than the tree.
func (t *Tree) isOtherServer(resource string) bool {
	target, err := url.Parse(resource)
	if err != nil || target.Host == "" {
		return false
	}
	own, err := url.Parse(t.Root.URL())
	return err == nil && own.Host != target.Host
}
