package main

import (
	"github.com/spf13/cobra"

	"godwit/cmd/godwit/cli"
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
				return root.GenBashCompletionV2(a.Stdout, true)
			case "zsh":
				return root.GenZshCompletion(a.Stdout)
			case "fish":
				return root.GenFishCompletion(a.Stdout, true)
			}
			return cli.Usagef("there is no script for %q; use bash, zsh or fish", args[0])
		},
	}
}
