package s3_test

import (
	"strings"
	"sync/atomic"
	"testing"

	"godwit/storage"
	"godwit/storage/backend/s3"
	"godwit/storage/backend/s3/s3test"
	"godwit/storage/state/probe"
)

var preconditionFailed = s3test.Fault{Status: 412, Code: "PreconditionFailed"}

// rejectQuotes responds to quoted ETags as Ceph 16 does, and passes requests with an unquoted one to unquoted.
func rejectQuotes(unquoted func(s3test.Call) s3test.Fault) func(s3test.Call) s3test.Fault {
	return func(c s3test.Call) s3test.Fault {
		switch etag := c.Header.Get("If-Match"); {
		case etag == "":
			return s3test.Fault{}
		case strings.HasPrefix(etag, `"`):
			return preconditionFailed
		}
		return unquoted(c)
	}
}

func obeyUnquoted(c s3test.Call) s3test.Fault {
	c.Header.Set("If-Match", `"`+c.Header.Get("If-Match")+`"`)
	return s3test.Fault{}
}

func TestProbePassesWithUnquotedETags(t *testing.T) {
	t.Parallel()
	f := s3test.NewFake(t)
	f.SetFaults(rejectQuotes(obeyUnquoted))
	wantSafe(t, probe.RecordsQuick(t.Context(), openRecords(t, s3.Config{Endpoint: f.Endpoint, Bucket: "bucket"}), "state"))
	if left := f.Objects(); len(left) > 0 {
		t.Errorf("left %q", left)
	}
}

func TestUnquotedETagsAreUsedOnlyIfObeyed(t *testing.T) {
	for name, test := range map[string]struct {
		unquoted func(s3test.Call) s3test.Fault
		want     storage.Kind
	}{
		"obeyed": {obeyUnquoted, ""},
		"ignored": {func(c s3test.Call) s3test.Fault {
			c.Header.Del("If-Match")
			return s3test.Fault{}
		}, storage.ErrMismatch},
		"rejected":  {func(s3test.Call) s3test.Fault { return preconditionFailed }, storage.ErrMismatch},
		"malformed": {func(s3test.Call) s3test.Fault { return badRequest("InvalidArgument", "") }, storage.ErrMismatch},
		"outage":    {func(s3test.Call) s3test.Fault { return s3test.Fault{Status: 500} }, storage.ErrUnavailable},
	} {
		t.Run(name, func(t *testing.T) {
			f := s3test.NewFake(t)
			f.SetFaults(rejectQuotes(test.unquoted))
			records := openRecords(t, s3.Config{Endpoint: f.Endpoint, Bucket: "bucket"})
			version, err := records.Create(t.Context(), "k", []byte("old"))
			if err != nil {
				t.Fatal(err)
			}
			_, err = records.CompareAndSwap(t.Context(), "k", []byte("new"), version)
			wantKind(t, err, test.want)
			if objects := f.Objects(); len(objects) != 1 || (string(objects["bucket/k"]) == "new") != (err == nil) {
				t.Errorf("store has %q after the error %v", objects, err)
			}
			if test.want == storage.ErrUnavailable {
				f.SetFaults(rejectQuotes(obeyUnquoted))
				if _, err := records.CompareAndSwap(t.Context(), "k", []byte("new"), version); err != nil {
					t.Errorf("after the outage: %v", err)
				}
			}
		})
	}
}

func TestSpuriousMismatchKeepsQuotes(t *testing.T) {
	f := s3test.NewFake(t)
	var rejected atomic.Bool
	f.SetFaults(func(c s3test.Call) s3test.Fault {
		etag := c.Header.Get("If-Match")
		if etag != "" && !strings.HasPrefix(etag, `"`) {
			t.Errorf("sent If-Match: %s", etag)
		}
		if etag != "" && !rejected.Swap(true) {
			return preconditionFailed
		}
		return s3test.Fault{}
	})
	records := openRecords(t, s3.Config{Endpoint: f.Endpoint, Bucket: "bucket"})
	version, err := records.Create(t.Context(), "k", []byte("old"))
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []storage.Kind{storage.ErrMismatch, ""} {
		_, err = records.CompareAndSwap(t.Context(), "k", []byte("new"), version)
		wantKind(t, err, want)
	}
}
