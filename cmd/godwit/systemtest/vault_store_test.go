//go:build integration || race

package systemtest

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"iter"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/minio/crc64nvme"

	"godwit/internal/hostgate"
	"godwit/internal/outflow"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/account"
	"godwit/storage/backend/walk"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// This file is all that a new object store has to supply. The store is called vault, and lives in memory.

// vaultScheme is the store's row in the table of schemes.
var vaultScheme = place.Scheme{
	Name: "vault", Kind: place.Bucket, Immutable: true,
	Writes: place.InParts, Lists: true, Removes: true,
}

// The bucket that only a remote with the secret may use.
const (
	vaultPrivate = "private"
	vaultSecret  = "sesame"
)

// vaultServer is what a real store has on its server.
type vaultServer struct {
	mu      sync.Mutex
	serial  int
	objects map[string]vaultObject  // by "bucket/key"
	uploads map[string]*vaultUpload // by id
	// copied lists the sources of all requests for a server-side copy.
	copied []string
}

type vaultObject struct {
	info backend.Info
	data []byte
}

type vaultUpload struct {
	opts  backend.BeginOptions
	parts map[int]backend.Part
	data  map[int][]byte
}

func newVaultServer() *vaultServer {
	return &vaultServer{objects: map[string]vaultObject{}, uploads: map[string]*vaultUpload{}}
}

// provider describes the store. Its client is the login itself, and nothing connects to its endpoint.
func (s *vaultServer) provider() account.Provider {
	open := func(login account.Login) (account.Login, error) { return login, nil }
	bind := func(b account.Binding[account.Login]) backend.Backend { return &vault{server: s, account: b} }
	return account.Provider{
		Scheme:          vaultScheme.Name,
		FromEnvironment: func() (account.Settings, error) { return account.Settings{Anonymous: true}, nil },
		Complete: func(settings account.Settings) (account.Settings, error) {
			settings.Endpoint = "http://127.0.0.1:8200"
			return settings, nil
		},
		Driver: func(cfg account.Config) backend.Driver { return account.Driver(cfg, open, bind) },
	}
}

// publish stores an object under the conditions of opts. The caller holds the lock.
func (s *vaultServer) publish(name string, data []byte, opts backend.CompleteOptions) (backend.Info, error) {
	there, exists := s.objects[name]
	sum := crc64nvme.Checksum(data)
	switch {
	case exists && opts.Token != "" && there.info.Token == opts.Token:
		return there.info, nil
	case data == nil:
		return backend.Info{}, vaultError(name, backend.ErrNoUpload)
	case exists && !opts.Replace:
		return backend.Info{}, vaultError(name, storage.ErrExists)
	case opts.ReplaceETag != "" && opts.ReplaceETag != there.info.ETag:
		return backend.Info{}, vaultError(name, storage.ErrMismatch)
	case int64(len(data)) != opts.Size || (!opts.NoCRC64 && sum != opts.CRC64):
		return backend.Info{}, vaultError(name, storage.ErrCorrupt)
	}
	s.serial++
	info := backend.Info{
		Size:      opts.Size,
		ModTime:   time.Now().Truncate(time.Second),
		Precision: time.Second,
		ETag:      "v" + strconv.Itoa(s.serial),
		Token:     opts.Token,
		Metadata:  opts.Metadata,
		CRC64:     sum,
		HasCRC64:  true,
	}
	info.Validator = backend.ValidatorOf(info)
	s.objects[name] = vaultObject{info, slices.Clone(data)}
	return info, nil
}

func vaultError(name string, kind storage.Kind) error {
	return backend.StoreError(&storage.Error{Op: "vault", Name: name, Kind: kind})
}

// vault is the backend.
type vault struct {
	server  *vaultServer
	account account.Binding[account.Login]
}

var (
	_ backend.PartWriter = (*vault)(nil)
	_ backend.Lister     = (*vault)(nil)
	_ backend.Copier     = (*vault)(nil)
)

// request asks the guard, passes the gate of the bucket and logs in. Unless it fails, the caller has
// the server to itself until it calls done.
func (v *vault) request(ctx context.Context, use backend.Access, name string) (done func(), err error) {
	ctx, login, err := v.account.Permit(ctx, use, vaultScheme.Prefix()+name)
	if err != nil {
		return nil, err
	}
	pass, err := hostgate.Enter(ctx, hostgate.Request{Subject: name})
	if err != nil {
		return nil, backend.StoreError(err)
	}
	defer pass.Leave() // a store with connections leaves at the end of the response

	if err := storage.CheckPrecondition(ctx); err != nil { // a store that retries checks before each attempt
		return nil, backend.StoreError(err)
	}
	if strings.HasPrefix(name, vaultPrivate+"/") && login.Secret != vaultSecret {
		return nil, vaultError(name, storage.ErrDenied)
	}
	v.server.mu.Lock()
	return v.server.mu.Unlock, nil
}

