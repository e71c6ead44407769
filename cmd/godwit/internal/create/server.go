package create

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"sync"

	"google.golang.org/protobuf/proto"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/login"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/place"
)

// serverFlags are the flags that can be set for both endpoints at once or for each one separately.
type serverFlags struct {
	user, proxy               string
	caFile, certFile, keyFile string
	hostKey                   string
	insecure                  bool
}

// side holds the flags that apply only to the source or only to the destination.
type side struct {
	// prefix is the flag name prefix. noun is "source" or "destination", for use in messages.
	prefix, noun string
	serverFlags
	headers []string
}

// over returns the flags for one endpoint, using the flags that apply to both endpoints (shared) as defaults.
func (f serverFlags) over(shared serverFlags) serverFlags {
	f.user = cmp.Or(f.user, shared.user)
	f.proxy = cmp.Or(f.proxy, shared.proxy)
	f.caFile = cmp.Or(f.caFile, shared.caFile)
	f.hostKey = cmp.Or(f.hostKey, shared.hostKey)
	f.insecure = f.insecure || shared.insecure
	if f.certFile == "" && f.keyFile == "" {
		f.certFile = shared.certFile
		f.keyFile = shared.keyFile
	}
	return f
}

// withKeyFor returns f with its key removed if the key is the wrong kind for e. A key with an X.509 certificate is for
// TLS, and any other key is for SSH.
func (f serverFlags) withKeyFor(e operand) serverFlags {
	if e.Scheme().SSH != f.hasSSHKey() {
		f.certFile = ""
		f.keyFile = ""
	}
	return f
}

// hasSSHKey reports whether --key is for SSH and not for TLS.
func (f serverFlags) hasSSHKey() bool {
	return f.keyFile != "" && (f.certFile == "" || login.IsSSHCertificate(f.certFile))
}

// server holds the credentials and settings for a command's source or destination servers.
type server struct {
	serverFlags
	headers []string
	// network holds the network settings. It is nil if no network flag was given.
	network *pb.Network
	ssh     *login.SSHSettings
	netrc   login.Netrc
	cookies *login.Cookies
	// askPassword, if not nil, prompts once on the terminal for the --user password.
	askPassword func() (string, error)
}

// serverKey is the cache key for loadServer. The source and destination never share an entry, so a password typed for
// one is not sent to the other.
type serverKey struct {
	side   *side
	shared serverFlags
}

// connector adds server credentials and network settings to requests.
type connector struct {
	*invocation

	// servers and netrc cache the results of loadServer.
	servers map[serverKey]*server
	netrc   login.Netrc
	// onlyGivenLogins disables proxies and credentials from the environment, so that they do not override a sync's
	// stored settings.
	onlyGivenLogins bool
}

// loadServer loads and caches the settings for one side from flags, files and the environment. With --server, only
// command-line settings are used, not the proxies and passwords from the user's environment.
func (c *connector) loadServer(own *side, shared serverFlags) (s *server, err error) {
	key := serverKey{own, shared}
	if s := c.servers[key]; s != nil {
		return s, nil
	}
	a := c.App
	s = &server{serverFlags: own.over(shared), headers: slices.Concat(c.headers, own.headers), ssh: &c.ssh}
	n := &pb.Network{
		Proxy:            s.proxy,
		NoProxy:          c.noProxy,
		InsecureTls:      s.insecure,
		ProxyInsecure:    c.proxyInsecure,
		HostKey:          s.hostKey,
		SftpMode:         c.sftpMode,
		DigestOnly:       c.digest.login,
		FirstByteTimeout: optionalDuration(cli.Duration(c.firstByte)),
	}
	if c.local() && !c.onlyGivenLogins {
		login.ReadProxyVariables(n, a.Lookup)
		c.netrc = login.ReadNetrc(a)
		s.netrc = c.netrc
		// --tls-ca normally verifies the godwit service. Without --server there is none, so use it to verify the file
		// server instead.
		s.caFile = cmp.Or(s.caFile, c.Target.CAFile)
		if c.Target.CertFile != "" {
			fmt.Fprintln(a.Stderr, "godwit: --tls-cert has no effect without --server; use --cert to authenticate to the file server")
		}
	}
	if s.insecure {
		fmt.Fprintln(a.Stderr, "godwit: WARNING: --insecure-tls disables certificate verification: "+
			"attackers on the network can read and modify all data")
	}
	if c.proxyInsecure {
		fmt.Fprintln(a.Stderr, "godwit: WARNING: --proxy-insecure disables proxy certificate "+
			"verification: attackers on the network can read the proxy password")
	}
	s.cookies = c.Target.Cookies
	if n.CaCertificates, err = cli.ReadAuthorities("--cacert", s.caFile); err != nil {
		return nil, err
	}
	if s.hasSSHKey() {
		n.ClientKey, err = c.ssh.Key(s.keyFile, s.certFile)
	} else {
		keyFile := cmp.Or(s.keyFile, s.certFile)
		n.ClientCertificate, n.ClientKey, err = cli.ReadKeyPair("--cert", s.certFile, "--key", keyFile)
	}
	if err != nil {
		return nil, err
	}
	if !proto.Equal(n, &pb.Network{}) {
		s.network = n
	}
	if s.user != "" && !s.hasSSHKey() {
		s.askPassword = sync.OnceValues(func() (string, error) { return login.Ask(a, "Password for "+s.user) })
	}
	c.servers[key] = s
	return s, nil
}

