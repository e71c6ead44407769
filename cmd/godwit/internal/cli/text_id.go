package cli

import (
	"strings"

	"github.com/oklog/ulid/v2"

	"godwit/transfer/request"
)

// ShortIDLength is the number of characters of a generated transfer ID shown on a terminal.
const ShortIDLength = 8

// ShortID abbreviates a generated transfer ID, and keeps the number of a repeated transfer, as in "t2jr36mp-2".
// It also abbreviates the UUIDs and ULIDs that the clients generate, and returns other IDs unchanged.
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
