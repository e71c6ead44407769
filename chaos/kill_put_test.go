//go:build integration

package chaos

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"godwit/internal/speedtest"
	"godwit/storage/backend/s3/s3test"
	"godwit/storage/backend/webtest"
)

// TestKillPutToS3_Long kills a command that sends a file to a bucket after some of the parts have
// arrived, and runs the command again. Only the parts in flight may be sent twice.
func TestKillPutToS3_Long(t *testing.T) {
	speedtest.Long(t)
	const parts, partSize, inFlight = 20, 5 * mib, 64 / 5
	content := webtest.Content{Seed: 3, Generation: 1, Size: parts * partSize}
	for i, percent := range []int{95, 50, 5} {
		if !chosen(i) {
			continue
		}
		t.Run(fmt.Sprint(percent, " percent"), func(t *testing.T) {
			fake := s3test.NewFake(t)
			file := filepath.Join(t.TempDir(), "big")
			whole, err := io.ReadAll(content.Reader(0))
			if err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(file, whole, 0o600); err != nil {
				t.Fatal(err)
			}
			due := make(chan struct{})
			kill := sync.OnceFunc(func() { close(due) })
			fake.SetFaults(func(c s3test.Call) s3test.Fault {
				if c.Op != "UploadPart" || c.N <= parts*percent/100 {
					return s3test.Fault{}
				}
				kill()
				return s3test.Fault{Wait: make(chan struct{})}
			})
			env := environment(t, "AWS_ACCESS_KEY_ID=k", "AWS_SECRET_ACCESS_KEY=s", "AWS_ENDPOINT_URL="+fake.Endpoint)
			args := []string{"put", file, "s3://results/big", "--data-dir", t.TempDir(), "--no-progress", "--part-size", "5M"}
			p := start(t, env, args...)
			select {
			case <-due:
			case <-p.Done():
				t.Fatalf("it ended before it was killed: %s", p.Stderr())
			}
			p.Kill()
			fake.SetFaults(nil)
			if got := godwit(t, env, args...); got.code != 0 {
				t.Fatalf("exit %d: %s", got.code, got.stderr)
			}
			if !bytes.Equal(fake.Objects()["results/big"], whole) {
				t.Error("other content has arrived")
			}
			if twice := fake.Calls("UploadPart") - parts; twice > inFlight {
				t.Errorf("%d parts were sent twice, at most %d were in flight", twice, inFlight)
			}
		})
	}
}
