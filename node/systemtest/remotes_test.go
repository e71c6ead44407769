//go:build integration || race

package systemtest

import (
	"bytes"
	"errors"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"golang.org/x/crypto/ssh"

	"godwit/actors/record"
	"godwit/node"
	"godwit/node/config"
	"godwit/node/internal/telemetry"
	"godwit/node/nodetest"
	"godwit/node/secret"
	"godwit/node/statestore"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/s3/s3test"
	"godwit/storage/backend/sftp/sftptest"
	"godwit/storage/backend/webtest"
	"godwit/storage/state/recordlog"
	"godwit/transfer/remote"
)

func s3Remote(name string, server *nodetest.KeyedStore) *pb.Remote {
	return &pb.Remote{Name: name, Url: "s3://data/ml", S3: &pb.S3Settings{Endpoint: server.Endpoint}, Secret: nodetest.AccessKey(name)}
}

func (p *parity) remote(r *pb.Remote) *pb.Remote {
	p.Helper()
	return nodetest.Must(p.c.CreateRemote(p.ctx, r))(p)
}

// local writes a file below the root, and returns its URL.
func (p *parity) local(name, content string) string {
	p.Helper()
	if err := os.WriteFile(p.file(name), []byte(content), 0o600); err != nil {
		p.Fatal(err)
	}
	return "file://" + p.file(name)
}

// ended runs a transfer, and returns its error code, "" if it has completed.
func (p *parity) ended(t *pb.Transfer) string {
	p.Helper()
	p.create(t)
	return p.outcome(t.GetId())
}

func (p *parity) outcome(id string) string {
	p.Helper()
	return p.until(id, "ended", func(t *pb.Transfer) bool {
		return t.GetStatus() == pb.Transfer_COMPLETED || t.GetStatus() == pb.Transfer_FAILED
	}).GetError().GetCode()
}

func (p *parity) copies(t *pb.Transfer) {
	p.Helper()
	if code := p.ended(t); code != "" {
		p.Fatalf("%s failed: %v", t.GetId(), p.get(t.GetId()).GetError())
	}
}

func (p *parity) refuses(t *pb.Transfer, code string) {
	p.Helper()
	_, err := p.c.Create(p.ctx, t, false)
	p.refused(err, code)
}

func TestSameURLAtTwoServers(t *testing.T) {
	p := newParity(t)
	one := nodetest.NewKeyedStore(t, nil)
	two := nodetest.NewKeyedStore(t, nil)
	p.remote(s3Remote("one", one))
	p.remote(s3Remote("two", two))
	p.add(nodetest.Between("idle", p.local("b", "other"), "two:b"))
	p.copies(nodetest.Between("beside", p.local("b", "other"), "one:b")) // the destination is not busy
	p.copies(nodetest.Between("up", p.local("a", "content"), "one:a"))
	p.copies(nodetest.Between("across", "one:a", "two:a"))
	if got := string(two.Objects()["data/ml/a"]); got != "content" {
		t.Errorf("the second server has %q", got)
	}
	p.copies(nodetest.Between("inside", "two:a", "two:c"))
	if two.Calls("CopyObject") != 1 {
		t.Errorf("the second server has made %d copies, want only that within the remote", two.Calls("CopyObject"))
	}
	one.WantKeys(t, "one")
	two.WantKeys(t, "two")
	if got := p.get("across").GetSource(); got.GetUrl() != "s3://data/ml/a" || got.GetRemote() != "one" {
		t.Errorf("the source is shown as %v", got)
	}
	p.refuses(nodetest.Between("itself", "one:a", "one:a"), "dest.invalid")
	p.refuses(nodetest.Between("across", "two:a", "one:a"), "id.conflict")

	var listed []string
	for entry, err := range p.c.Entries(p.ctx, &pb.ListEntriesRequest{Url: "one:"}) {
		listed = append(listed, nodetest.Must(entry, err)(p).GetPath())
	}
	if !slices.Equal(listed, []string{"a", "b"}) {
		t.Errorf("one: lists %q", listed)
	}
	nowhere(t, p.state, "CANARY")
}

