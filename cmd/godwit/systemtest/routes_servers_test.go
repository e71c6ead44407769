//go:build integration || race

package systemtest

import (
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"
	"golang.org/x/net/webdav"

	"godwit/internal/cloudtest"
	"godwit/internal/faulttest"
	"godwit/storage/backend/account/accounttest"
	"godwit/storage/backend/ftp/ftptest"
	"godwit/storage/backend/hf/hftest"
	"godwit/storage/backend/placetest"
	"godwit/storage/backend/s3/s3test"
	"godwit/storage/backend/sftp/sftptest"
	"godwit/syncs/plan"
	"godwit/transfer/place"
	"godwit/transfer/webpage"
)

// trouble is what a source does to the requests for the file of a trip.
type trouble int32

const (
	none trouble = iota
	// removed: the file is gone. notFound: the file is listed, but not found.
	removed
	notFound
	// vanishes: the file is removed by the first request for it.
	vanishes
	forbidden
	sendsPage
	// cutsOnce breaks one connection within the content. cuts breaks each before the content.
	cutsOnce
	cuts
	// busyAtFirst is like busy, for busyTime from the first request.
	busyAtFirst
	busy
	// stalls pauses once within the content, for stallTime.
	stalls
)

const (
	// busyTime is less than ten of the shortest waits between retries.
	busyTime  = 600 * time.Millisecond
	stallTime = 300 * time.Millisecond
	routePage = "<!DOCTYPE html><html><head><title>Maintenance</title></head><body>Back soon.</body></html>"
)

// routeWorld has what all trips share: the servers that the environment names, and the content.
type routeWorld struct {
	s3                     *s3test.Fake
	stores                 map[string]*servedStore
	hub                    *hftest.Hub
	home                   string
	oldVersion, newVersion []byte

	serial atomic.Int32
	// trips has each *trip by its name.
	trips sync.Map
}

func newRouteWorld(t *testing.T) *routeWorld {
	for _, variable := range cloudtest.Environ(nil) {
		name, value, _ := strings.Cut(variable, "=")
		t.Setenv(name, value)
	}
	newCopyWorld(t)
	w := &routeWorld{s3: s3test.NewServer(t), hub: hftest.New(t), home: os.Getenv("HOME")}
	w.oldVersion = noise(1, plan.LargeFile+1)
	w.newVersion = noise(2, plan.LargeFile+1)
	t.Setenv("AWS_ENDPOINT_URL", "http://"+w.serve(t, w.s3))
	w.stores = map[string]*servedStore{}
	for _, scheme := range accounttest.Schemes {
		store := &servedStore{Store: accounttest.New(scheme, "bucket")}
		store.url = "http://" + w.serve(t, store)
		w.stores[scheme] = store.use(t)
	}
	t.Setenv("HF_ENDPOINT", "http://"+w.serve(t, hubAndCDN(t, w.hub)))
	t.Setenv("HF_TOKEN", "")
	if err := os.Mkdir(filepath.Dir(w.knownHosts()), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(w.knownHosts(), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	return w
}

func (w *routeWorld) knownHosts() string { return filepath.Join(w.home, ".ssh", "known_hosts") }

// hubAndCDN is a proxy for a hub. It redirects to itself in place of the CDN, so that the path of
// each request names its file.
func hubAndCDN(t *testing.T, hub *hftest.Hub) http.Handler {
	target, _ := url.Parse(hub.URL)
	transport := &http.Transport{}
	t.Cleanup(transport.CloseIdleConnections)
	return &httputil.ReverseProxy{
		Transport: transport,
		ErrorLog:  log.New(io.Discard, "", 0),
		Rewrite: func(r *httputil.ProxyRequest) {
			r.SetURL(target)
			if cdn := r.In.URL.Query().Get("cdn"); cdn != "" {
				r.Out.URL, _ = url.Parse(cdn)
			}
		},
		ModifyResponse: func(r *http.Response) error {
			if to := r.Header.Get("Location"); to != "" {
				r.Header.Set("Location", r.Request.URL.Path+"?cdn="+url.QueryEscape(to))
			}
			return nil
		},
	}
}

// serve starts a web server that makes the trouble of each trip, and returns its address.
func (w *routeWorld) serve(t *testing.T, handler http.Handler) string {
	server := httptest.NewServer(http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
		folder, file := path.Split(r.URL.Path)
		if p, ok := w.trips.Load(path.Base(folder)); ok && file == routeFile {
			p.(*trip).respond(rw, r, handler)
			return
		}
		handler.ServeHTTP(rw, r)
	}))
	t.Cleanup(server.Close)
	return server.Listener.Addr().String()
}

