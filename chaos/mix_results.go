package chaos

import (
	"bytes"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"godwit/storage/backend/s3/s3test"
	"godwit/storage/backend/webtest"
)

// mixResults accesses files or objects directly, bypassing all proxies.
type mixResults interface {
	// open opens an object. It returns fs.ErrNotExist if there is none.
	open(name string) (r io.ReadCloser, size int64, err error)
	remove(name string) error
	// put writes an object atomically. The modification time applies only to files.
	put(name string, content webtest.Content, modified time.Time) error
	// list returns the objects under prefix. It maps each name, without the prefix, to a stamp that changes whenever
	// the object does.
	list(prefix string) (map[string]string, error)
}

// bucketResults accesses the "results" bucket on an S3 server.
type bucketResults struct {
	endpoint string
	http     *http.Client
}

// ask sends a request. It returns fs.ErrNotExist if the response status is 404, and another error for any other
// failure.
func (f bucketResults) ask(method, name string, query url.Values, body webtest.Content) (*http.Response, error) {
	at := url.URL{Path: "/results/" + name, RawQuery: query.Encode()}
	r, err := http.NewRequest(method, f.endpoint+at.String(), nil)
	if err != nil {
		return nil, err
	}
	if body.Size > 0 {
		r.Body = io.NopCloser(body.Reader(0))
		r.ContentLength = body.Size
	}
	resp, err := f.http.Do(s3test.Sign(r))
	if err != nil {
		return nil, fmt.Errorf("%s %s: %w", method, name, err)
	}
	if resp.StatusCode/100 == 2 {
		return resp, nil
	}
	_ = resp.Body.Close() // only the status is needed
	if resp.StatusCode == http.StatusNotFound {
		return nil, fs.ErrNotExist
	}
	return nil, fmt.Errorf("%s %s: %s", method, name, resp.Status)
}

func (f bucketResults) open(name string) (io.ReadCloser, int64, error) {
	resp, err := f.ask(http.MethodGet, name, nil, webtest.Content{})
	if err != nil {
		return nil, 0, err
	}
	return resp.Body, resp.ContentLength, nil
}

func (f bucketResults) remove(name string) error {
	resp, err := f.ask(http.MethodDelete, name, nil, webtest.Content{})
	if err != nil {
		return err
	}
	return resp.Body.Close()
}

func (f bucketResults) put(name string, content webtest.Content, _ time.Time) error {
	resp, err := f.ask(http.MethodPut, name, nil, content)
	if err != nil {
		return err
	}
	return resp.Body.Close()
}

func (f bucketResults) list(prefix string) (map[string]string, error) {
	stamps := map[string]string{}
	query := url.Values{"list-type": {"2"}, "prefix": {prefix}}
	for {
		resp, err := f.ask(http.MethodGet, "", query, webtest.Content{})
		if err != nil {
			return nil, err
		}
		var page struct {
			Contents              []struct{ Key, ETag string }
			NextContinuationToken string
		}
		if err := errors.Join(xml.NewDecoder(resp.Body).Decode(&page), resp.Body.Close()); err != nil {
			return nil, fmt.Errorf("list %s: %w", prefix, err)
		}
		for _, object := range page.Contents {
			stamps[strings.TrimPrefix(object.Key, prefix)] = object.ETag
		}
		if page.NextContinuationToken == "" {
			return stamps, nil
		}
		query.Set("continuation-token", page.NextContinuationToken)
	}
}

// folderResults reads results from the local file system. They are either downloaded files or objects stored by
// versitygw, which keeps each bucket in a folder.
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

func (f folderResults) put(name string, content webtest.Content, modified time.Time) error {
	path := filepath.Join(f.folder, name)
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	file, err := os.CreateTemp(f.folder, "unfinished-")
	if err != nil {
		return err
	}
	_, err = io.Copy(file, content.Reader(0))
	if err := errors.Join(err, file.Close(), os.Chtimes(file.Name(), modified, modified)); err != nil {
		return err
	}
	return os.Rename(file.Name(), path)
}

func (f folderResults) list(prefix string) (map[string]string, error) {
	stamps := map[string]string{}
	err := fs.WalkDir(os.DirFS(filepath.Join(f.folder, prefix)), ".", func(path string, entry fs.DirEntry, err error) error {
		var info fs.FileInfo
		if err == nil && !entry.IsDir() {
			info, err = entry.Info()
		}
		if info != nil {
			stamps[path] = fmt.Sprint(info.Sys().(*syscall.Stat_t).Ino, info.Size(), info.ModTime().UnixNano())
		}
		if errors.Is(err, fs.ErrNotExist) { // removed during the walk
			return nil
		}
		return err
	})
	return stamps, err
}

// verify reads all of r and returns which version of c it contains, along with a description of any mismatch.
func verify(c webtest.Content, r io.Reader, size int64) (generation int, wrong string) {
	var first [webtest.BlockSize]byte
	head, err := io.ReadFull(r, first[:min(c.Size, webtest.BlockSize)])
	if err != nil && !errors.Is(err, io.ErrUnexpectedEOF) && !errors.Is(err, io.EOF) {
		return 0, err.Error()
	}
	c.Generation = webtest.GenerationIn(first[:head])
	if err := c.Verify(io.MultiReader(bytes.NewReader(first[:head]), r)); err != nil {
		return int(c.Generation), fmt.Sprintf("%v (%d bytes)", err, size)
	}
	return int(c.Generation), ""
}
