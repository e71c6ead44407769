package create

import (
	"context"
	"slices"

	"google.golang.org/protobuf/proto"

	"godwit/client"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
)

// exists reports whether a file or folder exists at an endpoint.
func (inv *invocation) exists(ctx context.Context, s *session.Session, at *pb.Endpoint) (bool, error) {
	err := probe(ctx, s, &pb.ListEntriesRequest{Place: at, SortFirst: inv.sync.GetSortFirst(), AnyIndex: inv.sync.GetAnyIndex()})
	return err == nil, ignoreNotFound(err)
}

// ignoreNotFound returns nil if err indicates that a name does not or cannot exist, and err otherwise.
func ignoreNotFound(err error) error {
	switch errcode.Code(client.CodeOf(err)) {
	case errcode.NotFolder, errcode.ListDenied, errcode.URLInvalid, errcode.PathInvalid, errcode.PathEscape:
		return nil
	}
	if isNoName(err) {
		return nil
	}
	return err
}

// probe starts a listing and returns its initial error, if any.
func probe(ctx context.Context, s *session.Session, req *pb.ListEntriesRequest) error {
	for _, err := range s.Entries(ctx, req) {
		return err
	}
	return nil
}

// isNoName reports whether err may mean that a file does not exist. Some servers reject names that contain wildcard
// characters instead of reporting them as missing.
func isNoName(err error) bool {
	code := errcode.Code(client.CodeOf(err))
	return slices.Contains([]errcode.Code{errcode.SourceMissing, errcode.Status, errcode.Bucket}, code)
}

// endpointIn returns the endpoint of a path in a folder.
func endpointIn(folder *pb.Endpoint, name string) *pb.Endpoint {
	named := proto.CloneOf(folder)
	named.Url = urlIn(named.GetUrl(), name)
	return named
}

// inspect returns the size and version of the file at an endpoint. The endpoint must carry its own credentials.
func inspect(ctx context.Context, s *session.Session, at *pb.Endpoint) (*pb.InspectSourceResponse, error) {
	t := &pb.Transfer{Source: proto.CloneOf(at), Headers: at.GetHeaders(), Network: at.GetNetwork()}
	t.Source.Headers = nil
	t.Source.Network = nil
	return s.InspectSource(ctx, t, &pb.InspectSourceRequest{})
}