// startSource returns the URL of the source's folder, its login, and the flags of a remote for it.
func (p *trip) startSource() (url, login string, flags []string) {
	folder := "/" + p.name + "/"
	switch p.backend {
	case "s3":
		p.Cleanup(p.remove)
		return "s3://bucket" + folder, "", nil
	case "az", "gs":
		p.Cleanup(p.remove)
		return p.backend + "://bucket" + folder, "", p.stores[p.backend].remoteFlags(p.T)
	case "hub":
		return "hf://" + hftest.Model + folder, "", nil
	case "http", "index":
		return "http://" + p.serve(p.T, http.HandlerFunc(p.serveLikeNginx)) + folder, "", nil
	case "webdav":
		handler := &webdav.Handler{FileSystem: placetest.TaggedDir(p.top, opaqueTag), LockSystem: webdav.NewMemLS()}
		return "webdav://" + p.serve(p.T, handler) + folder, "", nil
	case "ftp":
		return "ftp://" + p.startFTP() + folder, ftptest.User + ":" + ftptest.Password, nil
	case "sftp":
		server := p.startSFTP()
		flags = []string{"--host-key", ssh.FingerprintSHA256(server.HostKey)}
		return "sftp://" + server.Addr + "/~" + folder, sftptest.User + ":" + sftptest.Password, flags
	}
	return place.FileURL(p.top + folder), "", nil
}

func (p *trip) path() string { return filepath.Join(p.top, p.name, routeFile) }

// put stores a version of the file. Beside it is a list with its URL, which also keeps the folder
// from becoming empty.
func (p *trip) put(content []byte, modified time.Time) {
	list := []byte(p.url + routeFile + "\n")
	switch p.backend {
	case "s3":
		placetest.PutObject(p.T, p.s3, "bucket/"+p.name+"/list", list)
		placetest.PutObject(p.T, p.s3, "bucket/"+p.name+"/"+routeFile, content)
	case "az", "gs":
		p.stores[p.backend].Put(p.name+"/list", list)
		p.stores[p.backend].Put(p.name+"/"+routeFile, content)
	case "hub":
		p.hub.Commit(map[string][]byte{p.name + "/list": list, p.name + "/" + routeFile: content})
	default:
		p.must(os.WriteFile(filepath.Join(p.top, p.name, "list"), list, 0o600))
		p.must(os.WriteFile(p.path(), content, 0o600))
		p.must(os.Chtimes(p.path(), modified, modified))
	}
}

func (p *trip) remove() {
	switch p.backend {
	case "s3":
		p.askS3(http.MethodDelete, p.name)
	case "az", "gs":
		p.stores[p.backend].Delete(p.name + "/" + routeFile)
	case "hub":
		p.hub.Remove(p.name + "/" + routeFile)
	default:
		p.must(os.Remove(p.path()))
	}
}

// begin makes the source start its trouble.
func (p *trip) begin(t trouble) {
	p.trouble.Store(int32(t))
	switch {
	case t == removed:
		p.remove()
	case t == forbidden && p.backend == "folder":
		p.must(os.Chmod(p.path(), 0))
	}
}

// refusal returns the trouble that replaces the response to a request, or none.
func (p *trip) refusal() trouble {
	t := trouble(p.trouble.Load())
	if t == busyAtFirst {
		p.busyOnce.Do(func() { p.busyUntil = time.Now().Add(busyTime) })
		if time.Now().After(p.busyUntil) {
			return none
		}
		t = busy
	}
	if t == vanishes {
		p.removeOnce.Do(p.remove)
		t = notFound
	}
	switch t {
	case notFound, forbidden, sendsPage, busy:
		p.struck.Store(true)
		return t
	default:
		return none
	}
}

