package azuretest

import (
	"cmp"
	"encoding/base64"
	"encoding/binary"
	"encoding/xml"
	"maps"
	"net/http"
	"net/url"
	"path"
	"regexp"
	"strings"

	"github.com/minio/crc64nvme"
)

type block struct {
	Name string
	Size int
	data []byte
}

var identifier = regexp.MustCompile(`^[A-Za-z_]\w*$`)

// checkConditions evaluates the If-Match and If-None-Match headers of a write. It returns an error response, or nil if
// the write may proceed.
func (f *Fake) checkConditions(c call) *response {
	s := f.blobs[c.name]
	if etag := c.Header.Get("If-Match"); etag != "" && (s == nil || etag != s.Header.Get("Etag")) {
		return refuse(http.StatusPreconditionFailed, "ConditionNotMet")
	}
	if s != nil && c.Header.Get("If-None-Match") == "*" {
		return refuse(http.StatusConflict, "BlobAlreadyExists")
	}
	return nil
}

// checkContent returns an error response if the body does not match the checksums in the request header, and nil
// otherwise.
func (c call) checkContent() *response {
	if sum := cmp.Or(c.Header.Get("Content-Md5"), c.Header.Get("X-Ms-Source-Content-Md5")); sum != "" && sum != md5Of(c.body) {
		return refuse(http.StatusBadRequest, "Md5Mismatch")
	}
	crc := binary.LittleEndian.AppendUint64(nil, crc64nvme.Checksum(c.body))
	if sum := c.Header.Get("X-Ms-Content-Crc64"); sum != "" && sum != base64.StdEncoding.EncodeToString(crc) {
		return refuse(http.StatusBadRequest, "Crc64Mismatch")
	}
	return nil
}

// publish commits a blob using the properties and metadata from the request.
func (f *Fake) publish(c call, s *stored, status int) *response {
	if refusal := f.checkConditions(c); refusal != nil {
		return refusal
	}
	for name := c.name; f.Hierarchical && name != "."; name = path.Dir(name) {
		if there := f.blobs[name]; there != nil && there.isFolder() == (name == c.name) {
			return refuse(http.StatusConflict, "PathConflict")
		}
	}
	for name, values := range c.Header {
		key, isMetadata := strings.CutPrefix(name, metaPrefix)
		switch {
		case isMetadata && !identifier.MatchString(key), strings.ContainsFunc(values[0], func(r rune) bool { return r > '~' }):
			return refuse(http.StatusBadRequest, "InvalidMetadata")
		case values[0] == "" && !isMetadata:
		case isMetadata, name == tierHeader, name == scopeHeader:
			s.Header[name] = values
		case strings.HasPrefix(name, "X-Ms-Blob-Content-"), name == "X-Ms-Blob-Cache-Control":
			s.Header[strings.TrimPrefix(name, "X-Ms-Blob-")] = values
		}
	}
	if tags := c.Header.Get("X-Ms-Tags"); tags != "" {
		s.Tags, _ = url.ParseQuery(tags) // an invalid tag is dropped
	}
	s.Spellings = c.spellings()
	f.store(c.name, s)
	return &response{status: status, header: http.Header{"Etag": s.Header["Etag"], "Last-Modified": s.Header["Last-Modified"]}}
}

func (f *Fake) putBlob(c call) *response {
	if !strings.Contains(c.name, "/") {
		return refuse(http.StatusBadRequest, "InvalidUri")
	}
	if c.Header.Get("X-Ms-Blob-Type") == "" {
		return refuse(http.StatusBadRequest, "MissingRequiredHeader")
	}
	if c.Header.Get("X-Ms-Blob-Type") != "BlockBlob" || c.Header.Get("X-Ms-Copy-Source") != "" {
		return refuse(http.StatusNotImplemented, "APINotImplemented")
	}
	if refusal := c.checkContent(); refusal != nil {
		return refusal
	}
	return f.publish(c, &stored{Blob: Blob{Data: c.body, Header: http.Header{"Content-Md5": {md5Of(c.body)}}}}, http.StatusCreated)
}

