package address

import (
	"context"
	"os"
	"strings"

	"google.golang.org/protobuf/proto"

	"godwit/client"
	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	"godwit/internal/lazyregexp"
	"godwit/node/api/translate"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/remote"
)

// Places converts a command's source and destination arguments to endpoints. It resolves the REMOTE:PATH syntax and
// applies the S3 flags. Remotes are recognized only after [Places.Connect] is called. Places is not safe for concurrent
// use.
type Places struct {
	// Endpoint, Profile, Payer and Unsigned hold the S3 flags, which apply to locations without a remote.
	Endpoint, Profile, Payer string
	Unsigned                 bool
	// TypedEndpoint and TypedProfile report whether the corresponding flag was given on the command line rather than in
	// the environment. Values from the environment apply only to S3, so that a token for another kind of object store
	// is never sent to an S3 server.
	TypedEndpoint, TypedProfile bool

	app *cli.App
	get func(name string) (*pb.Remote, error)
	// known caches remote lookups by name. The value is nil if no such remote exists.
	known map[string]*pb.Remote
}

// Connect enables remote lookups. The session is opened lazily, when a location may refer to a remote. The caller must
// call the returned function when the command finishes.
func (p *Places) Connect(ctx context.Context, a *cli.App, t *session.Target) (leave func()) {
	p.app = a
	p.known = map[string]*pb.Remote{}
	p.get = func(name string) (*pb.Remote, error) {
		s, err := t.Session(ctx, a)
		if err != nil {
			return nil, err
		}
		return s.Remote(ctx, name)
	}
	return t.Leave
}

// lookup returns the named remote, or nil if it does not exist.
func (p *Places) lookup(name string) (*pb.Remote, error) {
	if r, ok := p.known[name]; ok || p.get == nil {
		return r, nil
	}
	r, err := p.get(name)
	if err != nil && client.CodeOf(err) != string(errcode.RemoteNotFound) {
		return nil, err
	}
	p.known[name] = r
	return r, nil
}

// Locate is like [Places.Resolve] for a location that may be a local path. It calls [Places.Check] first.
func (p *Places) Locate(place string) (*pb.Endpoint, error) {
	if err := p.Check(place); err != nil {
		return nil, err
	}
	return p.Resolve(place)
}

// timeStamped matches a path whose first colon belongs to a time of day, such as db-2026-12-26T03:00.sql.
var timeStamped = lazyregexp.New(`^([^:]*(\dT|[-_.]))?([01]\d|2[0-3]):[0-5]\d(\D|$)`)

// Check rejects NAME:PATH if NAME looks like a remote but no such remote exists, so that a mistyped remote does not
// become a local folder. It accepts the location if its first element exists in the current folder, or if the colon is
// part of a time of day.
func (p *Places) Check(place string) error {
	name, _, ok := remote.Cut(place)
	if !ok || p.get == nil || timeStamped().MatchString(place) {
		return nil
	}
	first, _, _ := strings.Cut(place, "/")
	if _, err := os.Lstat(first); err == nil {
		return nil
	}
	if r, err := p.lookup(name); r != nil || err != nil {
		return err
	}
	local := cli.Quote("./" + place)
	if strings.Contains(place, "@") { // the text may be USER:PASSWORD@HOST
		local = "a ./ prefix"
	}
	return cli.WithAdvice(remote.NotFound(name), "See '"+p.app.CommandLine("remote", "ls")+"'. Use "+local+" for a local file or folder, or USER@HOST:PATH for SFTP.")
}

// Resolve converts NAME:PATH to an endpoint with a URL and a remote. Any other location is used unchanged as the
// endpoint's URL.
func (p *Places) Resolve(place string) (*pb.Endpoint, error) {
	name, path, ok := remote.Cut(place)
	if !ok {
		return &pb.Endpoint{Url: place}, nil
	}
	r, err := p.lookup(name)
	if r == nil {
		return &pb.Endpoint{Url: place}, err
	}
	url, e := remote.Join(r.GetUrl(), path)
	if e != nil {
		return nil, e
	}
	return &pb.Endpoint{Url: url, Remote: name, S3: proto.CloneOf(r.GetS3())}, nil
}

// Names reports whether place has the form NAME:PATH and NAME is a remote. If the lookup fails, it reports true so that
// Resolve returns the error.
func (p *Places) Names(place string) bool {
	name, _, ok := remote.Cut(place)
	if !ok {
		return false
	}
	r, err := p.lookup(name)
	return r != nil || err != nil
}

// Advise adds a hint to err if place looks like NAME:PATH but no such remote exists.
func (p *Places) Advise(err error, place string) error {
	if name, _, ok := remote.Cut(place); ok && err != nil && !p.Names(place) {
		return cli.WithAdvice(err, "There is no remote named "+name+"; see '"+p.app.CommandLine("remote", "ls")+"'. For a URL, include the scheme.")
	}
	return err
}

// Short is the inverse of Resolve: it returns the command-line form of an endpoint.
func (p *Places) Short(m *pb.Endpoint) string {
	r := p.known[m.GetRemote()]
	if r == nil {
		return m.GetUrl()
	}
	path := strings.TrimPrefix(m.GetUrl(), r.GetUrl())
	if !place.SchemeOf(m.GetUrl()).HasBuckets() {
		path = place.DecodeEscapes(path)
	}
	return r.GetName() + ":" + path
}

// TakesFlags reports whether the object store flags apply to an endpoint.
func TakesFlags(m *pb.Endpoint) bool {
	return m.GetRemote() == "" && place.SchemeOf(m.GetUrl()).HasBuckets()
}

// ApplyFlags applies the S3 flags to a source and a destination, either of which may be nil.
func (p *Places) ApplyFlags(source, destination *pb.Endpoint) error {
	from := place.S3{Endpoint: p.Endpoint, Profile: p.Profile, Unsigned: p.Unsigned, RequesterPays: p.Payer != ""}
	to := place.S3{Unsigned: p.Unsigned && !TakesFlags(source), RequesterPays: from.RequesterPays}
	from.RequesterPays = from.RequesterPays && !(from.Unsigned && TakesFlags(destination)) // requester pays only for the destination
	first := place.SchemeOf(source.GetUrl())
	if !first.S3 && !p.TypedEndpoint {
		from.Endpoint = ""
	}
	if !first.S3 && !p.TypedProfile {
		from.Profile = ""
	}
	if TakesFlags(source) && TakesFlags(destination) && first != place.SchemeOf(destination.GetUrl()) {
		// If the source and destination are different kinds of object store, apply the requester-pays setting only to
		// the first one that supports it.
		from.RequesterPays = from.RequesterPays && first.RequesterPays
		to.RequesterPays = to.RequesterPays && !from.RequesterPays
	}
	if err := p.apply(source, from, "source"); err != nil {
		return err
	}
	return p.apply(destination, to, "destination")
}

func (p *Places) apply(m *pb.Endpoint, settings place.S3, field string) error {
	if !TakesFlags(m) || settings == (place.S3{}) {
		return nil
	}
	account, e := place.Account{S3: settings}.Normalize(m.GetUrl(), field)
	if e != nil {
		return e
	}
	translate.WithAccount(m, account)
	return nil
}

// Identity returns a string that identifies an endpoint. Endpoints that may name different files
// get different strings. url is the endpoint's URL in canonical form.
func Identity(url string, m *pb.Endpoint) string { return url + translate.ToAccount(m).Identity() }
