package create

import (
	"cmp"
	"context"
	"strings"

	"google.golang.org/protobuf/proto"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	"godwit/node/api/translate"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/place"
)

// checkChains returns an error if one file's destination is another file's source, even if it is reached through a
// symlinked folder. To save requests, it checks whether two folders are the same only if the source and destination
// have the same base name and are on the same server.
func (sf *sourceFinder) checkChains(ctx context.Context, s *session.Session, all []*file) error {
	if err := findChain(all, location.qualified); err != nil {
		return err
	}
	readers := map[string][]*file{}
	for _, f := range all {
		name := sourceLocation(f).nameOnServer()
		readers[name] = append(readers[name], f)
	}
	suspects := map[string]bool{}
	for _, f := range all {
		to := destinationLocation(f)
		others := readers[to.nameOnServer()]
		readByOther := len(others) > 1 || (len(others) == 1 && others[0] != f)
		if to.mayHaveLinks() && readByOther {
			suspects[to.nameOnServer()] = true
		}
	}
	identities := map[string]string{}
	var failure error
	chain := findChain(all, func(at location) string {
		if failure != nil || !suspects[at.nameOnServer()] {
			return at.qualified()
		}
		folder := at.folder()
		identity, known := identities[folder.qualified()]
		if !known {
			identity, failure = sf.identify(ctx, s, folder)
			identities[folder.qualified()] = identity
		}
		if identity == "" {
			return at.qualified()
		}
		return identity + at.nameOnServer()
	})
	return cmp.Or(failure, chain)
}

// findChain returns an error if one file's destination has the same key as another file's source.
func findChain(all []*file, key func(location) string) error {
	readers := map[string]*file{}
	for _, f := range all {
		readers[key(sourceLocation(f))] = f
	}
	for _, f := range all {
		if other := readers[key(destinationLocation(f))]; other != nil && other != f {
			return cli.Usagef("%s is both a source and the destination of %s; choose a different DST", other.from.redacted(), f.from.redacted())
		}
	}
	return nil
}

// location is the URL of a file's source or destination, or of the folder that contains it.
type location struct {
	of       *file
	url      string
	isSource bool
}

func sourceLocation(f *file) location {
	return location{of: f, url: f.request.Source, isSource: true}
}

func destinationLocation(f *file) location {
	return location{of: f, url: translate.DestinationFile(f.request.Message())}
}

// endpointOf returns the endpoint of t that the location belongs to, which is either its source or its destination.
func (at location) endpointOf(t *pb.Transfer) *pb.Endpoint {
	if at.isSource {
		return t.GetSource()
	}
	return t.GetDestination()
}

func (at location) qualified() string {
	return translate.ToAccount(at.endpointOf(at.of.request.Options)).Qualify(at.url)
}

func (at location) folder() location {
	at.url, _ = place.ParentURL(at.url)
	return at
}

func (at location) mayHaveLinks() bool {
	scheme := place.SchemeOf(at.url)
	mayShowLinks := scheme.ServesFiles() && !scheme.OverHTTP()
	return scheme.IsLocal() || mayShowLinks
}

// nameOnServer returns the URL with its folders removed: the scheme, host and base name.
func (at location) nameOnServer() string {
	p := place.Of(at.url)
	return p.Scheme().Prefix() + p.Host() + "/" + p.Path()[strings.LastIndexByte(p.Path(), '/')+1:]
}

// identify returns an identifier that is the same for every path to a folder, or "" if none is available.
func (sf *sourceFinder) identify(ctx context.Context, s *session.Session, folder location) (string, error) {
	template, err := sf.requests.build(folders, &file{operands: &operands{from: folder.of.from, to: folder.of.to}})
	if err != nil {
		return "", err
	}
	at := proto.CloneOf(folder.endpointOf(template))
	at.Url = folder.url
	for entry, err := range s.Entries(ctx, &pb.ListEntriesRequest{Place: at, Identify: new(true)}) {
		if isNoName(err) {
			break
		}
		return entry.GetEtag(), err
	}
	return "", nil
}
