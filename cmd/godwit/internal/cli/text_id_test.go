package cli

import "testing"

func TestShortID(t *testing.T) {
	for id, want := range map[string]string{
		"tzmdq326es7vkkmjkxv6i4hwebi":          "tzmdq326",
		"tzmdq326es7vkkmjkxv6i4hwebi-2":        "tzmdq326-2",
		"3f1c9a7e-52b0-4c1d-9e77-0a1b2c3d4e5f": "3f1c9a7e",
		"01JGQ3V8ZK7M2X9R4T6WBCD5EF":           "6WBCD5EF",
		"nightly-export-2027-01-04":            "nightly-export-2027-01-04",
		"exported-orders-of-the-year-2027-all": "exported-orders-of-the-year-2027-all",
	} {
		if got := ShortID(id); got != want {
			t.Errorf("ShortID(%q) = %q, want %q", id, got, want)
		}
	}
}
