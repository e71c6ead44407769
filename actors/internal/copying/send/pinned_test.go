package send

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"testing"
	"testing/iotest"
	"time"

	"godwit/actors/internal/copying/fetch"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// files is a store whose objects are files, as in a folder.
type files struct {
	info backend.Info
}

func (f files) Open(_ context.Context, req backend.Request) (*backend.Response, error) {
	file, err := os.Open(place.NameInStore(req.URL))
	if err != nil {
		return nil, err
	}
	return backend.StoredResponse(req, f.info, file)
}

func TestFileChangesWhileItIsRead(t *testing.T) {
	for name, tc := range map[string]struct {
		change func(path string) error
		lost   bool
	}{
		"rewritten": {func(path string) error { return os.WriteFile(path, []byte("ABCDEFGH"), 0o600) }, true},
		"removed":   {os.Remove, false},
	} {
		t.Run(name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "f")
			made := time.Unix(1e9, 0)
			if err := os.WriteFile(path, []byte("abcdefgh"), 0o600); err != nil {
				t.Fatal(err)
			} else if err := os.Chtimes(path, made, made); err != nil {
				t.Fatal(err)
			}
			store := files{info: backend.Info{Size: 8, ModTime: made}}
			content := NewContent(fetch.NewRun(t.Context()), []request.Segment{{Source: place.Of(path), Pin: PinOf(store.info)}},
				storedIn(store), func(int64) {})
			r, err := content.Open(t.Context(), 0, 8)
			if err != nil {
				t.Fatal(err)
			}
			defer r.Close()
			if _, err := io.ReadFull(r, make([]byte, 4)); err != nil {
				t.Fatal(err)
			} else if err := tc.change(path); err != nil {
				t.Fatal(err)
			}
			rest, err := io.ReadAll(r)
			if lost := content.Lost() != nil; lost != tc.lost || (err != nil) != lost || (len(rest) < 4) != lost {
				t.Errorf("read %q, %v; lost: %v", rest, err, content.Lost())
			}
		})
	}
}

// brokenSource is a source whose connection closes before the first byte.
type brokenSource struct{}

func (brokenSource) OpenRange(context.Context, int64, int64) (io.ReadCloser, error) {
	return io.NopCloser(iotest.ErrReader(&errcode.Error{Code: errcode.Reset, Err: io.EOF})), nil
}

func (brokenSource) Lost() *errcode.Error { return nil }

func TestCopyFailsIfTheSourceConnectionBreaks(t *testing.T) {
	segments := []request.Segment{{Source: place.Of("/f"), Pin: request.Pin{Size: 8}}}
	content := NewContent(fetch.NewRun(t.Context()), segments, func(request.Segment) Source { return brokenSource{} }, func(int64) {})
	r, err := content.Open(t.Context(), 0, 8)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	if n, err := io.Copy(io.Discard, r); !errcode.Has(err, errcode.Reset) {
		t.Errorf("copied %d of 8 bytes with error %v, want %s", n, err, errcode.Reset)
	}
}
