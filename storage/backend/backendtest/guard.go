package backendtest

import (
	"bytes"
	"context"
	"errors"
	"sync"
	"testing"
	"time"

	"github.com/minio/crc64nvme"

	"godwit/internal/hostgate"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/upload"
	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
	"godwit/transfer/place"
	"godwit/transfer/remote"
)

// guarded is a Place whose backend is bound to a lease and a remote configuration. Tests can change both while the
// backend is in use.
type guarded struct {
	Place
	gates *hostgate.Gates

	mu sync.Mutex
	// current is the remote's configuration, or nil if the remote was removed. cached, if not nil, is a stale copy that
	// is discarded when the current configuration is read.
	current, cached *remote.Remote
	// leases is how many more lease checks will succeed before the lease appears to be lost. If it is negative, the
	// lease is never lost.
	leases int
	// onLease, if not nil, is called for each check of the lease.
	onLease func()
}

var errNoLease = errors.New("the lease is lost")

func (p Place) guarded(t *testing.T) *guarded {
	t.Helper()
	driver := p.Driver
	if binder, ok := p.Backend.(interface {
		Bind(backend.Location, backend.Guard) (backend.Backend, error)
	}); ok && driver == nil {
		driver = binder.Bind
	}
	if driver == nil {
		t.Fatal("the backend has no method Bind, and the place has no Driver")
	}
	g := &guarded{Place: p, gates: hostgate.New()}
	g.set(&remote.Remote{Name: "r", Root: p.Root.URL()}, -1)
	g.Root.Account.Remote = "r"
	backends := backend.Resolver{Remotes: g, Personal: true, Gates: g.gates}
	backends.Register(driver, p.Root.Scheme().Name)
	var err error
	g.Backend, err = backends.WithLease(g.lease).Resolve(g.Root)
	must(t, err)
	return g
}

func (g *guarded) set(current *remote.Remote, leases int) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.current = current
	g.leases = leases
}

func (g *guarded) lease(_ context.Context, op, name string) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.onLease != nil {
		g.onLease()
	}
	if g.leases == 0 {
		return &storage.Error{Op: op, Name: name, Kind: storage.ErrUnavailable, Err: errNoLease}
	}
	g.leases--
	return nil
}

// Cached implements [backend.Remotes].
func (g *guarded) Cached(ctx context.Context, name string) (*remote.Remote, error) {
	g.mu.Lock()
	cached := g.cached
	g.mu.Unlock()
	if cached != nil {
		return cached, nil
	}
	return g.Current(ctx, name)
}

// Current implements [backend.Remotes].
func (g *guarded) Current(_ context.Context, name string) (*remote.Remote, error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.cached = nil
	if g.current == nil {
		return nil, remote.NotFound(name)
	}
	return g.current, nil
}

// A call is an invocation of a backend method, along with the type of access that the method requires.
type call struct {
	name string
	use  backend.Access
	do   func() error
}

