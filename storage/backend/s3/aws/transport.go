package aws

import (
	"bytes"
	"cmp"
	"context"
	"encoding/xml"
	"io"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/minio/minio-go/v7/pkg/signer"

	"godwit/internal/hostgate"
	"godwit/internal/lazyregexp"
	"godwit/storage/backend"
	"godwit/storage/backend/objstore"
)

// CodeExpired is the error code for expired credentials.
const CodeExpired = "ExpiredToken"

// searchInterval is the minimum time between credential lookups while no credentials are found.
const searchInterval = time.Minute

// signatureAge is how long a request may wait before it is signed again. Servers accept signatures up to 15 minutes
// old, minus any clock skew.
const signatureAge = 10 * time.Second

// maxRefusal is the maximum number of bytes read from an error response.
const maxRefusal = 64 << 10

// Transport routes requests to their bucket's region. It prepends the endpoint's path and signs for the region that the
// server reported. minio-go does not support endpoint paths, and needs an extra request and permission to discover
// regions.
type Transport struct {
	Base        http.RoundTripper
	Credentials *credentials.Credentials
	// Ungated makes requests bypass the bucket's host limiter.
	Ungated bool
	// Renewable reports whether Credentials may change.
	Renewable bool
	// Refresh, if not nil, is called after the server rejects the credentials and before they are looked up again.
	// Unlike the lookup, it does not block other requests.
	Refresh func(context.Context) error
	// Path is the endpoint's path, without a trailing slash.
	Path string
	// Region is the region that minio-go signs for. regions holds the region of each bucket that is
	// in a different region.
	Region  string
	regions sync.Map
	// firstRefused is when the server first rejected a request that was sent without credentials, or nil. It is reset
	// by each credential lookup.
	firstRefused atomic.Pointer[time.Time]
}

// Send sends a request for a bucket. It retries once if the region was wrong or the credentials expired, which is safe
// because the request was not executed. Set changed if the request was modified after minio-go signed it.
func (t *Transport) Send(req *http.Request, bucket string, changed bool) (*http.Response, error) {
	region := t.Region
	if known, ok := t.regions.Load(bucket); ok {
		region = known.(string)
	}
	resp, err := t.sendTo(req, region, changed)
	if err != nil {
		return nil, err
	}
	switch code, named := refusalReason(resp); {
	case t.needsCredentials(req, resp, code):
		if t.Refresh != nil {
			if err := t.Refresh(req.Context()); err != nil {
				resp.Body.Close()
				return nil, err
			}
		}
		t.Credentials.Expire()
		changed = true
	case named != "" && named != region:
		t.regions.Store(bucket, named)
		region = named
	default:
		return resp, nil
	}
	resp.Body.Close()
	return t.sendTo(req, region, changed)
}

// needsCredentials reports whether resp should trigger a new credential lookup: either the credentials expired or were
// replaced, or there are none and requests have been rejected for at least searchInterval.
func (t *Transport) needsCredentials(req *http.Request, resp *http.Response, code string) bool {
	if req.Header.Get("Authorization") != "" || resp.StatusCode != http.StatusForbidden {
		keyRejected := code == "InvalidAccessKeyId" || code == "SignatureDoesNotMatch"
		mayBeRenewed := t.Renewable && keyRejected
		return strings.HasPrefix(code, CodeExpired) || mayBeRenewed
	}
	now := time.Now()
	t.firstRefused.CompareAndSwap(nil, &now)
	first := t.firstRefused.Load()
	return first != nil && now.Sub(*first) >= searchInterval && t.firstRefused.CompareAndSwap(first, nil)
}

func (t *Transport) sendTo(req *http.Request, region string, changed bool) (*http.Response, error) {
	resp, err := t.sendOnce(req, region, changed)
	if err != nil {
		return nil, err
	}
	return t.withErrorBody(req, region, resp), nil
}

