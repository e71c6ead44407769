package chaos

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"

	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/webtest"
)

// gcsStep is the granularity of resumable uploads: the part size must be a multiple of it.
const gcsStep = 256 << 10

// mixFar is a test upload server that accepts both single-request and resumable uploads.
type mixFar struct {
	*webtest.Sink
	http    *http.Client
	folder  string
	sources []webtest.Content
	sums    map[uint64]string
}

// startMixFar starts the upload server on l and creates the source files to upload. The caller must close it.
func startMixFar(l net.Listener, client *http.Client, folder string, seed uint64, rate, size int64) (*mixFar, error) {
	listen := func(string) (net.Listener, error) { return l, nil }
	sink, err := webtest.StartSink(webtest.SinkOptions{Listen: listen, Rate: rate})
	if err != nil {
		return nil, fmt.Errorf("start a server: %w", err)
	}
	f := &mixFar{Sink: sink, http: client, folder: folder, sums: map[uint64]string{}}
	for i := range int64(3) {
		c := webtest.Content{Seed: seed<<20 + 1<<19 + uint64(i), Generation: 1, Size: size*(i+1)/4 - 7}
		f.sources = append(f.sources, c)
		if err := f.write(c); err != nil {
			sink.Close()
			return nil, err
		}
	}
	return f, nil
}

func (f *mixFar) path(c webtest.Content) string {
	return filepath.Join(f.folder, fmt.Sprintf("source-%d", c.Seed))
}

func (f *mixFar) write(c webtest.Content) error {
	file, err := os.Create(f.path(c))
	if err != nil {
		return fmt.Errorf("write what is uploaded: %w", err)
	}
	defer file.Close() //nolint:errcheck // the error of the copy counts
	h := sha256.New()
	if _, err := io.Copy(io.MultiWriter(file, h), c.Reader(0)); err != nil {
		return fmt.Errorf("write what is uploaded: %w", err)
	}
	f.sums[c.Seed] = hex.EncodeToString(h.Sum(nil))
	return nil
}

// describe fills in t as an upload of j's content to the test server. It uses the resumable protocol if j.file is set,
// and a single PUT otherwise.
func (f *mixFar) describe(j *mixJob, t *pb.Transfer) {
	t.Direction = pb.Transfer_UPLOAD
	t.Source = &pb.Endpoint{Url: "file://" + f.path(j.content)}
	t.Destination = &pb.Endpoint{Url: f.URL("/" + j.id)}
	t.Upload = &pb.Upload{Protocol: "put"}
	if j.file {
		t.Upload.Protocol = "gcs"
		t.PartSize = max(t.PartSize/gcsStep, 1) * gcsStep
	}
}

// look returns the size of the object that a transfer uploaded, a description of any mismatch, and whether the object
// exists.
func (f *mixFar) look(j *mixJob) (size int64, wrong string, there bool) {
	o, there := f.Object("/" + j.id)
	if there && (o.SHA256 != f.sums[j.content.Seed] || o.Size != j.content.Size) {
		wrong = fmt.Sprintf("%d bytes with sha256 %s arrived, %d with %s were sent", o.Size, o.SHA256, j.content.Size, f.sums[j.content.Seed])
	}
	return o.Size, wrong, there
}

func (f *mixFar) remove(j *mixJob) error {
	r, err := http.NewRequest(http.MethodDelete, f.URL("/"+j.id), nil)
	if err != nil {
		return err
	}
	resp, err := f.http.Do(r)
	if err != nil {
		return err
	}
	return resp.Body.Close()
}