// calls returns a call for each backend method that can access a file. Methods that operate on an unfinished upload are
// given a nonexistent one.
func (p Place) calls(ctx context.Context, name string) []call {
	at := p.at(name)
	calls := []call{
		{"Stat", backend.Read, func() error { return second(p.Backend.Stat(ctx, at)) }},
		{"Open", backend.Read, func() error {
			r, err := p.Backend.Open(ctx, at.Request())
			if err != nil {
				return err
			}
			return r.Body.Close()
		}},
	}
	add := func(name string, use backend.Access, do func() error) { calls = append(calls, call{name, use, do}) }
	if b, ok := p.Backend.(backend.Lister); ok {
		add("List", backend.Read, func() error {
			for _, err := range b.List(ctx, p.Root, backend.ListOptions{}) {
				return err
			}
			return nil
		})
	}
	if b, ok := p.Backend.(backend.Pinner); ok {
		add("Pin", backend.Read, func() error { return second(b.Pin(ctx, at)) })
	}
	if b, ok := p.Backend.(backend.Remover); ok {
		add("Remove", backend.Change, func() error { return b.Remove(ctx, at) })
	}
	if b, ok := p.Backend.(backend.VersionRemover); ok {
		add("RemoveVersion", backend.Change, func() error { return b.RemoveVersion(ctx, at, "v") })
	}
	if b, ok := p.Backend.(backend.Renamer); ok {
		add("Rename", backend.Change, func() error { return b.Rename(ctx, at, p.at(name+".other")) })
	}
	if b, ok := p.Backend.(backend.Mover); ok {
		add("Replace", backend.Change, func() error { return b.Replace(ctx, at, p.Backend, p.at(name+".other")) })
	}
	if b, ok := p.Backend.(backend.FolderCloner); ok {
		add("CloneFolder", backend.Change, func() error { return b.CloneFolder(ctx, p.Root, p.at(name+".folder/")) })
	}
	if b, ok := p.Backend.(backend.LinkDescriber); ok {
		add("Lstat", backend.Read, func() error { return second(b.Lstat(ctx, at)) })
	}
	if b, ok := p.Backend.(backend.ModeSetter); ok {
		add("Describe", backend.Read, func() error { return second(b.Describe(ctx, at)) })
		add("CreateFolder", backend.Change, func() error { return b.CreateFolder(ctx, p.at(name+".private/"), 0o700) })
		add("SetMode", backend.Change, func() error { return b.SetMode(ctx, at, 0o640) })
	}
	if b, ok := p.Backend.(backend.LinkResolver); ok {
		add("RealPath", backend.Read, func() error { return second(b.RealPath(ctx, at)) })
	}
	if b, ok := p.Backend.(backend.Guarded); ok {
		add("Permits", backend.Stage, func() error { return b.Permits(ctx, backend.Stage, at) })
	}
	if b, ok := p.Backend.(backend.FolderRemover); ok {
		add("RemoveFolder", backend.Change, func() error { return b.RemoveFolder(ctx, at) })
	}
	if b, ok := p.Backend.(backend.TimeSetter); ok {
		add("SetModTime", backend.Change, func() error { return second(b.SetModTime(ctx, at, backend.TimeChange{ModTime: longAgo})) })
	}
	up := backend.Upload{Name: place.NameInStore(at.URL()), ID: ".none.godwit-part"}
	options := backend.CompleteOptions{Token: "guard", Replace: true}
	if b, ok := p.Backend.(backend.PartWriter); ok {
		add("Begin", backend.Change, func() error { return second(b.Begin(ctx, at, backend.BeginOptions{Token: "guard", Replace: true})) })
		add("OpenPart", backend.Stage, func() error {
			w, err := b.OpenPart(ctx, up, 1, 0, 1)
			if err == nil {
				w.Discard()
			}
			return err
		})
		add("ListParts", backend.Read, func() error { return second(b.ListParts(ctx, up)) })
		add("Complete", backend.Change, func() error { return second(b.Complete(ctx, up, nil, options)) })
		add("Put", backend.Change, func() error { return second(b.Put(ctx, at, []byte{}, options)) })
		add("Abort", backend.CleanUp, func() error { return b.Abort(ctx, up) })
	}
	if b, ok := p.Backend.(backend.Copier); ok {
		from := backend.CopySource{URL: at.URL(), ETag: "any"}
		add("CopyFile", backend.Change, func() error { return second(b.CopyFile(ctx, from, at, options)) })
		add("CopyPart", backend.Change, func() error { return second(b.CopyPart(ctx, from, up, backend.Part{Number: 1, Size: 1})) })
		add("Duplicate", backend.Change, func() error { return b.Duplicate(ctx, from, at, options) })
	}
	if b, ok := p.Backend.(backend.ConditionChecker); ok {
		add("CheckConditions", backend.Change, func() error { return b.CheckConditions(ctx, at) })
	}
	if b, ok := p.Backend.(backend.FileSystem); ok {
		other := p.at(name + ".other")
		b := b.Below(p.Root)
		add("Lstat", backend.Read, func() error { return second(b.Lstat(ctx, at)) })
		add("SyncFolder", backend.Read, func() error { return b.SyncFolder(ctx, at) })
		add("DiscardPut", backend.CleanUp, func() error { return b.DiscardPut(ctx, at, "guard") })
		add("Unlink", backend.Change, func() error { return b.Unlink(ctx, at) })
		add("PutLink", backend.Change, func() error { return b.PutLink(ctx, at, "target", "guard", true) })
		add("LinkTo", backend.Change, func() error { return b.LinkTo(ctx, at, b, other, "guard") })
		add("MoveTo", backend.Change, func() error { return b.MoveTo(ctx, at, b, other) })
		add("Chmod", backend.Change, func() error { return b.Chmod(ctx, at, 0o600) })
		add("Chtimes", backend.Change, func() error { return b.Chtimes(ctx, at, time.Now()) })
		add("MakeFolder", backend.Change, func() error { return b.MakeFolder(ctx, other) })
		add("CreateFolder", backend.Change, func() error { return b.CreateFolder(ctx, other, 0o700) })
		add("ChmodFolder", backend.Change, func() error { return b.ChmodFolder(ctx, p.Root, 0o700) })
	}
	if _, ok := p.Backend.(backend.StreamWriter); ok {
		s := p.sending(name, []byte("new"))
		s.Replace = true
		s.Session = outgoing.Session{Protocol: outgoing.ProtocolPut, URL: p.at("none").URL()}
		add("Probe", backend.Stage, func() error { return failure(s.Probe(ctx, &s.Upload)) })
		add("OpenSession", backend.Change, func() error { return failure(s.OpenSession(ctx, &s.Upload)) })
		add("FindSession", backend.Stage, func() error {
			u := s.Upload
			u.Session.Protocol = outgoing.ProtocolTus
			return failure(s.FindSession(ctx, &u))
		})
		add("Send", backend.Change, func() error {
			return failure(s.Send(ctx, &s.Upload, 0, upload.Progress{Confirmed: func(int64, time.Time) {}}))
		})
		add("Discard", backend.CleanUp, func() error {
			if e := s.Discard(ctx, &s.Upload, s.Session.URL); e != nil {
				return e
			}
			return nil
		})
	}
	return calls
}

