//go:build integration

package chaos

import (
	"context"
	"errors"
	"os"
	"regexp"
	"strings"
	"testing"

	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/webtest"
)

// TestAdvisedCommandAcceptsARoot runs the command as in a pod: without a shell, and with the variables of the service.
func TestAdvisedCommandAcceptsARoot(t *testing.T) {
	t.Parallel()
	s := serve(t, nil)
	if err := errors.Join(os.Rename(s.files, t.TempDir()+"/old"), os.Mkdir(s.files, 0o700)); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), waitTimeout)
	defer cancel()
	if err := s.AwaitStderr(ctx, `accept"`); err != nil {
		t.Fatal(err)
	}
	advice := regexp.MustCompile(`: godwit ([^"]*)"`).FindStringSubmatch(s.Stderr())
	if advice == nil {
		t.Fatalf("the log names no command:\n%s", s.Stderr())
	}
	env := environment(t, "GODWIT_SERVER="+s.url, "GODWIT_DATA_DIR="+s.data, "PATH=")
	if r := godwit(t, env, strings.Fields(advice[1])...); r.code != 0 {
		t.Fatalf("godwit %s exits with %d: %s", advice[1], r.code, r.stderr)
	}
	if err := s.AwaitStderr(ctx, "file root is available again"); err != nil {
		t.Fatal(err)
	}
	o := webtest.New(t, webtest.Options{Size: 1})
	s.create(download("t", o.URL("/f"), s.file("f")))
	if last := s.ended("t"); last.GetStatus() != pb.Transfer_COMPLETED {
		t.Errorf("the download ended as %v, want COMPLETED", last)
	}
}
