//go:build integration || race

package systemtest

import (
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"

	"godwit/internal/faulttest"
	"godwit/internal/speedtest"
	"godwit/storage/backend/azure/azuretest"
	"godwit/storage/backend/gcs/gcstest"
	"godwit/storage/backend/s3/s3test"
)

// These tests use buckets with a key of their own, servers that lack a feature, and credentials that lack a permission.

const (
	headerEncryption = "X-Amz-Server-Side-Encryption"
	headerKMSKey     = headerEncryption + "-Aws-Kms-Key-Id"
)

var (
	accessDenied   = s3test.Fault{Status: http.StatusForbidden, Code: "AccessDenied"}
	notImplemented = s3test.Fault{Status: http.StatusNotImplemented, Code: "NotImplemented"}
)

// refuseCalls lets a server respond with a fault to the calls that match.
func refuseCalls(f *s3test.Fake, fault s3test.Fault, matches func(s3test.Call) bool) {
	f.SetFaults(func(c s3test.Call) s3test.Fault {
		if matches(c) {
			return fault
		}
		return s3test.Fault{}
	})
}

// between moves from/file in one bucket to to/file in another.
func (m objectMove) between(t *testing.T, w *copyWorld, from, to string, flags ...string) string {
	t.Helper()
	from += "from/"
	if !slices.Contains(m.args, "-r") && m.args[0] == "mv" {
		from += "file"
	}
	return w.exits(t, 0, slices.Concat(m.args, flags, []string{from, to + "to/"})...)
}

func (w *copyWorld) wantObjects(t *testing.T, want ...string) {
	t.Helper()
	if got := slices.Sorted(maps.Keys(w.s3.Objects())); !slices.Equal(got, want) {
		t.Errorf("the server has %q, want %q", got, want)
	}
}

func TestMoveToAnotherBucketTakesItsKey(t *testing.T) {
	speedtest.Full(t)
	if speedtest.Fork(t) {
		return
	}
	inEachObjectMove(t, func(t *testing.T, w *copyWorld, move objectMove) {
		w.s3.SetFaults(func(c s3test.Call) s3test.Fault {
			if strings.HasPrefix(c.Name, "partner/") && c.Header.Get(headerEncryption) == "" {
				faulttest.Hit(t)
				c.Header.Set(headerEncryption, "aws:kms")
				c.Header.Set(headerKMSKey, "default-key")
			}
			return s3test.Fault{}
		})
		w.putObject("bucket/from/file", noise(1, move.size), attributesInS3())
		wantNoWarning(t, move.between(t, w, "s3://bucket/", "s3://partner/"))
		want := attributesInS3()
		want.Set(headerKMSKey, "default-key")
		w.wantStoredWith(t, "partner/to/file", want)

		w.putObject("bucket/from/file", noise(1, move.size), attributesInS3())
		wantInOutput(t, move.between(t, w, "s3://bucket/", "s3://plain/"), "encryption key")
		w.wantStoredWith(t, "plain/to/file", http.Header{headerKMSKey: {""}})
	})
}

func TestKeysOfGoogleAndAzureStayWithTheirBucket(t *testing.T) {
	for _, move := range fileAndFolder {
		w := newCopyWorld(t)
		google := useGoogle(t)
		google.Put("bucket", "from/file", gcstest.Object{Data: []byte("text"), KMSKeyName: "projects/p/cryptoKeys/own/cryptoKeyVersions/1"})
		google.SetBucket("other", gcstest.Policy{})
		wantInOutput(t, move.between(t, w, "gs://bucket/", "gs://other/"), "encryption key")
		if got, _ := google.Get("other", "to/file"); got.KMSKeyName != "" || string(got.Data) != "text" {
			t.Errorf("the other bucket has %+v, want the content without a key", got)
		}

		azure := useAzure(t)
		azure.Put("bucket/from/file", azuretest.Blob{Data: []byte("text"), Header: http.Header{"X-Ms-Encryption-Scope": {"own"}}})
		azure.CreateContainers("other")
		wantInOutput(t, move.between(t, w, "az://bucket/", "az://other/"), "encryption key")
		if got, _ := azure.Get("other/to/file"); got.Header.Get("X-Ms-Encryption-Scope") != "" || string(got.Data) != "text" {
			t.Errorf("the other container has %+v, want the content without a scope", got)
		}
	}
}

func TestMoveToServerWithoutTags(t *testing.T) {
	speedtest.Full(t)
	if speedtest.Fork(t) {
		return
	}
	inEachObjectMove(t, func(t *testing.T, w *copyWorld, move objectMove) {
		old := s3test.NewFake(t)
		(&copyWorld{s3: old}).putObject("bucket/from/file", noise(1, move.size), http.Header{"X-Amz-Tagging": {"a=b"}, "X-Amz-Meta-Owner": {"lab"}})
		refuseCalls(w.s3, notImplemented, func(c s3test.Call) bool { return c.Op == "GetObjectTagging" || c.Header.Get("X-Amz-Tagging") != "" })
		wantInOutput(t, move.between(t, w, "s3://bucket/", "s3://new/", "--source-endpoint-url", old.Endpoint), "tags")
		w.wantStoredWith(t, "new/to/file", http.Header{"X-Amz-Meta-Owner": {"lab"}})
		if len(old.Objects()) > 0 {
			t.Error("the source is left")
		}
	})
}

func hasCondition(c s3test.Call) bool {
	return c.Header.Get("If-None-Match")+c.Header.Get("If-Match") != ""
}

func TestMoveOnServerWithoutConditions(t *testing.T) {
	speedtest.Full(t)
	if speedtest.Fork(t) {
		return
	}
	inEachObjectMove(t, func(t *testing.T, w *copyWorld, move objectMove) {
		w.putObject("bucket/from/file", noise(1, move.size), http.Header{})
		refuseCalls(w.s3, notImplemented, hasCondition)
		move.run(t, w, 0, "s3://bucket/")
		w.exits(t, 0, "sync", "s3://bucket/to/", t.TempDir(), "--archive-dir=s3://bucket/done/")
		w.wantObjects(t, "bucket/done/file")
	})
}

func TestRefusedLookupIsNoMissingObject(t *testing.T) {
	w := newCopyWorld(t)
	w.putObject("bucket/in/a.csv", []byte("text"), http.Header{})
	refuseCalls(w.s3, accessDenied, func(c s3test.Call) bool { return c.Op == "HeadObject" || c.Op == "GetObject" })
	wantInOutput(t, w.exits(t, 0, "ls", "s3://bucket/in/a.csv"), "a.csv")
	w.exits(t, 4, "ls", "s3://bucket/in/a.cs")
	w.exits(t, 4, "ls", "s3://bucket/out/a.csv")
}

func TestRemovalNeedsNoPermissionToDecrypt(t *testing.T) {
	w := newCopyWorld(t)
	w.putObject("bucket/a.csv", []byte("text"), attributesInS3())
	refuseCalls(w.s3, accessDenied, func(c s3test.Call) bool { return c.Op == "GetObject" || c.Header.Get("X-Amz-Checksum-Mode") != "" })
	w.exits(t, 0, "rm", "s3://bucket/a.csv")
	w.wantObjects(t)
}