// breaks is called before a connection sends content, with the number of bytes that it will then
// have sent. It reports whether the connection must break instead.
func (p *trip) breaks(sent int) bool {
	if sent > heldAfter && p.holds.Load() {
		<-p.released
	}
	t := trouble(p.trouble.Load())
	switch {
	case t == cuts:
		p.struck.Store(true)
		return true
	case t != cutsOnce && t != stalls, sent < 10*webpage.HeadSize, p.struck.Swap(true):
		return false
	case t == stalls:
		<-time.After(stallTime)
		// Other connections may have finished the file, or even the test, which removes its folders.
		if got := p.result(); got != "old" && got != "new" && p.Context().Err() == nil {
			p.Errorf("while the source stalls, the destination has %s", got)
		}
	}
	return t == cutsOnce
}

// troubledWriter passes content on until its trip breaks the connection.
type troubledWriter struct {
	io.Writer
	trip *trip
	sent int
}

func (w *troubledWriter) Write(content []byte) (n int, err error) {
	for len(content) > 0 && err == nil {
		piece := content[:min(len(content), 32<<10)]
		w.sent += len(piece)
		if w.trip.breaks(w.sent) {
			return n, io.ErrClosedPipe
		}
		_, err = w.Writer.Write(piece)
		n += len(piece)
		content = content[len(piece):]
	}
	return n, err
}

// troubledResponse is a response whose content goes through a troubledWriter.
type troubledResponse struct {
	http.ResponseWriter
	content troubledWriter
}

func (w *troubledResponse) Write(content []byte) (int, error) {
	n, err := w.content.Write(content)
	if err != nil {
		w.ResponseWriter.(http.Flusher).Flush()
		panic(http.ErrAbortHandler)
	}
	return n, nil
}

// respond responds to an HTTP request for the file.
func (p *trip) respond(w http.ResponseWriter, r *http.Request, handler http.Handler) {
	if info, err := os.Stat(p.path()); err == nil && p.fault.sameSecond {
		now := info.ModTime()
		if p.later.Load() {
			now = now.Add(time.Hour)
		}
		w.Header().Set("Date", now.UTC().Format(http.TimeFormat))
	}
	refuse := func(status int, s3Code, azureCode, hubCode string) {
		w.Header().Set("X-Ms-Error-Code", azureCode)
		w.Header().Set("X-Error-Code", hubCode)
		w.WriteHeader(status)
		fmt.Fprintf(w, "<Error><Code>%s</Code></Error>", s3Code)
	}
	t := p.refusal()
	if t == sendsPage && r.Method == "PROPFIND" {
		t = none // the page replaces the content alone, and listings work
	}
	switch t {
	case notFound:
		refuse(http.StatusNotFound, "NoSuchKey", "BlobNotFound", "EntryNotFound")
	case forbidden:
		refuse(http.StatusForbidden, "AccessDenied", "AuthorizationPermissionMismatch", "")
	case busy:
		refuse(http.StatusServiceUnavailable, "ServiceUnavailable", "ServerBusy", "")
	case sendsPage:
		http.ServeContent(w, r, "maintenance.html", time.Now().Add(-1000*time.Hour).Truncate(time.Hour), strings.NewReader(routePage))
	default:
		if r.Method == http.MethodGet {
			w = &troubledResponse{w, troubledWriter{Writer: w, trip: p}}
		}
		handler.ServeHTTP(w, r)
	}
}

// opaqueTag is an ETag like those of Nextcloud, which stay the same within a second.
func opaqueTag(modified time.Time, size int64) string {
	return strconv.Quote(strings.TrimPrefix(md5Flag(fmt.Append(nil, modified.Unix(), size)), "--checksum=md5:"))
}

// serveLikeNginx serves files with the ETags of nginx, and lists them as JSON or as bare links.
func (p *trip) serveLikeNginx(w http.ResponseWriter, r *http.Request) {
	name := filepath.Join(p.top, r.URL.Path)
	info, err := os.Stat(name)
	if err != nil {
		http.NotFound(w, r)
		return
	}
	if !info.IsDir() {
		w.Header().Set("Etag", fmt.Sprintf(`"%x-%x"`, info.ModTime().Unix(), info.Size()))
		http.ServeFile(w, r, name)
		return
	}
	var rows, links []string
	entries, _ := os.ReadDir(name)
	for _, e := range entries {
		info, _ := e.Info()
		rows = append(rows, fmt.Sprintf(`{"name":%q,"type":"file","mtime":%q,"size":%d}`, e.Name(), info.ModTime().UTC().Format(http.TimeFormat), info.Size()))
		links = append(links, fmt.Sprintf(`<li><a href="%s">%[1]s</a></li>`, e.Name()))
	}
	if p.backend == "index" {
		fmt.Fprintf(w, "<html><title>Index of %s</title><body><ul>%s</ul></body></html>", r.URL.Path, strings.Join(links, ""))
		return
	}
	fmt.Fprintf(w, "[%s]", strings.Join(rows, ","))
}

