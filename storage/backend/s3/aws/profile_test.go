package aws

import "testing"

func TestS3EndpointAtAWSIsNotAskedForARole(t *testing.T) {
	t.Setenv("AWS_ENDPOINT_URL_STS", "")
	t.Setenv("AWS_IGNORE_CONFIGURED_ENDPOINT_URLS", "")
	for endpoint, want := range map[string]string{
		"https://s3.eu-west-1.amazonaws.com":                    "",
		"https://bucket.vpce-1.s3.eu-west-1.vpce.amazonaws.com": "",
		"https://minio.test":                                    "https://minio.test",
	} {
		t.Setenv("AWS_ENDPOINT_URL", endpoint)
		if got := (profile{}).stsEndpoint(Server{Endpoint: endpoint}); got != want {
			t.Errorf("with the server %s, STS is at %q, want %q", endpoint, got, want)
		}
	}
}
