//go:build integration || race

package systemtest

import (
	"bytes"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"connectrpc.com/connect/v2"

	"godwit/node"
	"godwit/node/api/apigate"
	"godwit/node/api/rpctest"
	"godwit/node/config"
	"godwit/node/nodetest"
	"godwit/node/statestore"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/s3/s3test"
	"godwit/storage/backend/webtest"
	"godwit/storage/state/recordlog"
	"godwit/syncs/pages"
)

// entries returns the paths below a folder, or the error of the listing.
func (p *parity) entries(url string) (paths []string, _ error) {
	for entry, err := range p.c.Entries(p.ctx, &pb.ListEntriesRequest{Url: url, Recursive: true}) {
		if err != nil {
			return nil, err
		}
		paths = append(paths, entry.GetPath())
	}
	return paths, nil
}

// synced creates a sync, and returns it when its first run has ended.
func (p *parity) synced(s *pb.Sync) (last *pb.Sync) {
	p.Helper()
	nodetest.Must(p.c.CreateSync(p.ctx, &pb.CreateSyncRequest{Sync: s, Run: true}))(p)
	for s, err := range p.c.WatchSync(p.ctx, s.GetName(), 1) {
		last = nodetest.Must(s, err)(p)
	}
	return last
}

func TestFilesOfANamespaceAreItsOwn(t *testing.T) {
	p := newParity(t)
	ml := p.team("ml")
	web := p.team("web")
	secret := ml.local("secret", "content")
	links := map[string]string{p.file("to-file"): "of-ml/secret", p.file("to-folder"): "of-ml", web.file("link"): "../of-ml/secret"}
	for link, target := range links {
		if err := os.Symlink(target, link); err != nil {
			t.Fatal(err)
		}
	}
	for _, other := range []*parity{p, web.parity} {
		other.refuses(nodetest.Between("read", secret, "file://"+other.file("copy")), "path.denied")
		other.refuses(nodetest.Between("write", other.local("own", "other"), "file://"+ml.file("new")), "path.denied")
		_, err := other.entries("file://" + ml.root + "/")
		other.refused(err, "path.denied")
	}
	ml.refuses(nodetest.Between("up", p.local("own", "other"), "file://"+ml.file("new")), "path.denied")
	p.refuses(nodetest.Between("file", "file://"+p.file("to-file"), "file://"+p.file("copy")), "path.denied")
	p.refuses(nodetest.Between("folder", p.local("own", "other"), "file://"+p.file("to-folder/new")), "path.denied")
	web.refuses(nodetest.Between("link", "file://"+web.file("link"), "file://"+web.file("copy")), "path.denied")

	// Test a symbolic link that is created after the transfer was accepted.
	p.add(nodetest.Between("later", p.local("own", "other"), "file://"+p.file("later/new")))
	if err := os.Symlink("of-ml", p.file("later")); err != nil {
		t.Fatal(err)
	}
	nodetest.Must(p.c.Start(p.ctx, "later"))(p)
	if code := p.outcome("later"); code != "path.denied" {
		t.Errorf("a transfer through a new link has ended with %q", code)
	}

	if listed := nodetest.Must(p.entries("file://" + p.root + "/"))(p); slices.ContainsFunc(listed, func(path string) bool { return strings.Contains(path, "of-") }) {
		t.Errorf("the default namespace lists %q", listed)
	}
	if got := nodetest.Must(os.ReadDir(ml.root))(p); len(got) != 1 {
		t.Errorf("the root of ml has %v", got)
	}
}

func TestSyncAboveTheRootOfANamespaceLeavesItAlone(t *testing.T) {
	source := t.TempDir()
	p := newParity(t, func(c *config.Config) { c.FileRoots = append(c.FileRoots, source) })
	ml := p.team("ml")
	ml.local("kept", "content")
	p.local("extra", "content")
	if err := errors.Join(os.Mkdir(filepath.Join(source, "of-ml"), 0o700), os.WriteFile(filepath.Join(source, "a"), nil, 0o600)); err != nil {
		t.Fatal(err)
	}
	p.synced(&pb.Sync{
		Name: "in", Template: nodetest.Between("", "file://"+source, "file://"+p.root), Delete: pb.Sync_ALL, MaxDelete: "off",
		EmptyDirs: new(false), // the copy of the empty folder would be denied, and a failure holds back deletions
	})
	if _, err := os.Stat(p.file("extra")); err == nil {
		t.Error("the sync has deleted nothing")
	}
	ml.wantContent(ml.file("kept"), "content")

	if err := os.Symlink("of-ml", p.file("link")); err != nil {
		t.Fatal(err)
	}
	p.synced(&pb.Sync{Name: "out", Template: nodetest.Between("", "file://"+p.root, "file://"+source+"/out"), Links: pb.Sync_FOLLOW})
	if got := nodetest.Must(p.entries("file://" + source + "/out/"))(p); !slices.Equal(got, []string{"a"}) {
		t.Errorf("the sync has copied %q", got)
	}
}

