package azuretest

import (
	"cmp"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/xml"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
)

// call is an incoming request together with its parsed blob name, query and body.
type call struct {
	*http.Request
	name  string
	query url.Values
	body  []byte
}

type response struct {
	status int
	header http.Header
	body   []byte
}

func refuse(status int, code string) *response {
	header := http.Header{"X-Ms-Error-Code": {code}, "Content-Type": {"application/xml"}}
	return &response{status, header, []byte("<Error><Code>" + code + "</Code></Error>")}
}

func document(v any) *response {
	body, err := xml.Marshal(v)
	if err != nil {
		panic(err)
	}
	return &response{http.StatusOK, http.Header{"Content-Type": {"application/xml"}}, body}
}

// ServeHTTP implements http.Handler.
func (f *Fake) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		panic(http.ErrAbortHandler)
	}
	c := call{Request: r, name: nameOf(r.URL), query: r.URL.Query(), body: body}
	resp := cmp.Or(f.checkVersion(c), f.authorize(c))
	if resp == nil {
		resp = f.serve(c)
	}
	maps.Copy(w.Header(), resp.header)
	w.Header().Set("Content-Length", strconv.Itoa(len(resp.body)))
	w.WriteHeader(resp.status)
	if r.Method != http.MethodHead {
		w.Write(resp.body)
	}
}

func nameOf(u *url.URL) string {
	return strings.TrimPrefix(strings.TrimPrefix(u.Path, "/"+Account), "/")
}

// checkVersion returns an error response if the request's API version is not supported, and nil otherwise. As on Azure
// Stack Hub, the error code appears only in the response body.
func (f *Fake) checkVersion(c call) *response {
	if f.NewestVersion == "" || c.Header.Get("X-Ms-Version") <= f.NewestVersion {
		return nil
	}
	refusal := document(branch("Error", leaf("Code", "InvalidHeaderValue"), leaf("HeaderName", "x-ms-version")))
	refusal.status = http.StatusBadRequest
	return refusal
}

// authorize returns nil if the request is allowed.
func (f *Fake) authorize(c call) *response {
	permission := map[string]string{http.MethodPut: "w", http.MethodDelete: "d"}[c.Method]
	if c.query.Get("comp") == "list" {
		permission = "l"
	}
	if c.query.Get("comp") == "tags" || c.Header.Get("X-Ms-Tags") != "" {
		permission = "t"
	}
	switch given := c.Header.Get("Authorization"); {
	case c.query.Has("sig") && !strings.Contains(c.query.Get("sp"), cmp.Or(permission, "r")):
		return refuse(http.StatusForbidden, "AuthorizationPermissionMismatch")
	case c.query.Has("sig"), given == "Bearer "+f.Token(), given == "SharedKey "+Account+":"+c.signature():
		return nil
	case strings.HasPrefix(given, "Bearer "):
		return refuse(http.StatusUnauthorized, "InvalidAuthenticationInfo")
	case given == "":
		return refuse(http.StatusUnauthorized, "NoAuthenticationInformation")
	}
	return refuse(http.StatusForbidden, "AuthenticationFailed")
}

// signature computes the request's Shared Key signature.
func (c call) signature() string {
	lines := []string{c.Method}
	for name := range strings.FieldsSeq("Content-Encoding Content-Language Content-Length Content-MD5 Content-Type Date " +
		"If-Modified-Since If-Match If-None-Match If-Unmodified-Since Range") {
		text := c.Header.Get(name)
		if name == "Content-Length" && text == "0" {
			text = ""
		}
		lines = append(lines, text)
	}
	// Azure ignores hyphens when it sorts, and puts underscores first.
	weight := func(name string) string {
		return strings.ReplaceAll(strings.ReplaceAll(strings.ToLower(name), "-", ""), "_", " ")
	}
	for _, name := range slices.SortedFunc(maps.Keys(c.Header), func(a, b string) int { return strings.Compare(weight(a), weight(b)) }) {
		if strings.HasPrefix(name, "X-Ms-") {
			lines = append(lines, strings.ToLower(name)+":"+c.Header.Get(name))
		}
	}
	lines = append(lines, "/"+Account+c.URL.EscapedPath())
	for _, name := range slices.Sorted(maps.Keys(c.query)) {
		lines = append(lines, strings.ToLower(name)+":"+c.query.Get(name))
	}
	key, _ := base64.StdEncoding.DecodeString(Key)
	mac := hmac.New(sha256.New, key)
	fmt.Fprint(mac, strings.Join(lines, "\n"))
	return base64.StdEncoding.EncodeToString(mac.Sum(nil))
}

func (f *Fake) serve(c call) *response {
	f.mu.Lock()
	defer f.mu.Unlock()
	container, _, _ := strings.Cut(c.name, "/")
	if container != "" && !slices.Contains(f.containers, container) {
		return refuse(http.StatusNotFound, "ContainerNotFound")
	}
	switch c.Method + " " + c.query.Get("restype") + "/" + c.query.Get("comp") {
	case "GET account/properties":
		return &response{status: http.StatusOK, header: http.Header{"X-Ms-Is-Hns-Enabled": {strconv.FormatBool(f.Hierarchical)}}}
	case "GET /list":
		return f.listContainers()
	case "PUT container/":
		return refuse(http.StatusConflict, "ContainerAlreadyExists")
	case "GET container/list":
		return f.list(container, c.query)
	case "GET /", "HEAD /":
		return f.read(c.Method, c.name, c.Header.Get("If-Match"), cmp.Or(c.Header.Get("X-Ms-Range"), c.Header.Get("Range")))
	case "GET /blocklist":
		return f.listBlocks(c)
	case "GET /tags":
		return f.listTags(c.name)
	case "PUT /":
		return f.putBlob(c)
	case "PUT /block":
		return f.putBlock(c)
	case "PUT /blocklist":
		return f.putBlockList(c)
	case "PUT /metadata":
		return f.setMetadata(c)
	case "DELETE /":
		return f.remove(c)
	}
	return refuse(http.StatusNotImplemented, "APINotImplemented")
}

func (f *Fake) read(method, name, etag, byteRange string) *response {
	s := f.blobs[name]
	switch {
	case s == nil:
		return refuse(http.StatusNotFound, "BlobNotFound")
	case etag != "" && etag != s.Header.Get("Etag"):
		return refuse(http.StatusPreconditionFailed, "ConditionNotMet")
	case s.isArchived() && method == http.MethodGet:
		return refuse(http.StatusConflict, "BlobArchived")
	case byteRange == "":
		return &response{http.StatusOK, s.Header, s.Data}
	}
	first := 0
	last := len(s.Data)
	_, _ = fmt.Sscanf(byteRange, "bytes=%d-%d", &first, &last) // the end is optional
	last = min(last, len(s.Data)-1)
	if first < 0 || first > last {
		return refuse(http.StatusRequestedRangeNotSatisfiable, "InvalidRange")
	}
	header := s.Header.Clone()
	header["X-Ms-Blob-Content-Md5"] = header["Content-Md5"]
	header.Del("Content-Md5")
	header.Set("Content-Range", fmt.Sprintf("bytes %d-%d/%d", first, last, len(s.Data)))
	return &response{http.StatusPartialContent, header, s.Data[first : last+1]}
}
