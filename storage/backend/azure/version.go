package azure

import (
	"net/http"
	"sync/atomic"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"
)

// versionHeader is lowercase to match the SDK's non-canonical header key.
const versionHeader = "x-ms-version"

// apiVersions lists the API versions to try, in order: the SDK's default, the first version that supports the Cold
// tier, and the versions supported by Azure Stack Hub.
var apiVersions = []string{"", "2021-12-02", "2019-07-07", "2019-02-02"}

// apiVersion is an SDK pipeline policy that negotiates the API version with the server.
type apiVersion struct {
	// accepted is an index into apiVersions, or nil until the server accepts a version.
	accepted atomic.Pointer[int]
}

func (v *apiVersion) Do(req *policy.Request) (*http.Response, error) {
	x := exchangeOf(req.Raw().Context())
	x.version = max(x.version, value(v.accepted.Load()))
	if x.version > 0 {
		req.Raw().Header[versionHeader] = []string{apiVersions[x.version]}
	}
	return req.Next()
}

// name returns the API version that the server accepted, or "" for the SDK's default.
func (v *apiVersion) name() string { return apiVersions[value(v.accepted.Load())] }

// observe records the API version of the first request that the server accepts.
func (v *apiVersion) observe(x *exchange, status int) {
	understood := status < http.StatusMultipleChoices || status == http.StatusNotFound
	if understood && v.accepted.Load() == nil {
		v.accepted.CompareAndSwap(nil, new(x.version))
	}
}

// fallBack selects the next older version for a rejected request and reports whether to retry with it.
func (v *apiVersion) fallBack(x *exchange) bool {
	x.version++
	if accepted := v.accepted.Load(); accepted != nil {
		return x.version <= *accepted
	}
	return x.version < len(apiVersions)
}

// mayConcernVersion reports whether the error may be caused by an unsupported API version. This includes a 400 without
// an error code, because HEAD responses have no body and older servers send the code only in the body.
func (e *responseError) mayConcernVersion() bool {
	if e.header != "" {
		return e.header == versionHeader
	}
	return e.status == http.StatusBadRequest && (e.code == "" || e.code == "InvalidHeaderValue")
}
