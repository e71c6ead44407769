package request

import (
	"encoding/base64"
	"strings"

	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// SecretPrefix is the prefix of a webhook secret, as defined by Standard Webhooks.
const SecretPrefix = "whsec_"

// Minimum and maximum length of a webhook signing key, in bytes. A shorter key could be guessed, and a longer key adds
// no security to HMAC-SHA256.
const (
	leastSecret = 24
	mostSecret  = 64
)

// NormalizeWebhook validates a webhook and normalizes its URL. Errors name the field and never contain the URL or the
// secret.
func NormalizeWebhook(w Webhook, field string) (Webhook, *errcode.Error) {
	canonical, err := place.NormalizeURL(w.URL, field+".url")
	if err != nil {
		return Webhook{}, err
	}
	if _, err := ParseSecret(w.Secret, field+".secret"); err != nil {
		return Webhook{}, err
	}
	return Webhook{URL: canonical, Secret: w.Secret}, nil
}

// ParseSecret returns the key in a secret, which is "whsec_" followed by the Base64 of 24 to 64
// bytes. It fails with secret.invalid.
func ParseSecret(secret, field string) ([]byte, *errcode.Error) {
	encoded, prefixed := strings.CutPrefix(secret, SecretPrefix)
	// The decoder ignores newlines.
	if !prefixed || strings.ContainsAny(encoded, "\r\n") {
		return nil, secretInvalid(field)
	}
	key, err := base64.StdEncoding.Strict().DecodeString(encoded)
	if err != nil || len(key) < leastSecret || len(key) > mostSecret {
		return nil, secretInvalid(field)
	}
	return key, nil
}

func secretInvalid(field string) *errcode.Error {
	return errcode.Invalid(errcode.Secret, field, "secret must be %s followed by %d to %d Base64-encoded bytes", SecretPrefix, leastSecret, mostSecret)
}
