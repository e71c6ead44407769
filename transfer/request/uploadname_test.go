package request

import (
	"testing"

	"godwit/transfer/place"
)

func TestUploadName(t *testing.T) {
	for _, tc := range []struct {
		destination, name string
		good              bool
	}{
		{"http://h/in/", "a.bin", true},
		{"sftp://h/~/in/", "d/a #1?.bin", true},
		{"http://h/in/", "", true},
		{"http://h/in", "a.bin", false},
		{"http://h/in/", "../a.bin", false},
		{"http://h/in/", "/a.bin", false},
	} {
		if err := checkName(&Spec{Destination: place.EndAt(tc.destination), Outgoing: Outgoing{Name: tc.name}}); (err == nil) != tc.good {
			t.Errorf("checkName of %q at %s = %v, want success: %t", tc.name, tc.destination, err, tc.good)
		}
	}
}
