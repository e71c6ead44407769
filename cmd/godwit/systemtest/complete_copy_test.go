//go:build integration || race

package systemtest

import (
	"maps"
	"testing"

	"godwit/internal/speedtest"
	"godwit/storage/backend/sftp/sftptest"
)

func TestEmptyFoldersByDefault(t *testing.T) {
	const tree = "a/x=1 a/r/e/"
	const both = tree + " b/x=1 b/r/e/"
	playSituations(t, []situation{
		{name: "copy", before: tree, commands: "cp -r a b; check a b", after: both},
		{name: "sync", before: tree, commands: "sync a b; check a b", after: both},
		{name: "later run", before: "a/x=1", commands: "sync a b; + a/r/e/; sync a b", after: both},
		{name: "empty source", before: "a/", commands: "cp -r a b", after: "a/ b/"},
		{name: "move", before: tree, commands: "sync a b --remove-source", after: "a/r/e/ b/x=1 b/r/e/"},
		{name: "check of a missing one", before: tree + " b/x=1", commands: "check a b", code: 7, says: "missing  r/e/"},
		{name: "check of an extra one", before: "a/x=1 b/x=1 b/e/", commands: "check a b", code: 7, says: "extra    e/"},
		{
			name:     "deleted with its parents",
			before:   tree + " a/r/y=2 b/foreign/",
			commands: "sync a b --delete; mv -r a/r c; sync a b --delete",
			after:    "a/x=1 b/x=1 b/foreign/ c/e/ c/y=2",
		},
		{name: "delete all", before: "a/x=1 b/r/e/", commands: "sync a b --delete=all", after: "a/x=1 b/x=1"},

		{name: "left out", before: tree, commands: "sync a b --empty-dirs=false; check a b --empty-dirs=false", after: tree + " b/x=1"},
		{name: "stored choice", before: tree, commands: "sync create n a b --empty-dirs=false; sync run n", after: tree + " b/x=1"},
		{name: "reset choice", before: tree, commands: "sync create n a b --empty-dirs=false; sync set n --unset empty-dirs; sync run n", after: both},
		{name: "filter", before: tree, commands: "sync a b --include x; check a b --include x", after: tree + " b/x=1"},
		{name: "bucket", before: tree, commands: "sync a s3://one/b; check a s3://one/b; check s3://one/b a", after: tree + " s3://one/b/x=1"},
		{name: "dry run", before: tree, commands: "sync a b --dry-run"},
		{name: "outbox", before: tree, commands: "sync a b --outbox", after: tree + " b/x=1"},
		{name: "one way", before: "a/x=1 b/x=1 b/e/", commands: "check a b --one-way"},
		{name: "no deletion", before: tree, commands: "sync a b; mv -r a/r c; sync a b", after: "a/x=1 b/x=1 b/r/e/ c/e/"},
		{
			name:     "collected delivery",
			before:   "a/r/x=1",
			commands: "sync a b --remove-source; mv -r b/r c; + a/y=2; sync a b --remove-source",
			after:    "a/r/ b/y=2 c/x=1",
		},
	})
}

