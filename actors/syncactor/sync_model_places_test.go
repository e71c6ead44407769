package syncactor_test

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"godwit/storage/backend"
	"godwit/storage/backend/account"
	"godwit/storage/backend/account/accounttest"
	s3backend "godwit/storage/backend/s3"
	"godwit/storage/backend/s3/s3test"
	"godwit/storage/backend/upload"
	"godwit/storage/backend/walk"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// files maps paths to contents.
type files = map[string]string

// modelPlace is one end of a sync, as other programs see it.
type modelPlace interface {
	url() string
	files() files
	// put writes a file, and removes what is in its way. remove also removes emptied folders.
	put(path, content string)
	remove(path string)
	// backend returns the backend of one life of a node, or nil for the node's own.
	backend(*life) backend.Backend
}

// localPlace is a folder on the disk.
type localPlace struct {
	*testing.T
	top string
}

func (p localPlace) url() string                   { return place.FileURL(p.top + "/") }
func (p localPlace) backend(*life) backend.Backend { return nil }

func (p localPlace) files() files {
	all := files{}
	_ = fs.WalkDir(os.DirFS(p.top), ".", func(name string, d fs.DirEntry, err error) error {
		if err == nil && d.Type().IsRegular() && !strings.Contains(name, ".godwit-part") {
			data, _ := os.ReadFile(filepath.Join(p.top, name))
			all[name] = string(data)
		}
		return nil
	})
	return all
}

func (p localPlace) put(name, text string) {
	for above := path.Dir(name); above != "."; above = path.Dir(above) {
		_ = os.Remove(filepath.Join(p.top, above)) // a folder with entries stays
	}
	full := filepath.Join(p.top, name)
	for _, err := range []error{
		os.RemoveAll(full),
		os.MkdirAll(filepath.Dir(full), 0o755),
		os.WriteFile(full, []byte(text), 0o644),
		os.Chtimes(full, time.Now(), time.Now()),
	} {
		if err != nil {
			p.Fatal(err)
		}
	}
}

func (p localPlace) remove(name string) {
	for ; name != "." && os.Remove(filepath.Join(p.top, name)) == nil; name = path.Dir(name) {
	}
}

// bucketPlace is a prefix in a bucket, which the real client reaches without a network.
type bucketPlace struct {
	*testing.T
	fake   *s3test.Fake
	prefix string
	faults *sourceFaults
}

func (p bucketPlace) url() string { return "s3://" + p.prefix }

func (p bucketPlace) files() files {
	all := files{}
	for name, data := range p.fake.Objects() {
		if name, ok := strings.CutPrefix(name, p.prefix); ok {
			all[name] = string(data)
		}
	}
	return all
}

func (p bucketPlace) call(method, name, text string) {
	target := &url.URL{Path: "/" + p.prefix + name}
	p.fake.ServeHTTP(httptest.NewRecorder(), httptest.NewRequest(method, target.EscapedPath(), strings.NewReader(text)))
}

func (p bucketPlace) put(name, text string) { p.call(http.MethodPut, name, text) }
func (p bucketPlace) remove(name string)    { p.call(http.MethodDelete, name, "") }

type roundTripper func(*http.Request) (*http.Response, error)

func (f roundTripper) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

// serveInSteps passes each request to the fake of an object store, as a step of a life.
func serveInSteps(l *life, fake http.Handler, faults *sourceFaults) http.RoundTripper {
	return roundTripper(func(r *http.Request) (*http.Response, error) {
		var body []byte
		if r.Body != nil {
			body, _ = io.ReadAll(r.Body)
			_ = r.Body.Close()
		}
		w := httptest.NewRecorder()
		received := r.Clone(r.Context())
		received.Header = http.Header{}
		for name, values := range r.Header {
			received.Header[http.CanonicalHeaderKey(name)] = values // as a server reads them
		}
		received.Body = io.NopCloser(bytes.NewReader(body))
		err := l.step(r.Context(), func() error {
			if bucket, name := objectAt(r.URL.Path); bucket == "bucket-from" && faults.refuses(name) {
				w.WriteHeader(http.StatusNotFound)
				return nil
			}
			fake.ServeHTTP(w, received)
			return nil
		})
		response := w.Result()
		response.Request = r
		if r.Method == http.MethodHead {
			response.Body = http.NoBody
		}
		return response, err
	})
}

var objectPath = regexp.MustCompile(`(?:/b/(bucket-\w+)/o|^(?:/\w+)?/(bucket-\w+))/(.+)`)

// objectAt returns the object that the path of a request names in any of the APIs, or empty strings.
func objectAt(path string) (bucket, key string) {
	m := objectPath.FindStringSubmatch(path)
	if m == nil {
		return "", ""
	}
	return m[1] + m[2], m[3]
}

func (p bucketPlace) backend(l *life) backend.Backend {
	store, err := s3backend.New(s3backend.Config{
		Endpoint:      "http://127.0.0.1:1",
		Keys:          s3backend.Keys{ID: s3test.AccessKey, Secret: s3test.SecretKey},
		Pool:          backend.NewBufferPool(64 << 20),
		WrapTransport: func(http.RoundTripper) http.RoundTripper { return serveInSteps(l, p.fake, p.faults) },
	})
	if err != nil {
		p.Fatal(err)
	}
	return store
}

