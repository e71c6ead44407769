package request

import (
	"testing"

	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

func TestObjectHeaders(t *testing.T) {
	for name, tc := range map[string]struct {
		destination, header string
		code                errcode.Code
	}{
		"storage class": {"s3://bucket/k", "x-amz-storage-class", ""},
		"type":          {"s3://bucket/k", "content-type", ""},
		"metadata":      {"s3://bucket/k", "X-Amz-Meta-Team", ""},
		"grant":         {"s3://bucket/k", "x-amz-grant-read", ""},
		"ours":          {"s3://bucket/k", "x-amz-meta-godwit-token", errcode.HeaderName},
		"no metadata":   {"s3://bucket/k", "x-amz-meta-", errcode.HeaderName},
		"keys":          {"s3://bucket/k", "x-amz-server-side-encryption-customer-key", errcode.HeaderName},
		"signature":     {"s3://bucket/k", "authorization", errcode.HeaderName},
		"condition":     {"s3://bucket/k", "if-none-match", errcode.HeaderResrvd},
		"file":          {"file:///k", "content-type", errcode.Field},
	} {
		s := Spec{Destination: place.EndAt(tc.destination), ObjectHeaders: []place.Header{{Name: tc.header, Value: " v "}}}
		err := checkObjectHeaders(&s)
		switch {
		case err == nil && (tc.code != "" || s.ObjectHeaders[0].Value != "v"):
			t.Errorf("%s: accepted as %v", name, s.ObjectHeaders)
		case err != nil && (err.Code != tc.code || err.Field != "objectHeaders"):
			t.Errorf("%s: checkObjectHeaders: %v, want the error code %q in the field objectHeaders (nil if empty)", name, err, tc.code)
		}
	}
}
