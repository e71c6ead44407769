//go:build integration

package systemtest

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"godwit/internal/speedtest"
)

// TestRepositoryRecipe mirrors a Debian repository with the commands of the manual. Before the upstream server
// sends a file, apt-get must be able to download the package from the mirror.
func TestRepositoryRecipe(t *testing.T) {
	speedtest.Program(t, "apt-get")
	t.Parallel()
	page := readPage(t, filepath.Join(repositoryRoot, "docs/nightly.md"))
	recipe := regexp.MustCompile("(?s)## A package repository.*?```sh\n(.*?)```").FindStringSubmatch(page)[1]
	_, lastCommand, _ := strings.Cut(recipe, "&&\n")
	r := newAptRepository(t)

	r.publish(1)
	r.sync(recipe, 0)
	r.expectVersion(1)

	r.publish(2)
	r.beforeDownload(func(path string) bool {
		if _, err := r.download(); err != nil {
			t.Errorf("before the download of %s: %v", path, err)
		}
		return true
	})
	r.sync(recipe, 0)
	r.expectVersion(2)
	if _, err := os.Stat(filepath.Join(r.root, "srv/mirror", packagePath(1))); err == nil {
		t.Error("the old package was not deleted")
	}

	r.publish(3)
	r.beforeDownload(func(path string) bool { return !strings.HasSuffix(path, ".deb") })
	r.sync(recipe, 7)
	r.expectVersion(2)

	r.sync(lastCommand, 7)
	if _, err := r.download(); err == nil {
		t.Error("the mirror is consistent without the first command")
	}
}

// aptRepository is an upstream repository with one package, and a client of its mirror.
type aptRepository struct {
	*exampleWorld
	upstream, mirrorURL string

	mu sync.Mutex
	// allow, if not nil, reports whether the upstream server sends a file.
	allow func(path string) bool
}

func newAptRepository(t *testing.T) *aptRepository {
	r := &aptRepository{exampleWorld: newExampleWorld(t), upstream: t.TempDir()}
	files := http.FileServer(http.Dir(r.upstream))
	upstream := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		r.mu.Lock()
		defer r.mu.Unlock()
		isDownload := req.Method == http.MethodGet && !strings.HasSuffix(req.URL.Path, "/")
		if isDownload && r.allow != nil && !r.allow(req.URL.Path) {
			http.NotFound(w, req)
			return
		}
		files.ServeHTTP(w, req)
	}))
	t.Cleanup(upstream.Close)
	r.replace("https://deb.example.org/debian", upstream.URL)
	mirror := httptest.NewServer(http.FileServer(http.Dir(filepath.Join(r.root, "srv/mirror"))))
	t.Cleanup(mirror.Close)
	r.mirrorURL = mirror.URL
	return r
}

func (r *aptRepository) beforeDownload(allow func(path string) bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.allow = allow
}

func packagePath(version int) string { return fmt.Sprintf("pool/main/h/hello_%d_all.deb", version) }

// publish replaces the upstream repository with one that has only this version of the package.
func (r *aptRepository) publish(version int) {
	modified := time.Date(2024, time.January, version, 0, 0, 0, 0, time.UTC)
	deb := fmt.Sprint("package ", version)
	packages := fmt.Sprintf("Package: hello\nVersion: %d\nArchitecture: all\nFilename: %s\nSize: %d\nSHA256: %x\n",
		version, packagePath(version), len(deb), sha256.Sum256([]byte(deb)))
	hash := fmt.Sprintf("%x", sha256.Sum256([]byte(packages)))
	release := fmt.Sprintf("Suite: stable\nDate: %s\nAcquire-By-Hash: yes\nArchitectures: amd64\nComponents: main\nSHA256:\n %s %d main/binary-amd64/Packages\n",
		modified.Format(time.RFC1123), hash, len(packages))
	r.must(os.RemoveAll(r.upstream))
	for name, content := range map[string]string{
		packagePath(version):                                    deb,
		"dists/stable/Release":                                  release,
		"dists/stable/main/binary-amd64/Packages":               packages,
		"dists/stable/main/binary-amd64/by-hash/SHA256/" + hash: packages,
	} {
		path := filepath.Join(r.upstream, name)
		r.must(os.MkdirAll(filepath.Dir(path), 0o700))
		writeDated(r.T, path, content, modified)
	}
}

func (r *aptRepository) sync(commands string, wantCode int) {
	r.Helper()
	output := r.run(commands)
	if r.exitCode != wantCode {
		r.Fatalf("$ %s%sexits with %d, want %d", commands, output, r.exitCode, wantCode)
	}
}

// download returns the package that a new client gets from the mirror. The client uses no settings or state of this machine.
func (r *aptRepository) download() (string, error) {
	const script = `set -e
mkdir -p etc/apt/apt.conf.d etc/apt/preferences.d var/lib/apt/lists/partial var/cache/apt/archives/partial
touch status
echo "deb [trusted=yes] $1 stable main" >etc/apt/sources.list
cat >apt.conf <<EOF
Dir "$PWD";
Dir::State::status "$PWD/status";
APT::Architecture "amd64";
APT::Architectures { "amd64"; };
APT::Sandbox::User "$(id -un)";
Acquire::http::Proxy "DIRECT";
Acquire::Retries "0";
EOF
export APT_CONFIG="$PWD/apt.conf"
apt-get update >log 2>&1 && apt-get download hello >>log 2>&1 && exec cat hello_*.deb
cat log
exit 1`
	cmd := exec.CommandContext(r.ctx, "sh", "-c", script, "sh", r.mirrorURL)
	cmd.Dir = r.TempDir()
	cmd.Env = []string{"PATH=" + os.Getenv("PATH")}
	output, err := cmd.CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("apt-get: %w\n%s", err, output)
	}
	return string(output), nil
}

func (r *aptRepository) expectVersion(version int) {
	r.Helper()
	if got, err := r.download(); got != fmt.Sprint("package ", version) {
		r.Fatalf("got %q, want version %d: %v", got, version, err)
	}
}