// storePlace is like bucketPlace, for the other object stores.
type storePlace struct {
	store  accounttest.Store
	bucket string
	faults *sourceFaults
}

func (p storePlace) url() string           { return p.store.Provider().Scheme + "://" + p.bucket + "/" }
func (p storePlace) put(name, text string) { p.store.Put(name, []byte(text)) }
func (p storePlace) remove(name string)    { p.store.Delete(name) }

func (p storePlace) files() files {
	all := files{}
	for _, key := range p.store.Keys() {
		o, _ := p.store.Get(key)
		all[key] = string(o.Data)
	}
	return all
}

func (p storePlace) backend(l *life) backend.Backend {
	transport := &http.Transport{}
	transport.RegisterProtocol("http", serveInSteps(l, p.store, p.faults))
	provider := p.store.Provider()
	driver := provider.Driver(account.Config{
		Provider:    provider,
		Pool:        backend.NewBufferPool(64 << 20),
		Environment: &account.Environment{Settings: p.store.Settings("http://127.0.0.1:1")},
		Transport:   transport,
	})
	b, _ := driver(backend.At(p.url()), backend.Guard{}) // only requests fail
	return b
}

// sourceFaults are the faults of a source during one command.
type sourceFaults struct {
	mu sync.Mutex
	// unlistable is a folder whose listing fails halfway, failures times.
	unlistable string
	failures   int
	// refused is a file that is listed, and reported as missing when it is read.
	refused string
	// unmounts makes the source look empty from the first time that a file is read.
	unmounts, unmounted bool
}

func (f *sourceFaults) set(change func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	change()
}

func (f *sourceFaults) refuses(name string) (refused bool) {
	f.set(func() {
		f.unmounted = f.unmounts
		refused = name != "" && (f.unmounted || name == f.refused)
	})
	return refused
}

// listing returns how many of the n entries of a folder are listed, and the error that follows.
func (f *sourceFaults) listing(folder string, n int) (listed int, err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	switch {
	case f.unmounted && folder == "":
		return 0, nil
	case f.unmounted:
		return 0, errcode.Errorf(errcode.SourceMissing, "no such folder")
	case folder != f.unlistable || f.failures == 0:
		return n, nil
	}
	f.failures--
	if f.failures > 10 {
		return n / 2, errcode.Errorf(errcode.ListDenied, "the folder cannot be read")
	}
	return n / 2, errcode.Errorf(errcode.StatusRetry, "the connection has broken")
}

// serverPlace is a file server in memory. Its times have whole seconds, and it keeps no tokens.
type serverPlace struct {
	scheme, host string
	// ignoresCase is a file system like exFAT, and hidesDots a server like nginx. With etags a version is
	// made of the time and the size. Without keepsTimes a file has the time of its upload.
	ignoresCase, hidesDots, etags, keepsTimes bool
	faults                                    *sourceFaults

	mu sync.Mutex
	// nodes has the files, and nil for each folder, by path as it is spelled.
	nodes map[string]*serverFile
}

type serverFile struct {
	content  string
	modified time.Time
	// link is the target of a link that the server shows as a file. A broken link has no content.
	link string
}

func (p *serverPlace) url() string { return p.scheme + "://" + p.host + "/" }

func (p *serverPlace) files() files {
	p.mu.Lock()
	defer p.mu.Unlock()
	all := files{}
	for name, f := range p.nodes {
		if f != nil && f.link == "" {
			all[name] = f.content
		}
	}
	return all
}

// spell returns a path with the spelling of those of its names that exist.
func (p *serverPlace) spell(name string) string {
	if !p.ignoresCase || name == "." {
		return name
	}
	name = path.Join(p.spell(path.Dir(name)), path.Base(name))
	for other := range p.nodes {
		if strings.EqualFold(other, name) {
			return other
		}
	}
	return name
}

// store writes a file and creates its folders. It reports false if something is in the way.
func (p *serverPlace) store(name string, f *serverFile) bool {
	if there, exists := p.nodes[name]; exists && there == nil {
		return false
	}
	for above := path.Dir(name); above != "."; above = path.Dir(above) {
		if p.nodes[above] != nil {
			return false
		}
	}
	for above := path.Dir(name); above != "."; above = path.Dir(above) {
		p.nodes[above] = nil
	}
	p.nodes[name] = f
	return true
}

func (p *serverPlace) put(name, text string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	name = p.spell(name)
	maps.DeleteFunc(p.nodes, func(other string, f *serverFile) bool {
		return other == name || strings.HasPrefix(other, name+"/") || (f != nil && strings.HasPrefix(name, other+"/"))
	})
	p.store(name, &serverFile{content: text, modified: time.Now().Truncate(time.Second)})
}

func (p *serverPlace) remove(name string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for ; name != "." && len(p.children(name)) == 0; name = path.Dir(name) {
		delete(p.nodes, name)
	}
}

