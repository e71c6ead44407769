package node

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"

	"godwit/internal/network"
	"godwit/node/config"
	"godwit/storage/backend"
	"godwit/storage/backend/account"
	"godwit/storage/backend/s3/aws"
	"godwit/transfer/namespace"
)

// accounts holds one process's settings and credentials for the object stores in [providers]. The zero value represents
// a command that is not running.
type accounts struct {
	environments map[string]*account.Environment
	findToken    func(ctx context.Context, scheme string) (account.Token, error)
}

// ownAccounts returns the accounts of this process.
func ownAccounts() accounts {
	own := accounts{environments: map[string]*account.Environment{}, findToken: findOwnToken}
	for _, p := range providers {
		own.environments[p.Scheme] = p.Environment()
	}
	return own
}

// credentialFiles returns the paths from which this process may read object store credentials. Some entries may be
// empty.
func credentialFiles() []string {
	home := config.HomeFolder(os.LookupEnv)
	files := aws.SecretFiles(home)
	for _, p := range providers {
		if p.SecretFiles != nil {
			files = append(files, p.SecretFiles(home)...)
		}
	}
	return files
}

func findOwnToken(ctx context.Context, scheme string) (account.Token, error) {
	p, found := providerOf(scheme)
	if !found {
		return account.Token{}, fmt.Errorf("%s:// URLs are not supported by this version of godwit", scheme)
	}
	return p.FindToken(ctx)
}

func providerOf(scheme string) (_ account.Provider, found bool) {
	for _, p := range providers {
		if p.Scheme == scheme {
			return p, true
		}
	}
	return account.Provider{}, false
}

// registerProviders registers the object stores in [providers] with a namespace's or command's resolver.
func (n *Node) registerProviders(r *backend.Resolver, ns string, reach network.Config, own accounts) {
	r.Endpoints = map[string]string{}
	for _, p := range providers {
		env := own.environments[p.Scheme]
		if env != nil {
			r.Endpoints[p.Scheme] = env.Site()
		}
		r.Register(p.Driver(account.Config{
			Provider:    p,
			Pool:        n.buffers,
			Environment: env,
			FindToken:   func(ctx context.Context) (account.Token, error) { return own.findToken(ctx, p.Scheme) },
			Personal:    n.role.foreground,
			NoIdentity:  ns != namespace.Default,
			Network:     reach,
		}), p.Scheme)
	}
}

// SecretVariables filters names to the environment variables that the store with the given scheme reads.
func SecretVariables(scheme string, names []string) []string {
	p, _ := providerOf(scheme)
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		return !slices.ContainsFunc(p.Variables, func(prefix string) bool { return strings.HasPrefix(name, prefix) })
	})
}
