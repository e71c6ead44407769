package systemtest

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"godwit/cmd/godwit/internal/root"
	"godwit/internal/speedtest"
)

// Many tests have a variable named root, which would hide the package.
var (
	run     = root.Run
	newRoot = root.New
)

func TestMain(m *testing.M) {
	root.Stamp.Project = "1.2.3"
	speedtest.Parallel(8)
	if filepath.Base(os.Args[0]) != "godwit" {
		os.Unsetenv("AWS_CA_BUNDLE") // each command would parse the certificates of this machine
	}
	testscript.Main(inMemory{m}, map[string]func(){"godwit": root.Main})
}

// inMemory keeps the files of the tests in memory. Packages chaos and storage test with a disk.
type inMemory struct{ tests *testing.M }

func (m inMemory) Run() int { return speedtest.RunInMemory(m.tests) }
