package transfer

import (
	"testing"
	"time"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/parts"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// TestRandomAccess checks that random access is refused for uploads and for sources without ranges.
func TestRandomAccess(t *testing.T) {
	strong := content.Validator{ETag: `"a"`}
	for name, tc := range map[string]struct {
		opened Opened
		code   errcode.Code
	}{
		"ranges":     {Opened{Size: 10, Ranges: true, Validator: strong}, ""},
		"no ranges":  {Opened{Size: 10, Validator: strong}, errcode.NoRanges},
		"no length":  {Opened{Size: content.UnknownSize, Ranges: true, Validator: strong}, errcode.NoLength},
		"none of it": {Opened{Size: content.UnknownSize}, errcode.NoLength},
	} {
		running := State{Spec: request.Spec{Direction: request.Download, Size: content.UnknownSize, RandomAccess: true}, Phase: PhaseRunning, Traits: Traits{Limits: parts.Limits{PreferredPart: 4}}}
		s, _, err := Apply(running, tc.opened, Context{Now: time.Unix(1, 0)})
		if err != nil || s.Phase == PhaseFailed != (tc.code != "") || (tc.code != "" && s.Err.Code != tc.code) {
			t.Errorf("%s: Apply(Opened) = phase %s with error %v, %v; want the error code %q (FAILED unless empty), nil",
				name, s.Phase, s.Err, err, tc.code)
		}
	}
	spec := request.Spec{ID: "a", Direction: request.Upload, Source: place.EndAt("file:///f"), Destination: place.EndAt("https://h/f"), Size: content.UnknownSize, RandomAccess: true}
	if _, err := request.Normalize(spec); err == nil || err.Code != errcode.Field {
		t.Errorf("an upload: %v", err)
	}
}
