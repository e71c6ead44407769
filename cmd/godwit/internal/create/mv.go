package create

import (
	"github.com/spf13/cobra"

	"godwit/cmd/godwit/internal/cli"
)

// NewMove returns the "mv" command, which copies like cp and then removes the sources.
func NewMove(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "mv SRC... DST",
		Short: "Move files or folders between any two locations; run again to resume",
		Long: `Copy files like 'godwit cp', then remove each source file after verifying its copy. To resume after
an interruption or a crash, run the same command again. Files and folders on the same disk, or on the
same SFTP, FTP or WebDAV server, are renamed instead.

If DST already has the same content, the source is removed. If it differs, both files are kept unless
you pass --if-exists overwrite. A source that changed after it was copied is also kept.
--inplace and --ignore-size are not supported because such copies cannot be verified.

With -r, the contents of SRC are moved into DST and emptied folders are removed. To keep the
folders, or to move files on a schedule, use 'godwit sync --remove-source'.

--outbox, --archive-dir, --backup-dir and --backup-suffix require -r. --backup-suffix allows replacing
files only if it contains {time}. Otherwise a later backup could overwrite the only copy of a file.`,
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
