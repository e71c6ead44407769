package chaos

import (
	"context"
	"os"
	"sync"
	"testing"
	"time"

	"godwit/chaos/nodes"
	"godwit/internal/speedtest"
)

const (
	// size is the size in bytes of the download during which the node is killed or stopped.
	//
	// rate is how many bytes per second the origin sends on each of two connections. It is low
	// enough for a busy machine to keep up, because unread bytes in socket buffers are lost with
	// the connection and would count as fetched.
	size = 64 * mib
	rate = 8 * mib
	// inFlight is how many bytes one kill may waste: the bytes that a busy machine has not yet
	// recorded as stored. Restarting from the beginning each time would waste more.
	inFlight = 40 * mib
)

func TestMain(m *testing.M) {
	ServeSimulation()
	speedtest.Parallel(8)
	code := m.Run()
	if built.folder != "" {
		_ = os.RemoveAll(built.folder)
	}
	os.Exit(code)
}

// built is the godwit that all tests run.
var built struct {
	once        sync.Once
	folder, bin string
	err         error
}

// binary compiles godwit when a test first needs it.
func binary(t testing.TB) string {
	t.Helper()
	built.once.Do(build)
	if built.err != nil {
		t.Fatal(built.err)
	}
	return built.bin
}

// afterBuild returns a context whose timeout begins once godwit is compiled.
func afterBuild(t *testing.T, timeout time.Duration) context.Context {
	t.Helper()
	binary(t)
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	t.Cleanup(cancel)
	return ctx
}

// build compiles the binary. The binary and its folder outlive the first test that needs them.
func build() {
	if built.folder, built.err = os.MkdirTemp("", "godwit-chaos-"); built.err == nil {
		built.bin, built.err = nodes.Build(context.Background(), built.folder)
	}
}

// everything reports whether the tests that take minutes are enabled.
var everything = speedtest.Current() == speedtest.TierLong
