//go:build integration || race

package systemtest

import (
	"bytes"
	"crypto/tls"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"
	"golang.org/x/net/webdav"
	"google.golang.org/protobuf/types/known/durationpb"

	"godwit/client"
	"godwit/internal/speedtest"
	"godwit/node"
	"godwit/node/config"
	"godwit/node/nodetest"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/azure/azuretest"
	"godwit/storage/backend/ftp/ftptest"
	"godwit/storage/backend/gcs/gcstest"
	"godwit/storage/backend/hf/hftest"
	"godwit/storage/backend/placetest"
	"godwit/storage/backend/s3/s3test"
	"godwit/storage/backend/sftp/sftptest"
	"godwit/syncs/plan"
)

// absentPlace is a folder on a server that goes away once it has exchanged some bytes.
type absentPlace struct {
	*testing.T
	end *pb.Endpoint
	put func(name string, content []byte)
	get func(name string) []byte
	// folder has the files, and is "" for a bucket.
	folder string
	// refusesReads is the status with which a server for PUT responds to GET and HEAD, or 0.
	refusesReads atomic.Int64
	// portal responds in place of an HTTP server that is away. Without one, all connections break.
	portal http.HandlerFunc
	// tls is nil if an HTTP server has no TLS. Otherwise intruder greets the clients while the server is away.
	tls      *tls.Config
	intruder func(net.Conn)
	// remote, if not nil, has the settings of end.
	remote *pb.Remote
	// budget is the number of bytes that pass before the server is away.
	budget atomic.Int64
	// leavesAt makes an HTTP server go away at the first request with this method.
	leavesAt atomic.Value
	// ftp is the server of an FTP place.
	ftp *ftptest.Server
	// moveDelay is the time.Duration for which an HTTP server holds the next MOVE, even if the client has gone.
	moveDelay atomic.Int64
}

func (p *absentPlace) away() bool { return p.budget.Load() <= 0 }

func (p *absentPlace) comeBack() {
	p.leavesAt.Store("")
	p.budget.Store(1 << 60)
}

type (
	absentListener struct {
		net.Listener
		place *absentPlace
	}
	absentConn struct {
		net.Conn
		place *absentPlace
	}
)

func (p *absentPlace) listen(addr string) (net.Listener, error) {
	l, err := nodetest.HostOf(p.T).Listen(addr)
	return absentListener{l, p}, err
}

func (l absentListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	for err == nil && l.place.intruder != nil && l.place.away() {
		go l.place.intruder(c)
		c, err = l.Listener.Accept()
	}
	return absentConn{c, l.place}, err
}

// pass counts bytes, and breaks the connection if the server is away. A portal lets only small responses pass.
func (c absentConn) pass(n int) error {
	if c.place.budget.Add(int64(-n)) > 0 || (c.place.portal != nil && n < 2000) {
		return nil
	}
	_ = c.Close()
	return net.ErrClosed
}

func (c absentConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if broken := c.pass(n); broken != nil {
		return 0, broken
	}
	return n, err
}

func (c absentConn) Write(b []byte) (int, error) {
	if err := c.pass(len(b)); err != nil {
		return 0, err
	}
	return c.Conn.Write(b)
}

// serve starts an HTTP server, and returns its URL.
func (p *absentPlace) serve(handler http.Handler) string { return p.serveAt("127.0.0.1:0", handler) }

func (p *absentPlace) serveAt(address string, handler http.Handler) string {
	l, err := p.listen(address)
	if err != nil {
		p.Fatal(err)
	}
	scheme := "http://"
	if p.tls != nil {
		l = abruptListener{tls.NewListener(l, p.tls)}
		scheme = "https://"
	}
	server := &httptest.Server{Listener: l, Config: &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == p.leavesAt.Load() {
			p.budget.Store(0)
		}
		if r.Method == "MOVE" {
			time.Sleep(time.Duration(p.moveDelay.Swap(0)))
		}
		switch {
		case !p.away():
			handler.ServeHTTP(w, r)
		case p.portal != nil:
			p.portal(w, r)
		default:
			panic(http.ErrAbortHandler)
		}
	})}}
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.Start()
	p.Cleanup(server.Close)
	return scheme + l.Addr().String()
}

