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

// The well-known account name and key of Microsoft's storage emulators. The fake accepts them too.
const (
	Account = "devstoreaccount1"
	Key     = "Eby8vdM02xNOcqFlqUwJPLlmEtlCDXJ1OUzFT50uSRZ6IFsuFq2UVErCz4I6tq/K1SZFPTOtr/KBHBeksoGMGw=="
)

// ConnectionString returns an Azure connection string for endpoint, which is the server URL followed by a slash and
// Account.
func ConnectionString(endpoint string) string {
	return "AccountName=" + Account + ";AccountKey=" + Key + ";BlobEndpoint=" + endpoint
}

// Fake is an http.Handler that implements an in-memory Azure storage account. It validates Shared Key signatures,
// preconditions, checksums, block IDs and metadata names. For a SAS, it checks only the permissions. It holds no locks
// during I/O, so it works in virtual time. The zero value has no containers. Blob names have the form "container/key".
type Fake struct {
	// Endpoint is set by Start.
	Endpoint string
	// Hierarchical enables a hierarchical namespace, with real folders and the corresponding listing order. PageSize,
	// if non-zero, limits the number of entries per listing page. Both must be set before the first request.
	Hierarchical bool
	PageSize     int
	// NewestVersion, if set, is the newest API version that the server supports. MaxBlocks, if non-zero, lowers the
	// limit on uncommitted blocks per blob.
	NewestVersion string
	MaxBlocks     int

	revocations atomic.Int32

	mu         sync.Mutex
	serial     int
	containers []string
	blobs      map[string]*stored
	// staged holds the uncommitted blocks, indexed by blob name and block ID.
	staged map[string]map[string][]byte
	// scopes maps each blob name to the encryption scope of its most recent uncommitted block.
	scopes map[string]string
}

// Blob is the content of a blob, and the headers with which it is served.
type Blob struct {
	Data   []byte
	Header http.Header
	Tags   url.Values
	// Spellings lists the metadata names that contain uppercase letters. They are captured from requests only if the
	// fake was created by [Start].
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

// Start serves a fake with the given containers on a loopback address until the test ends.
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

// RevokeTokens invalidates all existing tokens. [Fake.Token] returns a new one afterwards.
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

// Put stores a blob in an existing container. It computes the Content-MD5 header unless b.Header, which may be nil,
// already has one.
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

// store saves s as the new version of the named blob and discards its uncommitted blocks. The caller must hold f.mu.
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
