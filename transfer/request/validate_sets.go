package request

import (
	"strings"
	"time"

	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// This file validates the settings that are not part of the HTTP request: a transfer's groups, resolver and
// notifications.

// Bounds for Spec.AttentionTTL.
const (
	leastAttention = time.Minute
	mostAttention  = 90 * 24 * time.Hour
)

// DefaultAttentionTTL is the default for how long a transfer that was paused by a recoverable HTTP error waits for user
// action before it fails.
const DefaultAttentionTTL = 7 * 24 * time.Hour

// CheckGroupName validates a transfer group name by the rules of [CheckID]. field is used in the error.
func CheckGroupName(name, field string) *errcode.Error {
	if err := CheckID(name); err != nil {
		return errcode.Invalid(errcode.ID, field, "%s", err.Message)
	}
	return nil
}

// CheckCompletionID validates a completion group ID. Dots are not allowed, because other names are built from the ID
// with a dot as the separator.
func CheckCompletionID(id, field string) *errcode.Error {
	if err := CheckGroupName(id, field); err != nil {
		return err
	}
	if strings.Contains(id, ".") {
		return errcode.Invalid(errcode.ID, field, "completion group ID must not contain a dot")
	}
	return nil
}

// checkBodySource validates and normalizes the location of a stored request body. The body's version (Spec.BodyPin) is
// set elsewhere, by code that has access to the store.
func checkBodySource(s *Spec) *errcode.Error {
	if len(s.Body) > 0 {
		return errcode.Invalid(errcode.Body, "bodySource", "specify either a body or a body location, not both")
	}
	switch strings.ToUpper(s.Method) {
	case "POST", "PUT", "PATCH":
	default:
		return errcode.Invalid(errcode.Body, "bodySource", "request body requires method POST, PUT or PATCH (--method)")
	}
	parsed, err := place.ParseStored(s.BodySource.URL(), "bodySource")
	s.BodySource = parsed
	return err
}

// checkContinueFrom validates and normalizes Spec.ContinueFrom.
func checkContinueFrom(s *Spec) *errcode.Error {
	if s.ContinueFrom.IsZero() {
		return nil
	}
	if s.Method != "GET" {
		return errcode.Invalid(errcode.Field, "continueFrom", "only GET downloads can resume another program's partial file")
	}
	parsed, err := place.ParseStored(s.ContinueFrom.URL(), "continueFrom")
	s.ContinueFrom = parsed
	return err
}

func checkSets(s *Spec) *errcode.Error {
	if s.Group != "" {
		if err := CheckGroupName(s.Group, "group"); err != nil {
			return err
		}
	}
	if s.CompletionGroup != "" {
		return CheckCompletionID(s.CompletionGroup, "completionGroup")
	}
	return nil
}

func normalizeAttention(s *Spec) *errcode.Error {
	if ttl := s.AttentionTTL; ttl != 0 && (ttl < leastAttention || ttl > mostAttention) {
		return errcode.Invalid(errcode.Duration, "attentionTtl", "pause timeout must be between %v and 90 days", leastAttention)
	}
	if s.Resolver == (Webhook{}) {
		return nil
	}
	hook, err := NormalizeWebhook(s.Resolver, "resolver")
	s.Resolver = hook
	return err
}

func normalizeNotifications(s *Spec) *errcode.Error {
	list, err := NormalizeNotifications(s.Notifications)
	s.Notifications = list
	return err
}
