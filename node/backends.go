package node

import (
	"context"
	"os/user"
	"path/filepath"

	"godwit/internal/network"
	"godwit/node/api/auth"
	"godwit/node/config"
	"godwit/storage/backend"
	"godwit/storage/backend/account"
	"godwit/storage/backend/azure"
	"godwit/storage/backend/file"
	"godwit/storage/backend/ftp"
	"godwit/storage/backend/gcs"
	"godwit/storage/backend/hf"
	s3backend "godwit/storage/backend/s3"
	"godwit/storage/backend/sftp"
	"godwit/storage/backend/web"
	"godwit/storage/backend/webdav"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// providers are the object stores other than S3.
var providers = []account.Provider{azure.Provider, gcs.Provider}

// RegisterStore registers an object store's URL scheme and provider. Call it only during program initialization.
func RegisterStore(scheme place.Scheme, provider account.Provider) {
	place.Register(scheme)
	providers = append(providers, provider)
}

// newResolver returns a resolver with all backends, using the settings of the node, of a namespace
// or of one command.
func (n *Node) newResolver(rules auth.Rules, routes *network.Routes, ssh SSH, hub hf.Config, objects *s3backend.Backend, own accounts, files *file.Backend) *backend.Resolver {
	reach := routes.Config()
	r := &backend.Resolver{
		Rules:     urlRules(rules),
		Hidden:    rules.Hidden,
		NeedsLink: rules.NeedsLink,
		Remotes:   n.remotes.In(rules.Namespace()),
		Personal:  n.role.foreground,
		Gates:     n.gates,
		Namespace: rules.Namespace(),
	}
	r.RulesForMany = func() func(string) *errcode.Error { return urlRules(rules.ForMany()) }
	r.Register(files.Bind, "file")
	r.Register(s3backend.Driver(n.s3Config(rules.Namespace(), routes, objects)), "s3")
	webClient := web.New(routes)
	ftpClient := ftp.New(reach)
	webClient.FTP = ftpClient
	webClient.Cookies = reach.Cookies
	ftpClient.Gateway = webClient.OpenByGateway
	r.RegisterClient(webClient, "http", "https")
	r.RegisterClient(webdav.New(routes), "webdav", "webdavs")
	r.RegisterClient(hf.New(routes, hub), "hf")
	r.RegisterClient(ftpClient, "ftp", "ftps")
	r.RegisterClient(sftp.New(sftp.Config{
		Endpoint:   reach,
		User:       ssh.User,
		KnownHosts: ssh.KnownHosts,
		Keys:       ssh.Keys,
		Agent:      ssh.Agent,
		Personal:   n.role.foreground,
	}), "sftp")
	n.registerProviders(r, rules.Namespace(), reach, own)
	return r
}

// backendsOf implements [api.Places] using the settings of the namespace or of this process.
func (n *Node) backendsOf(ctx context.Context) *backend.Resolver {
	if n.role.foreground {
		return n.backends
	}
	return n.scopes.in(ctx).backends
}

// UserSSH returns ssh's default settings for an environment. It does not read the ssh configuration file.
func UserSSH(lookup func(string) (string, bool)) SSH {
	settings := SSH{KnownHosts: []string{config.SystemKnownHosts}}
	settings.Agent, _ = lookup("SSH_AUTH_SOCK")
	if settings.User, _ = lookup("USER"); settings.User == "" {
		if current, err := user.Current(); err == nil {
			settings.User = current.Username
		}
	}
	if home := config.HomeFolder(lookup); home != "" {
		folder := filepath.Join(home, ".ssh")
		settings.KnownHosts = []string{filepath.Join(folder, "known_hosts"), config.SystemKnownHosts}
		for _, name := range []string{"id_ed25519", "id_ecdsa", "id_rsa"} {
			settings.Keys = append(settings.Keys, filepath.Join(folder, name))
		}
	}
	return settings
}

// serviceSSH returns the SFTP settings of a service. They include known hosts but no keys to log in with.
func (n *Node) serviceSSH() SSH { return SSH{KnownHosts: []string{n.cfg.KnownHosts}} }

// urlRules returns a function that checks a URL against rules. It is for URLs that are not part of a transfer.
func urlRules(rules auth.Rules) func(url string) *errcode.Error {
	return func(url string) *errcode.Error {
		e := rules.CheckURL(url)
		if e != nil {
			e.Op = "open"
		}
		return e
	}
}
