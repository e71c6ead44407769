package api

import (
	"net/http"
	"testing"
)

func TestOnlySignedAudioAndVideoKeepTheirOrigin(t *testing.T) {
	for contentType, playable := range map[string]bool{
		"audio/wav": true, "video/webm; codecs=vp9": true, "application/ogg": true,
		"text/html": false, "image/svg+xml": false, "video/x+xml; a=b": false, "application/octet-stream": false,
	} {
		for _, signed := range []bool{false, true} {
			header := http.Header{"Content-Type": {contentType}}
			setBrowserPolicy(header, signed)
			sandbox := header.Get("Content-Security-Policy")
			embedders := header.Get("Cross-Origin-Resource-Policy")
			if (sandbox != "sandbox") != (signed && playable) || (embedders != "same-origin") != signed {
				t.Errorf("%s, signed %t: got %q and %q", contentType, signed, sandbox, embedders)
			}
		}
	}
}
