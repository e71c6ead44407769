package cli

import (
	"strings"

	"godwit/transfer/remote"
)

// RefuseSignatures returns a usage error if an argument, or the value of a flag, has a SAS or a presigned query in a
// place where it is no query. It comes before all other checks, which may quote their input or find a wildcard in it.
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
