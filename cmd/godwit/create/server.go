package create

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/net/http/httpproxy"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	"godwit/cmd/godwit/cli"
	"godwit/cmd/godwit/login"
	"godwit/cmd/godwit/session"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/place"
)

// networkFlags are the proxy, the credentials and the certificates for the server of a URL.
type networkFlags struct {
	proxy, noProxy            string
	savedCookies              string
	user, cookieFile          string
	caFile, certFile, keyFile string
	insecure, proxyInsecure   bool
	hostKey                   string
	firstByte                 time.Duration
	sshFlags                  login.SSHFlags

	// network is set by load; nil if no option was given.
	network *pb.Network
	ssh     *login.SSHSettings
	netrc   login.Netrc
	cookies *login.Cookies
	// askPassword, if not nil, asks once on the terminal for the password of --user.
	askPassword func() (string, error)
}

func (f *networkFlags) add(cmd *cobra.Command) {
	fs := cmd.Flags()
	f.addSSH(fs)
	fs.StringVarP(&f.proxy, "proxy", "x", "", "use the proxy at this `URL`: http://, https:// or socks5://, with an optional USER:PASSWORD@ (default: from http_proxy, https_proxy, ftp_proxy, sftp_proxy or all_proxy)")
	fs.BoolVar(&f.proxyInsecure, "proxy-insecure", false, "do not verify the certificate of an https:// proxy; anyone on the network path can read the proxy password")
	fs.StringVar(&f.noProxy, "no-proxy", "", "comma-separated `hosts`, domains and networks to reach without a proxy; * for all (default: from no_proxy)")
	fs.StringVarP(&f.user, "user", "u", "", "log in as `USER:PASSWORD` (default: from the URL or ~/.netrc)")
	fs.StringVar(&f.cookieFile, "load-cookies", "", "read cookies from this `file`, as written by curl -c or wget --save-cookies")
	fs.StringVar(&f.caFile, "cacert", "", "trust the CA certificates in this PEM `file`, in addition to the system's")
	fs.StringVar(&f.certFile, "cert", "", "PEM `file` with a client certificate for the file server, or an SSH certificate for --key")
	cli.TimeoutVar(fs, &f.firstByte, "first-byte-timeout", 0, "how long to wait for the first byte of a response, such as 2h (default 15m)")
	fs.StringVar(&f.keyFile, "key", "", "private key `file` for SFTP or for --cert; for SFTP, a public key selects that key from ssh-agent (default: the keys that ssh uses, or the --cert file)")
	fs.StringVar(&f.hostKey, "host-key", "", "expected `fingerprint` of the SFTP host key, SHA256:… (default: from ~/.ssh/known_hosts)")
	fs.BoolVarP(&f.insecure, "insecure-tls", "k", false, "do not verify the file server's certificate; anyone on the network path can read and change the data")
}

// load reads files and the environment. A godwit server gets only the settings on the command line,
// not the proxies and passwords of this user's environment.
func (f *networkFlags) load(a *cli.App, t *session.Target) (err error) {
	n := &pb.Network{Proxy: f.proxy, NoProxy: f.noProxy, InsecureTls: f.insecure, ProxyInsecure: f.proxyInsecure, HostKey: f.hostKey}
	if f.firstByte != 0 {
		n.FirstByteTimeout = durationpb.New(f.firstByte)
	}
	if len(t.Servers) == 0 {
		fromProxyVariables(n, a.Lookup)
		f.netrc = login.ReadNetrc(a)
		// Without --server, --tls-ca can only be meant for the server of the URL.
		f.caFile = cmp.Or(f.caFile, t.CAFile)
		if t.CertFile != "" {
			fmt.Fprintln(a.Stderr, "godwit: --tls-cert has no effect without --server; for the file server, use --cert")
		}
	}
	if f.insecure {
		fmt.Fprintln(a.Stderr, "godwit: WARNING: --insecure-tls disables certificate verification: anyone on the network path can read and change everything")
	}
	if f.proxyInsecure {
		fmt.Fprintln(a.Stderr, "godwit: WARNING: --proxy-insecure does not verify the proxy: anyone on the network path can read its password")
	}
	if err := f.loadCookies(a, t); err != nil {
		return err
	}
	if n.CaCertificates, err = cli.ReadAuthorities("--cacert", f.caFile); err != nil {
		return err
	}
	if ssh := f.sshSettings(a, t); f.hasSSHKey() {
		if n.ClientKey, err = ssh.Key(f.keyFile, f.certFile); err != nil {
			return err
		}
	} else if n.ClientCertificate, n.ClientKey, err = cli.ReadKeyPair("--cert", f.certFile, "--key", cmp.Or(f.keyFile, f.certFile)); err != nil {
		return err
	}
	if !proto.Equal(n, &pb.Network{}) {
		f.network = n
	}
	if f.user != "" && !f.hasSSHKey() {
		f.askPassword = sync.OnceValues(func() (string, error) { return login.Ask(a, "Password of "+f.user) })
	}
	return nil
}

