package node

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"slices"

	"godwit/actors"
	"godwit/actors/record"
	"godwit/node/api"
	"godwit/storage/backend"
	"godwit/storage/backend/s3"
	"godwit/storage/backend/s3/aws"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// identity keeps the credentials of an embedded node away from jobs that another process created for another server.
// It wraps the API's engine to store a hash of the credential settings with each transfer.
type identity struct {
	api.Engine
	settings Settings
	// own has the credentials of this process, and nobody has none.
	own, nobody *backend.Resolver
	library     bool
}

// openIdentity gives an embedded node the backends with the credentials of its process.
func (n *Node) openIdentity() (err error) {
	if n.role.foreground {
		n.identity = &identity{Engine: n.engine, settings: n.role.embed.Settings(), nobody: n.backends, library: n.role.library}
		n.identity.own, err = n.openOwnBackends(&n.identity.settings)
		n.backends = n.identity.own
	}
	return err
}

// hash returns a hash of the settings that select the credentials for a transfer, or "" if it needs none.
func (id *identity) hash(spec *request.Spec) string {
	s := &id.settings
	uses := func(has func(place.Scheme) bool) bool {
		return actors.Uses(spec, has) || slices.ContainsFunc(spec.Mirrors, func(p place.Place) bool { return has(p.Scheme()) })
	}
	var values []any
	if actors.Uses(spec, func(s place.Scheme) bool { return s.S3 }) {
		values = append(values, s.AWS.Identity)
	}
	for _, p := range spec.Places() {
		if env := s.Stores[p.Scheme().Name]; env != nil {
			values = append(values, env.Identity, env.Site())
		}
	}
	if uses(func(s place.Scheme) bool { return s.SSH }) {
		values = append(values, s.SSH)
	}
	if uses(func(s place.Scheme) bool { return s.Repositories }) {
		values = append(values, s.Hub.Endpoint, s.Hub.Token)
	}
	if values == nil {
		return ""
	}
	sum := sha256.Sum256(fmt.Appendf(nil, "%q", values))
	return base64.RawURLEncoding.EncodeToString(sum[:9])
}

// Matches implements ends.Identity. A library is responsible for all jobs on its servers, even if its settings have
// changed.
func (id *identity) Matches(spec *request.Spec) bool {
	if id.library || spec.CredentialsHash == "" {
		return !id.isForOtherServer(spec)
	}
	return spec.CredentialsHash == id.hash(spec)
}

// Backends implements ends.Identity.
func (id *identity) Backends(spec *request.Spec) *backend.Resolver {
	boundToServer := id.library || spec.CredentialsHash != ""
	if boundToServer && id.isForOtherServer(spec) {
		return id.nobody
	}
	return id.own
}

func (id *identity) isForOtherServer(spec *request.Spec) bool {
	if spec.Site == "" || spec.CredentialsHash == id.hash(spec) {
		return false
	}
	return place.IsOtherSite(spec.Site, actors.Stores{Backends: id.own}.SiteOf(spec))
}

// Create implements [api.Engine].
func (id *identity) Create(ctx context.Context, spec request.Spec, start bool) (*record.View, bool, error) {
	spec.CredentialsHash = id.hash(&spec)
	return id.Engine.Create(ctx, spec, start)
}

// Replace implements [api.Engine].
func (id *identity) Replace(ctx context.Context, spec request.Spec, start bool) (*record.View, error) {
	spec.CredentialsHash = id.hash(&spec)
	return id.Engine.Replace(ctx, spec, start)
}

// Command implements [api.Engine]. It rejects a command that would need the credentials for another server.
func (id *identity) Command(ctx context.Context, transferID string, ev transfer.Event, etag string) (*record.View, error) {
	switch ev.(type) {
	case transfer.Start, transfer.Resume, transfer.Retry, transfer.Purge:
		there, err := id.Get(ctx, transferID)
		if err != nil || there.State.Spec.CredentialsHash == "" || !id.isForOtherServer(&there.State.Spec) {
			break
		}
		if _, deletes := ev.(transfer.Purge); !deletes || there.State.HasLeftovers() {
			const message = "transfer was created for a different server or account; use the settings it was created with"
			return nil, &errcode.Error{Code: errcode.State, Subject: transferID, Message: message}
		}
	}
	return id.Engine.Command(ctx, transferID, ev, etag)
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
