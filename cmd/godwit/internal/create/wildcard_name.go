package create

import (
	"context"
	"path"
	"strings"

	"godwit/client"
	"godwit/cmd/godwit/internal/address"
	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

var errNoMatch = &cli.Error{
	Code:    string(errcode.SourceMissing),
	Message: "no files match the wildcard",
	Advice:  "Use ** to match across slashes, or -r to include the contents of folders.",
}

// isName reports whether a file, folder or link with the wildcard's literal name exists, in which case w is not a
// pattern. folder is the wildcard's folder.
func (m *matcher) isName(ctx context.Context, s *session.Session, folder *pb.Endpoint, w *address.Wildcard) (bool, error) {
	literal := strings.TrimSuffix(w.Name, "/")
	req := &pb.ListEntriesRequest{Place: endpointIn(folder, literal), SortFirst: m.sync.GetSortFirst(), AnyIndex: m.sync.GetAnyIndex()}
	if err := probe(ctx, s, req); !isNoName(err) {
		return err == nil, err
	}
	if scheme := place.SchemeOf(folder.GetUrl()); !scheme.IsLocal() && scheme.Kind != place.FileServer {
		return false, nil
	}

	// List the parent folder. That is the only way to find a broken link or a file that the server refuses to stat.
	parent, name := path.Split(literal)
	req.Place = endpointIn(folder, parent)
	for entry, err := range s.Entries(ctx, req) {
		switch listed := client.EntryPath(entry); {
		case isNoName(err), listed > name+"/":
			return false, nil
		case err != nil:
			return false, err
		case strings.TrimSuffix(listed, "/") == name:
			return true, nil
		}
	}
	return false, nil
}
