package create

import (
	"context"
	"os"
	"path"
	"path/filepath"
	"strings"

	"google.golang.org/protobuf/proto"

	"godwit/client"
	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	"godwit/internal/manifest"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// maxProbedFiles limits how many source files are listed in order to work out which folder the paths in a checksum file
// or path list are relative to.
const maxProbedFiles = 10_000

// checksums reads --checksum-file and returns the checksums keyed by path relative to the source. The source's
// credentials are sent only to the source's server.
func (b *syncBuilder) checksums(ctx context.Context, s *session.Session, source *pb.Endpoint) (map[string]string, error) {
	template := &pb.Transfer{
		Source:  &pb.Endpoint{Url: source.GetUrl()},
		Headers: source.GetHeaders(),
		Network: source.GetNetwork(),
	}
	saved, err := b.documents.read(ctx, s, "--checksum-file", b.sums, template)
	if err != nil {
		return nil, err
	}
	file, err := manifest.ParseChecksumFile(saved.Text, checkListLength)
	if errcode.Has(err, errcode.TooLarge) {
		return nil, err
	}
	if err != nil {
		return nil, cli.Unreadable("--checksum-file", err)
	}
	sums, e := file.ByPath()
	switch {
	case e != nil:
		return nil, e
	case len(sums) == 0:
		return nil, cli.Usagef("--checksum-file: no entries with a checksum and a path found")
	}
	texts := make(map[string]string, len(sums))
	for path, sum := range sums {
		texts[path] = sum.String()
	}
	return relativeToSource(ctx, s, source, texts), nil
}

// relativeToSource makes the paths from a checksum file relative to the source folder. They start with the folder's own
// path if the checksums were computed from outside it.
func relativeToSource(ctx context.Context, s *session.Session, source *pb.Endpoint, sums map[string]string) map[string]string {
	folder, e := place.ParseFolder(source.GetUrl(), "")
	if e != nil {
		return sums // the sync reports an invalid URL
	}
	for _, prefix := range outsidePrefixes(folder) {
		sums = withoutPrefix(sums, prefix)
	}
	prefix := repeatedFolders(folder, sums)
	if prefix == "" {
		return sums
	}
	declared := func(start, name string) bool { return sums[start+name] != "" }
	if meansSubfolder(ctx, s, source, folder, prefix, declared) {
		return sums
	}
	return withoutPrefix(sums, prefix)
}

// outsidePrefixes returns the prefixes that can safely be stripped from a listed path to make it relative to folder.
// These are the folder's absolute paths and, if it starts with "..", its relative path. None of them can be mistaken
// for a subfolder.
func outsidePrefixes(folder place.Place) []string {
	prefixes := []string{"/" + strings.TrimPrefix(folder.Path(), "/")}
	if !folder.Scheme().IsLocal() {
		return prefixes
	}
	if resolved, err := filepath.EvalSymlinks(folder.Path()); err == nil {
		prefixes = append(prefixes, resolved+"/")
	}
	current, _ := os.Getwd() // on error, Rel fails below
	relative, err := filepath.Rel(current, folder.Path())
	if err == nil && strings.HasPrefix(relative+"/", "../") {
		prefixes = append(prefixes, relative+"/")
	}
	return prefixes
}

// repeatedFolders detects checksum paths that repeat the end of the folder's own path. For the folder /srv/data, it
// returns "srv/data/" or "data/", whichever the most paths begin with, or "" if none do.
func repeatedFolders(folder place.Place, sums map[string]string) (best string) {
	most := 0
	prefix := strings.TrimPrefix(path.Join(folder.Host(), folder.Path()), "/") + "/"
	for prefix != "" {
		count := 0
		for path := range sums {
			if strings.HasPrefix(path, prefix) {
				count++
			}
		}
		if count > most {
			best = prefix
			most = count
		}
		_, prefix, _ = strings.Cut(prefix, "/")
	}
	return best
}

// meansSubfolder resolves an ambiguity in a path list: for the source /srv/data, "data/a" may mean /srv/data/a or
// /srv/data/data/a. It lists the source and reports whether prefix names a real subfolder. If in doubt, it returns
// true. The has function reports whether start+name is one of the listed paths.
func meansSubfolder(ctx context.Context, s *session.Session, source *pb.Endpoint, folder place.Place, prefix string,
	has func(start, name string) bool,
) bool {
	subfolder := proto.CloneOf(source)
	subfolder.Url = place.BelowURL(folder.URL(), prefix)
	var listed, asWritten, shortened int
	for entry, err := range s.Entries(ctx, &pb.ListEntriesRequest{Place: subfolder, Recursive: true}) {
		if err != nil {
			code := errcode.Code(client.CodeOf(err))
			return code != errcode.SourceMissing && code != errcode.NotFolder
		}
		if has(prefix, entry.GetPath()) {
			asWritten++
		}
		if has(prefix+prefix, entry.GetPath()) {
			shortened++
		}
		listed++
		if listed == maxProbedFiles {
			return asWritten >= shortened
		}
	}
	return asWritten > 0 && asWritten >= shortened
}

// withoutPrefix strips prefix from the paths that have it. If a stripped path collides with an unprefixed one, the
// stripped path wins.
func withoutPrefix(sums map[string]string, prefix string) map[string]string {
	shortened := make(map[string]string, len(sums))
	for path, sum := range sums {
		rest, found := strings.CutPrefix(path, prefix)
		if found || shortened[rest] == "" {
			shortened[rest] = sum
		}
	}
	return shortened
}
