package azure

import (
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net/http"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore/streaming"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/blockblob"
	"github.com/minio/crc64nvme"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/azure/azuretest"
	"godwit/storage/backend/backendtest"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

var someTime = time.Date(2020, 1, 2, 3, 4, 5, 600, time.UTC)

// scene is a backend with a folder.
type scene struct {
	b     *Backend
	root  string
	files libraryFiles
}

func newScene(t *testing.T) (*azuretest.Fake, scene) {
	fake := azuretest.Start(t, "box")
	return fake, scene{b: open(t, withKey(fake.Endpoint)), root: "az://box/"}
}

func (s scene) at(name string) backend.Location { return backend.At(s.root + name) }

func optionsFor(text string) backend.CompleteOptions {
	return backend.CompleteOptions{Token: "token", Size: int64(len(text)), CRC64: crc64nvme.Checksum([]byte(text))}
}

func (s scene) put(t *testing.T, name, text string, opts backend.CompleteOptions) error {
	return errorOf(s.b.Put(t.Context(), s.at(name), []byte(text), opts))
}

func (s scene) stat(t *testing.T, name string) backend.Info {
	t.Helper()
	info, err := s.b.Stat(t.Context(), s.at(name))
	must(t, err)
	return info
}

func (s scene) expect(t *testing.T, name, want string) {
	t.Helper()
	if got, _ := s.files.Get(t, name); string(got) != want {
		t.Errorf("%s has %q, want %q", name, got, want)
	}
}

func expectError(t *testing.T, err, want error) {
	t.Helper()
	if !errors.Is(err, want) {
		t.Errorf("got %v, want %v", err, want)
	}
}

// stage begins an upload, and stores parts of equal size.
func (s scene) stage(t *testing.T, name, token string, texts ...string) (up backend.Upload, parts []backend.Part) {
	t.Helper()
	up, err := s.b.Begin(t.Context(), s.at(name), backend.BeginOptions{Token: token, Size: int64(len(strings.Join(texts, "")))})
	must(t, err)
	for i, text := range texts {
		sink, err := s.b.OpenPart(t.Context(), up, i+1, int64(i*len(text)), int64(len(text)))
		must(t, err)
		must(t, errorOf(sink.ReadFrom(strings.NewReader(text))))
		part, err := sink.Commit(t.Context())
		must(t, err)
		parts = append(parts, part)
	}
	return up, parts
}

func (s scene) testEmpty(t *testing.T) {
	up, parts := s.stage(t, "empty", "token", "")
	must(t, errorOf(s.b.Complete(t.Context(), up, parts, optionsFor(""))))
	req := s.at("empty").Request()
	req.Length = 1
	resp, err := s.b.Open(t.Context(), req)
	must(t, err)
	resp.Body.Close()
	if resp.Size != 0 {
		t.Errorf("the size is %d", resp.Size)
	}
}

func (s scene) testResume(t *testing.T) {
	up, parts := s.stage(t, "resumed", "token", "ab", "cd")
	s.stage(t, "resumed", "other", "ww", "xx", "yy")
	s.stage(t, "resumed", "token", "zz") // a former owner
	if found, err := s.b.ListParts(t.Context(), up); err != nil || !slices.Equal(found, parts[1:]) {
		t.Errorf("found %v, %v; want %v", found, err, parts[1:])
	}
	expectError(t, errorOf(s.b.Complete(t.Context(), up, parts, optionsFor("abce"))), storage.ErrCorrupt)
	opts := optionsFor("abcd")
	first, err := s.b.Complete(t.Context(), up, parts, opts)
	must(t, err)
	for _, opts.Replace = range []bool{false, true} {
		if again, err := s.b.Complete(t.Context(), up, parts, opts); err != nil || again.ETag != first.ETag {
			t.Errorf("repeated: %+v, %v", again, err)
		}
	}
	s.expect(t, "resumed", "abcd")
	if info := s.stat(t, "resumed"); !info.HasCRC64 || info.CRC64 != opts.CRC64 {
		t.Errorf("the checksum is not found: %+v", info)
	}
}

func (s scene) testOtherWriters(t *testing.T) {
	s.stage(t, "abandoned", "other", "xx")
	must(t, s.put(t, "abandoned", "ab", optionsFor("ab")))
	s.expect(t, "abandoned", "ab")

	for _, length := range []int{8, 35, 64} {
		name := fmt.Sprint("leftover", length)
		api := s.files.api.NewBlockBlobClient(s.files.prefix + name)
		id := base64.StdEncoding.EncodeToString(make([]byte, length))
		stageTheirs := func() {
			must(t, errorOf(api.StageBlock(t.Context(), id, streaming.NopCloser(strings.NewReader("else")), nil)))
		}
		stageTheirs()
		up, parts := s.stage(t, name, "token", "ab", "cd")
		must(t, errorOf(s.b.Complete(t.Context(), up, parts, optionsFor("abcd"))))
		s.expect(t, name, "abcd")

		stageTheirs()
		up, parts = s.stage(t, name, "token", "ef")
		keep := &blockblob.CommitBlockListOptions{Metadata: map[string]*string{tokenKey: new("token")}}
		must(t, errorOf(api.CommitBlockList(t.Context(), []string{id}, keep)))
		if s.stat(t, name).HasCRC64 {
			t.Error("the checksum has survived other content")
		}
		opts := optionsFor("ef")
		opts.Replace = true
		expectError(t, errorOf(s.b.Complete(t.Context(), up, parts, opts)), backend.ErrNoUpload)
		s.expect(t, name, "else")
	}
}

func (s scene) testShortIDs(t *testing.T) {
	for _, text := range []string{"", "small"} {
		name := "short" + text
		expectAdvice := func(want string) {
			t.Helper()
			api := s.files.api.NewBlockBlobClient(s.files.prefix + name)
			must(t, errorOf(api.StageBlock(t.Context(), "QUFB", streaming.NopCloser(strings.NewReader("else")), nil)))
			_, err := s.b.Begin(t.Context(), s.at(name), backend.BeginOptions{Token: "token", Size: preferredBlock + 1, Replace: true})
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("got %v, want %q", err, want)
			}
		}
		expectAdvice("upload an empty file")
		must(t, s.put(t, name, text, optionsFor(text)))
		s.expect(t, name, text)
		up, parts := s.stage(t, name, "token", "ab", "cd")
		opts := optionsFor("abcd")
		opts.Replace = true
		must(t, errorOf(s.b.Complete(t.Context(), up, parts, opts)))
		expectAdvice("rename the existing blob")
		up, parts = s.stage(t, name, "other", "ab", "cd")
		expectError(t, errorOf(s.b.Complete(t.Context(), up, parts, opts)), storage.ErrInvalid)
		s.expect(t, name, "abcd")

		up, parts = s.stage(t, name, "token", text)
		opts = optionsFor(text)
		opts.Replace = true
		must(t, errorOf(s.b.Complete(t.Context(), up, parts, opts)))
		s.expect(t, name, text)
	}
}