func TestNewAccessKeyReachesARunningTransfer(t *testing.T) {
	p := newParity(t)
	var revoked atomic.Bool
	server := nodetest.NewKeyedStore(t, func(_, key string) s3test.Fault {
		if key == "lake" && revoked.Load() {
			return s3test.Fault{Status: http.StatusForbidden, Code: "InvalidAccessKeyId"}
		}
		return s3test.Fault{}
	})
	p.remote(s3Remote("lake", server))
	o := webtest.New(t, webtest.Options{Seed: 1, Size: 6 << 20})
	source := turnOn(o, "/f", 1<<20)
	want := nodetest.Between("t", o.URL("/f"), "lake:f")
	want.Connections = 1
	p.create(want)
	p.eventually("the upload has begun", func() bool { return len(server.Uploads()) == 1 })

	p.changeElsewhere("lake", func(r *remote.Remote) { r.Secret.AccessKeyID = "new" })
	revoked.Store(true)
	source.open()
	if code := p.outcome("t"); code != "" || len(server.Objects()["data/ml/f"]) != 6<<20 {
		t.Fatalf("the transfer ended with %q", code)
	}
}

// A node may have the old login in its cache when the server begins to refuse it.
func TestNewPasswordIsUsedAfterARefusal(t *testing.T) {
	p := newParity(t)
	var password, received atomic.Value
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if _, given, _ := r.BasicAuth(); given != password.Load() {
			w.WriteHeader(http.StatusUnauthorized)
		} else {
			body, _ := io.ReadAll(r.Body)
			if r.Method == http.MethodPut {
				received.Store(string(body))
			} else {
				_, _ = io.WriteString(w, "content")
			}
		}
	}))
	defer server.Close()
	p.remote(&pb.Remote{Name: "web", Url: server.URL + "/pub", User: "bob", Secret: &pb.RemoteSecret{Password: "old"}})
	upload := nodetest.Between("up", p.local("a", "sent"), "web:a")
	upload.Upload = &pb.Upload{Protocol: "put"}
	for _, want := range []*pb.Transfer{nodetest.Between("down", "web:a", "file://"+p.file("down")), upload} {
		p.add(want)
		password.Store(want.GetId())
		p.changeElsewhere("web", func(r *remote.Remote) { r.Secret.Password = want.GetId() })
		nodetest.Must(p.c.Start(p.ctx, want.GetId()))(p)
		if code := p.outcome(want.GetId()); code != "" {
			t.Errorf("%s failed with %s", want.GetId(), code)
		}
	}
	if received.Load() != "sent" {
		t.Errorf("the server received %v", received.Load())
	}
}

func TestLoginOfARemoteStaysBelowItsRoot(t *testing.T) {
	p := newParity(t)
	var logins atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "" && (!strings.HasPrefix(r.URL.Path, "/pub/") || r.Method != http.MethodGet) {
			logins.Add(1)
		}
		http.NotFound(w, r)
	}))
	defer server.Close()
	p.remote(&pb.Remote{Name: "web", Url: server.URL + "/pub/", ReadOnly: true, Secret: &pb.RemoteSecret{Token: "CANARY"}})
	get := func(id, url string, change func(*pb.Transfer)) *pb.Transfer {
		want := nodetest.Between(id, url, "file://"+p.file(id))
		want.Source.Remote = "web"
		want.Retries = new(int32)
		change(want)
		return want
	}
	for _, url := range []string{"web:../a", server.URL + "/a", server.URL + "/pub2/a", server.URL + "/pub/%2e%2e/a"} {
		p.refuses(get("t", url, func(*pb.Transfer) {}), "remote.outside")
	}
	p.refuses(nodetest.Between("t", p.local("a", "a"), "web:a"), "remote.read_only")
	p.refuses(get("t", "web:a", func(t *pb.Transfer) { t.Network = &pb.Network{Proxy: server.URL} }), "field.unsupported")
	p.refuses(get("t", "web:a", func(t *pb.Transfer) { t.Mirrors = []*pb.Endpoint{{Url: server.URL, Remote: "web"}} }), "field.unsupported")
	p.ended(get("mirror", "web:a", func(t *pb.Transfer) { t.Mirrors = []*pb.Endpoint{{Url: server.URL + "/a"}} }))
	if code := p.ended(get("delete", "web:a", func(t *pb.Transfer) { t.Method = http.MethodDelete })); code != "remote.read_only" {
		t.Errorf("DELETE ended with %q", code)
	}
	p.add(get("moved", "web:a", func(*pb.Transfer) {}))
	nodetest.Must(p.c.Update(p.ctx, &pb.UpdateTransferRequest{Id: "moved", Url: new(server.URL + "/a")}))(p)
	nodetest.Must(p.c.Start(p.ctx, "moved"))(p)
	if code := p.outcome("moved"); code != "remote.outside" || logins.Load() > 0 {
		t.Errorf("a URL outside the root ended with %q; %d forbidden requests had the token", code, logins.Load())
	}
}

