package create

import (
	"cmp"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"godwit/cmd/godwit/cli"
	"godwit/internal/manifest"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/place"
	"godwit/transfer/remote"
)

// uploadSource is a file to send, and its name below the destination.
type uploadSource struct{ source, name string }

// uploadSources returns the files of the arguments and of the list, including those in local
// folders.
func (p *putCommand) uploadSources(sources []string) ([]uploadSource, error) {
	var all []uploadSource
	for _, source := range sources {
		all = append(all, uploadSource{source: source})
	}
	if p.input != "" {
		listed, err := p.readList()
		if err != nil {
			return nil, err
		}
		all = append(all, listed...)
	}
	var files []uploadSource
	for _, s := range all {
		found, err := p.expand(s)
		if err != nil {
			return nil, err
		}
		files = append(files, found...)
	}
	return files, nil
}

// readList reads a list of paths or URLs, one per line, each with an optional name after a tab.
func (p *putCommand) readList() ([]uploadSource, error) {
	text, err := cli.File{Flag: "--input-file", Name: p.input, Stdin: p.App.Stdin}.Text()
	if err != nil {
		return nil, err
	}
	var all []uploadSource
	for line := range strings.SplitSeq(text, "\n") {
		if strings.TrimSpace(line) == "" || strings.HasPrefix(line, "#") {
			continue
		}
		source, name, _ := strings.Cut(line, "\t")
		all = append(all, uploadSource{source, name})
	}
	hasDigest := func(s uploadSource) bool {
		return slices.ContainsFunc(strings.Split(s.name, "\t"), manifest.LooksLikeDigest)
	}
	if slices.ContainsFunc(all, hasDigest) {
		p.App.Warn("a name in the list looks like a checksum; it is used as a name, and nothing is checked")
	}
	return all, nil
}

// expand returns the source itself or, for a local folder, the files below it. The file names begin
// with the folder's name, unless the folder was given with a trailing slash.
func (p *putCommand) expand(s uploadSource) ([]uploadSource, error) {
	if _, below, _ := remote.Cut(s.source); p.spec.places.Names(s.source) {
		return []uploadSource{{s.source, cmp.Or(s.name, path.Base(below))}}, nil
	}
	at, isURL := place.FilePath(s.source)
	if !isURL {
		at = s.source
	}
	info, err := os.Stat(at)
	if place.SchemeOf(s.source).HasBuckets() || len(p.Target.Servers) > 0 || err != nil || !info.IsDir() {
		return []uploadSource{{s.source, cmp.Or(s.name, path.Base(at))}}, nil
	}
	below := s.name
	if base := filepath.Base(at); below == "" && !strings.HasSuffix(at, "/") && base != "." && base != ".." {
		below = base
	}
	dataFolder, err := p.Target.DataFolder(p.App.Lookup)
	if err != nil {
		return nil, err
	}
	var found []uploadSource
	err = filepath.WalkDir(strings.TrimSuffix(at, "/")+"/", func(file string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if entry.IsDir() {
			if absolute, err := filepath.Abs(file); err == nil && absolute == dataFolder {
				fmt.Fprintf(p.App.Stderr, "%s is skipped: it is godwit's data folder\n", cli.Printable(file))
				return fs.SkipDir
			}
			return nil
		}
		if info, err := os.Stat(file); err != nil || !info.Mode().IsRegular() {
			fmt.Fprintf(p.App.Stderr, "%s is skipped: it is not a regular file\n", cli.Printable(file))
			return nil
		}
		name, err := filepath.Rel(at, file)
		found = append(found, uploadSource{file, path.Join(below, name)})
		return err
	})
	if err != nil {
		return nil, cli.Unreadable("SRC", err)
	}
	return found, nil
}

// requests makes the transfers of the command line.
func (p *putCommand) requests(args []string) ([]*pb.Transfer, error) {
	sources, url, err := p.splitArgs(args)
	if err != nil {
		return nil, err
	}
	to, err := p.spec.places.Resolve(url)
	if err != nil {
		return nil, err
	}
	if len(sources) == 0 && p.input == "" || slices.Equal(sources, []string{fromStdin}) {
		t, err := p.request(uploadSource{source: strings.Join(sources, "")}, to)
		return []*pb.Transfer{t}, err
	}
	folder := place.NamesFolder(to.GetUrl())
	if !folder && p.input == "" && len(sources) == 1 {
		t, err := p.request(uploadSource{source: sources[0]}, to)
		return []*pb.Transfer{t}, err
	}
	files, err := p.uploadSources(sources)
	switch {
	case err != nil:
		return nil, err
	case len(files) == 0:
		return nil, cli.Usagef("there is no file to send")
	case !folder:
		return nil, cli.Usagef("several files go to a folder: end the URL with a slash")
	case len(files) > 1 && (p.spec.id+p.spec.checksum+p.spec.key+p.spec.presigned != "" || slices.Contains(sources, fromStdin)):
		return nil, cli.Usagef("--id, --checksum, --idempotency-key, --presigned and standard input apply to a single upload; there are %d files", len(files))
	}
	var all []*pb.Transfer
	writers := map[string]string{}
	for _, file := range files {
		if first, taken := writers[file.name]; taken && first != file.source {
			return nil, cli.Usagef("%s and %s have the same destination %s; send them one by one, or give another name in a list (-i)",
				cli.Printable(first), cli.Printable(file.source), cli.Printable(file.name))
		} else if taken {
			continue
		}
		writers[file.name] = file.source
		t, err := p.request(file, to)
		if err != nil {
			return nil, err
		}
		all = append(all, t)
	}
	return all, nil
}
