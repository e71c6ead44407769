package session

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"godwit/client"
	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/login"
	"godwit/node"
	"godwit/node/config"
	"godwit/node/secret"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
)

// Target holds the flags that select either servers or an embedded node's data folder.
type Target struct {
	Servers   []string
	DataDir   string
	keysDir   string
	tokenFile string
	namespace string
	// CAFile and CertFile are the TLS files used to connect to the servers.
	CAFile   string
	CertFile string
	keyFile  string
	logLevel string
	// Slots is the number of this command's files that an embedded node copies concurrently. Zero means automatic.
	Slots int32
	// memoryBudget limits the buffers of an embedded node. Zero means automatic.
	memoryBudget cli.Bytes
	// Cookies, if not nil, are passed to an embedded node.
	Cookies *login.Cookies
	// Role and Detach control how the command handles background jobs. Quiet suppresses messages about them.
	Role   Role
	Detach Detach
	Quiet  bool
	// Configure, if not nil, changes the settings of an embedded node.
	Configure func(*node.EmbedConfig)
	// NeedsNoRecords is set for a command that is safe to run without the records of earlier commands.
	NeedsNoRecords bool
	// usable caches the result of [Target.UsableFolder].
	usable string
	// opened caches the session opened by [Target.Session].
	opened *Session
}

// Add registers the flags for both servers and the data folder.
func (t *Target) Add(cmd *cobra.Command) {
	t.AddServers(cmd)
	t.AddDataDir(cmd)
}

// AddWork marks the command as one that runs jobs, and registers the flags of such commands.
func (t *Target) AddWork(cmd *cobra.Command) {
	t.Role = Works
	t.Detach.Add(cmd)
	cmd.Flags().Var(&t.memoryBudget, "memory-budget", "memory for transfer buffers when not using --server (default 256M, or less on a small machine)")
}

// AddDataDir registers only the data folder flags, for commands that never use a server.
func (t *Target) AddDataDir(cmd *cobra.Command) {
	cmd.Flags().StringVar(&t.DataDir, "data-dir", "", "`folder` for transfer state when not using --server (default "+config.ShownDataDir+")")
	cli.AddLogLevel(cmd, &t.logLevel, "error", "minimum log level when not using --server")
}

// AddServers registers only the server flags, for commands that require a server.
func (t *Target) AddServers(cmd *cobra.Command) {
	fs := cmd.Flags()
	fs.StringSliceVar(&t.Servers, "server", nil, "use the godwit service at this `URL`; repeat for failover")
	fs.StringVar(&t.keysDir, "keys-dir", "", "`folder` from 'godwit certs client' with the token and certificates for the godwit service")
	fs.StringVar(&t.tokenFile, "api-token-file", "", "`file` with the API token for the godwit service")
	fs.StringVarP(&t.namespace, "namespace", "n", "", "`name` of the namespace on the server (default: the token's namespace, or default)")
	fs.StringVar(&t.CAFile, "tls-ca", "", "PEM `file` with the CA certificates of the godwit service")
	fs.StringVar(&t.CertFile, "tls-cert", "", "PEM `file` with a client certificate for the godwit service")
	fs.StringVar(&t.keyFile, "tls-key", "", "PEM `file` with the private key for --tls-cert")
}

// checkNamespace rejects --namespace without a server, partly because -n means something else in
// curl, wget and rsync. A namespace from the environment variable is not an error.
func (t *Target) checkNamespace(a *cli.App) error {
	variable, _ := a.Lookup(cli.EnvVariable("namespace"))
	switch {
	case t.namespace == "":
	case len(t.Servers) > 0:
		if e := namespace.CheckName(t.namespace); e != nil {
			return cli.Usagef("--namespace (-n): %s", e.Message)
		}
	case t.namespace != variable:
		return cli.Usagef("-n is short for --namespace, which requires --server; add --server, or omit -n")
	}
	return nil
}

// fillKeys fills in the unset credential files from --keys-dir, which may be a client's or a node's folder.
func (t *Target) fillKeys() error {
	if t.keysDir == "" {
		return nil
	}
	find := func(name string) string {
		path := filepath.Join(t.keysDir, name)
		if _, err := os.Stat(path); os.IsNotExist(err) {
			return ""
		}
		return path
	}
	t.CAFile = cmp.Or(t.CAFile, find(secret.AuthorityCert))
	t.tokenFile = cmp.Or(t.tokenFile, find(secret.TokenFile))
	t.CertFile = cmp.Or(t.CertFile, find(secret.ClientCert), find(secret.NodeCert))
	t.keyFile = cmp.Or(t.keyFile, find(secret.ClientKey), find(secret.NodeKey))
	if t.CertFile == "" || t.keyFile == "" {
		return cli.Usagef("--keys-dir: %s is missing %s or %s; use a folder created by 'godwit certs client'", t.keysDir, secret.ClientCert, secret.ClientKey)
	}
	return nil
}

