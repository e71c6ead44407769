package plan_test

import (
	"strings"
	"testing"

	"godwit/syncs/plan"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

func between(source, destination string) plan.Spec {
	return plan.Spec{Template: request.Spec{Source: place.EndAt(source), Destination: place.EndAt(destination)}}
}

func normalized(t *testing.T, s plan.Spec) *plan.Spec {
	t.Helper()
	normal, e := plan.Normalize(s)
	if e != nil {
		t.Fatalf("Normalize: %v, want no error", e)
	}
	if again, e := plan.Normalize(normal); e != nil || !again.Equal(&normal) {
		t.Fatalf("normalized again: %+v, %v; want %+v", again, e, normal)
	}
	return &normal
}

func TestSpecDerivesName(t *testing.T) {
	name := normalized(t, between("https://example.com/pub/?sig=1", "s3://data/a/")).Name
	same := between("HTTPS://example.com:443/pub?sig=2", "s3://data/a")
	same.Delete = plan.DeleteAll
	if got := normalized(t, same).Name; got != name {
		t.Errorf("another spelling has the name %s, want %s", got, name)
	}
	otherServer := between("https://example.com/pub/", "s3://data/a/")
	otherServer.Template.Destination.Account.S3.Endpoint = "https://s3.example.com"
	for _, other := range []plan.Spec{otherServer, between("https://example.com/pub/", "s3://data/b/")} {
		if normalized(t, other).Name == name {
			t.Errorf("%+v has the same name", other.Template)
		}
	}
}

func TestSpecValidation(t *testing.T) {
	for name, tc := range map[string]struct {
		change func(*plan.Spec)
		want   errcode.Code
	}{
		"destination in source": {func(s *plan.Spec) { s.Template.Destination.Place = place.Of("file:///a/b") }, errcode.DestInvalid},
		"deletions above the source": {func(s *plan.Spec) {
			s.Template.Destination.Place = place.Of("file:///")
			s.Delete = plan.DeleteOwn
		}, errcode.DestInvalid},
		"source at another name of the server": {func(s *plan.Spec) {
			s.Template.Source.Place = place.Of("s3://data/q/in/")
			s.Template.Destination.Place = place.Of("s3://data/q/")
			s.Delete = plan.DeleteAll
			s.Template.Source.Account.S3.Endpoint = "http://127.0.0.1:1"
		}, errcode.DestInvalid},
		"web destination":       {func(s *plan.Spec) { s.Template.Destination.Place = place.Of("https://example.com/") }, errcode.DestInvalid},
		"backup as destination": {func(s *plan.Spec) { s.BackupDir = "file:///ab" }, errcode.DestInvalid},
		"backup elsewhere":      {func(s *plan.Spec) { s.BackupDir = "s3://data/old" }, errcode.DestInvalid},
		"mirrors":               {func(s *plan.Spec) { s.Template.Mirrors = []place.Place{place.Of("https://example.com/")} }, errcode.Field},
		"perms in a bucket": {func(s *plan.Spec) {
			s.Perms = true
			s.Template.Destination.Place = place.Of("s3://data/")
		}, errcode.Field},
		"limit without delete": {func(s *plan.Spec) { s.MaxDelete.Off = true }, errcode.Field},
		"escaping path":        {func(s *plan.Spec) { s.Filter.Files = []string{"../x"} }, errcode.PathEscape},
		"name":                 {func(s *plan.Spec) { s.Name = "a/b" }, errcode.ID},
	} {
		s := *normalized(t, between("file:///a", "file:///ab"))
		tc.change(&s)
		if _, e := plan.Normalize(s); e == nil || e.Code != tc.want {
			t.Errorf("%s: %v, want %s", name, e, tc.want)
		}
	}
}

func TestSpecAllowsSamePrefixOnDifferentServers(t *testing.T) {
	s := between("s3://data/a", "s3://data/a")
	s.Template.Source.Account = place.Account{S3: place.S3{Endpoint: "https://s3.example.com"}}
	normalized(t, s)
}

func TestLargeFileSpec(t *testing.T) {
	sum := content.Checksum{Algorithm: "md5", Digits: "0123456789abcdef0123456789abcdef"}
	s := between("https://example.com/pub", "sftp://example.com/in")
	s.Checksums = map[string]content.Checksum{"d/a b": sum}
	spec := normalized(t, s)
	f, e := spec.File("id", &plan.Entry{Path: "d/a b"})
	if e != nil || f.Source.URL() != "https://example.com/pub/d/a%20b" || f.Outgoing.Name != "d/a b" || f.Declared.Strongest() != sum || f.Replaces() {
		t.Errorf("new file: %+v, %v", f, e)
	}
	if f, e = spec.File("id", &plan.Entry{Path: "b", Destination: &content.Version{}}); e != nil || !f.Replaces() || f.HasChecksum() {
		t.Errorf("changed file: %+v, %v", f, e)
	}
}

func TestMoveRejectsUnsafeSettings(t *testing.T) {
	for name, change := range map[string]func(*plan.Spec){
		"deletions":              func(s *plan.Spec) { s.Delete = plan.DeleteOwn },
		"followed links":         func(s *plan.Spec) { s.Links = plan.LinksFollow },
		"unchecked sizes":        func(s *plan.Spec) { s.Template.IgnoreSize = true },
		"a web server":           func(s *plan.Spec) { s.Template.Source = place.EndAt("https://example.com/") },
		"archive as source":      func(s *plan.Spec) { s.ArchiveDir = "file:///from" },
		"archive in destination": func(s *plan.Spec) { s.ArchiveDir = "file:///to/done" },
		"archive elsewhere":      func(s *plan.Spec) { s.ArchiveDir = "s3://data/done" },
	} {
		s := between("file:///from", "file:///to")
		s.RemoveSource = true
		normalized(t, s)
		change(&s)
		if _, err := plan.Normalize(s); err == nil {
			t.Errorf("a move with %s is accepted", name)
		}
	}
}

func TestSyncIntoParentFolder(t *testing.T) {
	up := between("file:///a/caf%C3%A9/b", "file:///a")
	if got := normalized(t, up).NestedSource(); got != "café/b/" {
		t.Errorf("the source is at %q", got)
	}
	for path, want := range map[string]bool{
		"café/b/c": true, "CAFÉ/B/c": true, "cafe\u0301/b/c": true, "café./b /": true,
		"b": false, "café/b": false, "café/c/b/": false, "cafés/b/c": false,
	} {
		if got := plan.MayEnter(path, "café/b/"); got != want {
			t.Errorf("%q may enter the source: %t, want %t", path, got, want)
		}
	}
	for name, change := range map[string]func(*plan.Spec){
		"deletions":   func(s *plan.Spec) { s.Delete = plan.DeleteAll },
		"links":       func(s *plan.Spec) { s.Links = plan.LinksFollow },
		"same folder": func(s *plan.Spec) { s.Template.Source = s.Template.Destination },
	} {
		s := up
		change(&s)
		if _, e := plan.Normalize(s); e == nil || e.Code != errcode.DestInvalid {
			t.Errorf("%s: got %v", name, e)
		}
	}
}

func TestHTTPDestinationSuggestsWebDAV(t *testing.T) {
	_, e := plan.Normalize(between("s3://data/a/", "https://example.com/share/"))
	if e == nil || !strings.Contains(e.Error(), "use webdavs:// instead of https://") {
		t.Errorf("a sync to an https:// URL is refused with %v, want advice to use webdavs://", e)
	}
}
