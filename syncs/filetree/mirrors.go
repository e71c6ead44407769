package filetree

import (
	"net/url"

	"godwit/storage/backend"
	"godwit/transfer/content"
)

// MayBeOtherMirror reports whether the ETag returned by Stat may differ from the recorded ETag only because a different
// server generated it. Mirrors behind a redirector or load balancer serve the same files with different ETags.
func (t *Tree) MayBeOtherMirror(recorded *content.Version, info backend.Info) bool {
	now := t.Version(info)
	tagged := recorded.ETag != "" && now.ETag != ""
	hashed := recorded.MD5() != "" && now.MD5() != ""
	if !tagged || hashed {
		return false
	}
	return recorded.TagTimeUnit() != now.TagTimeUnit() || t.isOtherServer(info.Validator.Resource)
}

// isOtherServer reports whether a [content.Validator.Resource] is on a different server than the tree.
func (t *Tree) isOtherServer(resource string) bool {
	target, err := url.Parse(resource)
	if err != nil || target.Host == "" {
		return false
	}
	own, err := url.Parse(t.Root.URL())
	return err == nil && own.Host != target.Host
}
