package node

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"net/http"

	"godwit/internal/network"
	"godwit/node/internal/attach"
	"godwit/storage/backend"
	"godwit/storage/backend/file"
	"godwit/storage/backend/hf"
	"godwit/storage/backend/s3"
	"godwit/storage/backend/s3/aws"
)

// Cookies holds the HTTP cookies used by a CLI command.
type Cookies = attach.Cookies

// ownSettings returns the settings and the secrets of the command in this process.
func (cfg *EmbedConfig) ownSettings() (attach.Settings, attach.Secrets) {
	own := ownAccounts()
	s := attach.Settings{
		Stores:  own.environments,
		SSH:     SSH{User: cfg.SSH.User, Agent: attach.Absolute(cfg.SSH.Agent)},
		Netrc:   attach.Absolute(cfg.Netrc),
		Trust:   attach.OwnTrust(),
		Umask:   file.Umask(),
		Hub:     hf.ForUser(),
		Cookies: cfg.Cookies,
		View:    attach.OwnView().WithGroup(cfg.Group),

		Keeper:      cfg.Keeper,
		HandsOverTo: cfg.HandsOverTo,
	}
	if !cfg.Library { // a library does not share its node
		s.Slots = cfg.Slots
	}
	for _, path := range cfg.SSH.KnownHosts {
		s.SSH.KnownHosts = append(s.SSH.KnownHosts, attach.Absolute(path))
	}
	for _, path := range cfg.SSH.Keys {
		s.SSH.Keys = append(s.SSH.Keys, attach.Absolute(path))
	}
	var err error
	if s.AWS, err = aws.LoadSettings(); err != nil {
		s.AWSError = err.Error()
	}
	return s, attach.Secrets{Credentials: aws.Find, Token: own.findToken, Login: cfg.Login}
}

// Settings returns the encoded settings that this process would send to the node. They include secrets.
func (cfg *EmbedConfig) Settings() ([]byte, error) {
	settings, _ := cfg.ownSettings()
	settings.View.Mounts = nil // they change whenever a disk is plugged in
	return json.Marshal(settings)
}

// openCallers prepares a foreground node to serve the commands that share it. Each command provides its own
// credentials; the node's own stores and clients have none.
func (n *Node) openCallers() error {
	if n.role.foreground {
		n.callers = attach.NewRegistry(n.openCaller, n.backends)
		n.callers.HostedByBackgroundWorker = n.role.backgroundWorker
		n.callers.Abandoned = n.interrupt
	}
	return nil
}

// interrupt pauses jobs whose CLI commands have exited. It does nothing during shutdown, which stops all jobs anyway.
func (n *Node) interrupt(ids []string) {
	if n.readiness.check() != nil {
		return
	}
	ctx, cancel := context.WithTimeout(n.killed, haltTimeout)
	defer cancel()
	attach.Interrupt(ctx, attach.Work{Get: n.engine.Get, Command: n.engine.Command, InterruptSync: n.engine.syncs.Interrupt}, ids)
}

// openCaller is the [attach.Opener] of a foreground node.
func (n *Node) openCaller(settings attach.Settings, secrets attach.Secrets) (*backend.Resolver, error) {
	config := n.routes.Config()
	config.RootCAs = settings.Trust.Roots()
	config.Login = secrets.Login
	config.Cookies = settings.Cookies.Jar()
	routes, err := network.New(config)
	if err != nil {
		return nil, err
	}
	var objects *s3.Backend
	cfg, err := s3.Config{Pool: n.buffers}.WithSettings(settings.AWS, secrets.Credentials)
	if settings.AWSError != "" {
		err = errors.New(settings.AWSError)
	}
	cfg.RootCAs = cmp.Or(cfg.RootCAs, config.RootCAs)
	if err == nil {
		objects, err = s3.New(cfg)
	}
	if err != nil {
		objects = s3.Unusable(n.buffers, err)
	}
	own := accounts{environments: settings.Stores, findToken: secrets.Token}
	files := n.fileStore.ForCommand(settings.Umask, settings.View.Group())
	return n.newResolver(n.access, routes, settings.SSH, settings.Hub, objects, own, files), nil
}

// openWaitingS3 returns an S3 backend that fails every request with a temporary error, without sending it. This makes a
// transfer wait until the command that started it is run again.
func openWaitingS3(pool *backend.BufferPool) (*s3.Backend, error) {
	cfg, err := s3.Config{Pool: pool}.WithSettings(aws.Settings{}, func(context.Context, aws.Server) (aws.Credentials, error) {
		return aws.Credentials{}, &aws.CredentialsError{
			Message:   "the command that started this transfer is no longer running; run it again",
			Temporary: true,
		}
	})
	if err != nil {
		return nil, err
	}
	return s3.New(cfg)
}

// transport is an [http.RoundTripper] with a connection pool.
type transport interface {
	http.RoundTripper
	CloseIdleConnections()
}

// asCaller is a transport that adds the id of a command to each request.
type asCaller struct {
	transport
	id string
}

// RoundTrip implements [http.RoundTripper].
func (t asCaller) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.Header.Set(attach.Header, t.id)
	return t.transport.RoundTrip(r)
}
