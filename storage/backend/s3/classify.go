package s3

import (
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/minio/minio-go/v7"

	"godwit/internal/lazyregexp"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/s3/aws"
)

// requestKind classifies a request by the effects it may have had if it fails.
type requestKind int

// Request kinds.
const (
	kindRead   requestKind = iota // read-only
	kindWrite                     // may have taken effect despite the error
	kindCreate                    // a write with If-None-Match: *
	kindSwap                      // a write with If-Match
)

// failedReply describes the response to a failed request.
type failedReply struct {
	// Status is the HTTP status, or 0 if there was no response. It may be 200, because some calls
	// report failure in the body.
	Status int
	// Code is the S3 error code, or the status line when the body held none.
	Code string
	// Sent reports whether the request headers were sent.
	Sent bool
}

// classify returns the kind of error for a failed request. A specific S3 code takes precedence,
// because proxies and 200 responses with an error body make the status alone unreliable (S3 API
// reference, "Error responses").
//
// A write is ErrUnavailable only if it certainly was not executed: the request was never sent, or
// the server reported throttling. Any other 5xx may come from a proxy that timed out, or from a
// write that reached only part of a quorum.
func classify(n requestKind, r failedReply) storage.Kind {
	if kind, ok := codeKinds[r.Code]; ok {
		return kind
	}
	if pathTakenCodes[r.Code] {
		return storage.ErrInvalid
	}
	if strings.HasPrefix(r.Code, keyServicePrefix) || lockedCodes[r.Code] {
		return storage.ErrDenied
	}
	switch r.Status {
	case http.StatusPreconditionFailed:
		if n == kindCreate {
			return storage.ErrExists
		}
		return storage.ErrMismatch
	case http.StatusNotFound, http.StatusGone:
		return storage.ErrNotFound
	case http.StatusConflict:
		return storage.ErrConflict
	case http.StatusUnauthorized, http.StatusForbidden:
		return storage.ErrDenied
	case http.StatusInsufficientStorage:
		return storage.ErrFull
	case http.StatusNotImplemented, http.StatusMethodNotAllowed:
		return storage.ErrUnsupported
	case http.StatusTooManyRequests:
		return storage.ErrUnavailable
	}
	rejected := r.Status/100 == 4 && !transientCodes[r.Code]
	interrupted := r.Status == http.StatusRequestTimeout || r.Status == statusClientGone
	if rejected && !interrupted {
		return storage.ErrInvalid
	}
	if r.Sent && n != kindRead {
		return storage.ErrUnknown
	}
	return storage.ErrUnavailable
}

// statusClientGone is nginx's status for a client that closed the connection.
const statusClientGone = 499

// transientCodes are errors that do not depend on the request, whatever the status. For example, S3
// responds with 400 RequestTimeout when the connection stalls.
var transientCodes = map[string]bool{
	"RequestTimeout": true,
	"RequestError":   true,
	"InternalError":  true,
	"SlowDownWrite":  true,
}

// lockedCodes are the error codes for an object protected by a retention rule. Cloudflare R2 and Alibaba OSS send them
// with status 409, which otherwise means a temporary conflict.
var lockedCodes = map[string]bool{
	"ObjectLockedByBucketPolicy": true,
	"FileImmutable":              true,
}

// isLocked reports whether a request failed because of a retention rule.
func isLocked(err error) bool {
	response, ok := errors.AsType[*ResponseError](err)
	return ok && lockedCodes[response.Code]
}

// InvalidRequest has many causes, which can only be distinguished by the message.
var (
	truncatedMessage        = lazyregexp.New(`(?i)^$|\bbody\b`)
	tooManyChecksumsMessage = lazyregexp.New(`(?i)\b(one|single|multiple)\b.*checksum`)
)

// reportsDamage reports whether a response may mean that the request was truncated or changed in transit.
func reportsDamage(resp minio.ErrorResponse) bool {
	switch resp.Code {
	case "IncompleteBody", "ClientDisconnect", "InvalidDigest":
		return true
	case "InvalidRequest": // Backblaze B2
		return truncatedMessage().MatchString(resp.Message)
	}
	// minio-go uses the status line as the code if the body is not an S3 error, as in a proxy's response.
	return strings.HasPrefix(resp.Code, "400")
}

// isDamagedRequest reports whether the request may have been corrupted in transit, in which case a retry may succeed.
// Such errors are still classified as ErrInvalid, so that a server that always returns one is not treated as
// temporarily unavailable.
func isDamagedRequest(err error) bool {
	response, ok := errors.AsType[*ResponseError](err)
	return ok && response.damaged
}

// pathTakenCodes are the versitygw and MinIO error codes that map to [backend.ErrPathTaken].
var pathTakenCodes = map[string]bool{
	"ExistingObjectIsDirectory":     true,
	"ObjectParentIsFile":            true,
	"XMinioObjectExistsAsDirectory": true,
	"XMinioParentIsObject":          true,
}

