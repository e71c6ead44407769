package cli

import (
	"strings"

	"godwit/transfer/request"
)

// ShortIDLength is how many characters of a generated transfer ID a terminal shows.
const ShortIDLength = 8

// ShortID abbreviates a generated transfer ID, and keeps the number of a repeated transfer, as in "t2jr36mp-2".
// It returns other IDs unchanged.
func ShortID(id string) string {
	if !request.IsDerivedID(id) {
		return id
	}
	if _, number, found := strings.Cut(id, "-"); found {
		return id[:ShortIDLength] + "-" + number
	}
	return id[:ShortIDLength]
}