func (p *serverPlace) children(folder string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(p.nodes)), func(name string) bool { return path.Dir(name) != folder })
}

func (p *serverPlace) describe(name string) backend.Info {
	f := p.nodes[name]
	if f == nil {
		return backend.Info{Path: path.Base(name), Dir: true}
	}
	info := backend.Info{Path: path.Base(name), Size: int64(len(f.content)), ModTime: f.modified, Precision: time.Second}
	if p.etags {
		info.ETag = fmt.Sprintf(`"%x-%x"`, f.modified.Unix(), len(f.content))
	}
	return info
}

func (p *serverPlace) backend(l *life) backend.Backend { return serverClient{serverPlace: p, life: l} }

// serverClient is the backend for a serverPlace.
type serverClient struct {
	*serverPlace
	backend.StreamWriter
	life *life
}

// at calls do with the path of a URL, as one step of the node's life.
func (c serverClient) at(ctx context.Context, rawURL string, do func(name string) error) error {
	return c.life.step(ctx, func() error {
		c.mu.Lock()
		defer c.mu.Unlock()
		return do(c.spell(path.Clean(place.DecodeEscapes(strings.TrimPrefix(rawURL, c.url())))))
	})
}

func (c serverClient) Stat(ctx context.Context, at backend.Location) (backend.Info, error) {
	return backend.StatByHead(ctx, c.Open, at)
}

func (c serverClient) Open(ctx context.Context, req backend.Request) (r *backend.Response, err error) {
	err = c.at(ctx, req.URL, func(name string) error {
		r, err = c.open(name, req)
		return err
	})
	return r, err
}

func (p *serverPlace) open(name string, req backend.Request) (*backend.Response, error) {
	f, exists := p.nodes[name]
	switch {
	case !exists || (req.Method != http.MethodHead && p.faults.refuses(name)):
		return nil, errcode.Errorf(errcode.SourceMissing, "no such file")
	case f == nil:
		return nil, backend.IsFolder()
	case f.link != "" && f.content == "": // as Apache responds
		return nil, &errcode.Error{Code: errcode.Status, Status: http.StatusForbidden, Message: "forbidden"}
	}
	info := p.describe(name)
	r := &backend.Response{Size: info.Size, Length: info.Size, ModTime: info.ModTime, Body: io.NopCloser(strings.NewReader(f.content))}
	r.Validator = content.Validator{ETag: info.ETag, LastModified: info.ModTime.UTC().Format(http.TimeFormat), Date: time.Now()}
	return r, nil
}

func (c serverClient) List(ctx context.Context, at backend.Location, opts backend.ListOptions) iter.Seq2[backend.Info, error] {
	return walk.Tree{ReportsLinks: true, ReadDir: func(ctx context.Context, below string, add func(backend.Info) error) error {
		return c.at(ctx, place.BelowURL(at.URL(), below), func(folder string) error {
			if f, exists := c.nodes[folder]; folder != "." && (!exists || f != nil) {
				return errcode.Errorf(errcode.SourceMissing, "no such folder")
			}
			names := c.children(folder)
			listed, err := c.faults.listing(below, len(names))
			for _, name := range names[:listed] {
				if info := c.describe(name); !c.hidesDots || !strings.HasPrefix(info.Path, ".") {
					_ = add(info) // the entries fit into memory
				}
			}
			return err
		})
	}}.List(ctx, opts)
}

func (c serverClient) Send(ctx context.Context, u *upload.Upload, _ int64, _ upload.Progress) (*upload.Answer, *upload.Failure) {
	err := c.at(ctx, u.URL, func(name string) error {
		body, err := u.Open(ctx, 0, u.Size)
		if err != nil {
			return err
		}
		data, _ := io.ReadAll(body)
		f := &serverFile{content: string(data), modified: time.Now().Truncate(time.Second)}
		if c.keepsTimes {
			f.modified = u.Outgoing.SourcePin.Modified.Truncate(time.Second)
		}
		if c.nodes[name] != nil && !u.Replace {
			return errcode.Errorf(errcode.DestExists, "the file exists")
		}
		if !c.store(name, f) {
			return errcode.Errorf(errcode.Status, "the server does not let this user write there")
		}
		return nil
	})
	if err != nil {
		return nil, &upload.Failure{Err: backend.AsError(err)}
	}
	return &upload.Answer{}, nil
}

func (c serverClient) Discard(context.Context, *upload.Upload, string) *errcode.Error { return nil }

func (c serverClient) Remove(ctx context.Context, at backend.Location) error {
	return c.at(ctx, at.URL(), func(name string) error {
		if c.nodes[name] != nil {
			delete(c.nodes, name)
		}
		return nil
	})
}

func (c serverClient) RemoveFolder(ctx context.Context, at backend.Location) error {
	return c.at(ctx, at.URL(), func(name string) error {
		if c.nodes[name] == nil && len(c.children(name)) == 0 {
			delete(c.nodes, name)
		}
		return nil
	})
}
