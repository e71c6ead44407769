// Package sasurl parses Azure Blob Storage URLs that contain a shared access signature (SAS).
package sasurl

import (
	"fmt"
	"net/netip"
	"net/url"
	"slices"
	"strings"

	"godwit/transfer/chars"
	"godwit/transfer/place"
)

// URL holds the non-secret parts of a SAS URL.
type URL struct {
	// Endpoint is the account's URL. Container and Path are unescaped and may be empty.
	Endpoint, Container, Path string
	// OneBlob is set if the SAS covers only the blob at the URL.
	OneBlob bool
}

// Parse parses a Blob Storage SAS URL. It returns false for any other text, including URLs of other Azure services and
// URLs whose query selects an operation.
func Parse(text string) (URL, bool) {
	if !strings.Contains(text, "sig=") || !place.SchemeOf(text).TakesHTTPOptions() {
		return URL{}, false
	}
	u, err := url.Parse(text)
	if err != nil || !signsBlobs(u) {
		return URL{}, false
	}
	return Split(u), true
}

func signsBlobs(u *url.URL) bool {
	query := u.Query()
	if query.Get("sig") == "" || query.Has("comp") || query.Has("resource") {
		return false
	}
	for _, service := range []string{".file.core.", ".queue.core.", ".table.core."} {
		if strings.Contains(u.Host, service) {
			return false
		}
	}
	coversAccount := query.Has("srt") && strings.Contains(query.Get("ss"), "b")
	return coversAccount || slices.Contains([]string{"b", "c", "d"}, query.Get("sr"))
}

// Split returns the parts of u, which must be a Blob Storage URL.
func Split(u *url.URL) URL {
	parts := URL{Endpoint: u.Scheme + "://" + u.Host, OneBlob: u.Query().Get("sr") == "b"}
	path := strings.TrimPrefix(u.Path, "/")
	if _, err := netip.ParseAddr(u.Hostname()); err == nil || !strings.Contains(u.Host, ".") {
		var account string // an emulator has the account in the path
		account, path, _ = strings.Cut(path, "/")
		parts.Endpoint += "/" + account
	}
	parts.Container, parts.Path, _ = strings.Cut(path, "/")
	return parts
}

// ContainerAsFolder adds a trailing slash to the path of a container's SAS URL, since the Azure portal omits it. Any
// other text is returned unchanged. That includes URLs on custom domains, whose paths may not start with the container
// name.
func ContainerAsFolder(text string) string {
	u, ok := Parse(text)
	if !ok || u.OneBlob || u.Path != "" {
		return text
	}
	if u.Container == "" || strings.Contains(u.Container, ".") {
		return text
	}
	_, server, _ := strings.Cut(u.Endpoint, "://")
	isEmulator := strings.Contains(server, "/")
	if !isEmulator && !strings.Contains(server, ".blob.") {
		return text
	}
	address, query, _ := strings.Cut(text, "?")
	return strings.TrimSuffix(address, "/") + "/?" + query
}

// Advice returns instructions for creating a remote from the URL, for operations that plain HTTP does not support.
func (u URL) Advice() string {
	root := "az://"
	if u.Container != "" {
		root += url.PathEscape(u.Container) + "/"
	}
	return fmt.Sprintf("save the URL to FILE, run \"godwit remote create azure %s --secret-file FILE\", and use %q instead of the URL",
		chars.ShellQuote(root), "azure:"+u.Path)
}