func (p *absentPlace) inFolder(folder string) {
	p.folder = folder
	p.put = func(name string, content []byte) {
		if err := os.WriteFile(filepath.Join(folder, name), content, 0o600); err != nil {
			p.Fatal(err)
		}
	}
	p.get = func(name string) []byte {
		content, _ := os.ReadFile(filepath.Join(folder, name))
		return content
	}
}

func newAbsentPlace(t *testing.T, scheme string) *absentPlace {
	return absence{scheme: scheme}.newPlace(t)
}

func (a absence) newPlace(t *testing.T) *absentPlace {
	p := &absentPlace{T: t, end: &pb.Endpoint{}, portal: a.portal, intruder: a.intruder}
	var authority string
	if a.intruder != nil {
		p.tls, authority = selfSigned()
		p.end.Network = &pb.Network{CaCertificates: authority}
	}
	p.comeBack()
	folder := speedtest.MemoryDir(t)
	p.inFolder(folder)
	switch a.scheme {
	case "file":
		p.end.Url = "file://" + folder + "/"
	case "http":
		p.end.Url = p.serve(http.FileServer(http.Dir(folder))) + "/"
	case "webdav":
		url := p.serve(&webdav.Handler{FileSystem: webdav.Dir(folder), LockSystem: webdav.NewMemLS()})
		p.end.Url = strings.Replace(url, "http", "webdav", 1) + "/"
	case "put":
		p.end.Url = p.serve(p.acceptPut(folder)) + "/"
	case "ftp":
		p.ftp = ftptest.NewOn(t, folder, p.listen)
		p.end.Url = "ftp://" + p.ftp.Addr + "/"
		p.end.Headers = []*pb.Header{basicLogin(ftptest.User, ftptest.Password)}
	case "sftp":
		server := sftptest.NewOn(t, folder, p.listen)
		p.end.Url = "sftp://" + server.Addr + "/~/"
		p.end.Headers = []*pb.Header{basicLogin(sftptest.User, sftptest.Password)}
		p.end.Network = &pb.Network{HostKey: ssh.FingerprintSHA256(server.HostKey)}
	case "s3":
		fake := s3test.NewServer(t)
		p.folder = ""
		p.end.Url = "s3://bucket/"
		p.end.S3 = &pb.S3Settings{Endpoint: p.serve(fake)}
		p.put = func(name string, content []byte) { placetest.PutObject(t, fake, "bucket/"+name, content) }
		p.get = func(name string) []byte { return fake.Objects()["bucket/"+name] }
		if authority != "" {
			p.useRemote(p.end.GetUrl(), p.end.GetS3().GetEndpoint(), authority)
			p.remote.Secret = &pb.RemoteSecret{AccessKeyId: s3test.AccessKey, SecretAccessKey: s3test.SecretKey}
		}
	case "az":
		fake := &azuretest.Fake{}
		fake.CreateContainers("bucket")
		endpoint := p.serve(fake) + "/" + azuretest.Account
		p.useRemote("az://bucket/", endpoint, authority)
		p.remote.Secret = &pb.RemoteSecret{Credentials: azuretest.ConnectionString(endpoint)}
		p.put = func(name string, content []byte) { fake.Put("bucket/"+name, azuretest.Blob{Data: content}) }
		p.get = func(name string) []byte {
			blob, _ := fake.Get("bucket/" + name)
			return blob.Data
		}
	case "gs":
		fake := gcstest.New("bucket")
		p.useRemote("gs://bucket/", p.serve(fake), authority)
		p.put = func(name string, content []byte) { fake.Put("bucket", name, gcstest.Object{Data: content}) }
		p.get = func(name string) []byte {
			object, _ := fake.Get("bucket", name)
			return object.Data
		}
	case "hf":
		hub := hftest.NewOn(t, func(h http.Handler) string { return p.serveAt(hubAddress, h) }, p.serve)
		p.end.Url = "hf://" + hftest.Model + "/"
		keep := p.put
		p.put = func(name string, content []byte) {
			keep(name, content)
			hub.Commit(map[string][]byte{name: content})
		}
	}
	return p
}