func TestRemoteOverSFTP(t *testing.T) {
	p := newParity(t)
	dir := t.TempDir()
	server := sftptest.New(t, dir, nil)
	box := &pb.Remote{
		Name: "box", Url: "sftp://" + server.Addr + "/~/", HostKey: ssh.FingerprintSHA256(server.HostKey),
		User: sftptest.User, Secret: &pb.RemoteSecret{Password: sftptest.Password},
	}
	p.remote(box)
	p.remote(&pb.Remote{Name: "here", Url: "file://" + p.root})
	p.local("a", "content")
	p.copies(nodetest.Between("up", "here:a", "box:a #%41"))
	p.copies(nodetest.Between("across", "box:a #%41", "box:b"))
	p.copies(nodetest.Between("down", "box:b", "here:sub/%41"))
	p.wantContent(filepath.Join(dir, "a #%41"), "content")
	p.wantContent(p.file("sub/%41"), "content")

	// The password does not follow the remote to another server, or to another host key.
	for field, changed := range map[string]*pb.Remote{"url": {Url: "sftp://127.0.0.1:1/"}, "host_key": {}} {
		changed.Name = "box"
		_, err := p.c.UpdateRemote(p.ctx, changed, field)
		p.refused(err, "remote.invalid")
	}
	p.remote(box) // the same again
	box.Secret.Password = "other"
	_, err := p.c.CreateRemote(p.ctx, box)
	p.refused(err, "remote.exists")
}

func (p *parity) wantContent(path, want string) {
	p.Helper()
	if got, err := os.ReadFile(path); err != nil || string(got) != want {
		p.Errorf("%s has %q, %v", path, got, err)
	}
}

func TestServiceKeepsItsS3IdentityAndState(t *testing.T) {
	own := nodetest.NewKeyedStore(t, nil)
	other := nodetest.NewKeyedStore(t, nil)
	t.Setenv("AWS_ACCESS_KEY_ID", "node")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "secret")
	p := newParityAlone(t, func(c *config.Config) { c.StateStore = "s3://state/godwit?endpoint=" + own.Endpoint })
	to := func(id, url string, settings *pb.S3Settings) *pb.Transfer {
		want := nodetest.Between(id, p.local("a", "content"), url)
		want.Destination.S3 = settings
		return want
	}
	p.copies(to("plain", "s3://data/plain", &pb.S3Settings{Endpoint: other.Endpoint}))
	p.remote(&pb.Remote{Name: "open", Url: "s3://", S3: &pb.S3Settings{Endpoint: other.Endpoint}})
	p.copies(to("named", "open:data/named", nil))
	other.WantKeys(t, "")
	if got := slices.Sorted(maps.Keys(other.Objects())); !slices.Equal(got, []string{"data/named", "data/plain"}) {
		t.Errorf("the other server has %q", got)
	}
	p.refuses(to("t", "s3://data/a", &pb.S3Settings{Profile: "default"}), "field.unsupported")
	p.refuses(to("t", "open:data/a", &pb.S3Settings{Endpoint: own.Endpoint}), "field.unsupported")

	p.remote(&pb.Remote{Name: "all", Url: "s3://"})
	p.refuses(nodetest.Between("t", "all:state/godwit/remotes/open", "file://"+p.file("t")), "key.reserved")
	p.refuses(to("t", "s3://godwit/x", &pb.S3Settings{Endpoint: own.Endpoint + "/state"}), "store.denied")
	for code, r := range map[string]*pb.Remote{
		"key.reserved":      {Url: "s3://state/godwit"},
		"path.denied":       {Url: "file://" + t.TempDir()},
		"field.unsupported": {Url: "s3://data", S3: &pb.S3Settings{Profile: "default"}},
	} {
		r.Name = "refused"
		_, err := p.c.CreateRemote(p.ctx, r)
		p.refused(err, code)
	}
}

