package syncio_test

import (
	"fmt"
	"io/fs"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"
	"golang.org/x/net/webdav"

	"godwit/internal/network"
	"godwit/storage/backend"
	"godwit/storage/backend/backendtest"
	"godwit/storage/backend/file"
	"godwit/storage/backend/ftp"
	"godwit/storage/backend/ftp/ftptest"
	"godwit/storage/backend/placetest"
	s3backend "godwit/storage/backend/s3"
	"godwit/storage/backend/s3/s3test"
	"godwit/storage/backend/sftp"
	"godwit/storage/backend/sftp/sftptest"
	"godwit/storage/backend/web"
	davbackend "godwit/storage/backend/webdav"
	"godwit/syncs/plan"
	"godwit/syncs/syncio"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// world has the backends and the S3 server of a test.
type world struct {
	*testing.T
	backends *backend.Resolver
	fake     *s3test.Fake
}

func newWorld(t *testing.T) *world {
	w := &world{T: t, backends: &backend.Resolver{}, fake: s3test.NewFake(t)}
	config := network.Config{Policy: network.ForegroundPolicy()}
	routes, err := network.New(config)
	must(t, err)
	files, err := file.New(file.Config{})
	must(t, err)
	objects, err := s3backend.New(s3backend.Config{Endpoint: w.fake.Endpoint, Keys: s3backend.Keys{ID: s3test.AccessKey, Secret: s3test.SecretKey}, Pool: backend.NewBufferPool(64 << 20)})
	must(t, err)
	w.backends.Register(files.Bind, "file")
	w.backends.Register(s3backend.Driver(s3backend.DriverConfig{Store: objects}), "s3")
	w.backends.RegisterClient(web.New(routes), "http")
	w.backends.RegisterClient(davbackend.New(routes), "webdav")
	w.backends.RegisterClient(ftp.New(config), "ftp")
	w.backends.RegisterClient(sftp.New(sftp.Config{Endpoint: config}), "sftp")
	t.Cleanup(w.backends.Close)
	return w
}

// side is a folder or an S3 prefix. For S3, the field folder is "".
type side struct {
	*world
	backend.Location
	folder string
	clock  time.Time
	// sftp is the server of the scheme sftp.
	sftp *sftptest.Server
	// ftp is the server of the scheme ftp.
	ftp *ftptest.Server
}

func (w *world) serve(handler http.Handler) (addr string) {
	server := httptest.NewServer(handler)
	w.Cleanup(server.Close)
	return server.Listener.Addr().String()
}

// indexPages serves a folder with index pages that have neither sizes nor times.
func indexPages(top string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		entries, err := os.ReadDir(filepath.Join(top, r.URL.Path))
		if err != nil {
			http.ServeFile(w, r, filepath.Join(top, r.URL.Path))
			return
		}
		fmt.Fprintf(w, "<html><head><title>Index of %s</title></head><body><ul>", r.URL.Path)
		for _, e := range entries {
			slash := map[bool]string{true: "/"}[e.IsDir()]
			fmt.Fprintf(w, `<li><a href="%s">%s</a></li>`, url.PathEscape(e.Name())+slash, e.Name()+slash)
		}
		fmt.Fprint(w, "</ul></body></html>")
	}
}

// place starts a server on which the folder with the given name does not exist yet.
func (w *world) side(scheme, name string) *side {
	top := w.TempDir()
	p := &side{world: w, folder: filepath.Join(top, name), clock: time.Now().Add(-time.Hour)}
	switch scheme {
	case "file":
		p.Place = place.Of(place.FileURL(top + "/"))
	case "s3":
		p.Place = place.Of("s3://bucket/")
		p.folder = ""
	case "http":
		p.Place = place.Of("http://" + w.serve(indexPages(top)) + "/")
	case "webdav":
		p.Place = place.Of("webdav://" + w.serve(&webdav.Handler{FileSystem: webdav.Dir(top), LockSystem: webdav.NewMemLS()}) + "/")
	case "ftp":
		p.ftp = ftptest.New(w.T, top)
		p.Place = place.Of("ftp://" + p.ftp.Addr + "/")
		p.Headers = backendtest.Login(ftptest.User, ftptest.Password)
	case "sftp":
		server := sftptest.New(w.T, top, nil)
		p.sftp = server
		p.Place = place.Of("sftp://" + server.Addr + "/~/")
		p.Headers = backendtest.Login(sftptest.User, sftptest.Password)
		p.Network = place.Network{HostKey: ssh.FingerprintSHA256(server.HostKey)}
	default:
		p.Location = realServer(w.T, scheme, top)
	}
	p.Place = place.Of(p.URL() + name + "/")
	return p
}

// recognize makes an SFTP server pass for OpenSSH, which is no mailbox.
func (p *side) recognize() {
	if p.sftp != nil {
		p.sftp.LikeOpenSSH.Store(true)
		p.sftp.OpenSSHExtensions.Store(true)
	}
}

