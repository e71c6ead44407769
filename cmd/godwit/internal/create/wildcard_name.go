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

// isName reports whether a file, folder or link has the text of a wildcard as its name, so that the text
// is no pattern. The endpoint is the wildcard's folder.
func (m *matcher) isName(ctx context.Context, s *session.Session, folder *pb.Endpoint, w *address.Wildcard) (bool, error) {
	literal := strings.TrimSuffix(w.Name, "/")
	req := &pb.ListEntriesRequest{Place: endpointIn(folder, literal), SortFirst: m.sync.GetSortFirst(), AnyIndex: m.sync.GetAnyIndex()}
	if err := probe(ctx, s, req); !isNoName(err) {
		return err == nil, err
	}
	if scheme := place.SchemeOf(folder.GetUrl()); !scheme.IsLocal() && scheme.Kind != place.FileServer {
		return false, nil
	}

	// Only its folder shows a broken link, or a file that the server refuses to describe.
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
