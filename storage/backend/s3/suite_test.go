package s3_test

import (
	"crypto/rand"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/minio/crc64nvme"

	"godwit/internal/faulttest"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/backendtest"
	s3backend "godwit/storage/backend/s3"
	"godwit/storage/backend/s3/s3test"
	"godwit/storage/storagetest"
	"godwit/transfer/errcode"
)

// bucketFiles reaches the objects below bucket/root/ with a client of its own.
type bucketFiles struct{ store *s3backend.Backend }

func (b bucketFiles) Put(t *testing.T, name string, content []byte, _ time.Time) {
	t.Helper()
	_, err := b.store.Put(t.Context(), storagetest.At("bucket/root/"+name), append([]byte{}, content...), backend.CompleteOptions{
		Token: rand.Text(), Size: int64(len(content)), CRC64: crc64nvme.Checksum(content), Replace: true,
	})
	if err != nil {
		t.Fatal(err)
	}
}

func (b bucketFiles) Get(t *testing.T, name string) ([]byte, bool) {
	t.Helper()
	body, _, err := storagetest.Open(t.Context(), b.store, "bucket/root/"+name, 0)
	if storage.KindOf(err) == storage.ErrNotFound {
		return nil, false
	} else if err != nil {
		t.Fatal(err)
	}
	defer body.Close()
	content, err := io.ReadAll(body)
	if err != nil {
		t.Fatal(err)
	}
	return content, true
}

func placeAt(t *testing.T, endpoint string) backendtest.Place {
	open := func(endpoint string) *s3backend.Backend {
		store, err := s3backend.New(s3backend.Config{
			Endpoint: endpoint, Keys: s3backend.Keys{ID: s3test.AccessKey, Secret: s3test.SecretKey}, Pool: backend.NewBufferPool(64 << 20),
		})
		if err != nil {
			t.Fatal(err)
		}
		return store
	}
	relay := backendtest.NewRelay(t, strings.TrimPrefix(endpoint, "http://"))
	store := open("http://" + relay.Addr)
	return backendtest.Place{
		Backend: store,
		Driver:  s3backend.Driver(s3backend.DriverConfig{Store: store}),
		Root:    backend.At("s3://bucket/root/"),
		Files:   bucketFiles{open(endpoint)}, Relay: relay,
	}
}

func TestSuite(t *testing.T) {
	t.Run("in process", func(t *testing.T) {
		t.Parallel()
		backendtest.Run(t, placeAt(t, s3test.NewFake(t).Endpoint))
	})
	t.Run("versitygw", func(t *testing.T) {
		t.Parallel()
		server := s3test.StartVersity(t)
		server.Bucket(t, "bucket")
		backendtest.Run(t, placeAt(t, server.Endpoint))
	})
	t.Run("rclone", func(t *testing.T) {
		t.Parallel()
		folder := t.TempDir()
		if err := os.Mkdir(filepath.Join(folder, "bucket"), 0o700); err != nil {
			t.Fatal(err)
		}
		addr := backendtest.Rclone(t, "s3", folder, "--auth-key", s3test.AccessKey+","+s3test.SecretKey,
			"--dir-cache-time", "1m") // all changes pass through the server
		backendtest.Run(t, placeAt(t, "http://"+addr))
	})
}

// An open-ended range request would have to be aborted, which closes the connection.
func TestReadsNameTheEndOfTheirRange(t *testing.T) {
	server := s3test.NewFake(t)
	p := placeAt(t, server.Endpoint)
	p.Files.Put(t, "f", []byte("0123456789"), time.Time{})
	var mu sync.Mutex
	var ranges []string
	server.SetFaults(func(c s3test.Call) s3test.Fault {
		faulttest.Hit(t)
		mu.Lock()
		defer mu.Unlock()
		ranges = append(ranges, c.Header.Get("Range"))
		return s3test.Fault{}
	})
	for _, offset := range []int64{0, 4} {
		req := backend.At(p.Root.URL() + "f").Request()
		req.Offset = offset
		req.Length = 3
		r, err := p.Backend.Open(t.Context(), req)
		if err != nil {
			t.Fatal(err)
		}
		r.Body.Close()
	}
	mu.Lock()
	defer mu.Unlock()
	if want := []string{"bytes=0-2", "bytes=4-6"}; !slices.Equal(ranges, want) {
		t.Errorf("got ranges %q, want %q", ranges, want)
	}
}

func TestMissingBucketDiffersFromMissingKey(t *testing.T) {
	server := s3test.NewFake(t)
	p := placeAt(t, server.Endpoint)
	for code, want := range map[string]string{"NoSuchBucket": "bucket does not exist", "NoSuchKey": "source does not exist"} {
		server.SetFaults(func(s3test.Call) s3test.Fault { return s3test.Fault{Status: http.StatusNotFound, Code: code} })
		_, err := p.Backend.Open(t.Context(), backend.At(p.Root.URL()+"f").Request())
		if e := backend.AsError(err); e.Code != errcode.SourceMissing || e.Message != want {
			t.Errorf("%s: got %v, want %q", code, e, want)
		}
	}
}
