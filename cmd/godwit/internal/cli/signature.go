package cli

import (
	"strings"

	"godwit/transfer/remote"
)

// RefuseSignatures returns a usage error if an argument or flag value contains a SAS token or presigned query string in
// a position where it would not be parsed as a URL query. It must run before all other checks, which might echo the
// secret or mistake it for a wildcard.
func RefuseSignatures(args []string) error {
	for _, arg := range args {
		if strings.HasPrefix(arg, "-") {
			_, arg, _ = strings.Cut(arg, "=")
		}
		if e := remote.RefuseSignature(arg, ""); e != nil {
			return e
		}
	}
	return nil
}