func TestSyncKeepsItsCopyOfAFolderThatANamespaceGets(t *testing.T) {
	backup := t.TempDir()
	p := newParity(t, func(c *config.Config) { c.FileRoots = append(c.FileRoots, backup) })
	p.local("own", "content")
	if err := errors.Join(os.Mkdir(p.file("of-ml"), 0o700), os.WriteFile(p.file("of-ml/a"), []byte("content"), 0o600)); err != nil {
		t.Fatal(err)
	}
	modes := []pb.Sync_Delete{pb.Sync_OWN, pb.Sync_ALL}
	run := func(number int32) {
		for _, mode := range modes {
			s := &pb.Sync{Name: mode.String(), Template: nodetest.Between("", "file://"+p.root, "file://"+backup+"/"+mode.String()), Delete: mode}
			nodetest.Must(p.c.CreateSync(p.ctx, &pb.CreateSyncRequest{Sync: s, Run: true}))(p)
			for now, err := range p.c.WatchSync(p.ctx, s.GetName(), number) {
				s = nodetest.Must(now, err)(p)
			}
			if s.GetStatus() != pb.Sync_COMPLETED {
				t.Errorf("run %d has ended as %v", number, s)
			}
			p.wantContent(filepath.Join(backup, mode.String(), "of-ml/a"), "content")
		}
	}
	run(1)
	p.team("ml")
	run(2)
}

func TestRefusalsNameTheFolderThatWasGiven(t *testing.T) {
	p := newParity(t)
	ml := p.team("ml")
	folder := p.file("other") + "/"
	_, ofSync := ml.c.CreateSync(p.ctx, &pb.CreateSyncRequest{Sync: &pb.Sync{Template: nodetest.Between("", "file://"+ml.root, "file://"+folder)}})
	_, ofRemote := ml.c.CreateRemote(p.ctx, &pb.Remote{Name: "other", Url: "file://" + folder})
	for _, err := range []error{ofSync, ofRemote} {
		if err == nil || !strings.Contains(err.Error(), folder+" is outside") {
			t.Errorf("the refusal of %s is %v", folder, err)
		}
	}
}

func TestTransferWaitsWhileItsNamespaceDoesNotAllowIt(t *testing.T) {
	nodetest.InVirtualTime(t, func(t *testing.T) {
		p := newParity(t)
		ml := p.team("ml")
		ml.add(nodetest.Between("t", ml.local("a", "content"), "file://"+ml.file("b")))
		nodetest.Must(p.c.UpdateNamespace(p.ctx, &pb.Namespace{Name: "ml"}, "roots"))(p)
		nodetest.Must(ml.c.Start(p.ctx, "t"))(p)
		if got := ml.status("t", pb.Transfer_PAUSED).GetWaitReason(); !strings.Contains(got, "has no file root") {
			t.Errorf("the transfer waits because %q", got)
		}
		nodetest.Must(p.c.UpdateNamespace(p.ctx, &pb.Namespace{Name: "ml", Roots: []string{ml.root}}, "roots"))(p)
		ml.status("t", pb.Transfer_COMPLETED)
		p.refused(p.c.DeleteNamespace(p.ctx, "ml"), "namespace.in_use")
		if err := errors.Join(ml.c.Delete(p.ctx, "t"), p.c.DeleteNamespace(p.ctx, "ml")); err != nil {
			t.Error(err)
		}
	})
}

