package chaos

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"

	"godwit/storage/backend/webtest"
)

// mixResults reads objects directly from their store, bypassing all proxies.
type mixResults interface {
	// open opens an object. It returns fs.ErrNotExist if there is none.
	open(name string) (r io.ReadCloser, size int64, err error)
	remove(name string) error
}

// fakeResults reads results from an s3test.Fake.
type fakeResults struct {
	endpoint string
	http     *http.Client
}

func (f fakeResults) ask(method, name string) (*http.Response, error) {
	r, err := http.NewRequest(method, f.endpoint+"/results/"+name, nil)
	if err != nil {
		return nil, err
	}
	resp, err := f.http.Do(r)
	if err != nil {
		return nil, fmt.Errorf("look at %s: %w", name, err)
	}
	return resp, nil
}

func (f fakeResults) open(name string) (io.ReadCloser, int64, error) {
	resp, err := f.ask(http.MethodGet, name)
	if err != nil {
		return nil, 0, err
	}
	if resp.StatusCode != http.StatusOK {
		_ = resp.Body.Close() // it says nothing more
		return nil, 0, fmt.Errorf("%w: %s", fs.ErrNotExist, resp.Status)
	}
	return resp.Body, resp.ContentLength, nil
}

func (f fakeResults) remove(name string) error {
	resp, err := f.ask(http.MethodDelete, name)
	if err != nil {
		return err
	}
	return resp.Body.Close()
}

// folderResults reads results from files: either the objects of a versitygw, whose buckets are
// folders, or the results of downloads to files.
type folderResults struct{ folder string }

func (f folderResults) open(name string) (io.ReadCloser, int64, error) {
	file, err := os.Open(filepath.Join(f.folder, name))
	if err != nil {
		return nil, 0, err
	}
	info, err := file.Stat()
	if err != nil {
		return nil, 0, errors.Join(err, file.Close())
	}
	return file, info.Size(), nil
}

func (f folderResults) remove(name string) error { return os.Remove(filepath.Join(f.folder, name)) }

// verify reads a result in full and returns its generation and any defect.
func (j *mixJob) verify(r io.Reader, size int64) (generation int, wrong string) {
	var first [webtest.BlockSize]byte
	head, err := io.ReadFull(r, first[:min(j.content.Size, webtest.BlockSize)])
	if err != nil && !errors.Is(err, io.ErrUnexpectedEOF) && !errors.Is(err, io.EOF) {
		return 0, err.Error()
	}
	c := j.content
	c.Generation = webtest.GenerationIn(first[:head])
	if err := c.Verify(io.MultiReader(bytes.NewReader(first[:head]), r)); err != nil {
		return int(c.Generation), fmt.Sprintf("%v (%d bytes)", err, size)
	}
	return int(c.Generation), ""
}
