package buckettest

import (
	"errors"
	"maps"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"godwit/internal/cloudtest"
	"godwit/internal/speedtest"
	"godwit/storage/backend"
	"godwit/storage/backend/account/accounttest"
	"godwit/storage/backend/azure/azuretest"
	"godwit/storage/backend/s3/s3test"
	"godwit/storage/state/probe"
)

// useFakes points the environment at this machine.
func useFakes(t *testing.T, variables ...string) {
	if *bucket != "" {
		t.Skip("-bucket is set")
	}
	for _, variable := range cloudtest.Environ([]string{"HOME=" + t.TempDir(), "AWS_PROFILE="}, variables...) {
		name, value, _ := strings.Cut(variable, "=")
		t.Setenv(name, value)
	}
}

func useFakeS3(t *testing.T) *s3test.Fake {
	fake := s3test.NewFake(t)
	useFakes(t, "AWS_ENDPOINT_URL="+fake.Endpoint, "AWS_ACCESS_KEY_ID="+s3test.AccessKey, "AWS_SECRET_ACCESS_KEY="+s3test.SecretKey)
	return fake
}

func open(t *testing.T, url string) *folder {
	f, err := newFolder(url)
	must(t, err)
	return f
}

func expectRow(t *testing.T, r *report, want string) {
	t.Helper()
	if !strings.Contains(strings.Join(strings.Fields(r.String()), " "), want) {
		t.Errorf("%q is missing from\n%s", want, r)
	}
}

// examineFake checks that a run leaves the bucket as it was.
func examineFake(t *testing.T, url string, keys func() []string) *report {
	speedtest.Full(t)
	open(t, url).Put(t, "of another run", nil, time.Time{})
	before := slices.Sorted(slices.Values(keys()))
	f := open(t, url)
	_, err := f.store.Begin(t.Context(), f.at("unfinished"), backend.BeginOptions{Token: "left", Size: 1})
	must(t, err)
	r := examine(t.Context(), t, f)
	for _, row := range []string{"backend: Move | pass", "backend: RenewedLogin | skip", "conditional writes | pass", "cleanup | pass"} {
		expectRow(t, r, row)
	}
	if after := slices.Sorted(slices.Values(keys())); !slices.Equal(after, before) {
		t.Errorf("the bucket has %q, want %q", after, before)
	}
	return r
}

func TestFakeS3(t *testing.T) {
	fake := useFakeS3(t)
	r := examineFake(t, "s3://bucket/a/b/", func() []string { return slices.AppendSeq(fake.Uploads(), maps.Keys(fake.Objects())) })
	expectRow(t, r, "state store: swap race | pass")
}

func TestFakeProviders(t *testing.T) {
	for _, scheme := range accounttest.Schemes {
		t.Run(scheme, func(t *testing.T) {
			fake := accounttest.New(scheme, "bucket")
			server := httptest.NewServer(fake)
			defer server.Close()
			name, value := fake.Variable(server.URL)
			useFakes(t, name+"="+value)
			examineFake(t, scheme+"://bucket", fake.Keys)
		})
	}
}

func TestFakeWithRealFolders_Long(t *testing.T) {
	speedtest.Long(t)
	fake := azuretest.Start(t, "box")
	fake.Hierarchical = true
	useFakes(t, "AZURE_STORAGE_CONNECTION_STRING="+azuretest.ConnectionString(fake.Endpoint))
	examineFake(t, "az://box", fake.Names)
}

func TestUnsafeStoreFails(t *testing.T) {
	speedtest.Slow(t)
	useFakeS3(t).Ignore("If-Match")
	r := &report{}
	if r.probed("state store", probe.RecordsQuick(t.Context(), open(t, "s3://bucket").records, "probe")) == nil {
		t.Error("no error")
	}
	expectRow(t, r, "state store: stale swap | fail")
}

func TestBadURLs(t *testing.T) {
	for _, url := range []string{"bucket", "s3://", "gs:///prefix", "ftp://127.0.0.1/a", "az://box?sig=1"} {
		if _, err := newFolder(url); !errors.Is(err, errUsage) {
			t.Errorf("newFolder(%q): error %v, want %v", url, err, errUsage)
		}
	}
}