// beside returns another folder on the same server.
func (p *side) beside(name string) *side {
	other := *p
	other.Place = place.Of(p.URL()[:strings.LastIndexByte(strings.TrimSuffix(p.URL(), "/"), '/')+1] + name + "/")
	if p.folder != "" {
		other.folder = filepath.Join(filepath.Dir(p.folder), name)
	}
	return &other
}

// put stores a file with a time that is older than that of the previous one.
func (p *side) put(name, content string) {
	if p.folder == "" {
		placetest.PutObject(p.T, p.fake, p.Location.Name()+name, []byte(content))
		return
	}
	path := filepath.Join(p.folder, name)
	p.clock = p.clock.Add(-time.Minute)
	must(p.T, os.MkdirAll(filepath.Dir(path), 0o700))
	must(p.T, os.WriteFile(path, []byte(content), 0o600))
	must(p.T, os.Chtimes(path, p.clock, p.clock))
}

func (p *side) remove(name string) {
	if p.folder != "" {
		must(p.T, os.Remove(filepath.Join(p.folder, name)))
		return
	}
	p.fake.ServeHTTP(httptest.NewRecorder(), httptest.NewRequest(http.MethodDelete, "/"+p.Location.Name()+name, nil))
}

// files returns the content of all regular files, temporary files included.
func (p *side) files() map[string]string {
	files := map[string]string{}
	if p.folder == "" {
		for name, content := range p.fake.Objects() {
			if name, ok := strings.CutPrefix(name, p.Location.Name()); ok {
				files[name] = string(content)
			}
		}
		return files
	}
	_ = fs.WalkDir(os.DirFS(p.folder), ".", func(name string, d fs.DirEntry, err error) error { // a missing folder is empty
		if err == nil && d.Type().IsRegular() {
			content, err := os.ReadFile(filepath.Join(p.folder, name))
			must(p.T, err)
			files[name] = string(content)
		}
		return nil
	})
	return files
}

func (p *side) expect(want map[string]string) {
	p.Helper()
	if got := p.files(); !maps.Equal(got, want) {
		p.Fatalf("%s has %.40q, want %.40q", p.URL(), got, want)
	}
}

// pair is a sync with its index.
type pair struct {
	*world
	*syncio.Syncer
	from, to   *side
	spec       plan.Spec
	number     int64
	index      []plan.Entry
	folderErrs []plan.FolderError
}

func newPair(t *testing.T, source, destination string) *pair {
	w := newWorld(t)
	p := &pair{world: w, from: w.side(source, "from"), to: w.side(destination, "to")}
	template := request.Spec{
		Source:      p.from.End,
		Destination: p.to.End,
		Direction:   request.DirectionTo(p.to.Place),
	}
	template.Retries = request.DefaultRetries
	p.spec = plan.Spec{Name: "test", Template: template, Delete: plan.DeleteOwn, StableFor: new(time.Duration(0))}
	return p
}

// plan starts a run and returns its entries.
func (p *pair) plan() (entries []plan.Entry) {
	p.Helper()
	p.number++
	rules := p.spec.Rules(p.number, time.Now())
	var err error
	p.Syncer, err = syncio.New(p.backends, &p.spec, rules)
	must(p.T, err)
	p.folderErrs = nil
	for page, err := range plan.Pages(rules, plan.Input{
		Source: p.Lister().ListSource(p.Context(), ""), Destination: p.Lister().ListDestination(p.Context(), ""),
		Index: func(yield func([]plan.Entry, error) bool) { yield(p.index, nil) },
	}) {
		must(p.T, err)
		entries = append(entries, page.Entries...)
		p.folderErrs = append(p.folderErrs, page.FolderErrors...)
	}
	return entries
}

// finish executes entries and compares the results with want, which lists "path=outcome" for every
// entry whose outcome is not "unchanged".
func (p *pair) finish(entries []plan.Entry, hooks syncio.Hooks, want ...string) {
	p.Helper()
	must(p.T, p.Apply(p.Context(), entries, hooks))
	must(p.T, p.Delete(p.Context(), entries, hooks))
	var got []string
	for _, e := range entries {
		switch outcome := e.OutcomeIn(p.number); {
		case e.Action != plan.NoAction:
			got = append(got, e.Path+"=pending")
		case outcome == plan.Failed:
			p.Log(e.Path, e.Err)
			got = append(got, e.Path+"="+string(e.Err.Code))
		case outcome != plan.Unchanged && outcome != plan.Ignored:
			got = append(got, e.Path+"="+outcome.String())
		}
	}
	p.index = entries
	if !slices.Equal(got, want) || len(p.folderErrs) > 0 {
		p.Fatalf("run %d: got %q with folder errors %v, want %q", p.number, got, p.folderErrs, want)
	}
}

func (p *pair) run(want ...string) {
	p.Helper()
	p.finish(p.plan(), syncio.Hooks{}, want...)
}
