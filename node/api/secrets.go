package api

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"slices"

	"godwit/transfer/request"
)

// webhookSecrets generates secrets for webhooks that were created without one. Identical requests yield the same
// secret, which keeps creation idempotent. Secrets are derived from a cluster key, so they cannot be computed without
// it.
type webhookSecrets struct {
	keys       func() [][]byte
	ofTransfer func(ctx context.Context, id string) TransferSecrets
}

// TransferSecrets are the secrets that sign requests to a transfer's resolver and webhook. Either may be "".
type TransferSecrets struct{ Resolver, Webhook string }

// ofResolver and ofWebhook generate the secrets of the transfer with a qualified id.
func (w webhookSecrets) ofResolver(ctx context.Context, id string) string {
	return w.generate("resolver of transfer "+id, func() string { return w.ofTransfer(ctx, id).Resolver })
}

func (w webhookSecrets) ofWebhook(ctx context.Context, id string) string {
	return w.generate("webhook of transfer "+id, func() string { return w.ofTransfer(ctx, id).Webhook })
}

// generate derives a webhook secret from name and the current cluster key. Any id in name must be qualified with its
// namespace. recorded returns the webhook's existing secret, or "". If that secret was derived from an older key,
// generate returns it instead, because the receiver still uses it.
func (w webhookSecrets) generate(name string, recorded func() string) string {
	var secrets []string
	for _, key := range w.keys() {
		m := hmac.New(sha256.New, key)
		m.Write([]byte("secret of " + name))
		secrets = append(secrets, request.SecretPrefix+base64.StdEncoding.EncodeToString(m.Sum(nil)))
	}
	if len(secrets) == 1 {
		return secrets[0]
	}
	return secrets[max(0, slices.Index(secrets, recorded()))]
}