func TestEndpointsPassTheEgressRules(t *testing.T) {
	server := nodetest.NewKeyedStore(t, nil)
	p := newParity(t)
	p.remote(s3Remote("lake", server))
	p.stop()
	p.cfg.EgressAllow = nil
	p.begin()

	_, err := p.c.CreateRemote(p.ctx, s3Remote("other", server))
	p.refused(err, "egress.denied")
	_, err = p.c.CreateRemote(p.ctx, &pb.Remote{Name: "other", Url: server.Endpoint})
	p.refused(err, "egress.denied")
	p.refuses(nodetest.Between("t", p.local("a", "a"), "lake:a"), "egress.denied")
	for _, err := range p.c.Entries(p.ctx, &pb.ListEntriesRequest{Url: "lake:"}) { // is refused when it dials
		p.refused(err, "egress.denied")
	}
	if n := server.RequestCount(); n > 0 {
		t.Errorf("the server got %d requests", n)
	}
	if f := p.findingOnRemote("lake"); f.Severity != node.SeverityWarning {
		t.Errorf("the finding on a remote that the egress rules deny is %+v, want a warning", f)
	}
}

func TestChangingARemoteThatIsInUse(t *testing.T) {
	p := newParity(t)
	server := nodetest.NewKeyedStore(t, nil)
	other := nodetest.NewKeyedStore(t, nil)
	p.remote(s3Remote("lake", server))
	p.add(nodetest.Between("t", p.local("a", "content"), "lake:a"))
	err := p.c.DeleteRemote(p.ctx, "lake", false)
	p.refused(err, "remote.in_use")

	nodetest.Must(p.c.UpdateRemote(p.ctx, &pb.Remote{Name: "lake", ReadOnly: true}, "read_only"))(p)
	nodetest.Must(p.c.Start(p.ctx, "t"))(p)
	retry := func(want string) {
		t.Helper()
		nodetest.Must(p.c.Retry(p.ctx, "t"))(p)
		if code := p.outcome("t"); code != want {
			t.Fatalf("the transfer ended with %q, want %q", code, want)
		}
	}
	if code := p.outcome("t"); code != "remote.read_only" {
		t.Fatalf("the transfer ended with %q", code)
	}
	nodetest.Must(p.c.UpdateRemote(p.ctx, s3Remote("lake", other), "read_only", "s3.endpoint", "secret"))(p)
	retry("remote.outside")
	// A removal looks for users in the list of transfers, which is updated just after the watchers.
	p.eventually("no unfinished transfer is listed", func() bool { return len(nodetest.Must(p.c.Current(p.ctx))(p)) == 0 })
	if err := p.c.DeleteRemote(p.ctx, "lake", false); err != nil {
		t.Fatal(err)
	}
	retry("remote.not_found")
	if len(server.Objects())+len(other.Objects()) > 0 {
		t.Fatal("an object was written")
	}
	p.remote(s3Remote("lake", server))
	retry("")

	p.add(nodetest.Between("u", "lake:a", "file://"+p.file("u")))
	if err := p.c.DeleteRemote(p.ctx, "lake", true); err != nil {
		t.Fatal(err)
	}
	p.refused(p.c.DeleteRemote(p.ctx, "lake", false), "remote.not_found")
}

