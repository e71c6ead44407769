package create

import (
	"github.com/spf13/cobra"
)

// addCurlFlags adds the flags that curl users type by habit, as in -fsSL. All but --silent request
// godwit's default behavior.
func addCurlFlags(cmd *cobra.Command, quiet *bool) {
	fs := cmd.Flags()
	fs.BoolP("location", "L", false, "no effect: redirects are always followed")
	fs.BoolP("fail", "f", false, "no effect: an HTTP error always fails the transfer")
	fs.BoolVarP(quiet, "silent", "s", false, "same as --quiet")
	fs.BoolP("show-error", "S", false, "no effect: errors are always printed")
}