// loadCookies loads the cookies of the command, which both ends of a copy share.
func (f *networkFlags) loadCookies(a *cli.App, t *session.Target) error {
	if f.cookies = t.Cookies; f.cookies != nil {
		return nil
	}
	f.cookies = &login.Cookies{Shared: f.savedCookies != ""}
	if t.Cookies = f.cookies; f.cookieFile == "" || login.IsNewJar(f.cookieFile, f.savedCookies) {
		return nil
	}
	return f.cookies.Load("--load-cookies", f.cookieFile, a.Warn)
}

// fromProxyVariables reads the usual environment variables, in lower and upper case.
func fromProxyVariables(n *pb.Network, lookup func(string) (string, bool)) {
	env := httpproxy.FromEnvironment()
	if env.CGI {
		env.HTTPProxy = "" // a request's header may have set it
	}
	variable := func(name string) string {
		lower, _ := lookup(name)
		upper, _ := lookup(strings.ToUpper(name))
		return cmp.Or(lower, upper)
	}
	if all := variable("all_proxy"); n.GetProxy() == "" {
		n.HttpProxy, n.HttpsProxy = cmp.Or(env.HTTPProxy, all), cmp.Or(env.HTTPSProxy, all)
		n.FtpProxy, n.SftpProxy = cmp.Or(variable("ftp_proxy"), all), cmp.Or(variable("sftp_proxy"), all)
	}
	if cmp.Or(n.GetProxy(), n.GetHttpProxy(), n.GetHttpsProxy(), n.GetFtpProxy(), n.GetSftpProxy()) != "" {
		n.NoProxy = cmp.Or(n.GetNoProxy(), env.NoProxy)
	}
}

// apply adds the network options to a transfer. Credentials become a header, which is stored as a
// secret. --user takes precedence over credentials in the URL and in the .netrc file.
func (f *networkFlags) apply(t *pb.Transfer) error {
	t.Network = f.network
	remote := t.GetSource()
	if t.GetDirection() == pb.Transfer_UPLOAD {
		remote = t.GetDestination()
	}
	bare, userinfo := place.CutLogin(remote.GetUrl())
	remote.Url = bare
	credentials, err := f.loginFor(bare, userinfo)
	if err != nil {
		return err
	}
	t.Headers = f.cookies.Add(login.Add(t.GetHeaders(), credentials), bare)
	return f.applySSH(t, remote)
}

// loginFor returns NAME:PASSWORD for a URL, or "". Any part that --user and the URL omit comes from
// the netrc file, or else from the terminal.
func (f *networkFlags) loginFor(bare, userinfo string) (string, error) {
	given := cmp.Or(f.user, strings.TrimSuffix(userinfo, ":"))
	u, err := url.Parse(bare)
	if scheme := place.SchemeOf(bare); err != nil || !scheme.HasHost() || scheme.Repositories || strings.Contains(given, ":") {
		return cmp.Or(f.user, userinfo), nil
	}
	if given == "" {
		return f.netrc.Login(u.Hostname(), true), nil
	}
	password := f.netrc.Password(u.Hostname(), given)
	if password == "" && f.askPassword != nil {
		password, err = f.askPassword()
	}
	return given + ":" + password, err
}

// dropCredentials removes the credentials from a download whose URL came from a document, if that
// URL names a different server from the original URL, for which the credentials were given.
func (f *networkFlags) dropCredentials(t *pb.Transfer, original string) {
	from, err := url.Parse(original)
	to, err2 := url.Parse(t.GetSource().GetUrl())
	if err != nil || err2 != nil || from.Scheme == to.Scheme && from.Host == to.Host {
		return
	}
	others := slices.DeleteFunc(slices.Clone(t.GetHeaders()), func(h *pb.Header) bool {
		return place.IsCredential(h.GetName()) || strings.EqualFold(h.GetName(), "Host")
	})
	t.Headers = f.cookies.Add(login.Add(others, f.netrc.Login(to.Hostname(), false)), to.String())
}
