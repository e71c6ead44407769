package s3_test

import (
	"testing"

	"godwit/internal/speedtest"
	"godwit/storage/backend/s3"
	"godwit/storage/backend/s3/s3test"
	"godwit/storage/state/probe"
	"godwit/storage/storagetest"
)

func wantSafe(t *testing.T, report probe.Report) {
	t.Helper()
	for _, c := range report.Checks {
		if c.Outcome != probe.Pass {
			t.Errorf("the probe reports %+v, want the outcome %v", c, probe.Pass)
		}
	}
	if !report.Safe {
		t.Error("not safe")
	}
}

func TestProbeOnVersity(t *testing.T) {
	v := s3test.StartVersity(t)
	bucket := v.Bucket(t, "probed")
	cfg := s3.Config{Endpoint: v.Endpoint, Bucket: bucket}
	rs := openRecords(t, cfg)
	wantSafe(t, probe.RecordsQuick(t.Context(), rs, "state"))
	wantSafe(t, probe.Parts(t.Context(), openObjects(t, cfg), storagetest.At(bucket+"/probe")))
	if left, err := rs.List(t.Context(), "", "", 10); err != nil || len(left) > 0 {
		t.Errorf("left %q, %v", left, err)
	}
	if left := v.Uploads(t, bucket); len(left) > 0 {
		t.Errorf("left %q", left)
	}
}

// The probe detects a server that ignores a condition.
func TestProbeFindsLyingServer(t *testing.T) {
	for _, header := range []string{"If-None-Match", "If-Match"} {
		f := s3test.NewFake(t)
		f.Ignore(header)
		report := probe.RecordsQuick(t.Context(), openRecords(t, s3.Config{Endpoint: f.Endpoint, Bucket: "bucket"}), "state")
		if report.Safe {
			t.Errorf("a server that ignores %s is called safe: %+v", header, report.Checks)
		}
	}
	f := s3test.NewFake(t)
	f.Ignore("If-None-Match")
	report := probe.Parts(t.Context(), openObjects(t, s3.Config{Endpoint: f.Endpoint}), storagetest.At("bucket/probe"))
	if report.Safe {
		t.Errorf("a server that replaces objects is called safe: %+v", report.Checks)
	}
}

func TestProbeOnFake(t *testing.T) {
	speedtest.Full(t)
	t.Parallel()
	f := s3test.NewFake(t)
	cfg := s3.Config{Endpoint: f.Endpoint, Bucket: "bucket"}
	wantSafe(t, probe.Records(t.Context(), openRecords(t, cfg), ""))
	wantSafe(t, probe.Parts(t.Context(), openObjects(t, cfg), storagetest.At("bucket/probe")))
	if len(f.Objects()) != 0 || len(f.Uploads()) != 0 {
		t.Errorf("left %d objects and %q", len(f.Objects()), f.Uploads())
	}
}
