package content

import (
	"strings"
	"testing"
)

func TestMetadataThatHeadersCannotCarryIsNamed(t *testing.T) {
	for _, c := range []struct {
		metadata map[string]string
		want     string
	}{
		{map[string]string{"K": "1", "k": "2"}, "differ only in case"},
		{map[string]string{"k": "a\nb"}, "line breaks"},
		{map[string]string{"k": " a"}, "surrounding spaces"},
		{map[string]string{"k": "a b", "l": ""}, ""},
	} {
		o := Object{Metadata: Metadata{User: c.metadata}}
		got := strings.Join(o.LeftBehind(ToOtherKind, &Object{}, nil), ", ")
		if !strings.Contains(got, c.want) || (c.want == "" && got != "") {
			t.Errorf("%q: left behind %q, want %q", c.metadata, got, c.want)
		}
	}
}
