package buckettest

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"godwit/storage/backend/backendtest"
	"godwit/storage/state/probe"
)

var bucket = flag.String("bucket", "", "test the bucket at this `URL`, with the credentials of the environment")

func TestBucket(t *testing.T) {
	if *bucket == "" {
		t.Skip("-bucket is not set")
	}
	f, err := newFolder(*bucket)
	must(t, err)
	ctx, stop := signal.NotifyContext(t.Context(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	context.AfterFunc(ctx, stop) // a second signal ends the process
	fmt.Println("Testing in", f.root.URL())
	r := examine(ctx, t, f)
	date := time.Now().Format(time.DateOnly)
	fmt.Printf("\ngodwit %s on %s/%s, %s, %s\n\n%s\n", revision(), runtime.GOOS, runtime.GOARCH, f.root.Scheme().Prefix(), date, r)
	must(t, context.Cause(ctx))
}

func revision() string {
	out, err := exec.Command("git", "describe", "--always", "--dirty").Output()
	if err != nil {
		return "(unknown revision)"
	}
	return strings.TrimSpace(string(out))
}

// examine runs the checks until ctx ends, and then removes the folder.
func examine(ctx context.Context, t *testing.T, f *folder) *report {
	r := &report{}
	if !r.run(ctx, t, "access", f.checkAccess) {
		return r
	}
	defer r.run(t.Context(), t, "cleanup", func(t *testing.T) {
		if err := f.remove(t.Context()); err != nil {
			t.Errorf("remove what is left in %s: %v", f.root.URL(), err)
		}
	})
	place := backendtest.Place{Backend: f.store, Driver: f.driver, Root: f.root, Files: f}
	backendtest.RunWith(t, place, func(t *testing.T, name string, check func(*testing.T)) bool {
		return r.run(ctx, t, "backend: "+name, check)
	})
	r.run(ctx, t, "conditional writes", f.checkConditions)
	r.run(ctx, t, "takeover of an upload", f.checkTakeover)
	if f.records == nil || ctx.Err() != nil { // the probes expect the uploads and records of S3
		return r
	}
	objectsErr := r.probed("objects", probe.Parts(t.Context(), f.store, f.at("probe")))
	recordsErr := r.probed("state store", probe.Records(t.Context(), f.records, "probe"))
	if err := errors.Join(objectsErr, recordsErr); err != nil {
		t.Error(err)
	}
	return r
}

// checkAccess keeps the other checks from writing what could not be removed.
func (f *folder) checkAccess(t *testing.T) {
	_, err := f.list(t.Context())
	must(t, err)
	f.Put(t, "access", nil, time.Time{})
	must(t, f.store.Remove(t.Context(), f.at("access")))
}
