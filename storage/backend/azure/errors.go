package azure

import (
	"cmp"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/objstore"
	"godwit/transfer/errcode"
)

// maxErrorBody is the maximum number of bytes read from an error response.
const maxErrorBody = 16 << 10

// maxSkew is slightly less than the 15 minutes of clock skew that Azure allows for a request.
const maxSkew = 14 * time.Minute

// meaning is the classification and message for an Azure error code.
type meaning struct {
	kind storage.Kind
	// cause is a sentinel error from package backend, or nil.
	cause error
	text  string
}

func notPermitted(text string) meaning {
	return meaning{storage.ErrDenied, backend.ErrNotPermitted, text}
}

// permissionFor returns the SAS permission that req needs.
func permissionFor(req *http.Request) string {
	switch {
	case req.Method == http.MethodDelete:
		return "delete (d)"
	case req.Method == http.MethodPut && len(req.Header["x-ms-tags"]) > 0: //nolint:staticcheck // as the library spells it
		return "write (w) or set tags (t)"
	case req.Method == http.MethodPut:
		return "write (w)"
	case req.URL.Query().Get("comp") == "list":
		return "list (l)"
	}
	return "read (r)"
}

// expiryOf returns the expiry time of the SAS in u and reports whether it has passed.
func expiryOf(u *url.URL) (end time.Time, expired bool) {
	for _, layout := range []string{time.RFC3339, "2006-01-02T15:04Z07:00", time.DateOnly} {
		if end, err := time.Parse(layout, u.Query().Get("se")); err == nil {
			return end.UTC(), end.Before(time.Now())
		}
	}
	return time.Time{}, false
}

// meaningOf classifies an Azure error code. It returns the zero value if the HTTP status is sufficient. Each access
// error has its own hint, because the generic hint refers to buckets.
func meaningOf(code string, req *http.Request, header http.Header) meaning {
	denied := code == "AuthenticationFailed" || code == "AuthorizationFailure"
	if end, expired := expiryOf(req.URL); expired && denied {
		return meaning{storage.ErrDenied, backend.ErrLapsed, "SAS expired on " + end.Format(time.DateTime) + " UTC; create a new SAS"}
	}
	if code == "AuthenticationFailed" && objstore.ClockDiffers(header, maxSkew) {
		return meaning{storage.ErrDenied, backend.ErrWrongClock, "clock skew between this machine and Azure is too large; correct the system clock"}
	}
	switch code {
	case "ContainerNotFound", "ContainerBeingDeleted":
		return meaning{storage.ErrNotFound, backend.ErrNoBucket, "container does not exist in this storage account"}
	case "AuthenticationFailed", "InvalidAuthenticationInfo":
		return meaning{storage.ErrDenied, nil, "account key, SAS or token is invalid or expired; check the credentials and the system clock"}
	case "AuthorizationFailure", "AuthorizationSourceIPMismatch": // also returned when the client's VPN drops
		return meaning{storage.ErrDenied, backend.ErrMaybeLapsed, "invalid key or SAS, or access from this machine is blocked; " +
			"check the credentials and the storage account's firewall"}
	case "AuthorizationResourceTypeMismatch":
		return notPermitted("SAS does not cover this resource type; create a SAS for the service, containers and objects (srt=sco)")
	case "AuthorizationPermissionMismatch", "UnauthorizedBlobOverwrite":
		return notPermitted("missing permission to " + permissionFor(req) + "; add it to the SAS, or assign the Storage Blob Data " +
			"Contributor role (not included in Owner)")
	case "KeyBasedAuthenticationNotPermitted":
		return meaning{storage.ErrDenied, nil, "storage account does not allow key authentication; log in with Microsoft Entra ID"}
	case "NoAuthenticationInformation", "PublicAccessNotPermitted":
		return meaning{storage.ErrDenied, nil, "container is not public; use an account key, a SAS or an Azure login"}
	case "BlobArchived", "BlobBeingRehydrated":
		return meaning{storage.ErrDenied, backend.ErrArchived, "blob is archived"}
	case "LeaseIdMissing":
		return notPermitted("blob is leased by another program; wait for the lease to be released, or break it")
	case "SnapshotsPresent":
		return notPermitted("blob has snapshots; delete them first")
	case "BlobImmutableDueToPolicy", "BlobImmutableDueToLegalHold":
		return notPermitted("blob is protected by a retention policy or legal hold; wait until the protection ends")
	case "InvalidBlobType":
		return meaning{storage.ErrInvalid, nil, "an append blob or page blob with this name exists; remove it first"}
	case "PathConflict", "PathIsDirectory", "DirectoryIsNotEmpty", "OperationNotSupportedOnDirectory":
		return meaning{storage.ErrInvalid, backend.ErrPathTaken, backend.ErrPathTaken.Error()}
	case "InvalidBlockList", "InvalidBlobOrBlock":
		return meaning{backend.ErrNoUpload, nil, "blob was modified by another writer, or the uploaded blocks expired"}
	case "BlockCountExceedsLimit":
		return meaning{storage.ErrInvalid, nil, "blob has too many uncommitted blocks from unfinished uploads; " + discardAdvice}
	case "BlobAlreadyExists":
		return meaning{kind: storage.ErrExists}
	case "Md5Mismatch", "Crc64Mismatch":
		return meaning{kind: storage.ErrCorrupt}
	case "ServerBusy":
		return meaning{storage.ErrUnavailable, backend.ErrBusy, ""}
	case "APINotImplemented":
		return meaning{kind: storage.ErrUnsupported}
	}
	return meaning{}
}

