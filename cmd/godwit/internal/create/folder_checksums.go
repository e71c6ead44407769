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

// maxProbedFiles bounds the listing that tells what the paths of a checksum file or list are relative to.
const maxProbedFiles = 10_000

// checksums reads --checksum-file, and returns the checksums by their paths below the source. The
// login of the source is used only for the source's server.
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
	file, err := manifest.ParseChecksumFile(saved)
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

// relativeToSource removes the source's own path from the paths of checksums, which have it if they
// were computed outside the source.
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

// outsidePrefixes returns the paths of a folder that no path inside it can begin with: absolute
// ones, and one that begins with "..".
func outsidePrefixes(folder place.Place) []string {
	prefixes := []string{"/" + strings.TrimPrefix(folder.Path(), "/")}
	if !folder.Scheme().IsLocal() {
		return prefixes
	}
	if resolved, err := filepath.EvalSymlinks(folder.Path()); err == nil {
		prefixes = append(prefixes, resolved+"/")
	}
	current, _ := os.Getwd() // without it, Rel fails
	relative, err := filepath.Rel(current, folder.Path())
	if err == nil && strings.HasPrefix(relative+"/", "../") {
		prefixes = append(prefixes, relative+"/")
	}
	return prefixes
}

// repeatedFolders returns the end of a folder's path, such as "srv/data/" or "data/", that most
// paths begin with. It returns "" if none does.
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

// meansSubfolder reports whether the paths that begin with a prefix are meant for the source's
// subfolder of that name. In case of doubt they are. The function has reports whether the paths
// include a name after a start.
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

// withoutPrefix removes a prefix from the paths that have it. Such a path replaces an equal one that
// had no prefix.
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
