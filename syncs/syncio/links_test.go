package syncio_test

import (
	"os"
	"path/filepath"
	"testing"

	"godwit/internal/speedtest"
	"godwit/syncs/plan"
)

func (p *side) link(name, target string) {
	must(p.T, os.Symlink(target, filepath.Join(p.folder, name)))
}

func TestFollowAll(t *testing.T) {
	for _, scheme := range []string{"file", "sftp"} {
		t.Run(scheme, func(t *testing.T) { newPair(t, scheme, "file").followAll() })
	}
}

func (p *pair) followAll() {
	p.spec.Links = plan.LinksFollowAll
	p.from.put("own", "1")
	blobs := p.from.beside("blobs")
	blobs.put("a", "22")
	blobs.put("sub/b", "333")
	p.from.link("file", "../blobs/a")
	p.from.link("folder", "../blobs/sub")
	p.from.link("broken", "nothing")
	p.run("broken=skipped", "file=new", "folder/b=new", "own=new")
	blobs.put("a", "4444")
	p.run("broken=skipped", "file=changed")
	copies := map[string]string{"own": "1", "file": "4444", "folder/b": "333"}
	p.to.expect(copies)

	// What a run skips is not gone.
	p.spec.Links = plan.LinksSkip
	p.run("broken=skipped", "file=skipped", "folder=skipped", "folder/b=skipped")
	p.to.expect(copies)
}

func TestLinksOnRealServers_Long(t *testing.T) {
	speedtest.Long(t)
	newPair(t, "vsftpd", "file").followAll()
	newPair(t, "vsftpd", "file").followByDefault()
	newPair(t, "vsftpd", "file").skipLinkToFolder()
	newPair(t, "vsftpd", "ftp").avoidLoopsAndTheDestination()

	p := newPair(t, "vsftpd", "file")
	p.spec.Links = plan.LinksFollow
	p.from.put("d/f", "x")
	p.from.beside("other").put("f", "y")
	p.from.link("d/loop", "..")
	p.from.link("in", "d/f")
	p.from.link("out", "../other/f")
	p.from.link("outer", "../other")
	p.run("d/f=new", "d/loop=skipped", "in=new", "out=skipped", "outer=skipped")
}

func TestLinksAreFollowedByDefault(t *testing.T) {
	newPair(t, "file", "sftp").followByDefault()
	newPair(t, "sftp", "file").followByDefault()
}

func (p *pair) followByDefault() {
	p.from.put("d/f", "x")
	p.from.beside("other").put("f", "y")
	p.from.link("broken", "nothing")
	p.from.link("d/loop", "..")
	p.from.link("in", "d/f")
	p.from.link("out", "../other/f")
	p.from.link("outer", "../other")
	p.run("broken=skipped", "d/f=new", "d/loop=skipped", "in=new", "out=path.invalid", "outer=path.invalid")
	p.to.expect(map[string]string{"d/f": "x", "in": "x"})
}

func TestFollowAllAvoidsLoopsAndTheDestination(t *testing.T) {
	newPair(t, "file", "file").avoidLoopsAndTheDestination()
}

func (p *pair) avoidLoopsAndTheDestination() {
	p.to = p.from.beside("to")
	p.spec.Template.Destination = p.to.End
	p.spec.Links = plan.LinksFollowAll
	p.from.put("f", "x")
	other := p.from.beside("other")
	other.put("g", "y")
	other.link("back", "../from")
	p.from.link("above", "..")
	p.from.link("copy", "../to")
	p.from.link("out", "../other")
	p.run("above=skipped", "copy=skipped", "f=new", "out/back=skipped", "out/g=new")
	p.run("above=skipped", "copy=skipped", "out/back=skipped")
}

func TestFeedFollowsLinks(t *testing.T) {
	p := newPair(t, "file", "file")
	p.spec.Delete = ""
	p.spec.Outbox = true
	p.spec.Links = plan.LinksFollow
	p.from.put("a", "x")
	p.from.link("b", "a")
	p.run("a=new", "b=new")
	p.to.expect(map[string]string{"a": "x", "b": "x"})
}

func TestFilterDoesNotHideASkippedLinkToAFolder(t *testing.T) {
	newPair(t, "sftp", "file").skipLinkToFolder()
	p := newPair(t, "file", "file")
	p.skipLinkToFolder()
	p.spec.Links = plan.LinksFollow
	p.run("folder=skipped")
	p.spec.Filter.Exclude = []string{"folder"}
	p.run()
}

func (p *pair) skipLinkToFolder() {
	p.spec.Links = plan.LinksSkip
	p.spec.Filter.Include = []string{"*.csv"}
	p.from.put("a.csv", "x")
	p.from.beside("other").put("b.csv", "y")
	p.from.link("file", "a.csv")
	p.from.link("broken", "nothing")
	p.from.link("folder", "../other")
	p.run("a.csv=new", "folder=skipped")
}
