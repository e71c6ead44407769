package webhook

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"net/http"
	"strconv"
	"strings"
	"time"

	webhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"

	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// Tolerance is the maximum difference between a signature's timestamp and the receiver's clock (Standard Webhooks).
const Tolerance = 5 * time.Minute

// Errors returned by Verify.
var (
	// ErrSignature means that the headers and the body were not signed with this secret.
	ErrSignature = errors.New("signature is missing or invalid")
	// ErrTimestamp means that the signature is too old or from the future, and may be a replay.
	ErrTimestamp = errors.New("signature timestamp is outside the tolerance")
)

// sign sets the Standard Webhooks headers on h. The signature is omitted if secret is empty. Any error is an
// *errcode.Error.
func sign(h http.Header, secret, id string, body []byte, now time.Time) error {
	id = messageID(id)
	h.Set(webhooks.HeaderWebhookID, id)
	h.Set(webhooks.HeaderWebhookTimestamp, strconv.FormatInt(now.Unix(), 10))
	if secret == "" {
		return nil
	}
	w, err := signer(secret)
	if err != nil {
		return err
	}
	signature, err := w.Sign(id, now, body)
	if err != nil {
		return errcode.Errorf(errcode.Internal, "cannot sign request")
	}
	h.Set(webhooks.HeaderWebhookSignature, signature)
	return nil
}

func signer(secret string) (*webhooks.Webhook, error) {
	key, e := request.ParseSecret(secret, "secret")
	if e != nil {
		return nil, e
	}
	return webhooks.NewWebhookRaw(key)
}

// messageID returns a form of id that is safe for the webhook-id header. The signed text joins the
// id, the time and the body with dots, so a dot in the id could make two messages
// indistinguishable.
func messageID(id string) string {
	if !strings.Contains(id, ".") {
		return id
	}
	sum := sha256.Sum256([]byte(id))
	return "m" + hex.EncodeToString(sum[:16])
}

// Verify checks that a request was signed with the secret, is unmodified and is recent. It compares
// in constant time and fails with ErrTimestamp, ErrSignature or, for an invalid secret, an
// *errcode.Error. The receiver must detect duplicate deliveries itself, by their webhook-id.
func Verify(secret string, h http.Header, body []byte, now time.Time) error {
	w, err := signer(secret)
	if err != nil {
		return err
	}
	for _, name := range []string{webhooks.HeaderWebhookID, webhooks.HeaderWebhookTimestamp, webhooks.HeaderWebhookSignature} {
		if len(h.Values(name)) != 1 {
			return ErrSignature
		}
	}
	seconds, err := strconv.ParseInt(h.Get(webhooks.HeaderWebhookTimestamp), 10, 64)
	if err != nil {
		return ErrTimestamp
	}
	if age := now.Sub(time.Unix(seconds, 0)); age > Tolerance || age < -Tolerance {
		return ErrTimestamp
	}
	// Skip the library's timestamp check, which would use the system clock instead of now. The timestamp was checked
	// above.
	if w.VerifyIgnoringTimestamp(body, h) != nil {
		return ErrSignature
	}
	return nil
}
