package create

import (
	"context"
	"path"
	"slices"
	"strings"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/place"
)

// sourcePrefixes returns the prefixes to strip from --files-from lines to make them relative to the source. They are
// the different ways of writing the source's path. A relative path is included only if every line starts with it and it
// is not also the name of a subfolder.
func (sel *selector) sourcePrefixes(ctx context.Context, source *pb.Endpoint, lines []string) ([]string, error) {
	folder, e := place.ParseFolder(source.GetUrl(), "")
	if e != nil || len(lines) == 0 {
		return nil, nil // the sync reports an invalid URL
	}
	s, err := sel.Target.Session(ctx, sel.App)
	if err != nil {
		return nil, err
	}
	prefixes, err := remotePrefixes(ctx, s, source, lines)
	if err != nil {
		return nil, err
	}
	prefixes = append(prefixes, outsidePrefixes(folder)...)
	listed := make(map[string]string, len(lines))
	for _, line := range lines {
		listed[path.Clean(line)] = line
	}
	prefix := repeatedFolders(folder, listed)
	lacksPrefix := func(line string) bool { return !strings.HasPrefix(path.Clean(line)+"/", prefix) }
	if prefix == "" || slices.ContainsFunc(lines, lacksPrefix) {
		return prefixes, nil
	}
	for _, line := range lines { // find lists folders along with their files; ignore those lines
		if parent := path.Dir(path.Clean(line)); !strings.HasSuffix(listed[parent], "/") {
			delete(listed, parent)
		}
	}
	covers := func(start, name string) bool { // whether the file or a parent folder is listed
		for ; name != "." && name != "/"; name = path.Dir(name) {
			if listed[start+name] != "" {
				return true
			}
		}
		return false
	}
	if meansSubfolder(ctx, s, source, folder, prefix, covers) {
		return prefixes, nil
	}
	return append(prefixes, prefix), nil
}

// withoutURLs replaces each line that is a URL with its absolute path. It fails if one is outside the source.
func withoutURLs(source *pb.Endpoint, lines []string) ([]string, error) {
	bare, _ := place.CutLogin(source.GetUrl())
	folder := place.Of(urlIn(bare, ""))
	lines = slices.Clone(lines)
	for i, line := range lines {
		if !strings.Contains(line, "://") || !place.SchemeOf(line).Known() {
			continue
		}
		bare, _ = place.CutLogin(line)
		file := place.Of(bare)
		if !folder.Contains(file) || slices.Contains(strings.Split(file.Path(), "/"), "..") {
			return nil, cli.Usagef("--files-from: %s is outside the source %s; use paths relative to the source",
				cli.Printable(place.RedactLocation(bare)), folder.Redacted())
		}
		lines[i] = "/" + strings.TrimPrefix(file.Path(), "/")
	}
	return lines, nil
}

// remotePrefixes returns the REMOTE:PATH spellings of the source if any line starts with the source's remote.
func remotePrefixes(ctx context.Context, s *session.Session, source *pb.Endpoint, lines []string) ([]string, error) {
	name := source.GetRemote()
	if name == "" || !slices.ContainsFunc(lines, func(line string) bool { return strings.HasPrefix(line, name+":") }) {
		return nil, nil
	}
	r, err := s.Remote(ctx, name)
	if err != nil {
		return nil, err
	}
	root := place.Of(urlIn(r.GetUrl(), ""))
	folder := place.Of(urlIn(source.GetUrl(), ""))
	below := strings.TrimPrefix(folder.Path(), root.Path())
	return []string{name + ":/" + below, name + ":" + below}, nil
}

// listedPaths returns the path on each line, with the first matching prefix removed. Folders keep their trailing slash.
// Comments are not supported, because a name may begin with # or a space. If the lines are the output of "find .",
// which also lists folders, the parent folders of other listed paths are omitted.
func listedPaths(lines, prefixes []string) (paths []string) {
	folders := map[string]bool{".": true}
	for _, line := range lines {
		name := listedPath(line, prefixes)
		for folder := path.Dir(strings.TrimSuffix(name, "/")); !folders[folder]; folder = path.Dir(folder) {
			folders[folder] = true
		}
		paths = append(paths, name)
	}
	if !slices.Contains(paths, ".") { // not find output; in a bucket, a file and a folder may share a name
		return paths
	}
	return slices.DeleteFunc(paths, func(name string) bool { return folders[name] })
}

// listedPath returns the path on one line; see [listedPaths].
func listedPath(line string, prefixes []string) string {
	name := path.Clean(line)
	for _, prefix := range prefixes {
		if rest, found := strings.CutPrefix(name+"/", prefix); found {
			name = path.Clean(rest)
			break
		}
	}
	name = strings.TrimPrefix(name, "/")
	if strings.HasSuffix(line, "/") && name != "." && name != "" {
		name += "/"
	}
	return name
}