// readSource reads the source of a copy, which needs its own authorization.
func (f *Fake) readSource(c call) *response {
	u, err := url.Parse(c.Header.Get("X-Ms-Copy-Source"))
	if err != nil || (!strings.Contains(u.Query().Get("sp"), "r") && c.Header.Get("X-Ms-Copy-Source-Authorization") != "Bearer "+f.Token()) {
		return &response{status: http.StatusUnauthorized}
	}
	return f.read(http.MethodGet, nameOf(u), c.Header.Get("X-Ms-Source-If-Match"), c.Header.Get("X-Ms-Source-Range"))
}

func (f *Fake) putBlock(c call) *response {
	if c.Header.Get("X-Ms-Copy-Source") != "" {
		source := f.readSource(c)
		if source.status >= http.StatusBadRequest {
			return refuse(source.status, "CannotVerifyCopySource")
		}
		c.body = source.body
	}
	id := c.query.Get("blockid")
	switch raw, err := base64.StdEncoding.DecodeString(id); {
	case err != nil, len(raw) == 0, len(raw) > 64:
		return refuse(http.StatusBadRequest, "InvalidQueryParameterValue")
	case len(c.body) == 0:
		return refuse(http.StatusBadRequest, "InvalidHeaderValue")
	case len(f.staged[c.name]) >= cmp.Or(f.MaxBlocks, 100_000):
		return refuse(http.StatusConflict, "BlockCountExceedsLimit")
	case f.blobs[c.name].isArchived():
		return refuse(http.StatusConflict, "BlobArchived")
	}
	for other := range f.staged[c.name] {
		if len(strings.TrimRight(other, "=")) != len(strings.TrimRight(id, "=")) {
			return refuse(http.StatusBadRequest, "InvalidBlobOrBlock")
		}
	}
	if refusal := c.checkContent(); refusal != nil {
		return refusal
	}
	if f.staged[c.name] == nil {
		f.staged[c.name] = map[string][]byte{}
	}
	f.staged[c.name][id] = c.body
	f.scopes[c.name] = c.Header.Get(scopeHeader)
	return &response{status: http.StatusCreated, header: http.Header{"X-Ms-Content-Crc64": c.Header["X-Ms-Content-Crc64"]}}
}

func (f *Fake) putBlockList(c call) *response {
	var list struct{ Latest []string }
	if xml.Unmarshal(c.body, &list) != nil {
		return refuse(http.StatusBadRequest, "InvalidXmlDocument")
	}
	if f.staged[c.name] != nil && f.scopes[c.name] != c.Header.Get(scopeHeader) {
		return refuse(http.StatusConflict, "BlobUsesCustomerSpecifiedEncryption")
	}
	known := map[string][]byte{}
	for _, b := range cmp.Or(f.blobs[c.name], &stored{}).blocks {
		known[b.Name] = b.data
	}
	maps.Copy(known, f.staged[c.name])
	s := &stored{Blob: Blob{Header: http.Header{}}}
	for _, id := range list.Latest {
		data := known[id]
		if data == nil {
			return cmp.Or(f.checkConditions(c), refuse(http.StatusBadRequest, "InvalidBlockList"))
		}
		s.Data = append(s.Data, data...)
		s.blocks = append(s.blocks, block{id, len(data), data})
	}
	return f.publish(c, s, http.StatusCreated)
}

func (f *Fake) setMetadata(c call) *response {
	old := f.blobs[c.name]
	switch {
	case old == nil:
		return refuse(http.StatusNotFound, "BlobNotFound")
	case old.isArchived():
		return refuse(http.StatusConflict, "BlobArchived")
	}
	s := *old
	s.Header = old.Header.Clone()
	maps.DeleteFunc(s.Header, func(name string, _ []string) bool { return strings.HasPrefix(name, metaPrefix) })
	return f.publish(c, &s, http.StatusOK)
}

func (f *Fake) remove(c call) *response {
	if refusal := f.checkConditions(c); refusal != nil {
		return refusal
	}
	if f.blobs[c.name] == nil && f.staged[c.name] == nil {
		return refuse(http.StatusNotFound, "BlobNotFound")
	}
	for name := range f.blobs {
		if f.Hierarchical && path.Dir(name) == c.name {
			return refuse(http.StatusConflict, "DirectoryIsNotEmpty")
		}
	}
	delete(f.blobs, c.name)
	delete(f.staged, c.name)
	return &response{status: http.StatusAccepted}
}