// useRemote makes the place a bucket of a remote.
func (p *absentPlace) useRemote(url, endpoint, authority string) {
	p.folder = ""
	p.remote = &pb.Remote{Name: "far", Url: url, S3: &pb.S3Settings{Endpoint: endpoint}, CaCertificates: authority}
	p.end = &pb.Endpoint{Url: url, Remote: "far"}
}

// introduce creates the remote of the place, if it has one.
func (p *absentPlace) introduce(c *client.Client) {
	if p.remote == nil {
		return
	}
	if _, err := c.CreateRemote(p.Context(), p.remote); err != nil {
		p.Fatal(err)
	}
}

// acceptPut serves a folder as a plain web server that also stores files.
func (p *absentPlace) acceptPut(folder string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		switch status := int(p.refusesReads.Load()); {
		case r.Method == http.MethodPut:
			content, _ := io.ReadAll(r.Body)
			p.put(r.URL.Path, content)
		case r.Method == http.MethodOptions:
		case status != 0:
			w.WriteHeader(status)
		default:
			http.FileServer(http.Dir(folder)).ServeHTTP(w, r)
		}
	}
}

func basicLogin(user, password string) *pb.Header {
	r := &http.Request{Header: http.Header{}}
	r.SetBasicAuth(user, password)
	return &pb.Header{Name: "Authorization", Value: r.Header.Get("Authorization")}
}

// absence is a case of a sync between a local folder and a place that goes away.
type absence struct {
	scheme             string
	upload, move, feed bool
	// large adds a file that needs a transfer.
	large    bool
	budget   int64
	leavesAt string
	portal   http.HandlerFunc
	// intruder, if not nil, gives the place TLS.
	intruder func(net.Conn)
	// relay makes a download go to a WebDAV server.
	relay bool
	lasts time.Duration
}

func (a absence) check(t *testing.T) {
	remote := a.newPlace(t)
	local := newAbsentPlace(t, "file")
	from := remote
	to := local
	if a.upload {
		from = local
		to = remote
	}
	files := map[string][]byte{}
	for i := range 6 {
		files[fmt.Sprint(i, ".zip")] = bytes.Repeat([]byte{byte(i)}, 100_000)
	}
	if a.large {
		files["large.zip"] = make([]byte, plan.LargeFile+1)
	}
	for name, content := range files {
		from.put(name, content)
	}
	var mu sync.Mutex
	var events []string
	hook := nodetest.StartServer(t, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		mu.Lock()
		defer mu.Unlock()
		events = append(events, string(body))
	}))
	n := startNode(t, config.Config{FileRoots: []string{strings.TrimPrefix(local.end.GetUrl(), "file://")}, EgressAllow: []string{"127.0.0.0/8"}})
	c := clientOfNode(t, n)
	remote.introduce(c)
	remote.budget.Store(a.budget)
	remote.leavesAt.Store(a.leavesAt)
	template := &pb.Transfer{Source: from.end, Destination: to.end, RetryFor: durationpb.New(14 * 24 * time.Hour)}
	want := &pb.Sync{Name: "s", Template: template, RemoveSource: a.move, Outbox: a.feed, Webhook: &pb.Webhook{Url: hook.URL}}
	want.StableFor = durationpb.New(0)
	if _, err := c.CreateSync(t.Context(), &pb.CreateSyncRequest{Sync: want, Run: true}); err != nil {
		t.Fatal(err)
	}

	time.Sleep(a.lasts)
	if m := stateOfFirstRun(t, c); m.GetStatus() != pb.Sync_RUNNING || m.GetAttention() == nil || m.GetAttentionDeadline() == nil {
		t.Fatalf("while the place is away: %v", m)
	}
	remote.comeBack()
	if a.lasts < time.Hour {
		time.Sleep(time.Minute)
	} else {
		time.Sleep(10 * time.Minute)
	}
	m := stateOfFirstRun(t, c)
	if m.GetStatus() != pb.Sync_COMPLETED || m.GetAttention() != nil || m.GetAttentionDeadline() != nil || int(m.GetCounts().GetNew()+m.GetCounts().GetAdopted()) != len(files) {
		t.Fatalf("after the return: %v", m)
	}
	for name, content := range files {
		if !bytes.Equal(to.get(name), content) || (from.get(name) == nil) != a.move {
			t.Errorf("%s has %d bytes at the destination, and %d at the source", name, len(to.get(name)), len(from.get(name)))
		}
	}
	mu.Lock()
	defer mu.Unlock()
	for name := range files {
		if (a.move || a.feed) && strings.Count(strings.Join(events, ""), `"path":"`+name) != 1 {
			t.Errorf("the events do not name %s once: %q", name, events)
		}
	}
	// A feed names the files that it has delivered when its place goes away. So does a move that has begun to remove.
	mayBeEarly := a.feed || a.leavesAt == http.MethodDelete
	if !mayBeEarly && (len(events) != 1 || !strings.Contains(events[0], `"COMPLETED"`)) {
		t.Errorf("the events are %q, want one", events)
	}
}

