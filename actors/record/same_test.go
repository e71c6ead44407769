package record

import (
	"testing"

	"godwit/transfer/place"
	"godwit/transfer/request"
)

// Commands send ftp_proxy and all_proxy with every transfer. For an HTTP transfer, these settings
// do not affect the comparison of requests.
func TestFileServerProxyCountsForFileServersOnly(t *testing.T) {
	for name, tc := range map[string]struct {
		spec   request.Spec
		counts bool
	}{
		"http":   {request.Spec{Source: place.EndAt("https://h/f")}, false},
		"ftp":    {request.Spec{Source: place.EndAt("ftp://h/f")}, true},
		"mirror": {request.Spec{Source: place.EndAt("https://h/f"), Mirrors: []place.Place{place.Of("sftp://h/f")}}, true},
		"upload": {request.Spec{Direction: request.Upload, Source: place.EndAt("file:///f"), Destination: place.EndAt("sftp://h/f")}, true},
	} {
		proxied := tc.spec
		proxied.Server().Network.FTPProxy = "p"
		proxied.Server().Network.SFTPProxy = "p"
		if same := SameSpec(&tc.spec, &proxied); same == tc.counts {
			t.Errorf("%s: same %v", name, same)
		}
	}
}

func TestDefaultTypeOfAFileMakesNoOtherForm(t *testing.T) {
	form := func(headers ...place.Header) *request.Spec {
		s := &request.Spec{Direction: request.Upload}
		s.Outgoing.Form.Parts = []request.FormPart{{Name: "photo", Source: place.Of("file:///a"), Headers: headers}}
		return s
	}
	for mediaType, want := range map[string]bool{request.BinaryType: true, "image/png": false} {
		typed := form(place.Header{Name: "Content-Type", Value: mediaType})
		if SameSpec(typed, form()) != want || SameSpec(form(), typed) != want {
			t.Errorf("a file with the type %s and one without a type: want equal forms: %t", mediaType, want)
		}
	}
}
