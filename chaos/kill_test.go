//go:build integration

package chaos

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"godwit/chaos/nodes"
	"godwit/internal/speedtest"
	"godwit/storage/backend/s3/s3test"
	"godwit/storage/backend/webtest"
)

// chosen reports whether the i-th row of a table also gets the slower tests that each start a
// process. One row in eight does, or every row if the long tests are enabled.
func chosen(i int) bool { return everything || i%8 == 0 }

// killed runs `godwit get` and kills it each time the origin has served a given
// share of the content, then runs it to the end.
type killed struct {
	t      *testing.T
	origin *webtest.Origin
	size   int64
	args   []string
	env    []string
}

func newKilled(t *testing.T, size int64, dest string, env ...string) *killed {
	t.Helper()
	origin := webtest.New(t, webtest.Options{Size: size, Seed: 7, Behavior: webtest.Behavior{Rate: rate}})
	return &killed{
		t: t, origin: origin, size: size, env: env,
		args: []string{"get", origin.URL("/big"), dest, "--data-dir", t.TempDir(), "--no-progress", "--connections", "2"},
	}
}

// killAt starts the command and kills it when the origin has served n bytes in total. It reports
// false if the command exited before that.
func (k *killed) killAt(n int64) bool {
	k.t.Helper()
	p, err := nodes.Start(binary(k.t), k.args, k.env)
	if err != nil {
		k.t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(k.t.Context(), time.Minute)
	defer cancel()
	served := make(chan error, 1)
	go func() { served <- k.origin.WaitServed(ctx, n) }()
	select {
	case err := <-served:
		if err != nil {
			k.t.Fatalf("waiting until the origin has served %d bytes: %v\n%s", n, err, p.Stderr())
		}
	case <-p.Done():
	}
	p.Kill()
	code, err := p.Wait(ctx)
	return err == nil && code == -1
}

// finish runs the command to its end.
func (k *killed) finish() (code int, p *nodes.Process) {
	k.t.Helper()
	p, err := nodes.Start(binary(k.t), k.args, k.env)
	if err != nil {
		k.t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(k.t.Context(), 2*time.Minute)
	defer cancel()
	code, err = p.Wait(ctx)
	if err != nil {
		p.Kill()
		k.t.Fatalf("waiting for the last run to end: %v\n%s", err, p.Stderr())
	}
	return code, p
}

func digestOf(t *testing.T, r io.Reader) string {
	t.Helper()
	h := sha256.New()
	if _, err := io.Copy(h, r); err != nil {
		t.Fatal(err)
	}
	return hex.EncodeToString(h.Sum(nil))
}

// judgeWaste fails the test if the kills wasted too many bytes. The argument each is the allowance
// per kill.
func (k *killed) judgeWaste(kills int, each int64) {
	k.t.Helper()
	extra := k.origin.BytesServed() - k.size
	k.t.Logf("%d kills cost %.1f MiB", kills, float64(extra)/mib)
	if extra > int64(kills)*each {
		k.t.Errorf("the origin served %d bytes beyond the content, %d are allowed for each of %d kills", extra, each, kills)
	}
}

func TestKillGetToFile(t *testing.T) {
	t.Parallel()
	dest := filepath.Join(t.TempDir(), "big")
	k := newKilled(t, size, dest)
	kills := 0
	for _, percent := range []int64{50, 90} {
		if k.killAt(size * percent / 100) {
			kills++
		}
		if _, err := os.Stat(dest); err == nil && percent < 90 {
			t.Fatal("the destination exists before the content is whole")
		}
	}
	if code, p := k.finish(); code != 0 {
		t.Fatalf("exit %d\n%s", code, p.Stderr())
	}
	f, err := os.Open(dest)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if got := digestOf(t, f); got != k.origin.SHA256() {
		t.Errorf("sha256 %s, want %s", got, k.origin.SHA256())
	}
	if kills < 2 {
		t.Errorf("only %d kills met a running download", kills)
	}
	k.judgeWaste(kills, inFlight)
	left, err := filepath.Glob(filepath.Join(filepath.Dir(dest), ".*"))
	if err != nil || len(left) > 0 {
		t.Errorf("left behind: %v %v", left, err)
	}
}

func TestKillGetToS3_Long(t *testing.T) {
	speedtest.Long(t)
	t.Parallel()
	fake := s3test.NewFake(t)
	k := newKilled(t, size*3/2, "s3://results/big", "AWS_ACCESS_KEY_ID=k", "AWS_SECRET_ACCESS_KEY=s", "AWS_ENDPOINT_URL="+fake.Endpoint)
	k.toS3()
	body := fake.Objects()["results/big"]
	if got := digestOf(t, strings.NewReader(string(body))); got != k.origin.SHA256() {
		t.Errorf("sha256 %s of %d bytes, want %s", got, len(body), k.origin.SHA256())
	}
	if left := fake.Uploads(); len(left) > 0 {
		t.Errorf("left behind: %v", left)
	}
}

// TestKillGetToVersity_Long kills a download to versitygw, a third-party S3 server.
func TestKillGetToVersity_Long(t *testing.T) {
	speedtest.Long(t)
	t.Parallel()
	server := s3test.StartVersity(t)
	bucket := server.Bucket(t, "results")
	k := newKilled(t, size*3/2, "s3://"+bucket+"/big",
		"AWS_ACCESS_KEY_ID="+s3test.AccessKey, "AWS_SECRET_ACCESS_KEY="+s3test.SecretKey, "AWS_ENDPOINT_URL="+server.Endpoint)
	k.toS3()
	f, err := os.Open(filepath.Join(server.Dir, bucket, "big"))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if got := digestOf(t, f); got != k.origin.SHA256() {
		t.Errorf("sha256 %s, want %s", got, k.origin.SHA256())
	}
	if left := server.Uploads(t, bucket); len(left) > 0 {
		t.Errorf("left behind: %v", left)
	}
}

// toS3 kills a download to S3 near its end and finishes it. Data stays in memory until a part is
// complete.
func (k *killed) toS3() {
	k.t.Helper()
	if !k.killAt(k.size * 9 / 10) {
		k.t.Fatal("the download ended before it was killed")
	}
	if code, p := k.finish(); code != 0 {
		k.t.Fatalf("exit %d\n%s", code, p.Stderr())
	}
	k.judgeWaste(1, 64*mib)
}

// TestKillAndChange_Long changes the content at the moment of the kill: same length,
// new ETag. The result must be the new content, whole.
func TestKillAndChange_Long(t *testing.T) {
	speedtest.Long(t)
	t.Parallel()
	dest := filepath.Join(t.TempDir(), "big")
	k := newKilled(t, size, dest)
	if !k.killAt(size / 2) {
		t.Fatal("the download ended before it was killed")
	}
	k.origin.Change()
	if code, p := k.finish(); code != 0 {
		t.Fatalf("exit %d\n%s", code, p.Stderr())
	}
	f, err := os.Open(dest)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if err := k.origin.Content().Verify(f); err != nil {
		t.Error(err)
	}
}