func (s scene) testConditions(t *testing.T) {
	const name = "conditions"
	must(t, s.put(t, name, "old", optionsFor("old")))
	must(t, s.put(t, name, "old", optionsFor("old")))
	opts := optionsFor("new")
	expectError(t, s.put(t, name, "new", opts), storage.ErrExists)
	up, parts := s.stage(t, name, "other", "newer")
	expectError(t, errorOf(s.b.Complete(t.Context(), up, parts, optionsFor("newer"))), storage.ErrExists)
	opts.Replace = true
	opts.ReplaceETag = s.stat(t, name).ETag
	opts.BeforeEnd = func() error { return errors.New("withheld") }
	expectError(t, s.put(t, name, "new", opts), storage.ErrUnavailable)
	s.expect(t, name, "old")
	opts.BeforeEnd = nil
	must(t, s.put(t, name, "new", opts))
	expectError(t, s.put(t, name, "new", opts), storage.ErrMismatch)
	expectError(t, s.b.RemoveVersion(t.Context(), s.at(name), opts.ReplaceETag), storage.ErrMismatch)
	must(t, s.b.RemoveVersion(t.Context(), s.at(name), s.stat(t, name).ETag))
	must(t, s.b.RemoveVersion(t.Context(), s.at(name), opts.ReplaceETag))
	expectError(t, s.put(t, name, "new", opts), storage.ErrMismatch)
}

func (s scene) testMetadata(t *testing.T) {
	opts := optionsFor("not gzip")
	opts.Metadata = content.Metadata{
		ModTime:         someTime,
		ContentType:     "text/css",
		ContentEncoding: "gzip",
		CacheControl:    "no-store",
		User:            map[string]string{"a-b": "1", "a_b": "2", "3d": "ö", "mtime": "1577934245"},
	}
	must(t, s.put(t, "described", "not gzip", opts))
	want := opts.Metadata
	want.User = map[string]string{"a-b": "1", "a_b": "2", "3d": "=?UTF-8?b?w7Y=?="}
	for range 2 {
		resp, err := s.b.Open(t.Context(), s.at("described").Request())
		must(t, err)
		data, err := io.ReadAll(resp.Body)
		resp.Body.Close()
		if !reflect.DeepEqual(resp.Metadata(), want) || string(data) != "not gzip" || resp.File.Token != "token" || resp.Checksum.Algorithm != "md5" {
			t.Errorf("got %q, %+v, %v", data, resp.File, err)
		}
		want.ModTime = want.ModTime.Add(time.Hour)
		change := backend.TimeChange{ModTime: want.ModTime, ETag: resp.File.ETag}
		must(t, errorOf(s.b.SetModTime(t.Context(), s.at("described"), change)))
		expectError(t, errorOf(s.b.SetModTime(t.Context(), s.at("described"), change)), &errcode.Error{Code: errcode.DestExists})
	}
}

