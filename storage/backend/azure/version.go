package azure

import (
	"net/http"
	"sync/atomic"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"
)

// versionHeader is spelled as in the library.
const versionHeader = "x-ms-version"

// apiVersions are tried in order: that of the library, the first one with the tier Cold, and those of Azure Stack Hub.
var apiVersions = []string{"", "2021-12-02", "2019-07-07", "2019-02-02"}

// apiVersion finds the version of the API that a server accepts. It is a policy of the library.
type apiVersion struct {
	// accepted is an index of apiVersions, or nil until the server has understood a request.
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

// name returns the accepted version, or "" for that of the library.
func (v *apiVersion) name() string { return apiVersions[value(v.accepted.Load())] }

// observe keeps the version of the first request that the server has understood.
func (v *apiVersion) observe(x *exchange, status int) {
	understood := status < http.StatusMultipleChoices || status == http.StatusNotFound
	if understood && v.accepted.Load() == nil {
		v.accepted.CompareAndSwap(nil, new(x.version))
	}
}

// fallBack selects the next version for a refused request, and reports whether that is worth trying.
func (v *apiVersion) fallBack(x *exchange) bool {
	x.version++
	if accepted := v.accepted.Load(); accepted != nil {
		return x.version <= *accepted
	}
	return x.version < len(apiVersions)
}

// mayConcernVersion also holds for a bare 400, because the response to a HEAD has no body, and older servers
// put the code nowhere else.
func (e *responseError) mayConcernVersion() bool {
	if e.header != "" {
		return e.header == versionHeader
	}
	return e.status == http.StatusBadRequest && (e.code == "" || e.code == "InvalidHeaderValue")
}
