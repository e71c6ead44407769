package root

import (
	"io"

	"github.com/spf13/cobra"

	"godwit/cmd/godwit/internal/cli"
)

func newCompletionScript(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "completion-script bash|zsh|fish",
		Short: "Print a shell completion script",
		Example: `  source <(godwit completion-script bash)
  godwit completion-script fish > ~/.config/fish/completions/godwit.fish`,
		ValidArgs: []string{"bash", "zsh", "fish"},
		Args:      cli.Arguments(1, 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			root := cmd.Root()
			switch args[0] {
			case "bash":
				return writeBashScript(a.Stdout, root)
			case "zsh":
				return root.GenZshCompletion(a.Stdout)
			case "fish":
				return root.GenFishCompletion(a.Stdout, true)
			}
			return cli.Usagef("unsupported shell %q; use bash, zsh or fish", args[0])
		},
	}
}

// bashWords overrides the function that cobra's script uses to split the command line when bash-completion 2 is not
// installed. The original depends on a function from bash-completion 1.
const bashWords = `
__godwit_init_completion()
{
    COMPREPLY=()
    local line=${COMP_LINE:0:COMP_POINT}
    IFS=' ' read -ra words <<<"$line"
    [[ $line != *[^\\]' ' ]] || words+=('')
    cword=$((${#words[@]} - 1))
    cur=${words[cword]}
}
`

func writeBashScript(w io.Writer, root *cobra.Command) error {
	if err := root.GenBashCompletionV2(w, true); err != nil {
		return err
	}
	_, err := io.WriteString(w, bashWords)
	return err
}
