package node

import (
	"context"
	"fmt"
	"os"
	"testing"

	"go.uber.org/goleak"

	"godwit/internal/speedtest"
	"godwit/storage/backend/s3/s3test"
)

// hostDir, when set, makes the test binary a process that serves a data dir
// until it is killed.
const hostDir = "GODWIT_TEST_HOST_DIR"

func TestMain(m *testing.M) {
	if dir := os.Getenv(hostDir); dir != "" {
		serveUntilKilled(dir)
		os.Exit(1)
	}
	// These are for the S3 servers of the tests. Parallel tests cannot set variables.
	os.Setenv("AWS_ACCESS_KEY_ID", s3test.AccessKey)
	os.Setenv("AWS_SECRET_ACCESS_KEY", s3test.SecretKey)
	os.Unsetenv("AWS_CA_BUNDLE") // each node would parse the certificates of this machine
	speedtest.Parallel(4)
	code := speedtest.RunInMemory(m)
	// Each actor system leaves a timer goroutine that briefly outlives it.
	throttle := goleak.IgnoreAnyFunction("github.com/asynkron/protoactor-go/actor.NewDeadLetter.NewThrottle.func4.1")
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

func serveUntilKilled(dir string) {
	a, err := Attach(context.Background(), EmbedConfig{DataDir: dir})
	if err != nil {
		fmt.Println(err)
		return
	}
	fmt.Println("ready")
	<-a.Closed()
}
