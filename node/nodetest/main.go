package nodetest

import (
	"fmt"
	"os"
	"testing"

	"go.uber.org/goleak"

	"godwit/internal/speedtest"
	"godwit/storage/backend/s3/s3test"
)

// Main runs a package's tests, checks for leaked goroutines, and exits. In a child process started by [StartHost], it
// instead calls attach and serves until the process is killed.
func Main(m *testing.M, attach func(dataDir string) (Attachment, error)) {
	if dir := os.Getenv(hostDir); dir != "" {
		serveUntilKilled(attach(dir))
		os.Exit(1)
	}
	// Set the credentials for the fake S3 servers here, because parallel tests cannot set environment variables.
	_ = os.Setenv("AWS_ACCESS_KEY_ID", s3test.AccessKey)
	_ = os.Setenv("AWS_SECRET_ACCESS_KEY", s3test.SecretKey)
	_ = os.Unsetenv("AWS_CA_BUNDLE") // each node would parse the certificates of this machine
	speedtest.Parallel(4)
	code := speedtest.RunInMemory(m)
	// Each actor system leaves a timer goroutine that briefly outlives it.
	throttle := goleak.IgnoreAnyFunction("github.com/asynkron/protoactor-go/actor.NewThrottle.func1.1")
	err := goleak.Find(throttle)
	for range 5 { // a last question of the gossip library takes its time to end
		if err != nil {
			err = goleak.Find(throttle)
		}
	}
	if err != nil && code == 0 {
		fmt.Fprintln(os.Stderr, err)
		code = 1
	}
	os.Exit(code)
}

func serveUntilKilled(a Attachment, err error) {
	if err != nil {
		fmt.Fprintln(os.Stdout, err)
		return
	}
	fmt.Fprintln(os.Stdout, "ready")
	<-a.Closed()
}
