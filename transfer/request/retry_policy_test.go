package request

import (
	"testing"

	"godwit/transfer/place"
)

func TestStoreWithoutCertificateIsInterceptable(t *testing.T) {
	for _, c := range []struct {
		source, site, endpoint string
		want                   bool
	}{
		{"file:///a", "http://store?region=r", "", true},
		{"file:///a", "?region=r", "http://store", true},
		{"file:///a", "?region=r", "", false},
		{"file:///a", "https://store?region=r", "", false},
		{"file:///a", "http://store?region=r", "https://other", false},
		{"https://h/a", "http://store?region=r", "", false},
	} {
		spec := Spec{Source: place.EndAt(c.source), Destination: place.EndAt("s3://bucket/a"), Site: c.site}
		spec.Destination.Account.S3.Endpoint = c.endpoint
		if got := spec.RetryPolicy().Interceptable; got != c.want {
			t.Errorf("%+v: got %t", c, got)
		}
	}
}
