//go:build integration || race

package systemtest

import (
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"godwit/client"
	"godwit/node/config"
	"godwit/node/nodetest"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/s3/s3test"
)

// lists checks the recursive listing of a URL. An error is written as "!" and its code.
func (p *parity) lists(url string, want ...string) {
	p.Helper()
	var got []string
	for entry, err := range p.c.Entries(p.ctx, &pb.ListEntriesRequest{Url: url, Recursive: true}) {
		if err != nil {
			got = append(got, "!"+client.CodeOf(err))
		} else {
			got = append(got, client.EntryPath(entry))
		}
	}
	if !slices.Equal(got, want) {
		p.Errorf("%s: got %q, want %q", url, got, want)
	}
}

func TestListingsObeyTheFileRoots(t *testing.T) {
	p := newParity(t, func(c *config.Config) { c.FileRoots = append(c.FileRoots, c.DataDir) })
	data := p.cfg.DataDir
	outside := t.TempDir()
	for _, err := range []error{
		os.WriteFile(filepath.Join(outside, "f"), nil, 0o600), os.WriteFile(filepath.Join(p.root, "f"), nil, 0o600),
		os.Symlink(outside, filepath.Join(p.root, "out")), os.Symlink("state", filepath.Join(data, "link")), os.Symlink(".", filepath.Join(data, "self")),
	} {
		if err != nil {
			t.Fatal(err)
		}
	}
	p.lists("file://"+p.root, "f", "out")
	for _, path := range []string{outside, filepath.Dir(p.root), p.root + "/out", p.root + "/out/f", data + "/state", data + "/link/", data + "/secrets.key"} {
		p.lists("file://"+path, "!path.denied")
	}
	for _, path := range []string{data, data + "/self"} {
		for entry, err := range p.c.Entries(p.ctx, &pb.ListEntriesRequest{Url: "file://" + path, Recursive: true}) {
			if err != nil || strings.HasPrefix(entry.GetPath(), "state") || entry.GetPath() == "secrets.key" {
				t.Errorf("the listing of %s has %v, %v; want neither the state, the secrets key nor an error", path, entry, err)
			}
		}
	}
}

func TestListingsLeaveOutTheStateInS3(t *testing.T) {
	fake := s3test.NewFake(t)
	t.Setenv("AWS_ACCESS_KEY_ID", s3test.AccessKey)
	t.Setenv("AWS_SECRET_ACCESS_KEY", s3test.SecretKey)
	o := newOrigin(t)
	p := newParityAlone(t, func(c *config.Config) { c.StateStore = "s3://state/godwit?endpoint=" + fake.Endpoint })
	p.create(&pb.Transfer{Id: "t", Source: &pb.Endpoint{Url: o.URL("/f")}, Destination: &pb.Endpoint{Url: "s3://state/godwit2/f"}})
	p.eventually("the download has completed", func() bool { return nodetest.Must(p.c.Get(p.ctx, "t"))(p).GetStatus() == pb.Transfer_COMPLETED })
	p.lists("s3://state", "godwit2/f")
	p.lists("s3://state/godwit", "!key.reserved")
	p.lists("s3://state/godwit-spool/", "!key.reserved")
}

func TestListingsObeyTheEgressRules(t *testing.T) {
	p, denied := newParityWithDenied(t)
	for _, scheme := range []string{"http", "ftp", "sftp"} {
		p.lists(scheme+"://"+denied+"/", "!egress.denied")
	}
}

func TestListingWithPlainHTTP(t *testing.T) {
	p := newParity(t)
	for _, name := range []string{"a", "b", "c"} {
		if err := os.WriteFile(filepath.Join(p.root, name), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, tc := range []struct {
		query, site   string
		status, lines int
	}{
		{"&after=a&recursive", "none", http.StatusOK, 2},
		{"/missing", "none", http.StatusNotFound, 0},
		{"", "cross-site", http.StatusForbidden, 0},
	} {
		req := nodetest.Must(http.NewRequestWithContext(p.ctx, http.MethodGet, "http://"+p.node.Addr()+"/v1/entries?url=file://"+p.root+tc.query, nil))(p)
		req.Header.Set("Sec-Fetch-Site", tc.site)
		req.Close = true
		resp := nodetest.Must(http.DefaultClient.Do(req))(p)
		body := string(nodetest.Must(io.ReadAll(resp.Body))(p))
		_ = resp.Body.Close()
		if resp.StatusCode != tc.status || strings.Count(body, `{"path":`) != tc.lines {
			t.Errorf("listing %q from the site %q = %s %s, want %d with %d entries",
				tc.query, tc.site, resp.Status, body, tc.status, tc.lines)
		}
	}
}