// codeKinds maps the S3 error codes whose kind does not depend on the HTTP status.
var codeKinds = map[string]storage.Kind{
	minio.NoSuchUpload: backend.ErrNoUpload,
	"InvalidPart":      backend.ErrPartLost,
	// We never create parts below the minimum size, so this code means that a delayed, truncated write overwrote a
	// complete part.
	"EntityTooSmall":                 backend.ErrPartLost,
	"InvalidPartOrder":               storage.ErrInvalid,
	"EntityTooLarge":                 storage.ErrInvalid,
	"KeyTooLongError":                storage.ErrInvalid,
	"XMinioInvalidObjectName":        storage.ErrInvalid,
	"BadDigest":                      storage.ErrCorrupt,
	"XAmzContentSHA256Mismatch":      storage.ErrCorrupt,
	"XAmzContentChecksumMismatch":    storage.ErrCorrupt,
	codeConditionConflict:            storage.ErrConflict,
	"OperationAborted":               storage.ErrConflict,
	codeAccessDenied:                 storage.ErrDenied,
	"SignatureDoesNotMatch":          storage.ErrDenied,
	"InvalidAccessKeyId":             storage.ErrDenied,
	aws.CodeExpired:                  storage.ErrDenied,
	aws.CodeExpired + "Exception":    storage.ErrDenied,
	"InvalidToken":                   storage.ErrDenied,
	codeClockSkew:                    storage.ErrDenied,
	"XMinioStorageFull":              storage.ErrFull,
	"QuotaExceeded":                  storage.ErrFull,
	"XMinioAdminBucketQuotaExceeded": storage.ErrFull,
	"NotImplemented":                 storage.ErrUnsupported,
	"SlowDown":                       storage.ErrUnavailable,
	"SlowDownRead":                   storage.ErrUnavailable,
	"Throttling":                     storage.ErrUnavailable,
	"ThrottlingException":            storage.ErrUnavailable,
	"RequestThrottled":               storage.ErrUnavailable,
	"RequestLimitExceeded":           storage.ErrUnavailable,
	"TooManyRequests":                storage.ErrUnavailable,
}

// keyServicePrefix is the prefix of the codes for a bucket encryption key that is disabled,
// deleted, or not accessible. These codes come with status 400.
const keyServicePrefix = "KMS."

// S3 error codes that callers check for.
const (
	codeAccessDenied = "AccessDenied"
	CodeNoBucket     = minio.NoSuchBucket
	codeClockSkew    = "RequestTimeTooSkewed"
	// codeMetadataTooLarge is returned when the user metadata exceeds the server's limit.
	codeMetadataTooLarge = "MetadataTooLarge"
	// codeConditionConflict is returned when an upload is rejected permanently, so that its parts must be sent again
	// (S3 API reference, CompleteMultipartUpload, If-None-Match).
	codeConditionConflict = "ConditionalRequestConflict"
)

// ResponseError is an error response from the server. It holds the code but not the message, which may echo the
// request.
type ResponseError struct {
	// Status is the HTTP status and Code the S3 error code.
	Status int
	Code   string
	// RequestID is the server's ID for the request, which its operator can use for troubleshooting.
	RequestID string
	// Unsigned explains why the request was not signed. It is empty for a signed request.
	Unsigned string

	// damaged is the result of [reportsDamage].
	damaged bool
	// tooManyChecksums reports whether the server accepts only one checksum in a request.
	tooManyChecksums bool
}

// Is reports whether the error corresponds to target, a sentinel error from package backend.
func (e *ResponseError) Is(target error) bool {
	switch target { //nolint:errorlint // Is compares the target itself
	case backend.ErrNotPermitted:
		return e.Code == codeAccessDenied || lockedCodes[e.Code]
	case backend.ErrLapsed:
		return strings.HasPrefix(e.Code, aws.CodeExpired)
	case backend.ErrWrongClock:
		return e.Code == codeClockSkew
	case backend.ErrArchived:
		return e.Code == "InvalidObjectState"
	case backend.ErrKeyUnusable:
		return strings.HasPrefix(e.Code, keyServicePrefix)
	case backend.ErrNoBucket:
		return e.Code == CodeNoBucket
	case backend.ErrPathTaken:
		return pathTakenCodes[e.Code]
	case backend.ErrBusy:
		return classify(kindRead, failedReply{Status: e.Status, Code: e.Code}) == storage.ErrUnavailable
	}
	return false
}

func (e *ResponseError) Error() string {
	text := fmt.Sprintf("status %d, code %s", e.Status, e.Code)
	if e.RequestID != "" {
		text += ", request " + e.RequestID
	}
	if e.Unsigned != "" {
		text += "; " + e.Unsigned
	}
	if e.Code == codeClockSkew {
		text += "; clock skew between this machine and the store is too large"
	}
	if lockedCodes[e.Code] {
		text += "; the object is locked: use another name or change the bucket's retention rule"
	}
	if e.Code == "IncompleteBody" || e.Code == "ClientDisconnect" {
		text += "; the request was truncated: check the network and any proxy"
	}
	return text
}
