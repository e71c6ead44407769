package s3test

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"godwit/internal/speedtest"
	"godwit/storage/backend/webtest"
)

// AccessKey and SecretKey are the credentials accepted by all servers in this package.
const (
	AccessKey = "s3test"
	SecretKey = "s3test-secret"
)

// startTimeout is how long to wait for a server to start responding.
const startTimeout = 20 * time.Second

// ErrNoVersity means that versitygw cannot be run on this machine.
var ErrNoVersity = errors.New("versitygw cannot be run here")

// Versity is a running versitygw.
type Versity struct {
	// Endpoint is its "http://127.0.0.1:port".
	Endpoint string
	// Dir is the folder whose subfolders are the buckets.
	Dir string

	cmd    *exec.Cmd
	exited chan struct{}
}

// StartVersity starts versitygw on a temporary directory and stops it when the test ends. It requires the versitygw
// binary and support for extended attributes; see [speedtest.Program].
func StartVersity(tb testing.TB) *Versity {
	tb.Helper()
	speedtest.Full(tb)
	v, err := OpenVersity(tb.TempDir())
	if errors.Is(err, ErrNoVersity) {
		speedtest.Missing(tb, err)
	}
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(v.Close)
	return v
}

// OpenVersity starts versitygw on the given directory. The caller must close it. It returns ErrNoVersity if versitygw
// is not installed or extended attributes are not supported.
func OpenVersity(folder string) (*Versity, error) {
	program, err := findVersity()
	if err != nil {
		return nil, err
	}
	v := &Versity{Dir: folder}
	for range 3 { // another process may take the port before versitygw does
		if err = v.start(program); err == nil || errors.Is(err, ErrNoVersity) {
			break
		}
	}
	return v, err
}

// Close stops the server.
func (v *Versity) Close() {
	v.cmd.Process.Kill() //nolint:errcheck // it may have ended
	<-v.exited
}

// findVersity looks for versitygw on the PATH and in the directory used by "go install".
func findVersity() (string, error) {
	if path, err := exec.LookPath("versitygw"); err == nil {
		return path, nil
	}
	home, _ := os.UserHomeDir()
	gopath := os.Getenv("GOPATH")
	if gopath == "" {
		gopath = filepath.Join(home, "go")
	}
	for _, dir := range []string{os.Getenv("GOBIN"), filepath.Join(gopath, "bin")} {
		if path, err := exec.LookPath(filepath.Join(dir, "versitygw")); dir != "" && err == nil {
			return path, nil
		}
	}
	return "", fmt.Errorf("%w: it is not installed: go install github.com/versity/versitygw/cmd/versitygw@v1.8.0", ErrNoVersity)
}

// start runs the program on a free port.
func (v *Versity) start(program string) error {
	addr := webtest.FreeAddress()
	v.Endpoint = "http://" + addr
	health := "/health-" + rand.Text()
	v.cmd = exec.Command(program, "--port", addr, "--quiet", "--keep-alive", "--health", health, "posix", v.Dir)
	v.exited = make(chan struct{})
	v.cmd.Env = append(os.Environ(), "ROOT_ACCESS_KEY="+AccessKey, "ROOT_SECRET_KEY="+SecretKey)
	var output strings.Builder
	v.cmd.Stdout = &output
	v.cmd.Stderr = &output
	if err := v.cmd.Start(); err != nil {
		return fmt.Errorf("start versitygw: %w", err)
	}
	go func() {
		v.cmd.Wait() //nolint:errcheck // it ends by being killed
		close(v.exited)
	}()
	err := v.waitHealthy(health)
	if err == nil {
		return nil
	}
	v.Close()
	if strings.Contains(output.String(), "xattr") {
		return fmt.Errorf("%w: it needs a folder with extended attributes: %s", ErrNoVersity, output.String())
	}
	return fmt.Errorf("start versitygw: %w: %s", err, output.String())
}

// waitHealthy waits until the server reports that it is healthy, and fails if the server exits
// first. The health path is random, because another test's server may have taken the port.
func (v *Versity) waitHealthy(health string) error {
	ctx, cancel := context.WithTimeout(context.Background(), startTimeout)
	defer cancel()
	ticker := time.NewTicker(20 * time.Millisecond)
	defer ticker.Stop()
	for {
		if healthy(ctx, v.Endpoint+health) {
			return nil
		}
		select {
		case <-v.exited:
			return errors.New("it ended")
		case <-ctx.Done():
			return errors.New("it does not answer")
		case <-ticker.C:
		}
	}
}

func healthy(ctx context.Context, url string) bool {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return false
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return false
	}
	defer resp.Body.Close() //nolint:errcheck // it was only a question
	body, err := io.ReadAll(io.LimitReader(resp.Body, 100))
	return err == nil && string(body) == "OK"
}

// Bucket creates a bucket, which in versitygw's posix backend is just a directory.
func (v *Versity) Bucket(tb testing.TB, name string) string {
	tb.Helper()
	if err := os.Mkdir(filepath.Join(v.Dir, name), 0o755); err != nil {
		tb.Fatal(err)
	}
	return name
}

// Uploads lists the directories that hold a bucket's unfinished multipart uploads.
func (v *Versity) Uploads(tb testing.TB, bucket string) []string {
	tb.Helper()
	root := filepath.Join(v.Dir, bucket, ".sgwtmp", "multipart")
	var found []string
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		switch {
		case os.IsNotExist(err):
			return nil
		case err != nil:
			return err
		}
		if rel, _ := filepath.Rel(root, path); d.IsDir() && strings.Count(rel, "/") == 1 {
			found = append(found, rel)
		}
		return nil
	})
	if err != nil {
		tb.Fatal(fmt.Errorf("list uploads: %w", err))
	}
	return found
}
