package syncio_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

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
