package root

import (
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"godwit/cmd/godwit/internal/admin"
	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/create"
	"godwit/cmd/godwit/internal/demo"
	"godwit/cmd/godwit/internal/groups"
	"godwit/cmd/godwit/internal/manage"
	"godwit/cmd/godwit/internal/remotes"
	"godwit/cmd/godwit/internal/service"
	"godwit/cmd/godwit/internal/worker"
)

// New builds the command tree. Unset flags are filled from the environment before any command runs.
func New(a *cli.App) *cobra.Command {
	root := &cobra.Command{
		Use:   "godwit",
		Short: "Download, upload and sync files, and resume after any crash",
		Long: `godwit copies files over HTTP(S), S3, Azure, GCS, SFTP, FTP and WebDAV. If a command is interrupted,
run it again to resume. With --detach, transfers continue in the background.`,
		Example: `  godwit get https://example.com/big.iso
  godwit cp big.iso s3://bucket/images/ --detach
  godwit sync s3://bucket/2026/ /srv/data/
  godwit serve --file-root /srv/files
  godwit transfer ls --server http://127.0.0.1:7480   # list transfers and their nodes
  godwit transfer show ID                             # show a transfer's history
  godwit completion show ID                           # show a group's pending members`,
		SilenceErrors:     true,
		SilenceUsage:      true,
		CompletionOptions: cobra.CompletionOptions{DisableDefaultCmd: true},
		PersistentPreRunE: func(cmd *cobra.Command, _ []string) error {
			if cmd.Name() == cobra.ShellCompRequestCmd {
				cli.CompleteWords(cmd.Root())
				completeArguments(a, cmd.Root())
			}
			if err := a.CheckLookalikes(cmd, false); err != nil {
				return err
			}
			if err := cli.FromEnvironment(cmd.Flags(), a.LookupFor(cmd)); err != nil {
				return err
			}
			return a.ReadHeaderFiles(cmd.Flags())
		},
		Args: cobra.ArbitraryArgs,
	}
	// Do not use cobra's own version flag, because its template makes the linker keep every method
	// of the program.
	version := root.Flags().BoolP("version", "v", false, "show the version")
	root.RunE = func(cmd *cobra.Command, args []string) error {
		// In an rclone-style "copy -v A B", -v does not mean --version.
		foreign := len(args) > 1 && slices.Contains(cli.ForeignCommands(), args[0])
		switch {
		case *version && !foreign:
			_, err := fmt.Fprintln(a.Stdout, thisBuild())
			return err
		case len(args) > 0:
			return a.UnknownCommand(cmd, args[0])
		}
		return cmd.Help()
	}
	a.InstallHelp(root)
	root.SetIn(a.Stdin)
	root.SetOut(a.Stdout)
	root.SetErr(a.Stderr)
	root.SetFlagErrorFunc(a.FlagError)
	a.RootFor = func(args []string) *cobra.Command { return New(&cli.App{Lookup: a.Lookup, Args: args}) }
	// Defining the flags of all commands takes 3 ms, so define only the invoked command.
	for _, c := range topCommands {
		if len(a.Args) > 0 && a.Args[0] == c.name {
			root.AddCommand(c.define(a))
			return root
		}
	}
	for _, c := range topCommands {
		root.AddCommand(c.define(a))
	}
	return root
}

// topCommands are the commands directly below the root.
var topCommands = []struct {
	name   string
	define func(*cli.App) *cobra.Command
}{
	{"get", create.NewGet},
	{"put", create.NewPut},
	{"cp", create.NewCopy},
	{"mv", create.NewMove},
	{"sync", newSync},
	{"check", create.NewCheck},
	{"ls", create.NewLs},
	{"rm", create.NewRm},
	{"status", manage.NewStatus},
	{"transfer", manage.NewTransfer},
	{"background", worker.New},
	{"group", groups.NewGroup},
	{"completion", groups.NewCompletion},
	{"task", groups.NewTask},
	{"warm", groups.NewWarm},
	{"remote", remotes.NewRemote},
	{"node", admin.NewNode},
	{"link", admin.NewLink},
	{"health", admin.NewHealth},
	{"namespace", admin.NewNamespace},
	{"token", admin.NewToken},
	{"binding", admin.NewBinding},
	{"whoami", admin.NewWhoami},
	{"serve", service.NewServe},
	{"doctor", service.NewDoctor},
	{"state", service.NewState},
	{"certs", service.NewCerts},
	{"demo", demo.New},
	{"version", newVersion},
	{"completion-script", newCompletionScript},
}

// newSync returns the "sync" command, including the subcommands that manage existing syncs.
func newSync(a *cli.App) *cobra.Command {
	cmd := create.NewSync(a)
	cmd.AddCommand(manage.SyncCommands(a)...)
	return cmd
}