func clientOfNode(t *testing.T, n *node.Node) *client.Client {
	c, err := client.New(client.Config{Servers: []string{n.Addr()}, HTTPClient: nodetest.HTTPClient(n)})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// stateOfFirstRun returns what a client that follows the first run sees now.
func stateOfFirstRun(t *testing.T, c *client.Client) (m *pb.Sync) {
	var err error
	for m, err = range c.WatchSync(t.Context(), "s", 1) {
		break
	}
	if err != nil {
		t.Fatal(err)
	}
	return m
}

func TestSyncOutlastsEachKindOfPlace(t *testing.T) {
	speedtest.Full(t)
	// Each virtual day takes several seconds. Attempts are rare from the second hour on.
	lasts := time.Duration(speedtest.Cases(t, 2, 2, 24)) * time.Hour
	cases := map[string]absence{"http, sync": {scheme: "http", budget: 250_000, lasts: lasts}}
	for _, scheme := range []string{"s3", "webdav", "sftp", "ftp"} {
		cases[scheme+", sync"] = absence{scheme: scheme, budget: 250_000, lasts: lasts}
		cases[scheme+", move"] = absence{scheme: scheme, upload: true, move: true, budget: 250_000, lasts: lasts}
	}
	for name, c := range disturbances(t) {
		// A sync cannot list a server for PUT.
		if c.scheme != "put" && !c.relay {
			c.budget = 250_000
			cases[name] = c
		}
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) { nodetest.InVirtualTime(t, c.check) })
	}
}

func TestSyncOutlastsAnOutageInEachStep(t *testing.T) {
	speedtest.Full(t)
	page := func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/html")
		_, _ = io.WriteString(w, "<!doctype html><html><title>Welcome</title><body>Please log in.</body></html>")
	}
	status := func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusNetworkAuthenticationRequired) }
	redirect := func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/login" {
			page(w, r)
			return
		}
		http.Redirect(w, r, "/login", http.StatusFound)
	}
	cases := map[string]absence{
		"feed":           {scheme: "webdav", upload: true, feed: true, budget: 450_000},
		"listing":        {scheme: "sftp"},
		"large download": {scheme: "webdav", large: true, budget: 8 << 20},
		"large upload":   {scheme: "sftp", upload: true, large: true, budget: 8 << 20},
		"removal":        {scheme: "webdav", move: true, budget: 1 << 60, leavesAt: http.MethodDelete},
	}
	for name, portal := range map[string]http.HandlerFunc{"page": page, "511": status, "redirect": redirect} {
		for _, scheme := range []string{"http", "webdav", "s3"} {
			cases[name+" at "+scheme] = absence{scheme: scheme, portal: portal, budget: 250_000}
		}
	}
	cases["page before the listing of s3"] = absence{scheme: "s3", portal: page}
	cases["redirect before the listing of s3"] = absence{scheme: "s3", portal: redirect}
	for name, c := range cases {
		c.lasts = 20 * time.Minute
		t.Run(name, func(t *testing.T) { nodetest.InVirtualTime(t, c.check) })
	}
}