// responseError is an error response from the server. It omits the server's message, which may contain a signature.
type responseError struct {
	meaning
	status          int
	code, requestID string
	// header names the request header that the server rejected, if the response identifies one.
	header string
}

func newResponseError(req *http.Request, resp *http.Response) *responseError {
	var body struct{ Code, HeaderName string }
	text, _ := io.ReadAll(io.LimitReader(resp.Body, maxErrorBody))
	_ = xml.Unmarshal(text, &body) // the status and headers are enough if this fails
	e := &responseError{
		status:    resp.StatusCode,
		header:    body.HeaderName,
		code:      objstore.Printable(cmp.Or(resp.Header.Get("X-Ms-Error-Code"), body.Code)),
		requestID: objstore.Printable(resp.Header.Get("X-Ms-Request-Id")),
	}
	e.meaning = meaningOf(e.code, req, resp.Header)
	switch {
	case e.kind != "", isTransient(e.status):
	case e.header == versionHeader:
		e.kind = storage.ErrInvalid
		e.text = "unsupported API version; use a server that supports " + apiVersions[len(apiVersions)-1] + " or later"
	case e.status == http.StatusPreconditionFailed:
		e.kind = storage.ErrMismatch
	case e.status == http.StatusNotFound:
		e.kind = storage.ErrNotFound
	case e.status == http.StatusUnauthorized, e.status == http.StatusForbidden:
		e.kind = storage.ErrDenied
		e.text = "server rejected the request; check the credentials and the storage account settings"
		if e.code == "CannotVerifyCopySource" { // a firewall can block copies even within one account
			e.kind = storage.ErrUnsupported
		}
	case e.status == http.StatusNotImplemented:
		e.kind = storage.ErrUnsupported
	default:
		e.kind = storage.ErrInvalid
	}
	return e
}

// concernsLogin reports whether the server rejected the credentials. Older API versions use status 403 for this.
func (e *responseError) concernsLogin() bool {
	return e.status == http.StatusUnauthorized || e.code == "AuthenticationFailed"
}

func isTransient(status int) bool {
	failed := status >= http.StatusInternalServerError && status != http.StatusNotImplemented
	return failed || status == http.StatusRequestTimeout || status == http.StatusTooManyRequests
}

func (e *responseError) Unwrap() error { return e.cause }

func (e *responseError) Error() string {
	details := fmt.Sprintf("status %d, code %s", e.status, cmp.Or(e.code, "none"))
	if e.requestID != "" {
		details += ", request " + e.requestID
	}
	if e.text == "" {
		return details
	}
	return e.text + " (" + details + ")"
}

// classify returns the kind and cause of a request's error.
func (x *exchange) classify(err error) (storage.Kind, error) {
	failed := storage.ErrUnavailable
	if x.wrote.Load() {
		failed = storage.ErrUnknown
	}
	if e, ok := errors.AsType[*responseError](err); ok {
		return cmp.Or(e.kind, failed), objstore.WithPause(objstore.IfForeign(e, e.status), e.status, x.header)
	}
	if kind, unsent := objstore.Unsent(err); unsent != nil {
		return kind, unsent
	}
	if e, ok := errors.AsType[*storage.Error](err); ok { // an authentication error
		return e.Kind, e.Err
	}
	if e, ok := errors.AsType[*net.DNSError](err); ok && e.IsNotFound {
		return failed, fmt.Errorf("%w; check the storage account name", e)
	}
	if _, ok := errors.AsType[*azcore.ResponseError](err); ok { // its message would include the response body
		return storage.ErrInvalid, errNotAzure
	}
	return failed, err
}

var errNotAzure = objstore.IfForeign(errors.New("not an Azure Blob Storage response; check the endpoint"), http.StatusOK)

// isAbsent reports whether err indicates a missing blob rather than a missing container.
func isAbsent(err error) bool {
	return errors.Is(err, storage.ErrNotFound) && !errors.Is(err, backend.ErrNoBucket)
}

// readError is like [backend.ReadError], but says "container" instead of "bucket".
func readError(err error) error {
	if errcode.Has(err, errcode.ListFailed) {
		return err
	}
	e := backend.ReadError(err)
	if errors.Is(err, backend.ErrNoBucket) {
		e.Message = "container does not exist in this storage account"
	}
	return e
}
