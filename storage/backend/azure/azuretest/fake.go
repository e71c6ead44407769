// Package azuretest provides Azure Blob Storage servers for tests: a strict fake and Microsoft's Azurite emulator.
package azuretest

import (
	"bytes"
	"cmp"
	"crypto/md5"
	"encoding/base64"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// The published account of Microsoft's emulators, which the fake has too.
const (
	Account = "devstoreaccount1"
	Key     = "Eby8vdM02xNOcqFlqUwJPLlmEtlCDXJ1OUzFT50uSRZ6IFsuFq2UVErCz4I6tq/K1SZFPTOtr/KBHBeksoGMGw=="
)

// ConnectionString returns the secret for an endpoint, which is the URL of a server, a slash and Account.
func ConnectionString(endpoint string) string {
	return "AccountName=" + Account + ";AccountKey=" + Key + ";BlobEndpoint=" + endpoint
}

// Fake is an http.Handler with one storage account in memory. It checks shared keys, conditions, checksums, block ids
// and the names of metadata. Of a SAS it checks only the permissions. It holds no lock during I/O, so it works in
// virtual time. The zero value has no containers. The name of a blob is "container/key".
type Fake struct {
	// Endpoint is set by Start.
	Endpoint string
	// Hierarchical gives the account real folders, and their order in listings. PageSize, if not 0, limits the
	// entries of a page. Both are set before the first request.
	Hierarchical bool
	PageSize     int
	// NewestVersion, if not "", is the last version of the API that the server knows. MaxBlocks, if not 0, lowers
	// the limit for the uncommitted blocks of a name.
	NewestVersion string
	MaxBlocks     int

	revocations atomic.Int32

	mu         sync.Mutex
	serial     int
	containers []string
	blobs      map[string]*stored
	// staged has the uncommitted blocks of each name by id.
	staged map[string]map[string][]byte
	// scopes has the encryption scope of each name's last uncommitted block.
	scopes map[string]string
}

// Blob is the content of a blob, and the headers with which it is served.
type Blob struct {
	Data   []byte
	Header http.Header
	Tags   url.Values
	// Spellings has the names of metadata that are not in lower case. Only a fake from [Start] sees those of a request.
	Spellings []string
}

type stored struct {
	Blob
	blocks []block
}

func (s *stored) isFolder() bool   { return s != nil && s.Header.Get(folderHeader) == "true" }
func (s *stored) isArchived() bool { return s != nil && s.Header.Get(tierHeader) == "Archive" }

const (
	metaPrefix   = "X-Ms-Meta-"
	folderHeader = metaPrefix + "Hdi_isfolder"
	tierHeader   = "X-Ms-Access-Tier"
	scopeHeader  = "X-Ms-Encryption-Scope"
)

// Start serves a fake with some containers on loopback until the test ends.
func Start(tb testing.TB, containers ...string) *Fake {
	tb.Helper()
	f := &Fake{}
	f.CreateContainers(containers...)
	server := httptest.NewUnstartedServer(f)
	watchSpellings(server)
	server.Start()
	tb.Cleanup(server.Close)
	f.Endpoint = server.URL + "/" + Account
	return f
}

// Token returns the bearer token that the fake accepts.
func (f *Fake) Token() string { return fmt.Sprint("fake-token-", f.revocations.Load()) }

// RevokeTokens changes the result of [Fake.Token].
func (f *Fake) RevokeTokens() { f.revocations.Add(1) }

// CreateContainers adds containers.
func (f *Fake) CreateContainers(names ...string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.blobs == nil {
		f.blobs = map[string]*stored{}
		f.staged = map[string]map[string][]byte{}
		f.scopes = map[string]string{}
	}
	f.containers = append(f.containers, names...)
}

// Put stores a blob in an existing container, with its MD5 unless the header, which may be nil, has one.
func (f *Fake) Put(name string, b Blob) {
	f.mu.Lock()
	defer f.mu.Unlock()
	header := http.Header{"Content-Md5": {md5Of(b.Data)}}
	maps.Copy(header, b.Header)
	b.Data = bytes.Clone(b.Data)
	b.Header = header
	f.store(name, &stored{Blob: b})
}

// Get returns a blob, which the caller must not change.
func (f *Fake) Get(name string) (b Blob, exists bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if s := f.blobs[name]; s != nil {
		return s.Blob, true
	}
	return b, false
}

// Delete removes a blob.
func (f *Fake) Delete(name string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(f.blobs, name)
}

// Names returns the names of all blobs and folders in byte order.
func (f *Fake) Names() []string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Sorted(maps.Keys(f.blobs))
}

// store adds a new version, and discards the uncommitted blocks. The caller holds the lock.
func (f *Fake) store(name string, s *stored) {
	f.serial++
	s.Header.Set("Etag", fmt.Sprintf(`"0x8D%013X"`, f.serial))
	s.Header.Set("Last-Modified", time.Now().UTC().Format(http.TimeFormat))
	s.Header.Set("X-Ms-Blob-Type", cmp.Or(s.Header.Get("X-Ms-Blob-Type"), "BlockBlob"))
	s.Header.Set("Content-Type", cmp.Or(s.Header.Get("Content-Type"), "application/octet-stream"))
	if len(s.Tags) > 0 {
		s.Header.Set("X-Ms-Tag-Count", strconv.Itoa(len(s.Tags)))
	}
	f.blobs[name] = s
	delete(f.staged, name)
	if parent := path.Dir(name); f.Hierarchical && strings.Contains(parent, "/") && f.blobs[parent] == nil {
		f.store(parent, &stored{Blob: Blob{Header: http.Header{folderHeader: {"true"}}}})
	}
}

func md5Of(data []byte) string {
	sum := md5.Sum(data)
	return base64.StdEncoding.EncodeToString(sum[:])
}