// loadCookies loads the command's cookies, which the source and destination share.
func (c *connector) loadCookies() error {
	if c.Target.Cookies != nil {
		return nil
	}
	c.Target.Cookies = &login.Cookies{Shared: c.savedCookies != ""}
	if c.cookieFile == "" || login.IsNewJar(c.cookieFile, c.savedCookies) {
		return nil
	}
	return c.Target.Cookies.Load("--load-cookies", c.cookieFile, c.App.Warn)
}

// connect returns the headers and the network settings for an endpoint and its mirrors. It removes the
// credentials from the endpoint's URL: they become a header, which is stored as a secret. --user takes
// precedence over credentials in the URL and in the .netrc file.
func (s *server) connect(
	at *pb.Endpoint, moreHeaders []string, mirrors []*pb.Endpoint,
) ([]*pb.Header, *pb.Network, error) {
	headers, err := s.headersFor(at, moreHeaders)
	if err != nil {
		return nil, nil, err
	}
	network, err := s.withSSH(at, mirrors, headers)
	return headers, network, err
}

// headersFor is like connect, but returns only the headers.
func (s *server) headersFor(at *pb.Endpoint, moreHeaders []string) ([]*pb.Header, error) {
	headers, err := cli.ParseHeaders(slices.Concat(s.headers, moreHeaders))
	if err != nil {
		return nil, err
	}
	bare, userinfo := place.CutLogin(at.GetUrl())
	at.Url = bare
	headers, err = s.addLogin(headers, bare, userinfo)
	if err != nil {
		return nil, err
	}
	return s.cookies.Add(headers, bare), nil
}

// limit applies the command's host limits to an endpoint, unless it and all its mirrors are local.
func (c *connector) limit(at *pb.Endpoint, mirrors ...string) {
	overNetwork := place.Where(place.Scheme.OverNetwork)
	if overNetwork(at.GetUrl()) || slices.ContainsFunc(mirrors, overNetwork) {
		at.HostLimits = c.hostLimits.Message()
	}
}

// bucketNetwork returns the network settings for any buckets among the endpoints, or nil if there are no such settings.
func (c *connector) bucketNetwork(ends ...*pb.Endpoint) *pb.Network {
	n := &pb.Network{FirstByteTimeout: optionalDuration(cli.Duration(c.firstByte))}
	if c.both.proxy != "" && proxyReachesS3(!c.local(), ends...) {
		n.Proxy = c.both.proxy
		n.NoProxy = c.noProxy
		n.ProxyInsecure = c.proxyInsecure
	}
	if n.GetProxy() != "" && c.local() {
		login.ReadProxyVariables(n, c.App.Lookup)
	}
	if proto.Size(n) == 0 {
		return nil
	}
	return n
}

// proxyReachesS3 reports whether any of the endpoints is in S3 and is reached through --proxy. The flag does not apply
// to named remotes on a service, because the service connects to those with its own settings.
func proxyReachesS3(onService bool, ends ...*pb.Endpoint) bool {
	inS3 := func(at *pb.Endpoint) bool { return place.SchemeOf(at.GetUrl()).S3 }
	inRemote := func(at *pb.Endpoint) bool { return at.GetRemote() != "" }
	usesServiceRemote := onService && slices.ContainsFunc(ends, inRemote)
	return slices.ContainsFunc(ends, inS3) && !usesServiceRemote
}

