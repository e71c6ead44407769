package request

import (
	"strings"
	"time"

	"godwit/transfer/errcode"
	"godwit/transfer/locator"
)

// What belongs to a transfer besides the request: its sets, whom it asks for
// attention, whom it tells of its end.

// Bounds of the time that a transfer may wait for attention.
const (
	leastAttention = time.Minute
	mostAttention  = 90 * 24 * time.Hour
)

// DefaultAttentionTTL is how long a transfer that a declared status has paused
// waits for attention, when its Spec does not say.
const DefaultAttentionTTL = 7 * 24 * time.Hour

// CheckGroupName returns an error unless a transfer group may have this name, by the rules
// of [CheckID]. Field is named in the error.
func CheckGroupName(name, field string) *errcode.Error {
	if err := CheckID(name); err != nil {
		return errcode.Invalid(errcode.ID, field, "%s", err.Message)
	}
	return nil
}

// CheckCompletionID returns an error unless a completion group may have this id: no dot is
// allowed, because names of other things are made of it with one.
func CheckCompletionID(id, field string) *errcode.Error {
	if err := CheckGroupName(id, field); err != nil {
		return err
	}
	if strings.Contains(id, ".") {
		return errcode.Invalid(errcode.ID, field, "the id of a completion group has no dot")
	}
	return nil
}

// checkBodySource checks a body that lies somewhere else, and brings its place
// into canonical form. What it is there is pinned by whoever has the store.
func checkBodySource(s *Spec) *errcode.Error {
	if len(s.Body) > 0 {
		return errcode.Invalid(errcode.Body, "bodySource", "pass the body or its location, not both")
	}
	switch strings.ToUpper(s.Method) {
	case "POST", "PUT", "PATCH":
	default:
		return errcode.Invalid(errcode.Body, "bodySource", "a body needs the method POST, PUT or PATCH")
	}
	location, err := locator.ParseLocation(s.BodySource, "bodySource")
	s.BodySource = location.String()
	return err
}

// checkContinueFrom brings the place of the first bytes into canonical form.
func checkContinueFrom(s *Spec) *errcode.Error {
	if s.ContinueFrom == "" {
		return nil
	}
	if s.Method != "GET" {
		return errcode.Invalid(errcode.Field, "continueFrom", "only a download with GET can resume a partial file of another program")
	}
	location, err := locator.ParseLocation(s.ContinueFrom, "continueFrom")
	s.ContinueFrom = location.String()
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
		return errcode.Invalid(errcode.Duration, "attentionTtl", "the time that a paused transfer waits must be between %v and 90 days", leastAttention)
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