func TestTransferCanBeRemovedAfterItsNamespaceLostThePlace(t *testing.T) {
	p := newParity(t)
	origin := webtest.New(t, webtest.Options{Seed: 1, Size: 64 << 20})
	lake := nodetest.NewKeyedStore(t, nil)
	turnOn(origin, "/f", parityPart)
	ml := p.team("ml", "127.0.0.1/32")
	ml.remote(s3Remote("lake", lake))
	ml.create(ml.spec("file", origin.URL("/f")))
	object := nodetest.Between("object", origin.URL("/f"), "lake:a")
	object.NoShare = true
	object.Connections = 1
	ml.create(object)
	ml.stored("file", 1)
	p.eventually("an upload has begun", func() bool { return len(lake.Uploads()) > 0 })

	nodetest.Must(p.c.UpdateNamespace(p.ctx, &pb.Namespace{Name: "ml"}, "roots", "egress_allow"))(p)
	for _, id := range []string{"file", "object"} {
		ml.status(id, pb.Transfer_PAUSED)
		nodetest.Must(ml.c.Cancel(p.ctx, id, ""))(p)
		if err := ml.c.Delete(p.ctx, id); err != nil {
			t.Errorf("Delete(%s) after the namespace lost the place: %v, want no error", id, err)
		}
	}
	if left := nodetest.Must(os.ReadDir(ml.root))(p); len(left) > 0 {
		t.Errorf("the folder still has %v", left)
	}
}

func TestNetworksOfANamespaceAreItsOwn(t *testing.T) {
	p := newParity(t)
	origin := webtest.New(t, webtest.Options{Seed: 1, Size: 1000})
	receiver := newHook(t, accept)
	ml := p.team("ml", "127.0.0.1/32")
	nodetest.Must(ml.c.CreateCompletionGroup(p.ctx, &pb.CompletionGroup{Id: "c", Webhook: &pb.Webhook{Url: receiver.URL}}))(p)
	nodetest.Must(p.c.UpdateNamespace(p.ctx, &pb.Namespace{Name: "ml"}, "egress_allow"))(p)

	p.copies(p.spec("t", origin.URL("/f")))
	requests := len(origin.Requests())
	ml.refuses(ml.spec("address", origin.URL("/f")), "egress.denied")
	if code := ml.ended(ml.spec("name", strings.Replace(origin.URL("/f"), "127.0.0.1", "localhost", 1))); code != "egress.denied" {
		t.Errorf("a download from a host name has ended with %q", code)
	}
	nodetest.Must(ml.c.EnableCompletionGroup(p.ctx, "c"))(p)
	p.eventually("the webhook is refused", func() bool {
		task, _ := ml.c.Task(p.ctx, "task_c")
		return task.GetError() != nil
	})
	if len(origin.Requests()) != requests || len(receiver.calls()) > 0 {
		t.Error("the namespace has reached a network that only the node may reach")
	}
}

func TestProxyLoginOfTheNodeBelongsToTheDefaultNamespace(t *testing.T) {
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.WriteString(w, "login:"+r.Header.Get("Proxy-Authorization"))
	}))
	defer proxy.Close()
	p := newParity(t, func(c *config.Config) { c.Proxy = strings.Replace(proxy.URL, "//", "//a:b@", 1) })
	for m, want := range map[*parity]string{p: "login:Basic YTpi", p.team("ml", "127.0.0.1/32").parity: "login:"} {
		m.copies(m.spec("t", proxy.URL+"/f"))
		m.wantContent(m.file("t"), want)
	}
}

func TestS3IdentityOfTheNodeBelongsToTheDefaultNamespace(t *testing.T) {
	server := nodetest.NewKeyedStore(t, nil)
	t.Setenv("AWS_ACCESS_KEY_ID", "node")
	t.Setenv("AWS_SECRET_ACCESS_KEY", s3test.SecretKey)
	t.Setenv("AWS_ENDPOINT_URL", server.Endpoint)
	p := newParityAlone(t)
	ml := p.team("ml")
	source := ml.local("a", "content")
	ml.refuses(nodetest.Between("up", source, "s3://data/a"), "field.unsupported")
	ml.refuses(nodetest.Between("down", "s3://data/a", "file://"+ml.file("b")), "field.unsupported")
	_, err := ml.c.CreateRemote(p.ctx, &pb.Remote{Name: "lake", Url: "s3://data/"})
	ml.refused(err, "field.unsupported")
	_, err = ml.entries("s3://data/")
	ml.refused(err, "field.unsupported")
	ml.remote(&pb.Remote{Name: "lake", Url: "s3://data/", Secret: nodetest.AccessKey("ml")})
	ml.copies(nodetest.Between("up", source, "lake:a"))
	server.WantKeys(t, "ml")

	p.copies(nodetest.Between("down", "s3://data/a", "file://"+p.file("a")))
	server.WantKeys(t, "ml node")
	p.add(nodetest.Between("holder", "file://"+p.file("a"), "s3://data/busy"))
	_, err = ml.c.Create(p.ctx, nodetest.Between("second", source, "lake:busy"), false)
	ml.refused(err, "dest.busy")
	if strings.Contains(err.Error(), "holder") {
		t.Errorf("the refusal names a foreign transfer: %v", err)
	}
}