func second[T any](_ T, err error) error { return err }

func failure[T any](_ T, f *upload.Failure) error {
	if f == nil {
		return nil
	}
	return f.Err
}

// testGuard checks that each method honors changes to the lease and the remote configuration made after the backend was
// resolved, and that it requests no more access than it needs.
func (p Place) testGuard(t *testing.T) {
	const name = "guarded"
	old := []byte("old")
	p.Files.Put(t, name, old, longAgo)
	g := p.guarded(t)
	writable := g.current
	for _, tc := range []struct {
		name   string
		remote *remote.Remote
		leases int
		// refused is the type of access that should fail with the error want. If it is Read, every call should fail.
		refused backend.Access
		want    error
	}{
		{"removed remote", nil, -1, backend.Read, &errcode.Error{Code: errcode.RemoteNotFound}},
		{"moved remote", &remote.Remote{Root: p.Root.URL() + "below/"}, -1, backend.Read, &errcode.Error{Code: errcode.RemoteOutside}},
		{"read-only remote", &remote.Remote{Root: p.Root.URL(), ReadOnly: true}, -1, backend.Stage, &errcode.Error{Code: errcode.RemoteReadOnly}},
		{"lost lease", writable, 0, backend.CleanUp, errNoLease},
	} {
		g.set(tc.remote, tc.leases)
		for _, c := range g.calls(t.Context(), name) {
			err := c.do()
			if refused := c.use&tc.refused == tc.refused; errors.Is(err, tc.want) != refused {
				t.Errorf("%s: %s: got %v; should be refused: %v", tc.name, c.name, err, refused)
			}
			if _, coded := err.(*errcode.Error); err != nil && !coded { //nolint:errorlint // the error itself has the code
				t.Errorf("%s: %s: got an error of type %T", tc.name, c.name, err)
			}
		}
		if !p.ReadOnly {
			p.expectFile(t, name, old)
		}
	}
}

// testLeaseLostDuringWrite checks that the lease is checked again before a file is published.
func (p Place) testLeaseLostDuringWrite(t *testing.T) {
	const name = "fenced"
	ctx := t.Context()
	old := []byte("old")
	content := []byte("new")
	p.Files.Put(t, name, old, longAgo)
	g := p.guarded(t)
	expectFenced := func(op string, err error) {
		t.Helper()
		if err == nil || backend.AsError(err).Code.Class() != errcode.Transient {
			t.Errorf("%s: got %v, want a temporary error", op, err)
		}
		p.expectFile(t, name, old)
	}
	if b, ok := g.Backend.(backend.PartWriter); ok {
		options := backend.CompleteOptions{Token: "fenced", Size: 3, CRC64: crc64nvme.Checksum(content), Replace: true}
		up, err := b.Begin(ctx, g.at(name), backend.BeginOptions{Token: "fenced", Size: 3, Replace: true})
		must(t, err)
		w, err := b.OpenPart(ctx, up, 1, 0, 3)
		must(t, err)
		must(t, second(w.ReadFrom(bytes.NewReader(content))))
		part, err := w.Commit(ctx)
		must(t, err)
		g.set(g.current, 1)
		expectFenced("Complete", second(b.Complete(ctx, up, []backend.Part{part}, options)))
		g.set(g.current, -1)
		must(t, b.Abort(ctx, up))
		g.set(g.current, 1)
		expectFenced("Put", second(b.Put(ctx, g.at(name), content, options)))
	}
	if _, ok := g.Backend.(backend.StreamWriter); ok {
		s := g.sending(name, content)
		s.Replace = true
		must(t, failure(s.prepare(ctx)))
		g.set(g.current, 1)
		progress := upload.Progress{Confirmed: func(int64, time.Time) {}}
		expectFenced("Send", failure(s.Send(ctx, &s.Upload, 0, progress)))
	}
}

// testRenewedLogin checks that the backend uses a remote's credentials, and that it retries a call if the server
// rejects credentials that have since been updated.
func (p Place) testRenewedLogin(t *testing.T) {
	user, password, _ := place.BasicLogin(p.Root.Headers)
	if password == "" {
		t.Skip("the server needs no password")
	}
	p.Files.Put(t, "renewed", []byte("content"), longAgo)
	g := p.guarded(t)
	g.Root.Headers = nil
	g.current = &remote.Remote{Name: "r", Root: p.Root.URL(), User: user, Secret: remote.Secret{Password: password}}
	g.cached = &remote.Remote{Name: "r", Root: p.Root.URL(), User: user, Secret: remote.Secret{Password: "outdated"}}
	g.stat(t, "renewed")
}
