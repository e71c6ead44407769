package create

import (
	"github.com/spf13/cobra"

	"godwit/cmd/godwit/internal/cli"
)

// NewMove returns the command that copies like cp, and then removes the sources.
func NewMove(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "mv SRC... DST",
		Short: "Move files or folders between any two places; run again to resume",
		Long: `Copy as 'godwit cp' does, and remove each source file once its copy is stored and proven equal. After
an interruption or a crash, run the same command again to resume. Within one disk, and within one SFTP,
FTP or WebDAV server, files and folders are renamed instead.

If DST already has the same content, the source is removed. Different content is replaced only with
--if-exists overwrite; otherwise both files stay. A source that has changed since its copy stays too.
There is no --inplace or --ignore-size, because such a copy proves nothing.

With -r the content of the folder SRC moves into DST, and emptied folders are removed. To keep the
folders, or to move files on a schedule, use 'godwit sync --remove-source'.

--outbox, --archive-dir, --backup-dir and --backup-suffix need -r. A --backup-suffix allows replacing
a file only if it has {time}, because the next backup would otherwise replace the only copy of that file.`,
		Example: `  godwit mv report.pdf s3://archive/2026/
  godwit mv 'sftp://bob@files.example.com/~/out/*.csv' incoming/
  godwit mv -r /var/log/app s3://logs/app/ --min-age 7d --dry-run`,
		Args: cli.Arguments(2, -1),
	}
	c := newCopyCommand(newCommand(a, mvCmd, cmd))
	c.moves = true
	cmd.RunE = c.handler(c.run)
	return cmd
}
