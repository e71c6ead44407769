package create

import (
	"cmp"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"godwit/cmd/godwit/internal/cli"
	"godwit/internal/abspath"
	"godwit/internal/manifest"
	"godwit/transfer/place"
	"godwit/transfer/remote"
)

// uploadSource is a file to upload and its path relative to the destination.
type uploadSource struct{ source, name string }

// uploadSources returns the files named by the arguments and the input list, expanding local folders.
func (c *putCommand) uploadSources(sources []string) ([]uploadSource, error) {
	var all []uploadSource
	for _, source := range sources {
		all = append(all, uploadSource{source: source})
	}
	if c.input != "" {
		listed, err := c.readSources()
		if err != nil {
			return nil, err
		}
		all = append(all, listed...)
	}
	var files []uploadSource
	for _, s := range all {
		found, err := c.expand(s)
		if err != nil {
			return nil, err
		}
		files = append(files, found...)
	}
	return files, nil
}

// readSources reads a list of paths or URLs, one per line, each with an optional name after a tab.
func (c *putCommand) readSources() ([]uploadSource, error) {
	lines, err := cli.File{Flag: "--input-file", Name: c.input, Stdin: c.App.Stdin, MaxSize: cli.MaxList}.Names()
	if err != nil {
		return nil, err
	}
	var list distinctList
	for line := range lines {
		if strings.TrimSpace(line) == "" || strings.HasPrefix(line, "#") {
			continue
		}
		if list.add(line) && len(list.items) > maxTargets {
			return nil, errTooManyTargets()
		}
	}
	all := make([]uploadSource, 0, len(list.items))
	for _, line := range list.items {
		source, name, _ := strings.Cut(line, "\t")
		all = append(all, uploadSource{source, name})
	}
	hasDigest := func(s uploadSource) bool {
		return slices.ContainsFunc(strings.Split(s.name, "\t"), manifest.LooksLikeDigest)
	}
	if slices.ContainsFunc(all, hasDigest) {
		c.App.Warn("a name in the list looks like a checksum; it is treated as a file name and not verified")
	}
	return all, nil
}

// expand returns the source itself or, for a local folder, the files below it. The file names begin
// with the folder's name, unless the folder was given with a trailing slash.
func (c *putCommand) expand(s uploadSource) ([]uploadSource, error) {
	if c.places.Names(s.source) {
		_, below, _ := remote.Cut(s.source)
		return []uploadSource{{s.source, cmp.Or(s.name, path.Base(below))}}, nil
	}
	at, isURL := place.FilePath(s.source)
	if !isURL {
		at = s.source
	}
	if place.SchemeOf(s.source).HasBuckets() || !c.local() || !isLocalFolder(at) {
		return []uploadSource{{s.source, cmp.Or(s.name, path.Base(at))}}, nil
	}
	below := s.name
	base := filepath.Base(at)
	keepsFolderName := !strings.HasSuffix(at, "/") && !isDots(base)
	if below == "" && keepsFolderName {
		below = base
	}
	dataFolder, err := c.Target.UsableFolder(c.App)
	if err != nil {
		return nil, err
	}
	root, err := abspath.Of(at)
	if err != nil {
		return nil, cli.Unreadable("the current folder", err)
	}
	folder := &uploadFolder{putCommand: c, root: root, name: below, dataFolder: dataFolder}
	c.folders = append(c.folders, folder)
	if err := folder.walk("", nil); err != nil {
		return nil, cli.Unreadable("SRC", err)
	}
	if len(folder.found) > maxTargets {
		return nil, errTooManyTargets()
	}
	return folder.found, nil
}
