package embedded

import (
	"os"
	"testing"
)

func TestAcceptNegativeSerials(t *testing.T) {
	for before, want := range map[string]string{
		"":                     "x509negativeserial=1",
		"netdns=go":            "netdns=go,x509negativeserial=1",
		"x509negativeserial=0": "x509negativeserial=0",
	} {
		t.Setenv("GODEBUG", before)
		if err := acceptNegativeSerials(); err != nil || os.Getenv("GODEBUG") != want {
			t.Errorf("GODEBUG=%s has become %q, %v; want %q", before, os.Getenv("GODEBUG"), err, want)
		}
	}
}
