package s3test

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/minio/minio-go/v7/pkg/signer"

	"godwit/internal/speedtest"
	"godwit/storage/backend/webtest"
)

// Bucket is the empty bucket that [StartMinIO] and [StartSeaweedFS] create.
const Bucket = "bucket"

// StartMinIO starts a MinIO server that runs until the test ends, and returns its URL, "http://127.0.0.1:port". The
// test is skipped unless GODWIT_TEST_LONG is set and minio is on the PATH.
func StartMinIO(tb testing.TB) (endpoint string) {
	tb.Helper()
	cmd := command(tb, "minio")
	addr := webtest.FreeAddress()
	cmd.Args = append(cmd.Args, "server", "--quiet", "--address", addr, "data")
	cmd.Env = append(cmd.Env,
		"MINIO_ROOT_USER="+AccessKey,
		"MINIO_ROOT_PASSWORD="+SecretKey,
		"MINIO_BROWSER=off",
		"MINIO_UPDATE=off",
		"MINIO_CALLHOME_ENABLE=off",
		"MINIO_CI_CD=on", // it reserves less memory, and accepts a folder on the root disk
	)
	return serve(tb, cmd, addr)
}

// StartSeaweedFS is like [StartMinIO], but runs SeaweedFS's weed command.
func StartSeaweedFS(tb testing.TB) (endpoint string) {
	tb.Helper()
	cmd := command(tb, "weed")
	cmd.Args = append(cmd.Args,
		"-logtostderr",
		"server",
		"-dir=.",
		"-ip=127.0.0.1",
		"-ip.bind=127.0.0.1",
		"-master.telemetry=false",
		"-master.peers=none", // no election delays the start
		"-master.volumeSizeLimitMB=1024",
		"-volume.max=32",
		"-volume.minFreeSpace=100MiB",
		"-filer.localSocket=filer.sock",
		"-filer.exposeDirectoryData=false", // the web interface
		"-s3",
		"-s3.localSocket=s3.sock",
		"-s3.iam=false",
		"-s3.port.iceberg=0",
	)
	first := webtest.FreePorts(8)
	for i, service := range []string{"s3", "master", "volume", "filer"} {
		cmd.Args = append(cmd.Args,
			fmt.Sprintf("-%s.port=%d", service, first+2*i),
			fmt.Sprintf("-%s.port.grpc=%d", service, first+2*i+1),
		)
	}
	cmd.Env = append(cmd.Env, "AWS_ACCESS_KEY_ID="+AccessKey, "AWS_SECRET_ACCESS_KEY="+SecretKey)
	return serve(tb, cmd, "127.0.0.1:"+strconv.Itoa(first))
}

// command returns a command that runs program in its own temporary directory, isolated from the user's settings. These
// programs are not packaged in Debian, so the test is skipped if one is missing, even with the integration build tag.
func command(tb testing.TB, program string) *exec.Cmd {
	tb.Helper()
	if speedtest.Current() < speedtest.TierLong {
		tb.Skipf("set GODWIT_TEST_LONG=1 to test against %s", program)
	}
	path, err := exec.LookPath(program)
	if err != nil {
		tb.Skip(err)
	}
	cmd := exec.CommandContext(tb.Context(), path)
	cmd.Dir = tb.TempDir()
	cmd.Env = []string{"HOME=" + cmd.Dir, "TMPDIR=" + cmd.Dir, "AWS_EC2_METADATA_DISABLED=true"}
	return cmd
}

// serve starts a server and returns its endpoint once it is ready to store objects in [Bucket].
func serve(tb testing.TB, cmd *exec.Cmd, addr string) (endpoint string) {
	tb.Helper()
	client, err := minio.New(addr, &minio.Options{
		Creds:      credentials.NewStaticV4(AccessKey, SecretKey, ""),
		Region:     "us-east-1",
		MaxRetries: 1,
	})
	if err != nil {
		tb.Fatal(err)
	}
	log, err := os.Create(filepath.Join(cmd.Dir, "log"))
	if err != nil {
		tb.Fatal(err)
	}
	defer func() { _ = log.Close() }()
	cmd.Stdout = log
	cmd.Stderr = log
	if err := cmd.Start(); err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() { _ = cmd.Wait() }) // the program is killed when the test ends

	ctx, cancel := context.WithTimeout(tb.Context(), 3*startTimeout)
	defer cancel()
	again := time.NewTicker(100 * time.Millisecond)
	defer again.Stop()
	for {
		_ = client.MakeBucket(ctx, Bucket, minio.MakeBucketOptions{}) // it may exist from an earlier round
		_, err := client.PutObject(ctx, Bucket, "ready", strings.NewReader("x"), 1, minio.PutObjectOptions{})
		if err == nil {
			err = client.RemoveObject(ctx, Bucket, "ready", minio.RemoveObjectOptions{})
		}
		if err == nil {
			return "http://" + addr
		}
		select {
		case <-ctx.Done():
			output, _ := os.ReadFile(log.Name())
			tb.Fatalf("%s stores no object: %v\n%s", cmd.Path, err, output)
		case <-again.C:
		}
	}
}

// Sign signs r with the credentials that this package's servers accept, and returns the signed request.
func Sign(r *http.Request) *http.Request {
	r.Header.Set("X-Amz-Content-Sha256", "UNSIGNED-PAYLOAD")
	return signer.SignV4(*r, AccessKey, SecretKey, "", "us-east-1")
}