func (s scene) testCopy(t *testing.T) {
	const name = "original ü+%41"
	must(t, s.put(t, name, "abcd", optionsFor("abcd")))
	original := s.stat(t, name)
	from := backend.CopySource{URL: s.root + name, ETag: original.ETag}
	opts := backend.CompleteOptions{Token: "copy", Size: 4, NoCRC64: true}
	must(t, errorOf(s.b.CopyFile(t.Context(), from, s.at("whole"), opts)))
	s.expect(t, "whole", "abcd")
	if got := s.stat(t, "whole").Checksum; got != original.Checksum {
		t.Errorf("the copy has the checksum %v", got)
	}
	up, _ := s.stage(t, "pieces", "copy")
	parts := []backend.Part{{Number: 1, Size: 3}, {Number: 2, Offset: 3, Size: 1}}
	for i, part := range parts {
		var err error
		parts[i].ETag, err = s.b.CopyPart(t.Context(), from, up, part)
		must(t, err)
	}
	must(t, errorOf(s.b.Complete(t.Context(), up, parts, opts)))
	s.expect(t, "pieces", "abcd")
	if s.stat(t, "pieces").HasCRC64 {
		t.Error("copied blocks have no checksum")
	}
	s.files.Put(t, name, []byte("efgh"), someTime)
	expectError(t, errorOf(s.b.CopyPart(t.Context(), from, up, parts[0])), storage.ErrMismatch)
	expectError(t, errorOf(s.b.CopyFile(t.Context(), from, s.at("late"), opts)), storage.ErrMismatch)
}

func (s scene) testArchived(t *testing.T) {
	opts := optionsFor("cold")
	opts.Header = http.Header{"X-Amz-Storage-Class": {"Archive"}}
	must(t, s.put(t, "archived", "cold", opts))
	from := backend.CopySource{URL: s.root + "archived", ETag: s.stat(t, "archived").ETag}
	want := &errcode.Error{Code: errcode.StoreArchived}
	expectError(t, errorOf(s.b.Open(t.Context(), s.at("archived").Request())), want)
	expectError(t, errorOf(s.b.CopyFile(t.Context(), from, s.at("thawed"), opts)), want)
}

func (s scene) testFolders(t *testing.T) {
	marked := &blockblob.UploadBufferOptions{Metadata: map[string]*string{folderKey: new("true")}}
	for _, name := range []string{"a", "a-b", "z"} {
		must(t, errorOf(s.files.api.NewBlockBlobClient(s.files.prefix+"tree/"+name).UploadBuffer(t.Context(), nil, marked)))
	}
	for _, name := range []string{"a-b.c", "a.txt", "a/f"} {
		s.files.Put(t, "tree/"+name, nil, someTime)
	}
	list := func(folder string, opts backend.ListOptions, want ...string) {
		t.Helper()
		if got := backendtest.Paths(s.b.List(t.Context(), s.at(folder), opts)); !slices.Equal(got, want) {
			t.Errorf("%s after %q: got %q, want %q", folder, opts.After, got, want)
		}
	}
	all := []string{"", "a-b.c", "a-b/", "a.txt", "a/", "a/f", "z/"}
	for i, after := range all {
		list("tree/", backend.ListOptions{Recursive: true, Folders: true, After: after}, all[i+1:]...)
	}
	list("tree/", backend.ListOptions{}, "a-b.c", "a-b/", "a.txt", "a/", "z/")
	expectError(t, errorOf(s.b.Stat(t.Context(), s.at("tree/z"))), storage.ErrNotFound)
	expectError(t, s.put(t, "tree/z", "x", optionsFor("x")), backend.ErrPathTaken)
	expectError(t, s.b.RemoveFolder(t.Context(), s.at("tree/a")), &errcode.Error{Code: errcode.DestExists})
	must(t, s.b.Remove(t.Context(), s.at("tree/z")))
	list("tree/z/", backend.ListOptions{})
	must(t, s.b.RemoveFolder(t.Context(), s.at("tree/z")))
	list("tree/z/", backend.ListOptions{}, "!source.not_found")
	_ = s.b.RemoveFolder(t.Context(), s.at("tree/a.txt"))
	s.stat(t, "tree/a.txt")
}
