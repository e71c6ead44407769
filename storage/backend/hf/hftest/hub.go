// Package hftest provides a fake Hugging Face Hub and CDN for tests. Its requests, headers and error
// codes follow the hub's documentation and Python client.
package hftest

import (
	"bytes"
	"cmp"
	"crypto/sha1"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"godwit/internal/faulttest"
)

const (
	// Model is the name of the fake hub's model repository.
	Model = "Org/model"
	// Dataset is the name of the fake hub's dataset repository. It contains the same files as Model.
	Dataset = "Org/data"
	// Token is the only token that a Hub accepts.
	Token = "hf_test_token"
	// LFSSize is the minimum size in bytes of files that are stored in Git LFS and served by the CDN.
	LFSSize = 1000
	// pageSize is small, so that most listings have several pages.
	pageSize = 3
)

// Faults configures a Hub to reject requests or misbehave.
type Faults struct {
	// Private repositories are invisible without the token. Gated ones can be listed, but not read.
	Private, Gated bool
	// Damaged corrupts the last byte of each file.
	Damaged bool
	// NoHashes omits file hashes from download responses.
	NoHashes bool
	// NoOpenRanges makes the CDN reject requests that do not have a Range header with an end offset.
	NoOpenRanges bool
	// CutAfter, if nonzero, makes file downloads fail at this offset.
	CutAfter int
	// Before, if not nil, is called before the hub handles each request. It returns true if it has written the response
	// itself.
	Before func(http.ResponseWriter, *http.Request) bool
}

// Hub is a running fake Hugging Face Hub server.
type Hub struct {
	// URL is the endpoint.
	URL  string
	cdn  string
	hits *faulttest.Counter

	mu      sync.Mutex // guards the fields below
	faults  Faults
	head    string
	commits map[string]map[string]file
	blobs   map[string][]byte
}

// file is a file in a commit. Its hash is computed once: for a large file, doing so for each request would take
// seconds on a busy machine.
type file struct {
	content []byte
	hash    string
}

// New starts a hub with empty repositories. The test fails if a token reaches the CDN.
func New(t testing.TB) *Hub {
	start := func(handler http.Handler) string {
		server := httptest.NewServer(handler)
		t.Cleanup(server.Close)
		return server.URL
	}
	return NewOn(t, start, start)
}

// NewOn is like [New], but uses the given functions to start the hub and CDN servers. Each function returns its
// server's URL.
func NewOn(t testing.TB, startHub, startCDN func(http.Handler) string) *Hub {
	h := &Hub{hits: faulttest.For(t), commits: map[string]map[string]file{}, blobs: map[string][]byte{}}
	h.Commit(nil)
	h.URL = startHub(http.HandlerFunc(h.serveHub))
	h.cdn = startCDN(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "" {
			t.Error("the CDN has received credentials")
		}
		h.serveCDN(w, r)
	}))
	return h
}

// Descriptions of faults.
const (
	damagedFault = "Damaged of the hub"
	cutFault     = "CutAfter of the hub"
)

// Set replaces the hub's fault configuration. The test fails if Damaged, CutAfter or Before is set but never takes
// effect.
func (h *Hub) Set(f Faults) {
	h.hits.Expect(f.Before)
	if f.Damaged {
		h.hits.Expect(damagedFault)
	}
	if f.CutAfter != 0 {
		h.hits.Expect(cutFault)
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.faults = f
}

// Commit adds or replaces files on the main branch and returns the commit ID.
func (h *Hub) Commit(files map[string][]byte) string {
	added := map[string]file{}
	for name, content := range files {
		added[name] = file{content, hashOf(content)}
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	all := map[string]file{}
	maps.Copy(all, h.commits[h.head])
	for name, f := range added {
		all[name] = f
		h.blobs[f.hash] = f.content
	}
	h.head = fmt.Sprintf("%x", sha1.Sum([]byte(h.head)))
	h.commits[h.head] = all
	return h.head
}

// Remove removes a file from the main branch in a new commit.
func (h *Hub) Remove(name string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	all := maps.Clone(h.commits[h.head])
	delete(all, name)
	h.head = fmt.Sprintf("%x", sha1.Sum([]byte(h.head)))
	h.commits[h.head] = all
}

// Squash discards all commits except the latest.
func (h *Hub) Squash() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.commits = map[string]map[string]file{h.head: h.commits[h.head]}
}

func gitHash(content []byte) string {
	return fmt.Sprintf("%x", sha1.Sum(fmt.Appendf(nil, "blob %d\x00%s", len(content), content)))
}

func hashOf(content []byte) string {
	if len(content) < LFSSize {
		return gitHash(content)
	}
	return fmt.Sprintf("%x", sha256.Sum256(content))
}

func (h *Hub) currentFaults() Faults {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.faults
}

// at resolves a revision to its commit ID and files. The map is nil if the revision does not exist.
func (h *Hub) at(revision string) (string, map[string]file) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if revision == "main" || revision == "refs/pr/1" {
		revision = h.head
	}
	return revision, h.commits[revision]
}

var route = regexp.MustCompile(`^/(?:api/(models/[^/]+/[^/]+|datasets/[^/]+/[^/]+)/(revision|tree)|((?:datasets/)?[^/]+/[^/]+)/(resolve))/([^/]+)/?(.*)$`)

func refuse(w http.ResponseWriter, status int, code string) {
	w.Header().Set("X-Error-Code", code)
	w.WriteHeader(status)
}