func TestRemotesSurviveExportAndANewSecretsKey(t *testing.T) {
	p := newParity(t)
	server := nodetest.NewKeyedStore(t, nil)
	p.remote(s3Remote("lake", server))
	p.stop()
	var exported bytes.Buffer
	from := nodetest.Must(recordlog.Open(p.state))(p)
	dir := t.TempDir()
	nodetest.Must(statestore.ExportRecords(p.ctx, from, from, "test", &exported))(p)
	to := nodetest.Must(recordlog.Open(dir))(p)
	nodetest.Must(statestore.ImportRecords(p.ctx, to, bytes.NewReader(exported.Bytes()), statestore.ImportConfig{}))(p)
	if err := errors.Join(from.Close(), to.Close()); err != nil {
		t.Fatal(err)
	}
	p.cfg.StateStore = "dir://" + dir
	p.begin()
	p.copies(nodetest.Between("imported", p.local("a", "content"), "lake:a"))
	if err := p.c.Delete(p.ctx, "imported"); err != nil {
		t.Fatal(err)
	}

	p.stop()
	if err := os.Remove(filepath.Join(p.cfg.DataDir, secret.KeyFile)); err != nil {
		t.Fatal(err)
	}
	nodetest.Must(secret.LoadSealer("", p.cfg.DataDir))(p)
	if nodetest.Must(statestore.Rekey(p.ctx, p.cfg, true))(p).Complete() {
		t.Error("rekey has not noticed the lost secret")
	}
	p.begin()
	if f := p.findingOnRemote("lake"); f.Severity != node.SeverityWarning {
		t.Errorf("the finding on a remote whose secret is lost is %+v, want a warning", f)
	}
	// Another change keeps the unreadable secret: the remote must not fall back to unsigned requests.
	if got := nodetest.Must(p.c.UpdateRemote(p.ctx, &pb.Remote{Name: "lake"}, "read_only"))(p); got.GetError().GetCode() != "remote.secret" {
		t.Errorf("the remote is shown as %v", got)
	}
	p.refuses(nodetest.Between("t", p.local("a", "content"), "lake:b"), "remote.secret")
	nodetest.Must(p.c.UpdateRemote(p.ctx, &pb.Remote{Name: "lake", Secret: nodetest.AccessKey("again")}, "secret"))(p)
	p.copies(nodetest.Between("t", p.local("a", "content"), "lake:b"))
	server.WantKeys(t, "lake again")
}

func TestTaskAndWarmSetWriteToARemote(t *testing.T) {
	p := newParity(t)
	server := nodetest.NewKeyedStore(t, nil)
	p.remote(s3Remote("lake", server))
	files := newShelf(t, map[string]string{"a": "content"})
	nodetest.Must(p.c.CreateWarmSet(p.ctx, &pb.WarmSet{
		Name: "w", Manifest: []byte(files.URL + "/a\n"), Download: &pb.Transfer{Destination: &pb.Endpoint{Url: "lake:warm/"}},
		CompletionGroup: &pb.CompletionGroup{Submit: &pb.SubmitTemplate{Transfer: nodetest.Between("", files.URL+"/a", "lake:again/{name}")}},
	}))(p)
	p.eventually("both objects exist", func() bool {
		return string(server.Objects()["data/ml/warm/a"])+string(server.Objects()["data/ml/again/a"]) == "contentcontent"
	})
}

func TestSignatureAfterAnObjectIsRefused(t *testing.T) {
	p := newParity(t)
	p.remote(s3Remote("lake", nodetest.NewKeyedStore(t, nil)))
	for _, destination := range []string{"lake:a", "az://box/a"} {
		_, err := p.c.Create(p.ctx, nodetest.Between("", p.local("a", "content"), destination+"?sv=2022-11-02&sig=secret"), false)
		p.refused(err, "key.invalid")
	}
}

// changeElsewhere changes the record of a remote as another node would, without updating this node's cache.
func (p *parity) changeElsewhere(name string, change func(*remote.Remote)) {
	p.Helper()
	records := nodetest.Must(recordlog.Open(p.state))(p)
	defer records.Close()
	store := &record.Store{
		Records: records,
		Sealer:  nodetest.Must(secret.LoadSealer(p.cfg.SecretsKeyFile, p.cfg.DataDir))(p),
		Meter:   telemetry.NewMeter(""),
		Random:  func() float64 { return 0 },
		Logger:  p.cfg.Logger,
	}
	nodetest.Must(store.ChangeRemote(p.ctx, name, func(r *remote.Remote) error {
		change(r)
		return nil
	}))(p)
}

// findingOnRemote returns what the doctor says about a remote.
func (p *parity) findingOnRemote(name string) node.Finding {
	p.Helper()
	findings := node.Doctor(p.ctx, node.DoctorConfig{Config: p.cfg}).Findings
	i := slices.IndexFunc(findings, func(f node.Finding) bool { return f.Area == "remotes" && f.Check == name })
	if i < 0 {
		p.Fatalf("no finding on the remote %s in %+v", name, findings)
	}
	return findings[i]
}