func TestSpooledContentStaysInItsNamespace(t *testing.T) {
	state := s3test.NewFake(t)
	lake := nodetest.NewKeyedStore(t, nil)
	t.Setenv("AWS_ACCESS_KEY_ID", "node")
	t.Setenv("AWS_SECRET_ACCESS_KEY", s3test.SecretKey)
	p := newParityAlone(t, func(c *config.Config) { c.StateStore = "s3://state/godwit?endpoint=" + state.Endpoint })
	ml := p.team("ml", "127.0.0.1/32")
	web := p.team("web", "127.0.0.1/32")
	url, _, err := ml.c.Spool(p.ctx, strings.NewReader("content"))
	spooled := nodetest.Between("t", nodetest.Must(url, err)(p), "s3://data/a")
	spooled.Direction = pb.Transfer_UPLOAD
	spooled.Upload = &pb.Upload{Spooled: true}
	spooled.Destination.S3 = &pb.S3Settings{Endpoint: lake.Endpoint}
	p.refuses(spooled, "path.denied")
	web.refuses(spooled, "path.denied")
	ml.copies(spooled)
	if got := string(lake.Objects()["data/a"]); got != "content" {
		t.Errorf("the destination has %q", got)
	}
}

func TestLinksAndPageTokensStayInTheirNamespace(t *testing.T) {
	p := newParity(t)
	ml := p.team("ml")
	web := p.team("web")
	ml.copies(nodetest.Between("t", ml.local("a", "content"), "file://"+ml.file("t")))
	web.copies(nodetest.Between("t", web.local("a", "other"), "file://"+web.file("t")))

	link, _, err := ml.c.LinkContent(p.ctx, "t", 0)
	_, path, _ := strings.Cut(nodetest.Must(link, err)(p), p.node.Addr())
	if status, content := web.send(http.MethodGet, path, "", nil); status != http.StatusOK || content != "content" {
		t.Errorf("the link returns %d %q", status, content)
	}
	if status, content := web.send(http.MethodGet, strings.Replace(path, "=ml", "=web", 1), "", nil); status != http.StatusForbidden {
		t.Errorf("the link with another namespace returns %d %q", status, content)
	}

	ml.add(nodetest.Between("u", "file://"+ml.file("t"), "file://"+ml.file("u")))
	list := &pb.ListTransfersRequest{PageSize: 1}
	ctx := rpctest.WithHeader(p.ctx, apigate.NamespaceHeader, "ml")
	list.PageToken = nodetest.Must(nodetest.RPC(p.node).ListTransfers(ctx, list))(p).GetNextPageToken()
	if got := nodetest.Must(nodetest.RPC(p.node).ListTransfers(ctx, list))(p).GetTransfers(); len(got) != 1 || got[0].GetId() != "u" {
		t.Errorf("the second page is %v", got)
	}
	ctx = rpctest.WithHeader(p.ctx, apigate.NamespaceHeader, "web")
	if _, err := nodetest.RPC(p.node).ListTransfers(ctx, list); connect.CodeOf(err) != connect.CodeInvalidArgument {
		t.Errorf("a page token of another namespace: %v", err)
	}
}

func TestMadeSecretsDifferBetweenNamespaces(t *testing.T) {
	p := newParity(t)
	origin := webtest.New(t, webtest.Options{Seed: 1, Size: 1000})
	secrets := map[string]bool{}
	for _, m := range []team{p.team("default"), p.team("ml", "127.0.0.1/32")} {
		download := m.spec("t", origin.URL("/f"))
		hook := &pb.Webhook{Url: origin.URL("/hook")}
		download.Resolver = hook
		sync := &pb.Sync{Name: "s", Template: nodetest.Between("", "file://"+m.file("a"), "file://"+m.file("b")), Webhook: hook}
		secrets[m.add(download).GetResolver().GetSecret()] = true
		secrets[nodetest.Must(m.c.CreateSync(p.ctx, &pb.CreateSyncRequest{Sync: sync}))(p).GetWebhook().GetSecret()] = true
	}
	if len(secrets) != 4 {
		t.Errorf("two namespaces have %d secrets, want 4", len(secrets))
	}
}