// tlsConfig returns nil for the defaults, which are the system's CAs and no client certificate.
func (t *Target) tlsConfig() (*tls.Config, error) {
	if t.CAFile == "" && t.CertFile == "" && t.keyFile == "" {
		return nil, nil
	}
	cfg := &tls.Config{MinVersion: tls.VersionTLS12}
	authorities, err := cli.ReadAuthorities("--tls-ca", t.CAFile)
	if err != nil {
		return nil, err
	}
	if authorities != "" {
		cfg.RootCAs = x509.NewCertPool()
		cfg.RootCAs.AppendCertsFromPEM([]byte(authorities))
	}
	certificate, key, err := cli.ReadKeyPair("--tls-cert", t.CertFile, "--tls-key", t.keyFile)
	if err != nil || certificate == "" {
		return cfg, err
	}
	pair, err := tls.X509KeyPair([]byte(certificate), []byte(key))
	cfg.GetClientCertificate = func(request *tls.CertificateRequestInfo) (*tls.Certificate, error) {
		if request.SupportsCertificate(&pair) != nil {
			return &tls.Certificate{}, nil
		}
		// Check for an expired certificate here. With TLS 1.3, the server rejects it only after the handshake, which
		// the client often sees as just a broken pipe.
		if end := pair.Leaf.NotAfter; time.Now().After(end) {
			return nil, fmt.Errorf("%s is an expired certificate (valid until %s)", t.CertFile, end.UTC().Format(time.RFC3339))
		}
		return &pair, nil
	}
	return cfg, err
}

// Command sets up cmd to call work with a session, and to print in the format that -o selects.
func (t *Target) Command(a *cli.App, cmd *cobra.Command, work func(context.Context, *Session, []string) error) *cobra.Command {
	return t.PreparedCommand(a, cmd, func(args []string) ([]string, error) { return args, nil }, work)
}

// PreparedCommand is like Command, but passes the result of prepare to run. It calls prepare before it opens the
// session, so that a usage error does not start a node.
func (t *Target) PreparedCommand[R any](
	a *cli.App, cmd *cobra.Command, prepare func(args []string) (R, error), run func(context.Context, *Session, R) error,
) *cobra.Command {
	t.Add(cmd)
	a.AddOutput(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		request, err := prepare(args)
		if err != nil {
			return err
		}
		return t.With(cmd.Context(), a, func(s *Session) error { return run(cmd.Context(), s, request) })
	}
	return cmd
}

// ClusterCommand is like Command, for commands that require a server.
func (t *Target) ClusterCommand(a *cli.App, cmd *cobra.Command, work func(context.Context, *Session, []string) error) *cobra.Command {
	t.AddServers(cmd)
	a.AddOutput(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return t.WithCluster(cmd.Context(), a, func(s *Session) error { return work(cmd.Context(), s, args) })
	}
	return cmd
}

// With calls do with the command's session and then closes the session.
func (t *Target) With(ctx context.Context, a *cli.App, do func(*Session) error) error {
	s, err := t.Session(ctx, a)
	if err != nil {
		return err
	}
	err = do(s)
	if s.Embedded() && client.CodeOf(err) == string(errcode.NodeOutdated) {
		err = cli.WithAdvice(err, "An older version of godwit is using the data folder. Wait for its jobs to finish, or pause them with that version.")
	}
	code := errcode.Code(client.CodeOf(err))
	notFound := code == errcode.NotFound || code == errcode.ID
	if notFound && s.notFoundAdvice != "" {
		err = cli.WithAdvice(err, s.notFoundAdvice)
	}
	t.opened = nil
	err = cmp.Or(s.commit(ctx, err), err)
	s.Settle(ctx)
	return cmp.Or(err, s.leave())
}

// Session returns the command's session, opening it on the first call. [Target.With] or [Target.Leave] closes it.
func (t *Target) Session(ctx context.Context, a *cli.App) (s *Session, err error) {
	if t.opened == nil {
		t.opened, err = t.open(ctx, a)
	}
	return t.opened, err
}

// InNamespace opens another server session for the given namespace. The session does not need to be closed.
func (t *Target) InNamespace(ctx context.Context, a *cli.App, name string) (*Session, error) {
	other := *t
	other.namespace = name
	return other.open(ctx, a)
}

// Leave closes the session if one is still open. It cleans up after a command that opened a session but failed before
// calling With.
func (t *Target) Leave() {
	if t.opened != nil {
		_ = t.opened.leave() // the command is already reporting an error
		t.opened = nil
	}
}

// WithCluster is like With, but requires servers, because an embedded node has no peers.
func (t *Target) WithCluster(ctx context.Context, a *cli.App, do func(*Session) error) error {
	if len(t.Servers) == 0 {
		return cli.Usagef("--server is required, for example --server http://127.0.0.1:7480")
	}
	return t.With(ctx, a, do)
}
