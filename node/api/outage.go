package api

import (
	"errors"
	"strings"

	"connectrpc.com/connect/v2"

	"godwit/internal/lazyregexp"
	"godwit/transfer/errcode"
)

// unknownOutcome matches the part of an error message that warns that a write may have taken effect. We have to match
// on text, because the error may come from a node running another version, and only its message is forwarded.
var unknownOutcome = lazyregexp.New(` and may or may not have taken effect|; check \w+ current state to see whether the request took effect`)

// explainOutage adds the state store's last error to the error of a call that got no response.
func (s *service) explainOutage(spec connect.Spec, err error) error {
	e, ok := errors.AsType[*errcode.Error](err)
	if !ok || s.StoreError == nil {
		return err
	}
	if e.Code != errcode.StoreUnavailable && e.Code != errcode.ShuttingDown {
		return err
	}
	explained := *e
	explained.Err = err
	if spec.IdempotencyLevel == connect.IdempotencyNoSideEffects || spec.StreamType == connect.StreamTypeServer {
		explained.Message = unknownOutcome().ReplaceAllString(e.Message, "")
	}
	if cause := s.StoreError(); cause != "" && !strings.Contains(e.Message, cause) {
		explained.Message += "; last state store error: " + cause
	}
	return &explained
}
