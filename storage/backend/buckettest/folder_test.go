package buckettest

import (
	"context"
	"crypto/rand"
	"errors"
	"io"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/account"
	"godwit/storage/backend/azure"
	"godwit/storage/backend/gcs"
	"godwit/storage/backend/s3"
	"godwit/transfer/errcode"
)

var errUsage = errors.New("-bucket must be s3://BUCKET, az://CONTAINER or gs://BUCKET, optionally with /PREFIX; " +
	"the endpoint and the credentials come from the environment")

// objectStore is what the backends of all object stores implement.
type objectStore interface {
	backend.PartWriter
	backend.Lister
	backend.FolderRemover
}

// folder is a new folder in a bucket. It implements backendtest.Files.
type folder struct {
	root   backend.Location
	driver backend.Driver
	store  objectStore
	// records is nil if this kind of bucket cannot hold the state.
	records storage.RecordStore
	// written has the names given to Put, because listings omit those of temporary files.
	written sync.Map
}

// newFolder chooses a folder below a URL. It sends no request.
func newFolder(url string) (f *folder, err error) {
	scheme, name, _ := strings.Cut(url, "://")
	if name == "" || name[0] == '/' || strings.ContainsAny(name, "?#@") {
		return nil, errUsage
	}
	f = &folder{root: backend.At(strings.TrimRight(url, "/") + "/godwit-test-" + rand.Text() + "/")}
	pool := backend.NewBufferPool(64 << 20)
	switch scheme {
	case "s3":
		err = f.useS3(pool)
	case azure.Provider.Scheme:
		f.useProvider(azure.Provider, pool)
	case gcs.Provider.Scheme:
		f.useProvider(gcs.Provider, pool)
	default:
		err = errUsage
	}
	if err != nil {
		return nil, err
	}
	b, err := f.driver(f.root, backend.Guard{})
	if err != nil {
		return nil, err
	}
	f.store = b.(objectStore)
	return f, nil
}

func (f *folder) useProvider(p account.Provider, pool *backend.BufferPool) {
	f.driver = p.Driver(account.Config{Provider: p, Pool: pool, Environment: p.Environment(), FindToken: p.FindToken, Personal: true})
}

func (f *folder) useS3(pool *backend.BufferPool) error {
	cfg, err := s3.ParseURL(f.root.URL() + "state")
	if err != nil {
		return err
	}
	cfg.Pool = pool
	if cfg, err = cfg.WithEnvironment(); err != nil {
		return err
	}
	store, err := s3.New(cfg)
	if err != nil {
		return err
	}
	f.driver = s3.Driver(s3.DriverConfig{Store: store, Personal: true})
	f.records, err = s3.OpenRecords(cfg)
	return err
}

func (f *folder) at(name string) backend.Location {
	at := f.root
	at.Place = at.Below(name)
	return at
}

func (f *folder) Put(t *testing.T, name string, content []byte, _ time.Time) {
	t.Helper()
	f.written.Store(name, true)
	opts := optionsFor(content)
	opts.Replace = true
	_, err := f.store.Put(t.Context(), f.at(name), append([]byte{}, content...), opts)
	must(t, err)
}

func (f *folder) Get(t *testing.T, name string) ([]byte, bool) {
	t.Helper()
	r, err := f.store.Open(t.Context(), f.at(name).Request())
	if errcode.Has(err, errcode.SourceMissing) {
		return nil, false
	}
	must(t, err)
	defer r.Body.Close()
	content, err := io.ReadAll(r.Body)
	must(t, err)
	return content, true
}

// list returns the paths of all files and folders, each folder after its content.
func (f *folder) list(ctx context.Context) (paths []string, err error) {
	for info, err := range f.store.List(ctx, f.root, backend.ListOptions{Recursive: true, Folders: true, SortFirst: true}) {
		if errcode.Has(err, errcode.SourceMissing) {
			break
		}
		if err != nil {
			return nil, err
		}
		paths = append(paths, info.Path)
	}
	slices.Reverse(paths)
	return paths, nil
}

// remove removes as much of the folder as it can, including unfinished uploads in S3.
func (f *folder) remove(ctx context.Context) error {
	var errs []error
	if uploads, ok := f.store.(backend.PendingLister); ok {
		abort := func(p backend.Pending) error { return uploads.Abort(ctx, p.Upload) }
		errs = append(errs, uploads.ListPending(ctx, f.root.Name(), abort))
	}
	for name := range f.written.Range {
		errs = append(errs, f.store.Remove(ctx, f.at(name.(string))))
	}
	paths, err := f.list(ctx)
	for _, path := range paths {
		remove := f.store.Remove
		if strings.HasSuffix(path, "/") {
			remove = f.store.RemoveFolder
		}
		errs = append(errs, remove(ctx, f.at(path)))
	}
	// This fails if any object remains, even one that listings omit.
	errs = append(errs, err, f.store.RemoveFolder(ctx, f.root))
	return errors.Join(errs...)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
