package s3

import (
	"context"
	"errors"
	"net/url"
	"strings"

	"github.com/minio/minio-go/v7"

	"godwit/storage"
	"godwit/storage/backend/objstore"
	"godwit/storage/backend/s3/aws"
	"godwit/transfer/errcode"
)

// fail converts an error from minio-go into a storage error. err must not be wrapped, because
// minio.ToErrorResponse does not unwrap errors.
func (t *exchange) fail(op, name string, n requestKind, err error) error {
	resp := minio.ToErrorResponse(err)
	r := failedReply{Status: resp.StatusCode, Code: resp.Code, Sent: t.sent.Load()}
	if resp.StatusCode == 0 && resp.Code == "" {
		cause := t.cause(err)
		if kind, unsent := objstore.Unsent(cause); unsent != nil {
			return &storage.Error{Op: op, Name: name, Kind: kind, Err: withBundleAdvice(unsent)}
		}
		if missing, ok := errors.AsType[*aws.CredentialsError](cause); ok {
			kind := storage.ErrDenied
			if missing.ProxyRefused {
				return &storage.Error{Op: op, Name: name, Kind: kind, Err: errcode.Errorf(errcode.ProxyAuth, "%v", missing)}
			}
			if missing.Temporary {
				kind = storage.ErrUnavailable
			}
			return &storage.Error{Op: op, Name: name, Kind: kind, Err: missing}
		}
		if wrong, ok := errors.AsType[*storage.Error](cause); ok { // a configuration error
			return &storage.Error{Op: op, Name: name, Kind: storage.ErrInvalid, Err: wrong.Err}
		}
		return &storage.Error{Op: op, Name: name, Kind: classify(n, r), Err: cause}
	}
	kind := classify(n, r)
	if t.awaitRenewal && strings.HasPrefix(resp.Code, aws.CodeExpired) {
		kind = storage.ErrUnavailable
	}
	failure := &storage.Error{
		Op:   op,
		Name: name,
		Kind: kind,
		Err: &ResponseError{
			Status:    resp.StatusCode,
			Code:      objstore.Printable(resp.Code),
			RequestID: objstore.Printable(resp.RequestID),
			Unsigned:  t.unsigned,

			damaged:          reportsDamage(resp),
			tooManyChecksums: kind == storage.ErrInvalid && tooManyChecksumsMessage().MatchString(resp.Message),
		},
	}
	if kind == storage.ErrUnavailable || kind == storage.ErrUnknown {
		failure.Err = objstore.WithPause(failure.Err, resp.StatusCode, t.received)
	}
	return failure
}

// withBundleAdvice adds a hint about AWS_CA_BUNDLE to a certificate verification error.
func withBundleAdvice(err error) error {
	if e, ok := errors.AsType[*errcode.Error](err); ok && e.Code == errcode.TLSVerify && !errcode.HasAdvice(e.Message) {
		return errcode.Errorf(e.Code, "%s; for a private CA, set AWS_CA_BUNDLE to its certificate file", e.Message)
	}
	return err
}

// cause returns the underlying transport error, without the URL that net/http adds.
func (t *exchange) cause(err error) error {
	if raw := t.lastError(); raw != nil {
		return raw
	}
	if ctxErr := context.Cause(t.ctx); ctxErr != nil {
		return ctxErr
	}
	if u, ok := errors.AsType[*url.Error](err); ok {
		return u.Err
	}
	return err
}
