package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"time"

	"godwit/internal/panics"
	"godwit/node/api"
	"godwit/node/api/apigate"
	"godwit/node/api/ui"
	"godwit/node/config"
	"godwit/node/internal/localuser"
)

// Timeouts for API connections.
const (
	readHeaderTimeout = 10 * time.Second
	idleTimeout       = 2 * time.Minute
	pingAfter         = 30 * time.Second
)

func (n *Node) openAPI() error {
	cfg := api.Config{
		Engine:        n.engine,
		Cluster:       &deadNodes{storeCheck: &storeCheck{engine: n.engine, node: n}, firstSeen: map[string]time.Time{}},
		StoreError:    n.storeError,
		CheckOptions:  n.checkOptions,
		Sets:          n.engine,
		Syncs:         &n.engine.syncs,
		Places:        n.backendsOf,
		Roots:         func(ns string) []string { return n.scopes.of(ns).rules.Roots },
		RootsRespond:  n.roots.Responds,
		Remotes:       n.remotes,
		Spooler:       n.engine,
		Streams:       n.engine,
		Commands:      n.taskActions.commands.Has,
		Channels:      n.taskActions.hasChannel,
		Tokens:        n.tokens,
		Teams:         n.teams,
		Issuers:       n.issuers,
		Audit:         n.audit,
		Certificates:  n.cert != nil && n.cfg.RequiresClientCerts(),
		LoopbackHosts: n.tokens == nil && (n.role.foreground || config.IsLoopback(n.Addr())),
		SigningKeys:   n.sealer.SigningKeys,
		WebhookKeys:   n.sealer.WebhookKeys,
		SecretsOf:     n.secretsOf,
		Started:       n.readiness.started,
		Ready:         n.readiness.check,
		Closing:       n.closing,
		Metrics:       n.metrics.Handler(),
		Called:        n.metrics.Called,
		Traces:        n.traces != nil,
		RetryFor:      n.cfg.RetryFor,
		Slots:         n.cfg.Slots,
		LocalState:    n.state.Dir != "",
		TempDir:       n.cfg.DataDir,
		NoService:     n.role.foreground,
		Logger:        n.cfg.Logger,
	}
	if n.role.foreground {
		cfg.Engine = n.identity
		cfg.BackgroundTransfers = n.role.embed.BackgroundTransfers
	} else {
		cfg.Warm = n.engine
		cfg.ClusterID = func() string { return n.lastSeen.get().Cluster }
		if !n.cfg.NoUI {
			cfg.Page = ui.Handler()
		}
	}
	if n.role.ofCommand() {
		cfg.ServiceRuns = func() bool { return serviceRuns(n.cfg.DataDir) }
	}
	n.server = &http.Server{
		Handler:           api.New(cfg),
		ReadHeaderTimeout: readHeaderTimeout,
		IdleTimeout:       idleTimeout,
		MaxHeaderBytes:    api.MaxHeader,
		Protocols:         new(http.Protocols),
		HTTP2:             &http.HTTP2Config{SendPingTimeout: pingAfter},
		BaseContext:       func(net.Listener) context.Context { return panics.WithLogger(context.Background(), n.cfg.Logger) },
		ConnContext:       apigate.WithConn,
		ErrorLog:          slog.NewLogLogger(n.cfg.Logger.Handler(), slog.LevelDebug),
	}
	if n.tokens == nil && !n.cfg.Insecure && !n.role.foreground { // only the user can open the socket of a command
		localuser.Restrict(n.server, n.cfg.UserOf)
	}
	n.server.Protocols.SetHTTP1(true)
	if n.cert == nil {
		n.server.Protocols.SetUnencryptedHTTP2(true)
		return nil
	}
	n.server.Protocols.SetHTTP2(true)
	n.server.TLSConfig = n.cert.ForCallers()
	n.server.Handler = n.cert.CloseUntrusted(n.server.Handler)
	return nil
}

// secretsOf reads a transfer's secrets from its record, because other nodes return transfers without their secrets.
func (n *Node) secretsOf(ctx context.Context, id string) api.TransferSecrets {
	rec, err := n.remotes.Records.Read(ctx, id)
	if err != nil {
		return api.TransferSecrets{}
	}
	return api.TransferSecrets{Resolver: rec.Secret.GetResolverSecret(), Webhook: rec.Secret.GetWebhook().GetSecret()}
}

// serve runs the API until it is closed.
func (n *Node) serve() error {
	if n.role.foreground { // a command that connects to its background worker waits instead of being rejected
		select {
		case <-n.readiness.became:
		case <-n.closing:
		}
	}
	var err error
	if n.cert != nil {
		err = n.server.ServeTLS(n.role.listener, "", "")
	} else {
		err = n.server.Serve(n.role.listener)
	}
	if errors.Is(err, http.ErrServerClosed) {
		return nil
	}
	return fmt.Errorf("serve API: %w", err)
}

// closeAPI terminates streams, waits for running calls, and closes the remaining connections.
func (n *Node) closeAPI(ctx context.Context) {
	close(n.closing)
	ctx, cancel := context.WithTimeout(ctx, closeTimeout)
	defer cancel()
	if n.server.Shutdown(ctx) != nil {
		// Forcibly close the connections that are still open.
		_ = n.server.Close()
	}
}
