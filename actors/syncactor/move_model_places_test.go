package syncactor_test

import (
	"context"
	"errors"
	"io"
	"maps"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/account/accounttest"
	"godwit/storage/backend/file"
	"godwit/storage/backend/s3/s3test"
	"godwit/storage/backend/upload"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// The folders of a move. The first two are in the place of the source, the others in that of the destination.
const (
	inboxDir   = "out/"
	archiveDir = "done/"
	arrivalDir = "in/"
	backupDir  = "old/"
)

// movePlace is a place that other programs change while the node works. They leave its folders.
type movePlace interface {
	modelPlace
	// write creates a file or changes it in place.
	write(name, text string, modified time.Time)
	rename(from, to string)
	unlink(name string)
	// removeFolder removes a folder, whose name ends in a slash, with all that it has.
	removeFolder(name string)
}

// placeHooks are called during a step of the node.
type placeHooks struct {
	// refuses reports whether the node may not remove, or rename, a file.
	refuses func(name string, renaming bool) bool
	// writing is called before the node writes a file, even if that does not change the content.
	writing func(name string)
	// looking is called when the node asks for a file.
	looking func(name string)
	// storing returns what a file server stores for a new file.
	storing func(name, text string) string
}

type moveBucket struct{ modelPlace }

// hookedStore refuses removals in the other object stores. It does not report writes.
type hookedStore struct {
	accounttest.Store
	hooks placeHooks
}

func (s hookedStore) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	_, name := objectAt(r.URL.Path)
	if r.Method == http.MethodDelete && s.hooks.refuses(name, false) {
		w.WriteHeader(http.StatusForbidden)
		return
	}
	if r.Method == http.MethodGet || r.Method == http.MethodHead {
		s.hooks.looking(name)
	}
	s.Store.ServeHTTP(w, r)
}

// hookedS3 returns the server of all buckets.
func hookedS3(t testing.TB, hooks placeHooks) *s3test.Fake {
	fake := s3test.NewServer(t)
	fake.SetFaults(func(call s3test.Call) s3test.Fault {
		_, name, _ := strings.Cut(call.Name, "/")
		switch {
		case call.Header.Get("Authorization") == "": // another program
		case call.Op == "DeleteObject" && hooks.refuses(name, false):
			return s3test.Fault{Status: http.StatusForbidden, Code: "AccessDenied"}
		case call.Op == "PutObject" && call.Header.Get("If-None-Match") == "":
			hooks.writing(name)
		case call.Op == "HeadObject":
			hooks.looking(name)
		}
		return s3test.Fault{}
	})
	return fake
}

func (p moveBucket) write(name, text string, _ time.Time) { p.put(name, text) }
func (p moveBucket) unlink(name string)                   { p.remove(name) }

func (p moveBucket) removeFolder(string) {}

func (p moveBucket) rename(from, to string) {
	p.put(to, p.files()[from])
	p.remove(from)
}

// moveServer needs no lock of its own, because the steps of a move take turns.
type moveServer struct {
	*serverPlace
	hooks placeHooks
}

func (p moveServer) write(name, text string, modified time.Time) {
	p.store(name, &serverFile{content: text, modified: modified.Truncate(time.Second)})
}

func (p moveServer) unlink(name string) { delete(p.nodes, name) }

func (p moveServer) removeFolder(name string) {
	maps.DeleteFunc(p.nodes, func(other string, _ *serverFile) bool { return strings.HasPrefix(other+"/", name) })
}

func (p moveServer) rename(from, to string) {
	p.store(to, p.nodes[from])
	p.unlink(from)
}

func (p moveServer) backend(l *life) backend.Backend {
	return moveClient{serverClient{serverPlace: p.serverPlace, life: l}, p}
}

type moveClient struct {
	serverClient
	server moveServer
}

func (c moveClient) Stat(ctx context.Context, at backend.Location) (backend.Info, error) {
	return backend.StatByHead(ctx, c.Open, at)
}

func (c moveClient) Open(ctx context.Context, req backend.Request) (r *backend.Response, err error) {
	err = c.at(ctx, req.URL, func(name string) error {
		c.server.hooks.looking(name)
		r, err = c.open(name, req)
		return err
	})
	return r, err
}

func errRefused() error { return errcode.Errorf(errcode.Status, "permission denied") }

func (c moveClient) Remove(ctx context.Context, at backend.Location) error {
	return c.at(ctx, at.URL(), func(name string) error {
		if c.nodes[name] == nil {
			return nil
		}
		if c.server.hooks.refuses(name, false) {
			return errRefused()
		}
		c.server.unlink(name)
		return nil
	})
}

func (c moveClient) Rename(ctx context.Context, from, to backend.Location) error {
	target := place.DecodeEscapes(strings.TrimPrefix(to.URL(), c.url()))
	return c.at(ctx, from.URL(), func(name string) error {
		_, taken := c.nodes[target]
		_, hasFolder := c.nodes[path.Dir(target)]
		switch {
		case c.nodes[name] == nil, !hasFolder:
			return errcode.Errorf(errcode.SourceMissing, "no such file")
		case taken:
			return errcode.Errorf(errcode.DestExists, "the file exists")
		case c.server.hooks.refuses(name, true):
			return errRefused()
		}
		c.server.rename(name, target)
		return nil
	})
}

func (c moveClient) CreateFolders(ctx context.Context, at backend.Location) error {
	return c.at(ctx, at.URL(), func(name string) error {
		c.store(name, nil)
		return nil
	})
}

