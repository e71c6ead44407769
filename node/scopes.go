package node

import (
	"context"
	"net/netip"
	"slices"
	"sync"

	"godwit/actors"
	"godwit/internal/caller"
	"godwit/internal/network"
	"godwit/internal/webhook"
	"godwit/node/api/auth"
	"godwit/storage/backend"
	"godwit/storage/backend/hf"
	"godwit/transfer/namespace"
	"godwit/transfer/request"
)

// scope holds the rules and backends for one namespace's jobs. It is immutable; new settings create a new scope.
type scope struct {
	grant    grant
	rules    auth.Rules
	network  network.Config
	backends *backend.Resolver
	webhooks *webhook.Client
}

// grant holds the namespace settings from which a scope is built.
type grant struct {
	// foreign lists the file roots that belong or belonged to other namespaces and are therefore off limits. It is set
	// only for the default namespace.
	roots, foreign, commands []string
	networks                 []netip.Prefix
}

func (g grant) equal(o grant) bool {
	return slices.Equal(g.roots, o.roots) && slices.Equal(g.foreign, o.foreign) && slices.Equal(g.commands, o.commands) && slices.Equal(g.networks, o.networks)
}

// scopes holds each namespace's current scope. It implements [actors.Scopes].
type scopes struct {
	node *Node
	// whole is the scope with the node's full permissions. The default namespace uses it as long as no other namespace
	// has roots.
	whole *scope

	mu     sync.Mutex
	byName map[string]*scope
}

// of returns the scope of a namespace. An unknown namespace has no roots, networks or commands.
func (s *scopes) of(ns string) *scope {
	var g grant
	if ns == namespace.Default {
		for _, other := range s.node.namespaces.All() {
			g.foreign = append(g.foreign, other.Roots...)
			g.foreign = append(g.foreign, other.ClosedRoots...)
		}
		if len(g.foreign) == 0 {
			return s.whole
		}
	} else if settings, found := s.node.namespaces.Lookup(ns); found {
		g = grant{roots: settings.Roots, commands: settings.Commands, networks: settings.EgressAllow}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	old := s.byName[ns]
	if old != nil && old.grant.equal(g) {
		return old
	}
	if old != nil {
		old.backends.Close()
	}
	s.byName[ns] = s.open(ns, g)
	return s.byName[ns]
}

// open creates a scope. Only the default namespace gets the node's credentials.
func (s *scopes) open(ns string, g grant) *scope {
	n := s.node
	config := n.networkConfig()
	hub := serviceHub()
	made := &scope{grant: g, rules: s.whole.rules}
	if ns == namespace.Default {
		made.rules.Foreign = g.foreign
	} else {
		made.rules = made.rules.Restrict(namespace.Settings{
			Name:        ns,
			Roots:       g.roots,
			EgressAllow: g.networks,
			Commands:    g.commands,
		})
		config.Policy = made.rules.Policy
		config.Network.Proxy = network.ProxyWithoutLogin(config.Network.Proxy)
		hub.Token = ""
	}
	config.Observer = n.servers.Observer(ns)
	made.network = config
	routes, err := network.New(config)
	if err == nil {
		made.webhooks, err = webhook.New(config)
	}
	if err != nil {
		panic(err) // cannot fail: the node started with the same proxy
	}
	files := n.fileStore.Within(made.rules.Roots, g.foreign)
	made.backends = n.newResolver(made.rules, routes, n.serviceSSH(), hub, n.objects, n.accounts, files)
	return made
}

// serviceHub returns a service's settings for the Hugging Face Hub.
func serviceHub() hf.Config {
	hub := hf.FromEnvironment()
	hub.Shared = true
	return hub
}

// in returns the scope for the context's namespace.
func (s *scopes) in(ctx context.Context) *scope { return s.of(caller.Namespace(ctx)) }

// Access implements [actors.Scopes].
func (s *scopes) Access(ns string) actors.Access { return &s.of(ns).rules }

// Backends implements [actors.Scopes].
func (s *scopes) Backends(ns string) *backend.Resolver { return s.of(ns).backends }

// Deliver sends a webhook, applying the egress rules of the context's namespace.
func (s *scopes) Deliver(ctx context.Context, d webhook.Delivery) (webhook.Answer, error) {
	return s.in(ctx).webhooks.Deliver(ctx, d)
}

// Resolve calls a resolver, applying the egress rules of the context's namespace.
func (s *scopes) Resolve(ctx context.Context, question webhook.Delivery) (webhook.Resolution, error) {
	return s.in(ctx).webhooks.Resolve(ctx, question)
}

// whyWait returns why a transfer's namespace does not currently allow it to run, or "". The transfer waits instead of
// failing, because the settings may be reverted, or may not have reached this node yet.
func (s *scopes) whyWait(spec *request.Spec) string {
	ns := namespace.Of(spec.ID)
	if _, found := s.node.namespaces.Lookup(ns); !found {
		return "unknown namespace " + ns
	}
	current := s.of(ns)
	if current == s.whole {
		return ""
	}
	if e := current.rules.Recheck(spec); e != nil {
		return "namespace " + ns + " no longer allows this transfer: " + e.Message
	}
	return ""
}

// close closes the idle connections of all scopes.
func (s *scopes) close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.whole.backends.Close()
	for _, one := range s.byName {
		one.backends.Close()
	}
}