// sendOnce waits for the host limiter and sends the request.
func (t *Transport) sendOnce(req *http.Request, region string, changed bool) (_ *http.Response, err error) {
	var pass *hostgate.Pass
	if !t.Ungated {
		if pass, err = hostgate.Enter(req.Context(), hostgate.Request{Subject: req.URL.RequestURI()}); err != nil {
			return nil, err
		}
	}
	defer func() {
		if err != nil {
			pass.Leave()
		}
	}()
	changed = changed || pass.Waited() > signatureAge
	if region != t.Region || t.Path != "" || changed || hostIn(region, req.URL.Host) != req.URL.Host {
		if req, err = t.sign(req, region); err != nil {
			return nil, err
		}
	}
	if req.GetBody != nil {
		if req.Body, err = req.GetBody(); err != nil {
			return nil, err
		}
	}
	return objstore.RoundTrip(pass, t.Base, req)
}

// regionalHost matches AWS S3 host names that include a region.
var regionalHost = lazyregexp.New(`^(.*\bs3(?:\.dualstack)?\.)[a-z0-9-]+(\.amazonaws\.com(?:\.cn)?)$`)

// hostIn returns the equivalent of host in the given region. minio-go does not know the newest
// regions.
func hostIn(region, host string) string {
	if !strings.Contains(host, ".amazonaws.com") {
		return host
	}
	return regionalHost().ReplaceAllString(host, "${1}"+region+"${2}")
}

// sign returns a copy of a minio-go request, signed for region.
func (t *Transport) sign(req *http.Request, region string) (*http.Request, error) {
	keys, err := t.Credentials.GetWithContext(nil)
	if err != nil {
		return nil, err
	}
	req = req.Clone(req.Context())
	req.URL.Host = hostIn(region, req.URL.Host)
	req.Host = req.URL.Host
	req.URL.Path = t.Path + req.URL.Path
	if req.URL.RawPath != "" {
		req.URL.RawPath = t.Path + req.URL.RawPath
	}
	if !keys.SignerType.IsAnonymous() {
		req.Header.Del("Authorization")
		req = signer.SignV4(*req, keys.AccessKeyID, keys.SecretAccessKey, keys.SessionToken, region)
	}
	return req, nil
}

// withErrorBody returns a response whose body explains why the request was rejected. HEAD responses have no body, so a
// rejected HEAD request is repeated as a GET.
func (t *Transport) withErrorBody(req *http.Request, region string, resp *http.Response) *http.Response {
	if req.Method != http.MethodHead || !isRefusal(resp) {
		return resp
	}
	ask := req.Clone(req.Context())
	ask.Method = http.MethodGet
	reason, err := t.sendOnce(ask, region, true)
	if err != nil {
		return resp
	}
	if reason.StatusCode < http.StatusMultipleChoices {
		reason.Body.Close()
		return resp
	}
	resp.Body.Close()
	return reason
}

// isRefusal reports whether resp's status may indicate a bad signature or the wrong region.
func isRefusal(resp *http.Response) bool {
	switch resp.StatusCode {
	case http.StatusMovedPermanently, http.StatusTemporaryRedirect, http.StatusBadRequest, http.StatusForbidden:
		return true
	}
	return false
}

// refusalReason returns the error code and the bucket's region from an error response, if present. It leaves the body
// readable.
func refusalReason(resp *http.Response) (code, region string) {
	if !isRefusal(resp) {
		return "", ""
	}
	start, _ := io.ReadAll(io.LimitReader(resp.Body, maxRefusal))
	resp.Body = backend.ReadCloser{Reader: io.MultiReader(bytes.NewReader(start), resp.Body), Closer: resp.Body}
	var refusal struct{ Code, Region string }
	if xml.Unmarshal(start, &refusal) != nil {
		refusal.Region = ""
	}
	region = cmp.Or(resp.Header.Get("X-Amz-Bucket-Region"), refusal.Region)
	if !IsRegion(region) {
		region = ""
	}
	return refusal.Code, region
}

// IsRegion reports whether s is a valid region name for a signature's credential scope.
func IsRegion(s string) bool {
	return len(s) <= 64 && strings.Trim(s, "abcdefghijklmnopqrstuvwxyz0123456789-") == ""
}
