package azure

import (
	"crypto/rand"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/bloberror"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/container"

	"godwit/internal/speedtest"
	"godwit/storage/backend"
	"godwit/storage/backend/account"
	"godwit/storage/backend/azure/azuretest"
	"godwit/storage/backend/backendtest"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func driverOf(s account.Settings) backend.Driver {
	return Provider.DriverWith(s, backend.NewBufferPool(64<<20))
}

func open(t *testing.T, s account.Settings) *Backend {
	t.Helper()
	b, err := driverOf(s)(backend.Location{}, backend.Guard{})
	must(t, err)
	return b.(*Backend)
}

func withKey(endpoint string) account.Settings {
	return account.Settings{Secret: azuretest.ConnectionString(endpoint)}
}

// libraryFiles reaches the blobs below a prefix with the plain library.
type libraryFiles struct {
	api    *container.Client
	prefix string
}

func (l libraryFiles) Put(t *testing.T, name string, data []byte, _ time.Time) {
	t.Helper()
	must(t, errorOf(l.api.NewBlockBlobClient(l.prefix+name).UploadBuffer(t.Context(), data, nil)))
}

func (l libraryFiles) Get(t *testing.T, name string) ([]byte, bool) {
	t.Helper()
	resp, err := l.api.NewBlobClient(l.prefix+name).DownloadStream(t.Context(), nil)
	if bloberror.HasCode(err, bloberror.BlobNotFound) {
		return nil, false
	}
	must(t, err)
	defer resp.Body.Close()
	data, err := io.ReadAll(resp.Body)
	must(t, err)
	return data, true
}

// runAll runs the tests that hold for every server, in a new folder of a container.
func runAll(t *testing.T, connectionString, containerName string) {
	api, err := azuretest.NewClient(connectionString, containerName)
	must(t, err)
	files := libraryFiles{api, "godwit-test-" + rand.Text() + "/"}
	p := backendtest.Place{Root: backend.At(urlPrefix + containerName + "/" + files.prefix), Files: files}
	if addr := regexp.MustCompile(`127\.0\.0\.1:\d+`).FindString(connectionString); addr != "" {
		p.Relay = backendtest.NewRelay(t, addr)
		connectionString = strings.Replace(connectionString, addr, p.Relay.Addr, 1)
	}
	settings := account.Settings{Secret: connectionString}
	s := scene{open(t, settings), p.Root.URL(), files}
	p.Backend = s.b
	p.Driver = driverOf(settings)
	backendtest.Run(t, p)
	t.Run("Empty", s.testEmpty)
	t.Run("Resume", s.testResume)
	t.Run("OtherWriters", s.testOtherWriters)
	t.Run("ShortIDs", s.testShortIDs)
	t.Run("Conditions", s.testConditions)
	t.Run("Metadata", s.testMetadata)
	t.Run("Copy", s.testCopy)
	t.Run("Archived", s.testArchived)
	t.Run("Folders", s.testFolders)
}

func TestSuite(t *testing.T) {
	for name, isHierarchical := range map[string]bool{"flat": false, "hierarchical": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			fake := azuretest.Start(t, "box")
			fake.Hierarchical = isHierarchical
			fake.PageSize = 5
			runAll(t, azuretest.ConnectionString(fake.Endpoint), "box")
		})
	}
}

func TestAzurite_Long(t *testing.T) {
	speedtest.Long(t)
	t.Parallel()
	runAll(t, azuretest.ConnectionString(azuretest.StartAzurite(t, "box")), "box")
}

// An independent client checks the fake, and the format of times.
func TestRcloneSharesBlobs_Long(t *testing.T) {
	speedtest.Long(t)
	speedtest.Program(t, "rclone")
	fake, s := newScene(t)
	fake.PageSize = 1
	local := backendtest.Folder(t.TempDir())
	rclone := func(args ...string) {
		t.Helper()
		args = append(args, "--config", "", "--azureblob-use-emulator", "--azureblob-endpoint", fake.Endpoint, "--retries", "1")
		if out, err := exec.CommandContext(t.Context(), "rclone", args...).CombinedOutput(); err != nil {
			t.Fatalf("rclone %q failed: %v\n%s", args, err, out)
		}
	}
	local.Put(t, "in/theirs", make([]byte, 5<<20), someTime)
	rclone("move", string(local), ":azureblob:box")
	if info := s.stat(t, "in/theirs"); !info.Metadata.ModTime.Equal(someTime) || info.Size != 5<<20 || info.Checksum.Algorithm != "md5" {
		t.Errorf("rclone's blob is %+v", info)
	}
	opts := optionsFor("ours")
	opts.Metadata.ModTime = someTime
	must(t, s.put(t, "in/ours", "ours", opts))
	rclone("move", ":azureblob:box", string(local))
	info, err := os.Stat(filepath.Join(string(local), "in/ours"))
	must(t, err)
	if !info.ModTime().Equal(someTime) || len(fake.Names()) > 0 {
		t.Errorf("rclone reads the time %v, and leaves %q", info.ModTime(), fake.Names())
	}
}
