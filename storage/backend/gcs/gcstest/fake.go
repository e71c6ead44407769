// Package gcstest provides a strict fake of Google Cloud Storage. Unlike fake-gcs-server, it enforces all preconditions,
// verifies checksums and credentials, and implements resumable uploads as documented. It starts no goroutines and
// holds no locks during I/O, so it also works in virtual time.
package gcstest

import (
	"crypto/md5"
	"encoding/base64"
	"encoding/binary"
	"hash/crc32"
	"maps"
	"net/http/httptest"
	"slices"
	"sync"
	"testing"
	"time"
)

// Fake is a fake Cloud Storage server that implements [net/http.Handler]. Its fields must be set before the first
// request.
type Fake struct {
	// URL is the server's base URL. It is set by [Start].
	URL string
	// PageSize is the number of entries per page in listings.
	PageSize int
	// MaxChunk, if nonzero, limits how many new bytes a resumable upload stores from each request.
	MaxChunk int
	// MetadataWithMedia makes the JSON API send metadata with the content, as the XML API does.
	MetadataWithMedia bool

	mu         sync.Mutex
	buckets    map[string]*bucket
	sessions   map[string]*uploadSession
	generation int64
	// revocations is the number of calls to RevokeTokens.
	revocations int
}

// Policy controls access to a bucket. The zero value allows everyone.
type Policy struct {
	// Private restricts access to the service account identified by [Secret].
	Private bool
	// Denied lists permissions that are denied to all callers, such as "storage.objects.list".
	Denied        []string
	RequesterPays bool
}

type bucket struct {
	Policy
	// objects holds immutable values; an update replaces the whole object.
	objects map[string]*Object
}

// Object holds an object's data and its metadata as represented in the JSON API.
type Object struct {
	Data               []byte            `json:"-"`
	Name               string            `json:"name"`
	Bucket             string            `json:"bucket"`
	Generation         int64             `json:"generation,string"`
	Size               int               `json:"size,string"`
	TimeCreated        time.Time         `json:"timeCreated"`
	Updated            time.Time         `json:"updated"`
	CRC32C             string            `json:"crc32c"`
	MD5                string            `json:"md5Hash"`
	MediaLink          string            `json:"mediaLink"`
	StorageClass       string            `json:"storageClass,omitempty"`
	CustomTime         string            `json:"customTime,omitempty"`
	KMSKeyName         string            `json:"kmsKeyName,omitempty"`
	ContentType        string            `json:"contentType,omitempty"`
	ContentEncoding    string            `json:"contentEncoding,omitempty"`
	ContentDisposition string            `json:"contentDisposition,omitempty"`
	ContentLanguage    string            `json:"contentLanguage,omitempty"`
	CacheControl       string            `json:"cacheControl,omitempty"`
	Metadata           map[string]string `json:"metadata,omitempty"`
}

// New returns a Fake with the given buckets, which are open to everyone.
func New(buckets ...string) *Fake {
	f := &Fake{PageSize: 1000, buckets: map[string]*bucket{}, sessions: map[string]*uploadSession{}, generation: 1e15}
	for _, name := range buckets {
		f.SetBucket(name, Policy{})
	}
	return f
}

// Start is like New, but also serves the Fake on 127.0.0.1 until the test ends.
func Start(t testing.TB, buckets ...string) *Fake {
	f := New(buckets...)
	server := httptest.NewServer(f)
	t.Cleanup(server.Close)
	f.URL = server.URL
	return f
}

// SetBucket creates a bucket, or changes its policy.
func (f *Fake) SetBucket(name string, p Policy) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.buckets[name] == nil {
		f.buckets[name] = &bucket{objects: map[string]*Object{}}
	}
	f.buckets[name].Policy = p
}

// Put stores an object in an existing bucket, filling in its generation, size and checksums. If o.TimeCreated is set,
// it is preserved, and the object appears to have just had its metadata updated.
func (f *Fake) Put(bucket, key string, o Object) {
	f.mu.Lock()
	defer f.mu.Unlock()
	o.Bucket = bucket
	o.Name = key
	f.store(o)
}

func (f *Fake) store(o Object) *Object {
	f.generation++
	o.Generation = f.generation
	o.Size = len(o.Data)
	o.Updated = time.Now().UTC().Truncate(time.Millisecond)
	if o.TimeCreated.IsZero() {
		o.TimeCreated = o.Updated
	}
	o.CRC32C = checksum(o.Data)
	sum := md5.Sum(o.Data)
	o.MD5 = base64.StdEncoding.EncodeToString(sum[:])
	f.buckets[o.Bucket].objects[o.Name] = &o
	return &o
}

func checksum(data []byte) string {
	sum := crc32.Checksum(data, crc32.MakeTable(crc32.Castagnoli))
	return base64.StdEncoding.EncodeToString(binary.BigEndian.AppendUint32(nil, sum))
}

// Get returns the named object. The bucket must exist.
func (f *Fake) Get(bucket, key string) (o Object, exists bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if o := f.buckets[bucket].objects[key]; o != nil {
		return *o, true
	}
	return o, false
}

// Delete removes an object from an existing bucket.
func (f *Fake) Delete(bucket, key string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(f.buckets[bucket].objects, key)
}

// Keys returns the sorted keys of an existing bucket.
func (f *Fake) Keys(bucket string) []string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Sorted(maps.Keys(f.buckets[bucket].objects))
}

// Uploads returns the number of unfinished uploads.
func (f *Fake) Uploads() (n int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, s := range f.sessions {
		if s.outcome == nil {
			n++
		}
	}
	return n
}

// ExpireUploads discards all unfinished uploads, as the real service does after a week.
func (f *Fake) ExpireUploads() {
	f.mu.Lock()
	defer f.mu.Unlock()
	clear(f.sessions)
}
