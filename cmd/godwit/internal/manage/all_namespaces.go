package manage

import (
	"io"

	"github.com/spf13/cobra"

	"godwit/cmd/godwit/internal/cli"
)

// allNamespaces is the --all-namespaces flag of list commands.
type allNamespaces bool

func (all *allNamespaces) add(cmd *cobra.Command) {
	cmd.Flags().BoolVarP((*bool)(all), "all-namespaces", "A", false, "list across all namespaces; requires the operator or root role")
}

// newTable returns a table for rows built by [allNamespaces.row]. It colors the second cell passed to row, which must
// be a status.
func (all allNamespaces) newTable(a *cli.App, w io.Writer, colors cli.Palette) *cli.TextTable {
	if all {
		return a.NewTable(w, 2, colors)
	}
	return a.NewTable(w, 1, colors)
}

// row returns cells, preceded by the namespace if the flag is set.
func (all allNamespaces) row(namespace string, cells ...string) []string {
	if all {
		return append([]string{namespace}, cells...)
	}
	return cells
}