// connectBuckets adds the network settings for bucket endpoints. If the other endpoint is a server, its settings must
// be added first.
func (c *connector) connectBuckets(t *pb.Transfer, f *file) {
	n := c.bucketNetwork(t.GetSource(), t.GetDestination())
	hasServer := f.from.Scheme().HasHost() || f.to.Scheme().HasHost()
	switch server := cmp.Or(t.GetNetwork(), t.GetSource().GetNetwork(), t.GetDestination().GetNetwork()); {
	case !hasServer && server != nil: // a single transfer already has transfer-wide settings
		return
	case !hasServer:
		t.Source.Network = n // applies to both endpoints
	case n.GetProxy() != server.GetProxy(): // --source-proxy and --dest-proxy apply only to the server
		return
	}
	for _, at := range []*pb.Endpoint{t.GetSource(), t.GetDestination()} {
		if n.GetProxy() != "" && place.SchemeOf(at.GetUrl()).S3 {
			at.Network = n
		}
	}
}

// addLogin adds the login for a URL to headers, if there is one. Any part that --user and the URL omit comes from
// the netrc file, or else from the terminal.
func (s *server) addLogin(headers []*pb.Header, bare, userinfo string) ([]*pb.Header, error) {
	given := cmp.Or(s.user, strings.TrimSuffix(userinfo, ":"))
	u, err := url.Parse(bare)
	scheme := place.SchemeOf(bare)
	if err != nil || !scheme.HasHost() || scheme.Repositories || strings.Contains(given, ":") {
		return login.Add(headers, cmp.Or(s.user, userinfo)), nil
	}

	// The default entry is meant for anonymous FTP. Elsewhere, it would give a password to any server in a list.
	isFTP := scheme.Proxy == place.FTPProxy
	if given == "" {
		return login.AddFromNetrc(headers, s.netrc.Login(u.Hostname(), isFTP)), nil
	}
	password := s.netrc.Password(u.Hostname(), given, isFTP)
	if password != "" && s.user == "" {
		return login.AddFromNetrc(headers, given+":"+password), nil
	}
	if password == "" && s.askPassword != nil {
		password, err = s.askPassword()
	}
	return login.Add(headers, given+":"+password), err
}

// dropCredentials removes the credentials from a download whose URL came from an input list or Metalink, unless it is
// on the same server as original, the URL for which the credentials were given.
func (c *connector) dropCredentials(t *pb.Transfer, original string) {
	from, err := url.Parse(original)
	to, err2 := url.Parse(t.GetSource().GetUrl())
	if err != nil || err2 != nil || (from.Scheme == to.Scheme && from.Host == to.Host) {
		return
	}
	others := slices.DeleteFunc(slices.Clone(t.GetHeaders()), func(h *pb.Header) bool {
		return place.Header{Name: h.GetName(), Value: h.GetValue()}.StaysWithServer()
	})
	t.Headers = c.Target.Cookies.Add(login.AddFromNetrc(others, c.netrc.Login(to.Hostname(), false)), to.String())
}

// connectEnds adds headers, credentials and network settings for both endpoints.
func (c *connector) connectEnds(t *pb.Transfer, r route, f *file) error {
	err := c.connectServers(t, r, f)
	usesBucket := f.from.Scheme().HasBuckets() || f.to.Scheme().HasBuckets()
	if err == nil && usesBucket {
		c.connectBuckets(t, f)
	}
	return err
}

func (c *connector) connectServers(t *pb.Transfer, r route, f *file) error {
	fromServer := f.from.Scheme().HasHost()
	toServer := f.to.Scheme().HasHost()
	twoServers := fromServer && toServer
	hasSharedLogin := c.both.user != "" || len(c.headers) > 0
	if twoServers && hasSharedLogin {
		return cli.Usagef("--user and --header are ambiguous when copying between two servers; " +
			"use --source-user, --dest-user, --source-header or --dest-header")
	}

	if r != folders && !twoServers {
		// With only one server, use the API's shorthand on the transfer. Cookies and pinned commits are looked up there.
		s := &c.source
		at := t.GetSource()
		if r == uploads {
			s = &c.destination
			at = t.GetDestination()
		}
		server, err := c.loadServer(s, c.both)
		if err != nil {
			return err
		}
		t.Headers, t.Network, err = server.connect(at, f.entry.Headers, t.GetMirrors())
		return err
	}

	connect := func(s *side, e operand, at *pb.Endpoint) error {
		if !e.Scheme().HasHost() {
			return nil
		}
		shared := c.both
		if twoServers {
			shared = shared.withKeyFor(e)
		}
		server, err := c.loadServer(s, shared)
		if err != nil {
			return err
		}
		if c.onlyGivenLogins {
			at.Headers, err = server.headersFor(at, nil)
			return err
		}
		at.Headers, at.Network, err = server.connect(at, nil, nil)
		return err
	}
	if err := connect(&c.source, f.from, t.GetSource()); err != nil {
		return err
	}
	return connect(&c.destination, f.to, t.GetDestination())
}
