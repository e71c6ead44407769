package azure

import (
	"strings"
	"testing"
)

func FuzzParseSpellings(f *testing.F) {
	f.Add([]byte("<EnumerationResults><Blobs><Blob><Metadata><CostCenter>7</CostCenter></Metadata></Blob></Blobs></EnumerationResults>"))
	f.Fuzz(func(t *testing.T, document []byte) {
		for lower, spelled := range parseSpellings(document) {
			if strings.ToLower(spelled) != lower {
				t.Errorf("%q is spelled %q", lower, spelled)
			}
		}
	})
}