func TestExportAndImportKeepNamespaces(t *testing.T) {
	p := newParity(t)
	ml := p.team("ml")
	if err := os.Mkdir(ml.file("tree"), 0o700); err != nil {
		t.Fatal(err)
	}
	ml.local("tree/a", "content")
	ml.remote(&pb.Remote{Name: "r", Url: "file://" + ml.file("tree") + "/"})
	ml.add(nodetest.Between("t", "r:a", "file://"+ml.file("b")))
	ml.synced(&pb.Sync{Name: "s", Template: nodetest.Between("", "r:", "file://"+ml.file("mirror"))})
	p.stop()

	var exported bytes.Buffer
	from := nodetest.Must(recordlog.Open(p.state))(p)
	dir := t.TempDir()
	if report := nodetest.Must(statestore.CheckRecords(p.ctx, statestore.CheckConfig{Records: from, Pages: pages.Folder(p.state)}))(p); len(report.Findings) > 0 {
		t.Errorf("the check has found %+v", report.Findings)
	}
	nodetest.Must(statestore.ExportRecords(p.ctx, from, from, "test", &exported))(p)
	to := nodetest.Must(recordlog.Open(dir))(p)
	nodetest.Must(statestore.ImportRecords(p.ctx, to, bytes.NewReader(exported.Bytes()), statestore.ImportConfig{}))(p)
	if err := errors.Join(from.Close(), to.Close()); err != nil {
		t.Fatal(err)
	}
	p.cfg.StateStore = "dir://" + dir
	if f := p.findingOnRemote("ml/r"); f.Severity != node.SeverityOK {
		t.Errorf("the doctor has found %+v", f)
	}
	p.begin()

	_, err := p.c.Get(p.ctx, "t")
	p.refused(err, "transfer.not_found")
	p.refuses(nodetest.Between("t", "file://"+ml.file("tree/a"), "file://"+p.file("b")), "path.denied")
	ml = p.team("ml")
	nodetest.Must(ml.c.Sync(p.ctx, "s"))(p)
	nodetest.Must(ml.c.Start(p.ctx, "t"))(p)
	ml.status("t", pb.Transfer_COMPLETED)
	ml.wantContent(ml.file("b"), "content")
}

func TestLostFolderStaysClosedUntilItIsAssigned(t *testing.T) {
	setRoots := func(p *parity, name string, roots ...string) error {
		_, err := p.c.UpdateNamespace(p.ctx, &pb.Namespace{Name: name, Roots: roots}, "roots")
		return err
	}
	for name, lose := range map[string]func(*parity) error{
		"namespace removed": func(p *parity) error { return p.c.DeleteNamespace(p.ctx, "ml") },
		"roots cleared":     func(p *parity) error { return setRoots(p, "ml") },
		"root replaced":     func(p *parity) error { return setRoots(p, "ml", p.file("of-ml2")) },
	} {
		t.Run(name, func(t *testing.T) {
			p := newParity(t)
			ml := p.team("ml")
			web := p.team("web")
			secret := ml.local("secret", "content")
			p.local("of-ml-own", "content")
			folder := "file://" + ml.root + "/"
			if err := lose(p); err != nil {
				t.Fatal(err)
			}
			p.refuses(nodetest.Between("read", secret, "file://"+p.file("copy")), "path.denied")
			if got := nodetest.Must(p.entries("file://" + p.root + "/"))(p); !slices.Equal(got, []string{"of-ml-own"}) {
				t.Errorf("the default namespace lists %q", got)
			}
			p.refused(setRoots(p, "default", web.root), "namespace.invalid")
			p.refused(setRoots(p, "default", ml.root+"/part"), "namespace.invalid")

			if err := setRoots(p, "web", ml.root); err != nil {
				t.Fatal(err)
			}
			nodetest.Must(web.entries(folder))(p)
			p.refused(setRoots(p, "default", ml.root), "namespace.invalid")

			if err := errors.Join(setRoots(p, "web"), setRoots(p, "default", ml.root+"/")); err != nil {
				t.Fatal(err)
			}
			nodetest.Must(p.entries(folder))(p)
			_, err := p.entries("file://" + web.root + "/")
			p.refused(err, "path.denied")
		})
	}
}