func TestLinksByDefault(t *testing.T) {
	const (
		tree     = "a/d/x=1 a/l->d/x a/m->d"
		harmless = "a/x=1 a/broken->nothing a/far->/nonexistent/x a/self->self a/here->."
		outside  = "a/x=1 key=2 a/k->../key"
		uploaded = " s3://one/b/x=1"
		followed = " s3://one/b/d/x=1 s3://one/b/l=1 s3://one/b/m/x=1"
	)
	playSituations(t, []situation{
		{name: "kept", before: tree, commands: "cp -r a b; check a b", after: tree + " b/d/x=1 b/l->d/x b/m->d"},
		{name: "kept with a wildcard", before: tree, commands: "cp -r a/l* b/", after: tree + " b/l->d/x"},
		{name: "kept outside link", before: outside, commands: "sync a b; check a b", after: outside + " b/x=1 b/k->../key"},
		{name: "followed", before: tree, commands: "sync a s3://one/b; check a s3://one/b", after: tree + followed},
		{name: "followed by put", before: tree, commands: "put a/ s3://one/b/", after: tree + followed},
		{name: "followed by a wildcard", before: tree, commands: "cp a/l* s3://one/b/", after: tree + " s3://one/b/l=1"},
		{name: "outside for a wildcard", before: outside, commands: "cp a/* s3://one/b/", code: 7, says: "--links skip", after: outside + uploaded},
		{name: "young enough", before: tree, commands: "sync a b --max-age 9999d; sync a b --max-age 9999d", after: tree + " b/d/x=1 b/l->d/x b/m->d"},
		{name: "outside", before: outside, commands: "sync a s3://one/b", code: 7, says: "--links follow-all", after: outside + uploaded},
		{name: "outside for put", before: outside, commands: "put a/ s3://one/b/", code: 7, says: "--links skip", after: outside + uploaded},
		{name: "outside for check", before: outside + uploaded, commands: "check a s3://one/b", code: 7, says: "--links skip"},
		{name: "move to a bucket", before: "a/x=1 a/l->x", commands: "mv -r a s3://one/b", code: 7, says: "--links skip", after: "a/l->x" + uploaded},
		{
			name:     "file becomes a link",
			before:   "a/x=1 a/y=2",
			commands: "sync a b; rm a/x --yes; + a/x->y; sync a b",
			after:    "a/x->y a/y=2 b/x->y b/y=2",
		},
		{
			name:     "link becomes a file",
			before:   outside,
			commands: "sync a b; rm a/k --yes; + a/k=3; sync a b",
			after:    "a/x=1 a/k=3 key=2 b/x=1 b/k=3",
		},
		{
			name:     "link becomes a folder",
			before:   "a/x=1 out/y=2 a/d->../out",
			commands: "sync a b; rm a/d --yes; + a/d/y=3; sync a b --delete",
			after:    "a/x=1 out/y=2 a/d/y=3 b/x=1 b/d/y=3",
		},
		{
			name:     "target is deleted",
			before:   "a/x=1 a/y=2 a/l->y",
			commands: "sync a s3://one/b; rm a/y --yes; sync a s3://one/b --delete; check a s3://one/b",
			after:    "a/x=1 a/l->y" + uploaded,
		},
		{
			name:     "folder moves to another disk",
			before:   "a/x=1 a/d/y=2",
			commands: "sync a b; mv -r a/d disk; + a/d->../disk; sync a b --delete",
			code:     7,
			after:    "a/x=1 a/d->../disk disk/y=2 b/x=1 b/d/y=2",
		},

		{name: "no data", before: harmless, commands: "sync a s3://one/b; check a s3://one/b", after: harmless + uploaded},
		{name: "no data for put", before: harmless, commands: "put a/ s3://one/b/", after: harmless + uploaded},
		{name: "no data for a wildcard", before: harmless, commands: "cp a/* s3://one/b/", after: harmless + uploaded},
		{name: "too young", before: tree + " b/", commands: "sync a b --remove-source --min-age 9999d; check a b --min-age 9999d", code: 4},
		{name: "no data for a move", before: "a/x=1 a/l->nothing", commands: "mv -r a s3://one/b", after: "a/l->nothing" + uploaded},
		{name: "skipped", before: outside, commands: "sync a s3://one/b --links skip; check a s3://one/b --links skip", after: outside + uploaded},
		{name: "skipped by a wildcard", before: tree + " a/y=2", commands: "cp a/* b/ --links skip", after: tree + " a/y=2 b/y=2"},
		{name: "outside skipped by a wildcard", before: outside, commands: "cp a/* s3://one/b/ --links skip", after: outside + uploaded},
		{name: "all followed by a wildcard", before: outside, commands: "cp a/* b/ --links follow-all", after: outside + " b/k=2 b/x=1"},
		{
			name: "broken for a wildcard", before: "a/x=1 a/l->nothing", commands: "cp a/* b/ --links follow",
			code: 7, says: "could not follow l", after: "a/x=1 a/l->nothing b/x=1",
		},
		{name: "not kept by a wildcard", before: outside, commands: "cp a/* b/ --links keep", code: 2, says: "requires -r", after: outside},
		{name: "skipped by put", before: outside, commands: "put a/ s3://one/b/ --links skip", after: outside + uploaded},
		{name: "skipped locally", before: tree, commands: "sync a b --links skip", after: tree + " b/d/x=1"},
		{name: "excluded", before: outside, commands: "sync a s3://one/b --exclude k", after: outside + uploaded},
		{name: "not included", before: outside + " a/here->.", commands: "sync a s3://one/b --include x", after: outside + " a/here->." + uploaded},
		{name: "all followed", before: outside, commands: "put a/ s3://one/b/ --links follow-all", after: outside + uploaded + " s3://one/b/k=2"},
	})
}

func TestNamedLinksOnAServer(t *testing.T) {
	speedtest.Program(t, "sshd")
	server, err := sftptest.StartOpenSSH(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	w := newCopyWorld(t)
	dir := t.TempDir()
	t.Chdir(dir)
	w.addState(t, []string{"a/x=1", "a/in->x", "out/y=2", "a/far->../out/y", "a/d->../out"})
	writeFiles(t, ".", map[string]string{"key": server.Key, "list": "d/y\nfar\nin\nx\n"})
	source := "sftp://" + server.User + "@" + server.Addr + dir + "/a/"
	w.godwit(t, 0, "sync", "create", "n", source, "b", "--key", "key", "--host-key", server.HostKey)
	wantInOutput(t, w.godwit(t, 7, "sync", "run", "n", "--files-from", "list"), "--links follow-all")
	if got, want := filesIn(t, "b"), map[string]string{"x": "1", "in": "1"}; !maps.Equal(got, want) {
		t.Errorf("the destination has %q, want %q", got, want)
	}
}