// get returns an object, or the error for reading it at an offset.
func (v *vault) get(ctx context.Context, name string, offset int64) (vaultObject, error) {
	done, err := v.request(ctx, backend.Read, name)
	if err != nil {
		return vaultObject{}, err
	}
	defer done()
	o, exists := v.server.objects[name]
	switch {
	case !exists:
		return o, backend.ReadError(vaultError(name, storage.ErrNotFound))
	case offset > o.info.Size:
		return o, backend.ReadError(backend.BeyondEnd(name))
	}
	return o, nil
}

func (v *vault) Stat(ctx context.Context, at backend.Location) (backend.Info, error) {
	o, err := v.get(ctx, at.Name(), 0)
	return o.info, err
}

func (v *vault) Open(ctx context.Context, req backend.Request) (*backend.Response, error) {
	o, err := v.get(ctx, place.NameInStore(req.URL), req.Offset)
	if err != nil {
		return nil, err
	}
	return backend.StoredResponse(req, o.info, io.NopCloser(bytes.NewReader(o.data[req.Offset:])))
}

func (v *vault) List(ctx context.Context, dir backend.Location, opts backend.ListOptions) iter.Seq2[backend.Info, error] {
	prefix := strings.TrimSuffix(dir.Name(), "/") + "/"
	return walk.Keys(func(ctx context.Context, _ string) iter.Seq2[backend.Info, error] {
		done, err := v.request(ctx, backend.Read, prefix)
		if err != nil {
			return walk.Fail(err)
		}
		defer done()
		entries := map[string]backend.Info{}
		for name, o := range v.server.objects {
			path, below := strings.CutPrefix(name, prefix)
			folder, _, nested := strings.Cut(path, "/")
			switch {
			case below && nested && !opts.Recursive:
				entries[folder+"/"] = backend.Info{Path: folder + "/", Dir: true, Size: content.UnknownSize}
			case below:
				entries[path] = backend.Info{Path: path, Size: o.info.Size, ModTime: o.info.ModTime, Precision: time.Second, ETag: o.info.ETag}
			}
		}
		if len(entries) == 0 && dir.Path() != "" {
			return walk.Fail(errcode.Errorf(errcode.SourceMissing, "no such object or prefix"))
		}
		return func(yield func(backend.Info, error) bool) {
			for _, path := range slices.Sorted(maps.Keys(entries)) {
				if !yield(entries[path], nil) {
					return
				}
			}
		}
	}).List(ctx, opts)
}

func (v *vault) Remove(ctx context.Context, at backend.Location) error {
	done, err := v.request(ctx, backend.Change, at.Name())
	if err != nil {
		return err
	}
	defer done()
	delete(v.server.objects, at.Name())
	return nil
}

func (v *vault) Put(ctx context.Context, at backend.Location, data []byte, opts backend.CompleteOptions) (backend.Info, error) {
	done, err := v.request(ctx, backend.Change, at.Name())
	if err != nil {
		return backend.Info{}, err
	}
	defer done()
	return v.server.publish(at.Name(), data, opts)
}

func (*vault) Limits() backend.Limits {
	return backend.Limits{
		MinPart:    64 << 10,
		MaxPart:    64 << 20,
		Preferred:  4 << 20,
		MaxParts:   1000,
		MaxPut:     1 << 20,
		Buffered:   true,
		Fenced:     true,
		Checkpoint: 10 * time.Second,
	}
}

func (*vault) Site() string { return "" }

func (v *vault) Begin(ctx context.Context, at backend.Location, opts backend.BeginOptions) (backend.Upload, error) {
	done, err := v.request(ctx, backend.Change, at.Name())
	if err != nil {
		return backend.Upload{}, err
	}
	defer done()
	v.server.uploads[opts.Token] = &vaultUpload{opts: opts, parts: map[int]backend.Part{}, data: map[int][]byte{}}
	return backend.Upload{Name: at.Name(), ID: opts.Token}, nil
}

// upload is like request, for an upload that must exist.
func (v *vault) upload(ctx context.Context, use backend.Access, up backend.Upload) (u *vaultUpload, done func(), err error) {
	done, err = v.request(ctx, use, up.Name)
	if err != nil {
		return nil, nil, err
	}
	u = v.server.uploads[up.ID]
	if u == nil {
		done()
		return nil, nil, vaultError(up.Name, backend.ErrNoUpload)
	}
	return u, done, nil
}

// storePart stores a part, and returns it with its ETag.
func (v *vault) storePart(ctx context.Context, up backend.Upload, part backend.Part, data []byte) (backend.Part, error) {
	u, done, err := v.upload(ctx, backend.Stage, up)
	if err != nil {
		return part, err
	}
	defer done()
	part.ETag = fmt.Sprintf("%x", crc64nvme.Checksum(data))
	u.parts[part.Number] = part
	u.data[part.Number] = data
	return part, nil
}