// Send reads the content first: that of a backup comes from this server, in a step of its own.
func (c moveClient) Send(ctx context.Context, u *upload.Upload, from int64, p upload.Progress) (*upload.Answer, *upload.Failure) {
	var data []byte
	body, err := u.Open(ctx, 0, u.Size)
	if err == nil {
		defer body.Close()
		data, err = io.ReadAll(body)
	}
	if err != nil {
		return nil, &upload.Failure{Err: backend.AsError(err)}
	}
	buffered := *u
	buffered.Open = func(context.Context, int64, int64) (io.ReadCloser, error) {
		name := place.DecodeEscapes(strings.TrimPrefix(u.URL, c.url()))
		text := string(data)
		if u.Replace {
			c.server.hooks.writing(name)
		} else {
			text = c.server.hooks.storing(name, text)
		}
		return io.NopCloser(strings.NewReader(text)), nil
	}
	return c.serverClient.Send(ctx, &buffered, from, p)
}

type moveFolder struct {
	localPlace
	hooks placeHooks
	// known is nil after a change. Reading the folder after every step would take most of the time.
	known files
}

func (p *moveFolder) files() files {
	if p.known == nil {
		p.known = p.localPlace.files()
	}
	return p.known
}

func (p *moveFolder) full(name string) string { return filepath.Join(p.top, name) }

func (p *moveFolder) changed(errs ...error) {
	p.known = nil
	if err := errors.Join(errs...); err != nil {
		p.Error(err)
	}
}

func (p *moveFolder) write(name, text string, modified time.Time) {
	p.changed(
		os.MkdirAll(p.full(path.Dir(name)), 0o755),
		os.WriteFile(p.full(name), []byte(text), 0o644),
		os.Chtimes(p.full(name), modified, modified),
	)
}

func (p *moveFolder) unlink(name string) { p.changed(os.Remove(p.full(name))) }

func (p *moveFolder) removeFolder(name string) { p.changed(os.RemoveAll(p.full(name))) }

func (p *moveFolder) rename(from, to string) {
	p.changed(os.MkdirAll(p.full(path.Dir(to)), 0o755), os.Rename(p.full(from), p.full(to)))
}

func (p *moveFolder) backend(l *life) backend.Backend {
	local, err := file.New(file.Config{})
	if err != nil {
		p.Fatal(err)
	}
	return folderClient{local, p, l}
}

// folderClient makes the calls to a local folder steps of the node's life.
type folderClient struct {
	backend.FileSystem
	folder *moveFolder
	life   *life
}

func (c folderClient) Below(top backend.Location) backend.FileSystem {
	c.FileSystem = c.FileSystem.Below(top)
	return c
}

func (c folderClient) nameOf(at backend.Location) string {
	return strings.TrimPrefix(at.Name(), c.folder.top+"/")
}

func (c folderClient) Lstat(ctx context.Context, at backend.Location) (info backend.Info, err error) {
	err = c.life.step(ctx, func() error {
		c.folder.hooks.looking(c.nameOf(at))
		info, err = c.FileSystem.Lstat(ctx, at)
		return err
	})
	return info, err
}

func (c folderClient) Stat(ctx context.Context, at backend.Location) (info backend.Info, err error) {
	err = c.life.step(ctx, func() error {
		c.folder.hooks.looking(c.nameOf(at))
		info, err = c.FileSystem.Stat(ctx, at)
		return err
	})
	return info, err
}

func (c folderClient) Open(ctx context.Context, req backend.Request) (r *backend.Response, err error) {
	err = c.life.step(ctx, func() error {
		r, err = c.FileSystem.Open(ctx, req)
		return err
	})
	if err != nil && r != nil {
		_ = r.Body.Close()
	}
	return r, err
}

func (c folderClient) change(ctx context.Context, at backend.Location, do func(name string) error) error {
	return c.life.step(ctx, func() error {
		defer c.folder.changed()
		return do(c.nameOf(at))
	})
}

func (c folderClient) Put(ctx context.Context, at backend.Location, data []byte, opts backend.CompleteOptions) (info backend.Info, err error) {
	err = c.change(ctx, at, func(name string) error {
		if opts.Replace {
			c.folder.hooks.writing(name)
		}
		info, err = c.FileSystem.Put(ctx, at, data, opts)
		return err
	})
	return info, err
}

func (c folderClient) LinkTo(ctx context.Context, at backend.Location, other backend.FileSystem, to backend.Location, token string) error {
	return c.change(ctx, at, func(string) error {
		return c.FileSystem.LinkTo(ctx, at, other.(folderClient).FileSystem, to, token)
	})
}

func (c folderClient) takeAway(ctx context.Context, at backend.Location, renaming bool, do func() error) error {
	return c.change(ctx, at, func(name string) error {
		if c.folder.hooks.refuses(name, renaming) {
			return backend.StoreError(&storage.Error{Op: "delete", Name: name, Kind: storage.ErrDenied, Err: os.ErrPermission})
		}
		return do()
	})
}

func (c folderClient) Unlink(ctx context.Context, at backend.Location) error {
	return c.takeAway(ctx, at, false, func() error { return c.FileSystem.Unlink(ctx, at) })
}

func (c folderClient) Rename(ctx context.Context, from, to backend.Location) error {
	return c.takeAway(ctx, from, true, func() error { return c.FileSystem.Rename(ctx, from, to) })
}

func (c folderClient) MoveTo(ctx context.Context, at backend.Location, other backend.FileSystem, to backend.Location) error {
	target := other.(folderClient)
	return c.takeAway(ctx, at, true, func() error {
		defer target.folder.changed()
		return c.FileSystem.MoveTo(ctx, at, target.FileSystem, to)
	})
}

func (c folderClient) Replace(ctx context.Context, at backend.Location, other backend.Backend, to backend.Location) error {
	target := other.(folderClient)
	return c.takeAway(ctx, at, true, func() error {
		defer target.folder.changed()
		return c.FileSystem.(backend.Mover).Replace(ctx, at, target.FileSystem, to)
	})
}
