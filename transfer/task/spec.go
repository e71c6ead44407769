package task

import (
	"cmp"
	"encoding/base64"
	"strings"
	"time"
	"unicode/utf8"

	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// maxText is the maximum length of a notification in bytes, with variables filled in.
const maxText = 4 << 10

// LacksSecret reports whether s, which may be nil, is a webhook task without a secret. When specs are
// compared, such a task matches any secret.
func (s *Spec) LacksSecret() bool { return s != nil && s.Kind == Webhook && s.Secret == "" }

// Normalize checks a Spec and returns it in its canonical form, in which the fields for other kinds
// are empty. The error names the field, never a secret value. The variables in Text have already
// been expanded (see request.Notice), so braces have no special meaning.
func Normalize(s Spec) (Spec, *errcode.Error) {
	n := Spec{Kind: s.Kind}
	switch s.Kind {
	case Webhook:
		hook, err := request.NormalizeWebhook(request.Webhook{URL: s.URL, Secret: s.Secret}, "webhook")
		if err == nil {
			n.URL = hook.URL
			n.Secret = hook.Secret
			n.Hook, err = normalizeHook(s.Hook)
		}
		return n, err
	case Exec:
		n.Command = s.Command
		return n, checkName(s.Command, "exec", errcode.ID)
	case Submit:
		n.Template = s.Template
		return n, checkTemplate(s.Template)
	case Notification:
		n.Text = s.Text
		n.Channel = s.Channel
		n.Tag = s.Tag
		n.Expires = s.Expires
		return n, checkNotification(s)
	}
	return n, errcode.Invalid(errcode.Enum, "kind", "task kind must be WEBHOOK, EXEC, SUBMIT or NOTIFICATION")
}

// Limits of Hook.Timeout.
const (
	minTimeout = time.Second
	maxTimeout = 10 * time.Minute
)

func normalizeHook(h Hook) (Hook, *errcode.Error) {
	headers, err := place.NormalizeHeaders(h.Headers)
	if err != nil {
		err.Field = "webhook.headers"
		return h, err
	}
	for _, header := range headers {
		lower := strings.ToLower(header.Name)
		if lower == "content-type" || strings.HasPrefix(lower, "webhook-") || strings.HasPrefix(lower, "ce-") {
			return h, errcode.Invalid(errcode.HeaderResrvd, "webhook.headers", "%s is set by godwit and cannot be overridden", header.Name)
		}
	}
	if h.Timeout != 0 && (h.Timeout < minTimeout || h.Timeout > maxTimeout) {
		return h, errcode.Invalid(errcode.Duration, "webhook.timeout", "webhook timeout must be between 1 second and 10 minutes")
	}
	h.Headers = headers
	return h, nil
}

// NormalizeUpdate is like [Normalize] but for a webhook [Update], in which URL and Secret are optional.
func NormalizeUpdate(s Spec) (Spec, *errcode.Error) {
	full := s
	full.URL = cmp.Or(s.URL, "https://localhost/")
	full.Secret = cmp.Or(s.Secret, NewSecret(make([]byte, 32)))
	n, err := Normalize(full)
	if s.URL == "" {
		n.URL = ""
	}
	if s.Secret == "" {
		n.Secret = ""
	}
	return n, err
}

// with returns a copy of s with the changes from a webhook [Update] applied. Fields that are zero in by are left
// unchanged.
func (s Spec) with(by Spec) Spec {
	s.URL = cmp.Or(by.URL, s.URL)
	s.Secret = cmp.Or(by.Secret, s.Secret)
	s.Format = cmp.Or(by.Format, s.Format)
	s.Timeout = cmp.Or(by.Timeout, s.Timeout)
	s.Summary = by.Summary || s.Summary
	if len(by.Headers) > 0 {
		s.Headers = by.Headers
	}
	return s
}

func checkNotification(s Spec) *errcode.Error {
	if s.Text == "" || len(s.Text) > maxText || !utf8.ValidString(s.Text) {
		return errcode.Invalid(errcode.Template, "text", "text must be 1 to %d bytes of valid UTF-8", maxText)
	}
	return checkName(s.Channel, "channel", errcode.Channel)
}

// checkName checks the syntax of a name from the node's configuration. It does not check that the
// name exists.
func checkName(name, field string, code errcode.Code) *errcode.Error {
	if request.CheckID(name) == nil {
		return nil
	}
	return errcode.Invalid(code, field, "name must contain only letters, digits, dots, hyphens and underscores and start with a letter or digit")
}

// NewSecret encodes a random key of 24 to 64 bytes as a webhook secret.
func NewSecret(random []byte) string {
	return request.SecretPrefix + base64.StdEncoding.EncodeToString(random)
}

// Target describes the receiver of a task without revealing secrets. It returns a masked URL, the
// name of a command, or a channel.
func (s Spec) Target() string {
	switch s.Kind {
	case Webhook:
		return place.RedactWebhook(s.URL)
	case Exec:
		return s.Command
	case Notification:
		return s.Channel
	}
	return strings.ToLower(string(s.Kind))
}
