package file_test

import (
	"errors"
	"io"
	"testing"
	"time"

	"godwit/storage/backend"
	"godwit/storage/backend/backendtest"
	"godwit/storage/backend/file"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

func newPlace(t *testing.T) backendtest.Place { return placeIn(t, t.TempDir()) }

func placeIn(t *testing.T, folder string) backendtest.Place {
	files, err := file.New(file.Config{Roots: []string{folder}, Buffers: backend.NewBufferPool(8 << 20)})
	if err != nil {
		t.Fatal(err)
	}
	return backendtest.Place{Backend: files, Root: backend.At(place.FileURL(folder) + "/"), Files: backendtest.Folder(folder)}
}

func TestSuite(t *testing.T) { backendtest.Run(t, newPlace(t)) }

func TestFileWrittenWhileItIsRead(t *testing.T) {
	p := newPlace(t)
	p.Files.Put(t, "f", []byte("old old"), time.Unix(1, 0))
	r, err := p.Backend.Open(t.Context(), backend.At(p.Root.URL()+"f").Request())
	if err != nil {
		t.Fatal(err)
	}
	defer r.Body.Close()
	if _, err := io.ReadFull(r.Body, make([]byte, 3)); err != nil {
		t.Fatal(err)
	}
	p.Files.Put(t, "f", []byte("new new"), time.Unix(2, 0))
	for range 2 { // the error is not followed by io.EOF
		if rest, err := io.ReadAll(r.Body); len(rest) > 0 || !errors.Is(err, &errcode.Error{Code: errcode.SourceChanged}) {
			t.Errorf("read %q, %v", rest, err)
		}
	}
}
