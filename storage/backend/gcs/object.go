package gcs

import (
	"cmp"
	"encoding/base64"
	"encoding/binary"
	"hash/crc32"
	"maps"
	"net/http"
	"strconv"
	"strings"
	"time"

	"godwit/internal/network"
	"godwit/storage/backend"
	"godwit/storage/backend/objstore"
	"godwit/transfer/content"
)

// userPrefix is the header name prefix for custom metadata.
const userPrefix = "x-goog-meta-"

// Custom metadata keys.
const (
	tokenKey = "godwit-token"
	// gsutilTimeKey holds the modification time for gsutil and gcloud, in seconds since 1970.
	gsutilTimeKey = "goog-reserved-file-mtime"
)

// object is the JSON API's object resource.
type object struct {
	Name               string            `json:"name,omitempty"`
	Generation         string            `json:"generation,omitempty"`
	Size               int64             `json:"size,omitempty,string"`
	TimeCreated        time.Time         `json:"timeCreated,omitzero"`
	Updated            time.Time         `json:"updated,omitzero"`
	CRC32C             string            `json:"crc32c,omitempty"`
	StorageClass       string            `json:"storageClass,omitempty"`
	CustomTime         string            `json:"customTime,omitempty"`
	KMSKeyName         string            `json:"kmsKeyName,omitempty"`
	ContentType        string            `json:"contentType,omitempty"`
	ContentEncoding    string            `json:"contentEncoding,omitempty"`
	ContentDisposition string            `json:"contentDisposition,omitempty"`
	ContentLanguage    string            `json:"contentLanguage,omitempty"`
	CacheControl       string            `json:"cacheControl,omitempty"`
	Metadata           map[string]string `json:"metadata,omitempty"`

	// serverTime is the Date of the response that the object was decoded from, or zero.
	serverTime time.Time
}

func (o *object) valid() bool { return o.Generation != "" && o.Size >= 0 }

// uploaded returns the time the content was stored. It falls back to Updated only if the server omits TimeCreated,
// because Updated also changes on metadata updates and when a lifecycle rule changes the storage class.
func (o *object) uploaded() time.Time {
	return cmp.Or(o.TimeCreated, o.Updated).UTC().Truncate(time.Second)
}

// newObject returns the resource to send when creating an object.
func newObject(name string, opts backend.CompleteOptions) *object {
	m, class := objstore.ApplyHeader(opts.Metadata, opts.Header)
	o := &object{
		Name:               keyOf(name),
		StorageClass:       cmp.Or(class, opts.Inherited.Class),
		CustomTime:         opts.Inherited.CustomTime,
		ContentType:        cmp.Or(objstore.ContentTypeFor(name, m.ContentType), "application/octet-stream"),
		ContentEncoding:    m.ContentEncoding,
		ContentDisposition: m.ContentDisposition,
		ContentLanguage:    m.ContentLanguage,
		CacheControl:       m.CacheControl,
		Metadata:           map[string]string{},
	}
	maps.Copy(o.Metadata, m.User)
	maps.Copy(o.Metadata, timeMetadata(m.ModTime))
	o.Metadata[tokenKey] = opts.Token
	return o
}

// timeMetadata encodes a modification time as metadata in both the rclone and gsutil formats.
func timeMetadata(t time.Time) map[string]string {
	if t.IsZero() {
		return nil
	}
	return map[string]string{
		objstore.ModTimeKey: t.UTC().Format(time.RFC3339Nano),
		gsutilTimeKey:       strconv.FormatInt(t.Unix(), 10),
	}
}

// privateCaching is the default Cache-Control value that the XML API reports for private objects.
const privateCaching = "private, max-age=0"

// objectOf builds an object from XML API response headers. The result is not valid if required headers are missing.
func objectOf(h http.Header) *object {
	o := &object{
		Generation:         h.Get("X-Goog-Generation"),
		Size:               content.UnknownSize,
		CustomTime:         h.Get("X-Goog-Custom-Time"),
		ContentType:        h.Get("Content-Type"),
		ContentEncoding:    h.Get("X-Goog-Stored-Content-Encoding"),
		ContentDisposition: h.Get("Content-Disposition"),
		ContentLanguage:    h.Get("Content-Language"),
		CacheControl:       without(h.Get("Cache-Control"), privateCaching),
		Metadata:           map[string]string{},
	}
	if size, ok := network.ParseNumber(h.Get("X-Goog-Stored-Content-Length")); ok {
		o.Size = size
	}
	o.TimeCreated, _ = http.ParseTime(h.Get("Last-Modified")) // zero if it is missing
	for hash := range strings.SplitSeq(strings.Join(h.Values("X-Goog-Hash"), ","), ",") {
		if sum, found := strings.CutPrefix(strings.TrimSpace(hash), "crc32c="); found {
			o.CRC32C = sum
		}
	}
	for name, values := range h {
		if key, found := strings.CutPrefix(strings.ToLower(name), userPrefix); found { // net/http does not canonicalize names with spaces
			o.Metadata[key] = strings.Join(values, ",")
		}
	}
	return o
}

// without returns value unless it is just the default, byDefault, in which case it returns "".
func without(value, byDefault string) string {
	if value == byDefault {
		return ""
	}
	return value
}

func (o *object) info() backend.Info {
	user := map[string]string{}
	for key, value := range o.Metadata {
		user[strings.ToLower(key)] = value
	}
	uploaded := o.uploaded()
	sum, _ := base64.StdEncoding.DecodeString(o.CRC32C) // ServerChecksum checks the length
	info := backend.Info{
		Size:       o.Size,
		ModTime:    uploaded,
		Precision:  time.Second,
		Changed:    uploaded,
		ServerTime: o.serverTime,
		ETag:       o.Generation,
		OpaqueETag: true,
		Tagged:     o.CustomTime != "",
		Token:      user[tokenKey],
		Checksum:   content.ServerChecksum(map[string][]byte{"crc32c": sum}),
		Metadata: content.Metadata{
			ModTime:            cmp.Or(objstore.NotedModTime(user), uploaded),
			ContentType:        o.ContentType,
			ContentEncoding:    without(o.ContentEncoding, "identity"),
			ContentDisposition: o.ContentDisposition,
			ContentLanguage:    o.ContentLanguage,
			CacheControl:       o.CacheControl,
		},
	}
	for _, key := range []string{tokenKey, objstore.ModTimeKey, gsutilTimeKey} {
		delete(user, key)
	}
	if len(user) > 0 {
		info.Metadata.User = user
	}
	return info
}

func crc32c(data []byte) uint32 { return crc32.Checksum(data, crc32.MakeTable(crc32.Castagnoli)) }

func encodeCRC(crc uint32) string {
	return base64.StdEncoding.EncodeToString(binary.BigEndian.AppendUint32(nil, crc))
}
