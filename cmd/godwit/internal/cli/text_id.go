package cli

import (
	"strings"

	"github.com/oklog/ulid/v2"

	"godwit/transfer/request"
)

// ShortIDLength is the number of characters of a generated transfer ID shown on a terminal.
const ShortIDLength = 8

// ShortID abbreviates a generated transfer ID, preserving any numeric suffix, as in "t2jr36mp-2". It also abbreviates
// client-generated UUIDs and ULIDs. Other IDs are returned unchanged.
func ShortID(id string) string {
	if _, err := ulid.ParseStrict(id); err == nil && id == strings.ToUpper(id) {
		return id[len(id)-ShortIDLength:] // ULIDs start with a timestamp
	}
	if isUUID(id) {
		return id[:ShortIDLength]
	}
	if !request.IsDerivedID(id) {
		return id
	}
	if _, number, found := strings.Cut(id, "-"); found {
		return id[:ShortIDLength] + "-" + number
	}
	return id[:ShortIDLength]
}

func isUUID(id string) bool {
	const length = 36
	return len(id) == length && id[8] == '-' && strings.Trim(id, "0123456789abcdef-") == ""
}