func (h *Hub) serveHub(w http.ResponseWriter, r *http.Request) {
	f := h.currentFaults()
	m := route.FindStringSubmatch(r.URL.EscapedPath())
	if f.Before != nil && f.Before(w, r) {
		h.hits.Count(f.Before, true)
		return
	}
	if m == nil {
		http.NotFound(w, r)
		return
	}
	repo := strings.TrimPrefix(m[1]+m[3], "models/")
	action := m[2] + m[4]
	login := r.Header.Get("Authorization")
	revision, _ := url.PathUnescape(m[5])
	path, _ := url.PathUnescape(m[6])
	commit, files := h.at(revision)
	exists := repo == Model || repo == "datasets/"+Dataset
	switch {
	case login != "" && login != "Bearer "+Token:
		w.Header().Set("X-Error-Message", "Invalid credentials in Authorization header")
		w.WriteHeader(http.StatusUnauthorized)
	case login == "" && (!exists || f.Private):
		w.WriteHeader(http.StatusUnauthorized)
	case !exists:
		refuse(w, http.StatusNotFound, "RepoNotFound")
	case files == nil:
		refuse(w, http.StatusNotFound, "RevisionNotFound")
	case action == "revision":
		_ = json.NewEncoder(w).Encode(map[string]string{"id": repo, "sha": commit})
	case action == "tree":
		h.serveTree(w, r, files, path)
	case f.Gated && login == "":
		refuse(w, http.StatusUnauthorized, "GatedRepo")
	default:
		w.Header().Set("X-Repo-Commit", commit)
		h.serveFile(w, r, files, path)
	}
}

func (h *Hub) serveFile(w http.ResponseWriter, r *http.Request, files map[string]file, path string) {
	f, found := files[path]
	if !found {
		refuse(w, http.StatusNotFound, "EntryNotFound")
		return
	}
	header := "Etag"
	if len(f.content) >= LFSSize {
		header = "X-Linked-Etag"
		w.Header().Set("X-Linked-Size", strconv.Itoa(len(f.content)))
	}
	if !h.currentFaults().NoHashes {
		w.Header().Set(header, `"`+f.hash+`"`)
	}
	if len(f.content) >= LFSSize {
		http.Redirect(w, r, h.cdn+"/"+f.hash+"?Signature=signed", http.StatusFound)
		return
	}
	h.serveContent(w, r, f.content)
}

func (h *Hub) serveCDN(w http.ResponseWriter, r *http.Request) {
	h.mu.Lock()
	content := h.blobs[r.URL.Path[1:]]
	h.mu.Unlock()
	if wanted := r.Header.Get("Range"); h.currentFaults().NoOpenRanges && (wanted == "" || strings.HasSuffix(wanted, "-")) {
		w.WriteHeader(http.StatusBadRequest)
		return
	}
	w.Header().Set("Etag", `"cdn-`+r.URL.Path[1:9]+`"`)
	h.serveContent(w, r, content)
}

func (h *Hub) serveContent(w http.ResponseWriter, r *http.Request, content []byte) {
	if h.currentFaults().Damaged && len(content) > 0 {
		content = slices.Clone(content)
		content[len(content)-1]++
		h.hits.Count(damagedFault, true)
	}
	w.Header().Set("Content-Type", "application/octet-stream")
	readable := content[:min(cmp.Or(h.currentFaults().CutAfter, len(content)), len(content))]
	if len(readable) < len(content) {
		h.hits.Count(cutFault, true)
	}
	http.ServeContent(w, r, "", time.Time{}, io.NewSectionReader(bytes.NewReader(readable), 0, int64(len(content))))
}

// serveTree serves one page of a tree listing, with folders listed first.
func (h *Hub) serveTree(w http.ResponseWriter, r *http.Request, files map[string]file, dir string) {
	query := r.URL.Query()
	prefix := strings.TrimPrefix(dir+"/", "/")
	recursive := strings.EqualFold(query.Get("recursive"), "true")
	found := map[string]map[string]any{}
	for path, f := range files {
		if !strings.HasPrefix(path, prefix) {
			continue
		}
		found[path] = map[string]any{"type": "file", "path": path, "size": len(f.content)}
		if len(f.content) < LFSSize {
			found[path]["oid"] = f.hash
		} else {
			found[path]["oid"] = gitHash([]byte("pointer"))
			found[path]["lfs"] = map[string]any{"oid": f.hash, "size": len(f.content), "pointerSize": 134}
		}
		for i := len(prefix); i < len(path); i++ {
			if path[i] == '/' {
				found[path[:i]] = map[string]any{"type": "directory", "path": path[:i], "size": 0, "oid": gitHash(nil)}
			}
		}
	}
	if len(found) == 0 && dir != "" {
		refuse(w, http.StatusNotFound, "EntryNotFound")
		return
	}
	paths := slices.SortedFunc(maps.Keys(found), func(a, b string) int {
		return cmp.Or(cmp.Compare(found[a]["type"].(string), found[b]["type"].(string)), cmp.Compare(a, b))
	})
	paths = slices.DeleteFunc(paths, func(path string) bool { return !recursive && strings.Contains(path[len(prefix):], "/") })
	start, _ := strconv.Atoi(query.Get("cursor"))
	if start+pageSize < len(paths) {
		query.Set("cursor", strconv.Itoa(start+pageSize))
		w.Header().Set("Link", fmt.Sprintf(`<%s%s?%s>; rel="next"`, h.URL, r.URL.EscapedPath(), query.Encode()))
	}
	page := []map[string]any{}
	for _, path := range paths[min(start, len(paths)):min(start+pageSize, len(paths))] {
		page = append(page, found[path])
	}
	_ = json.NewEncoder(w).Encode(page)
}
