package config

import (
	"testing"

	"godwit/transfer/place"
)

func TestSpoolPlace(t *testing.T) {
	for raw, want := range map[string]string{
		"dir:///var/lib/a%20b":               "file:///var/lib/a b/spool/",
		"s3://bucket/a/b":                    "s3://bucket/a/b-spool/",
		"s3://bucket/_godwit":                "s3://bucket/_godwit-spool/",
		"postgres:///db":                     "",
		"postgres:///db?spool=dir:///a":      "file:///a/spool/",
		"postgres:///db?spool=s3://bucket/a": "s3://bucket/a-spool/",
		"s3://bucket":                        "",
	} {
		state, err := ParseStateStore(raw)
		if err != nil {
			t.Fatal(err)
		}
		if got := state.Spool(); got != want {
			t.Errorf("%s: %q, want %q", raw, got, want)
		}
		// The spool must be outside the records, and its name must be a valid location.
		if want != "" {
			if _, e := place.ParseStored(want+"x", "source"); e != nil {
				t.Errorf("ParseStored of a name in the spool of %s: %v, want no error", raw, e)
			}
		}
	}
}
