package systemtest

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"godwit/actors"
	"godwit/actors/actorstest"
	"godwit/actors/record"
	"godwit/internal/network"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/file"
	"godwit/storage/backend/s3"
	"godwit/storage/backend/s3/s3test"
	"godwit/storage/backend/web"
	"godwit/storage/backend/webtest"
	"godwit/storage/storagetest"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// world has the stores and the origin, which outlive a node. Backoffs are zero, so that tests take
// only as long as the work.
type world struct {
	t       *testing.T
	origin  *webtest.Origin
	client  *web.Client
	records storage.RecordStore
	objects backend.PartWriter
	// files are additional files, or nil.
	files  backend.PartWriter
	scheme string
	folder string
	fake   *s3test.Fake
	lives  int
}

const testBucket = "results"

func newWorld(t *testing.T, scheme string, size int64) *world {
	t.Helper()
	routes, err := network.New(network.Config{Policy: network.ForegroundPolicy()})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(routes.Close)
	w := &world{
		t: t, client: web.New(routes), scheme: scheme, records: storagetest.NewMemory(),
		origin: webtest.New(t, webtest.Options{Size: size}),
	}
	pool := backend.NewBufferPool(64 << 20)
	switch scheme {
	case "file":
		w.folder = t.TempDir()
		w.objects, err = file.New(file.Config{Buffers: pool})
	case "s3":
		w.fake = s3test.NewFake(t)
		w.objects, err = s3.New(s3.Config{Endpoint: w.fake.Endpoint, Keys: s3.Keys{ID: "k", Secret: "s"}, Pool: pool})
	}
	if err != nil {
		t.Fatal(err)
	}
	return w
}

// node starts the next process of the node on the world's stores, wrapped with faults.
func (w *world) node(faults *storagetest.Faults) *actors.System {
	w.t.Helper()
	w.lives++
	records := w.records
	objects := w.objects
	if faults != nil {
		records = faults.Records(records)
		objects = faults.Objects(objects)
	}
	stores := map[string]backend.PartWriter{w.scheme: objects}
	if w.files != nil {
		stores["file"] = w.files
	}
	sys, err := actors.Start(w.t.Context(), actors.Config{
		Node: "n1", Incarnation: fmt.Sprint("life-", w.lives), Records: records,
		Backends: actorstest.Backends(w.client, stores), Sealer: actorstest.Sealer{}, Random: func() float64 { return 0 },
		Logger: slog.New(slog.NewTextHandler(w.t.Output(), &slog.HandlerOptions{Level: slog.LevelWarn})),
		// Some servers wait for a second connection, which a small file without a slot does not open.
		FixedSlots: true,
		// These tests do not cover the lease, whose renewal may fail for a while under faults.
		LeaseTimeout: time.Hour,
	})
	if err != nil {
		w.t.Fatal(err)
	}
	return sys
}

// spec asks for the origin's content under a name.
func (w *world) spec(id string) request.Spec {
	w.t.Helper()
	dest := "s3://" + testBucket + "/" + id
	if w.scheme == "file" {
		dest = "file://" + filepath.Join(w.folder, id)
	}
	return w.normalized(request.Spec{
		ID: id, Direction: request.Download, Source: place.EndAt(w.origin.URL("/" + id)), Destination: place.EndAt(dest), Size: content.UnknownSize, Retries: 10,
	})
}

func (w *world) normalized(s request.Spec) request.Spec {
	w.t.Helper()
	spec, err := request.Normalize(s)
	if err != nil {
		w.t.Fatal(err)
	}
	return spec
}

// await follows a transfer until it has ended and has no remaining work.
func (w *world) await(sys *actors.System, id string) *record.View {
	w.t.Helper()
	ctx, cancel := context.WithTimeout(w.t.Context(), 30*time.Second)
	defer cancel()
	watch := sys.Watch([]string{id})
	defer watch.Close()
	last := &record.View{}
	for {
		view, err := watch.Next(ctx)
		if errors.Is(err, io.EOF) {
			return last
		}
		if errors.Is(err, &errcode.Error{Code: errcode.StoreUnavailable}) && ctx.Err() == nil {
			// The fault affected this request, not the transfer.
			return w.await(sys, id)
		}
		if err != nil {
			w.t.Fatalf("%v; last seen %s %+v", err, last.State.Phase, last.State.Err)
		}
		last = view
	}
}

// result is the published content, nil if there is none.
func (w *world) result(id string) []byte {
	w.t.Helper()
	if w.fake != nil {
		return w.fake.Objects()[testBucket+"/"+id]
	}
	body, err := os.ReadFile(filepath.Join(w.folder, id))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		w.t.Fatal(err)
	}
	return body
}

// unfinishedObjects returns the leftovers of unfinished objects.
func (w *world) unfinishedObjects() []string {
	w.t.Helper()
	if w.fake != nil {
		return w.fake.Uploads()
	}
	var out []string
	names, err := os.ReadDir(w.folder)
	if err != nil {
		w.t.Fatal(err)
	}
	for _, n := range names {
		if strings.HasPrefix(n.Name(), ".") {
			out = append(out, n.Name())
		}
	}
	return out
}
