package s3

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/url"
	"strings"

	"github.com/minio/minio-go/v7"

	"godwit/internal/network"
	"godwit/storage"
	"godwit/storage/backend/objstore"
	"godwit/storage/backend/s3/aws"
)

// fail converts an error from minio-go into a storage error. err must not be wrapped, because
// minio.ToErrorResponse does not unwrap errors.
func (t *exchange) fail(op, name string, n requestKind, err error) error {
	resp := minio.ToErrorResponse(err)
	r := failedReply{Status: resp.StatusCode, Code: resp.Code, Sent: t.wasSent()}
	if resp.StatusCode == 0 && resp.Code == "" {
		cause := t.cause(err)
		if withheld, ok := errors.AsType[*objstore.WithheldError](cause); ok {
			return &storage.Error{Op: op, Name: name, Kind: storage.ErrUnavailable, Err: withheld}
		}
		if missing := (*aws.CredentialsError)(nil); errors.As(cause, &missing) {
			kind := storage.ErrDenied
			if missing.Temporary {
				kind = storage.ErrUnavailable
			}
			return &storage.Error{Op: op, Name: name, Kind: kind, Err: missing}
		}
		if refusal := network.Refusal(cause); refusal != nil {
			return &storage.Error{Op: op, Name: name, Kind: storage.ErrDenied, Err: refusal}
		}
		if wrong := configError(cause); wrong != nil {
			return &storage.Error{Op: op, Name: name, Kind: storage.ErrInvalid, Err: wrong}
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
		},
	}
	if kind == storage.ErrUnavailable || kind == storage.ErrUnknown {
		failure.Err = objstore.WithPause(failure.Err, resp.StatusCode, t.received)
	}
	return failure
}

// configError returns the error for wrong settings, which no retry can fix, else nil.
func configError(cause error) error {
	var certificate *tls.CertificateVerificationError
	var wrong *storage.Error
	switch {
	case errors.As(cause, &wrong):
		return wrong.Err
	case errors.As(cause, &certificate):
		return fmt.Errorf("%w; for a private CA, set AWS_CA_BUNDLE to its certificate file", cause)
	case strings.Contains(cause.Error(), "server gave HTTP response to HTTPS client"):
		return errors.New("the server does not use TLS; start the endpoint with http://")
	}
	return nil
}

// cause returns the error of the transport, without the URL that net/http adds.
func (t *exchange) cause(err error) error {
	if raw := t.lastError(); raw != nil {
		return raw
	}
	if ctxErr := context.Cause(t.ctx); ctxErr != nil {
		return ctxErr
	}
	var u *url.Error
	if errors.As(err, &u) {
		return u.Err
	}
	return err
}