func (v *vault) OpenPart(ctx context.Context, up backend.Upload, number int, offset, size int64) (backend.PartSink, error) {
	_, done, err := v.upload(ctx, backend.Stage, up)
	if err != nil {
		return nil, err
	}
	defer done()
	return &vaultSink{vault: v, up: up, part: backend.Part{Number: number, Offset: offset, Size: size}}, nil
}

func (*vault) ContinuePart(_ context.Context, up backend.Upload, _ backend.Part, _ int64) (backend.PartSink, error) {
	return nil, vaultError(up.Name, storage.ErrUnsupported)
}

func (*vault) ReadBack(_ context.Context, up backend.Upload, _ int64) (io.ReadCloser, error) {
	return nil, vaultError(up.Name, storage.ErrUnsupported)
}

func (*vault) Sync(context.Context, backend.Upload) error { return nil }

func (v *vault) ListParts(ctx context.Context, up backend.Upload) ([]backend.Part, error) {
	u, done, err := v.upload(ctx, backend.Read, up)
	if err != nil {
		return nil, err
	}
	defer done()
	return slices.SortedFunc(maps.Values(u.parts), func(a, b backend.Part) int { return a.Number - b.Number }), nil
}

func (v *vault) Complete(ctx context.Context, up backend.Upload, parts []backend.Part, opts backend.CompleteOptions) (backend.Info, error) {
	done, err := v.request(ctx, backend.Change, up.Name)
	if err != nil {
		return backend.Info{}, err
	}
	defer done()
	u := v.server.uploads[up.ID]
	if u == nil {
		return v.server.publish(up.Name, nil, opts)
	}
	data := []byte{}
	for _, part := range parts {
		if u.parts[part.Number].ETag != part.ETag {
			return backend.Info{}, vaultError(up.Name, backend.ErrPartLost)
		}
		data = append(data, u.data[part.Number]...)
	}
	opts.Metadata = u.opts.Metadata
	info, err := v.server.publish(up.Name, data, opts)
	if err == nil {
		delete(v.server.uploads, up.ID)
	}
	return info, err
}

func (v *vault) Abort(ctx context.Context, up backend.Upload) error {
	done, err := v.request(ctx, backend.CleanUp, up.Name)
	if err != nil {
		return err
	}
	defer done()
	delete(v.server.uploads, up.ID)
	return nil
}

// copySource returns the source of a server-side copy.
func (v *vault) copySource(ctx context.Context, from backend.CopySource, to string) (vaultObject, error) {
	done, err := v.request(ctx, backend.Change, to)
	if err != nil {
		return vaultObject{}, err
	}
	v.server.copied = append(v.server.copied, from.URL)
	done()
	name := place.NameInStore(from.URL)
	o, err := v.get(ctx, name, 0)
	if err == nil && o.info.ETag != from.ETag {
		err = vaultError(name, storage.ErrMismatch)
	}
	return o, err
}

func (v *vault) CopyFile(ctx context.Context, from backend.CopySource, to backend.Location, opts backend.CompleteOptions) (backend.Info, error) {
	o, err := v.copySource(ctx, from, to.Name())
	if err != nil {
		return backend.Info{}, err
	}
	opts.Size = o.info.Size
	opts.CRC64 = o.info.CRC64
	return v.Put(ctx, to, o.data, opts)
}

func (v *vault) Duplicate(ctx context.Context, from backend.CopySource, to backend.Location, opts backend.CompleteOptions) error {
	o, err := v.copySource(ctx, from, to.Name())
	if err != nil {
		return err
	}
	opts.Size = o.info.Size
	opts.CRC64 = o.info.CRC64
	opts.Metadata = o.info.Metadata
	_, err = v.Put(ctx, to, o.data, opts)
	return err
}

func (v *vault) CopyPart(ctx context.Context, from backend.CopySource, up backend.Upload, part backend.Part) (string, error) {
	o, err := v.copySource(ctx, from, up.Name)
	if err != nil {
		return "", err
	}
	part, err = v.storePart(ctx, up, part, o.data[part.Offset:][:part.Size])
	return part.ETag, err
}

// vaultSink collects a part in memory.
type vaultSink struct {
	vault *vault
	up    backend.Upload
	part  backend.Part
	data  bytes.Buffer
}

func (s *vaultSink) ReadFrom(r io.Reader) (int64, error) {
	return s.data.ReadFrom(io.LimitReader(r, s.part.Size-s.Len()))
}

func (s *vaultSink) Len() int64    { return int64(s.data.Len()) }
func (s *vaultSink) Bytes() []byte { return s.data.Bytes() }
func (*vaultSink) Flush() error    { return nil }
func (*vaultSink) Discard()        {}

func (s *vaultSink) Commit(ctx context.Context) (backend.Part, error) {
	part := s.part
	part.Size = s.Len()
	part.CRC64 = crc64nvme.Checksum(s.Bytes())
	flow := outflow.Begin(ctx, part.Size)
	part, err := s.vault.storePart(ctx, s.up, part, s.Bytes())
	flow.End(err == nil)
	return part, err
}