func (p *trip) startFTP() (addr string) {
	server := ftptest.New(p.T, p.top)
	server.Refuse = faulttest.Optional(p.T, func(command, argument string) string {
		if command != "RETR" || path.Base(argument) != routeFile {
			return ""
		}
		return map[trouble]string{notFound: "550 No such file", forbidden: "550 Permission denied", busy: "450 Busy"}[p.refusal()]
	})
	server.Sending = faulttest.Optional(p.T, func(name string, data io.Writer) io.Writer {
		if path.Base(name) != routeFile {
			return data
		}
		return &troubledWriter{Writer: data, trip: p}
	})
	return server.Addr
}

func (p *trip) startSFTP() *sftptest.Server {
	server := sftptest.New(p.T, p.top, nil)
	var reads atomic.Int64
	server.Intercept(faulttest.Optional(p.T, func(r sftptest.Request, serve func()) sftptest.Status {
		switch {
		case path.Base(r.Path) != routeFile:
		case r.Type == "open":
			if status, ok := map[trouble]sftptest.Status{notFound: sftptest.NoSuchFile, forbidden: sftptest.Denied}[p.refusal()]; ok {
				return status
			}
		case r.Type == "read" && p.breaks(int(reads.Add(32<<10))):
			server.Cut()
		}
		serve()
		return sftptest.OK
	}))
	p.trust(server)
	return server
}

func (p *trip) trust(server *sftptest.Server) {
	hosts, err := os.OpenFile(p.knownHosts(), os.O_WRONLY|os.O_APPEND, 0)
	p.must(err)
	_, err = hosts.WriteString(server.KnownHost())
	p.must(err)
	p.must(hosts.Close())
}

// startDestination returns the destination as a command names it. File servers serve the folder p.to.
func (p *trip) startDestination() string {
	switch p.destination {
	case "s3":
		p.Cleanup(func() { p.askS3(http.MethodDelete, "to-"+p.name) })
		return "s3://bucket/to-" + p.name + "/"
	case "az", "gs":
		p.Cleanup(func() { p.stores[p.destination].Delete("to-" + p.name + "/" + routeFile) })
		return p.destination + "://bucket/to-" + p.name + "/"
	case "sftp":
		server := sftptest.New(p.T, p.to, nil)
		p.trust(server)
		return "sftp://" + sftptest.User + ":" + sftptest.Password + "@" + server.Addr + "/~/"
	case "ftp":
		return "ftp://" + ftptest.User + ":" + ftptest.Password + "@" + ftptest.New(p.T, p.to).Addr + "/"
	case "webdav", "http":
		return p.destination + "://" + p.serve(p.T, &webdav.Handler{FileSystem: webdav.Dir(p.to), LockSystem: webdav.NewMemLS()}) + "/"
	}
	return p.to + "/"
}

func (p *trip) readDestination() ([]byte, error) {
	if store := p.stores[p.destination]; store != nil {
		if o, exists := store.Get("to-" + p.name + "/" + routeFile); exists {
			return o.Data, nil
		}
		return nil, os.ErrNotExist
	}
	if p.destination != "s3" {
		return os.ReadFile(filepath.Join(p.to, routeFile))
	}
	response := p.askS3(http.MethodGet, "to-"+p.name)
	if response.Code == http.StatusNotFound {
		return nil, os.ErrNotExist
	}
	return response.Body.Bytes(), nil
}

// askS3 sends a request for the file in a folder of the bucket, past all trouble.
func (p *trip) askS3(method, folder string) *httptest.ResponseRecorder {
	response := httptest.NewRecorder()
	p.s3.ServeHTTP(response, httptest.NewRequest(method, "/bucket/"+folder+"/"+routeFile, nil))
	return response
}
