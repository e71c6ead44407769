//go:build integration || race

package systemtest

import (
	"maps"
	"path/filepath"
	"strings"
	"testing"
)

// In linkedFolder, here/link/.. is the folder real.
const linkedFolder = "real/sub/ here/d/f=wrong here/link->../real/sub "

func TestParentOfALink(t *testing.T) {
	var all []situation
	for commands, after := range map[string]string{
		"mv here/link/../d/f x":                              "real/d/ x=1",
		"mv -r here/link/../d x":                             "x/f=1",
		"cp here/link/../d/* x/":                             "real/d/f=1 x/f=1",
		"sync here/link/../d x":                              "real/d/f=1 x/f=1",
		"put here/link/../d s3://one/":                       "real/d/f=1 s3://one/d/f=1",
		"+ x=2; mv x here/link/../d/f --if-exists overwrite": "real/d/f=2",
	} {
		name := strings.ReplaceAll(commands, "/", " ")
		all = append(all, situation{name: name, before: linkedFolder + "real/d/f=1", commands: commands, after: linkedFolder + after})
	}
	playSituations(t, all)
}

func TestParentOfALinkedCurrentFolder(t *testing.T) {
	w := newCopyWorld(t)
	root := t.TempDir()
	t.Chdir(root)
	w.addState(t, strings.Fields(linkedFolder+"real/d/f=1"))
	t.Chdir(filepath.Join(root, "here/link"))
	w.godwit(t, 0, "mv", "../d/f", "../d/g")
	if got := filesIn(t, root+"/real/d"); len(got) != 1 || got["g"] != "1" {
		t.Errorf("the folder has %q", got)
	}
}

func TestParentOfALinkInAnAbsolutePath(t *testing.T) {
	w := newCopyWorld(t)
	root := t.TempDir()
	t.Chdir(root)
	w.addState(t, strings.Fields(linkedFolder+"a=1 b=2"))
	folder := root + "/here/link/../d/"
	w.godwit(t, 0, "cp", "a", folder)
	w.godwit(t, 0, "mv", "b", folder+"c")
	w.godwit(t, 0, "put", folder+"a", "s3://one/a")
	w.godwit(t, 0, "get", "s3://one/a", folder+"fetched")
	if got, want := filesIn(t, root+"/real/d"), map[string]string{"a": "1", "c": "2", "fetched": "1"}; !maps.Equal(got, want) {
		t.Errorf("the folder has %q, want %q", got, want)
	}
}

func TestDotsInRemovals(t *testing.T) {
	playSituations(t, []situation{
		{name: "missing folder", before: "f=1", commands: "rm missing/../f", code: 2},
		{name: "file as a folder", before: "f=1", commands: "rm -r --yes f/.", code: 2},
		{name: "link", before: "d/f=1 link->d", commands: "rm -r --yes link/.", after: "d/ link->d"},
	})
}

func TestParentOfALinkOnAServer(t *testing.T) {
	const files = "real/sub/k=0 real/d/x=1 d/x=2 link->real/sub"
	for _, commands := range []string{"rm -r --yes @link/../d", "mv -r @link/../d new", "sync real/sub @link/../d --delete=all"} {
		t.Run(commands, func(t *testing.T) {
			playOnFTP(t, situation{before: files, commands: commands, code: 2, says: `specify the folder without ".."`})
		})
	}
}
