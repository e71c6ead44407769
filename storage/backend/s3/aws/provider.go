package aws

import (
	"context"
	"errors"
	"time"

	"github.com/minio/minio-go/v7/pkg/credentials"
)

const (
	// findTimeout is the timeout for one credential lookup. A credential_process may wait for user input.
	findTimeout = 90 * time.Second
	// renewAhead is the maximum time before expiry at which credentials are renewed.
	renewAhead = 5 * time.Minute
	// refusalMemory is how long to wait before resending a password that a proxy rejected.
	refusalMemory = time.Minute
)

// NewCache returns cached credentials for minio-go. The cache calls find at first use, and calls it
// again only shortly before the credentials expire or after a call to Expire. The absence of
// credentials is cached, too.
func NewCache(find Finder, server Server) *credentials.Credentials {
	return credentials.New(&provider{find: find, server: server})
}

// provider adapts a Finder to minio-go, which serializes all calls.
type provider struct {
	find   Finder
	server Server
	last   Credentials
	// renewAt is when the cached credentials should be renewed, or zero if they need no renewal.
	renewAt time.Time
	// refusal is the last proxy authentication error, and refusedAt is when it occurred.
	refusal   error
	refusedAt time.Time
}

// RetrieveWithCredContext implements [credentials.Provider]. It ignores the S3 request's client and context, because a
// request through that client would deadlock waiting for these credentials.
func (p *provider) RetrieveWithCredContext(*credentials.CredContext) (credentials.Value, error) {
	return p.Retrieve()
}

// Retrieve implements [credentials.Provider].
func (p *provider) Retrieve() (credentials.Value, error) {
	early := p.IsExpired()
	found, err := p.search()
	if err == nil && found.ID == "" && p.last.ID != "" {
		err = &CredentialsError{Message: "previously used credentials are no longer available", Temporary: true}
	}
	// Report the credentials as lapsed if they worked before, since they may work again: a credential_process may be
	// failing only because the network is down, or the user may renew an SSO login.
	if failure, ok := errors.AsType[*CredentialsError](err); ok && p.last.ID != "" && !failure.ProxyRefused {
		err = &CredentialsError{Message: failure.Message, Temporary: failure.Temporary, Lapsed: true}
	}
	switch {
	case err == nil:
		p.last = found
	case !early || !time.Now().Before(p.last.Expires):
		return credentials.Value{}, err
	}
	// If renewal failed, keep using the previous credentials until they expire.
	p.renewAt = p.last.Expires
	if !p.renewAt.IsZero() {
		p.renewAt = p.renewAt.Add(-min(renewAhead, time.Until(p.renewAt)/2))
	}
	if p.last.ID == "" {
		return credentials.Value{SignerType: credentials.SignatureAnonymous}, nil
	}
	return credentials.Value{
		AccessKeyID:     p.last.ID,
		SecretAccessKey: p.last.Secret,
		SessionToken:    p.last.Session,
		SignerType:      credentials.SignatureV4,
	}, nil
}

// search calls find, unless a proxy recently rejected the password. This avoids resending a bad password for every
// file.
func (p *provider) search() (Credentials, error) {
	if time.Since(p.refusedAt) < refusalMemory {
		return Credentials{}, p.refusal
	}
	ctx, cancel := context.WithTimeout(context.Background(), findTimeout)
	defer cancel()
	found, err := p.find(ctx, p.server)
	if failure, ok := errors.AsType[*CredentialsError](err); ok && failure.ProxyRefused {
		p.refusal = err
		p.refusedAt = time.Now()
	}
	return found, err
}

// IsExpired implements [credentials.Provider].
func (p *provider) IsExpired() bool { return !p.renewAt.IsZero() && !time.Now().Before(p.renewAt) }
