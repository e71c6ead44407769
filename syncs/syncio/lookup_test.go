package syncio_test

import (
	"fmt"
	"iter"
	"slices"
	"strings"
	"testing"
	"time"

	"godwit/storage/backend/ftp/ftptest"
	"godwit/syncs/plan"
	"godwit/syncs/syncio"
	"godwit/transfer/place"
)

func TestLookupsNeedOneLogin(t *testing.T) {
	for _, refusal := range []string{"530 Sorry, the maximum number of clients (1) for this user are already connected.", "530 Login incorrect."} {
		p := newPair(t, "ftp", "file")
		var paths []string
		for i := range 20 {
			paths = append(paths, fmt.Sprintf("%02d", i))
			p.from.put(paths[i], "content")
		}
		server := ftptest.New(t, p.from.folder)
		server.Rewrite(func(reply string) string {
			if strings.HasPrefix(reply, "230") && server.Accepted.Load() > 1 {
				return refusal
			}
			return reply
		})
		p.spec.Template.Source.Place = place.Of("ftp://" + server.Addr + "/")
		syncer, err := syncio.New(p.backends, &p.spec, p.spec.Rules(1, p.from.clock))
		must(t, err)
		found := slices.Collect(syncer.Lister().NamedSource(t.Context(), paths))
		if !slices.EqualFunc(found, paths, func(f plan.File, path string) bool { return f.Path == path && f.Err == nil && !f.Absent }) {
			t.Errorf("if further logins get %q: found %+v, want all %d files", refusal, found, len(paths))
		}
	}
}

func TestListedFolderIsNotMissing(t *testing.T) {
	for _, scheme := range []string{"file", "s3", "http", "webdav", "ftp", "sftp"} {
		t.Run(scheme, func(t *testing.T) {
			p := newPair(t, scheme, "file")
			p.from.put("a", "1")
			p.from.put("full/deep/b", "1")
			if scheme == "s3" {
				p.from.put("empty/", "")
			} else {
				p.from.put("empty/b", "1")
				p.from.remove("empty/b")
			}
			p.spec.Filter.Files = []string{"a", "absent", "empty", "full"}
			rules := p.spec.Rules(1, time.Now())
			syncer, err := syncio.New(p.backends, &p.spec, rules)
			must(t, err)
			lister := syncer.Lister()
			expect := func(source iter.Seq[plan.File]) {
				t.Helper()
				var vanished []string
				var folders int64
				for page, err := range plan.Pages(rules, plan.Input{
					Source: source, Destination: lister.ListDestination(t.Context(), ""),
					Index: func(func([]plan.Entry, error) bool) {}, HasFolder: lister.SourceFolders(t.Context()),
				}) {
					must(t, err)
					for _, e := range page.Entries {
						if e.Outcome == plan.Vanished {
							vanished = append(vanished, e.Path)
						}
					}
					folders = page.Next.Findings.ListedFolders
				}
				if !slices.Equal(vanished, []string{"absent"}) || folders != 2 {
					t.Errorf("partial=%t: %q are missing and %d are folders, want only absent and 2", rules.Partial, vanished, folders)
				}
			}
			expect(lister.ListSource(t.Context(), ""))
			if scheme == "file" || scheme == "sftp" || scheme == "webdav" { // a lookup tells folders from files
				rules.Partial = true
				expect(lister.NamedSource(t.Context(), p.spec.Filter.Files))
			}
		})
	}
}
