package service

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"godwit/cmd/godwit/internal/cli"
	"godwit/node/statestore"
)

// NewState returns the "state" command, which backs up, restores and checks the state store.
func NewState(a *cli.App) *cobra.Command {
	return a.Group("state", "Back up, restore and check the state store, and change its key",
		`  godwit state export backup.tar --state-store 's3://state/godwit?endpoint=http://127.0.0.1:7070'
  godwit state import backup.tar --state-store dir:///var/lib/godwit/state
  godwit state fsck --state-store dir:///var/lib/godwit/state --file-root /srv/files`,
		newStateExport(a), newStateImport(a), newStateFsck(a), newStateRekey(a),
	)
}

func newStateExport(a *cli.App) *cobra.Command {
	var flags nodeFlags
	cmd := &cobra.Command{
		Use:   "export FILE|-",
		Short: "Back up all records to a file or to standard output",
		Long: `Back up all records of a state store to a new file or to standard output. Nodes may keep running.
Secrets stay encrypted, so back up the secrets key too, in a separate place.`,
		Example: `  godwit state export backup.tar --data-dir /var/lib/godwit
  godwit state export - --state-store 's3://state/godwit?endpoint=http://127.0.0.1:7070' | zstd > backup.tar.zst`,
		Args: cli.Arguments(1, 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			cfg, err := flags.storeConfig(a, cmd)
			if err != nil {
				return err
			}
			out, done, err := createFile(a, args[0])
			if err != nil {
				return err
			}
			summary, err := statestore.Export(cmd.Context(), cfg, out)
			if err = done(err); err != nil {
				return stateError(err)
			}
			if err := printSummary(a, summary, args[0], "written"); err != nil {
				return err
			}
			if n := len(summary.LeftOut); n > 0 {
				return &cli.Error{
					Code: cli.CodeStateDamaged,
					Message: fmt.Sprintf("%s omitted from the backup, starting with %s; all other records are intact",
						cli.Counted(n, "unreadable record was", "unreadable records were"), summary.LeftOut[0]),
				}
			}
			return nil
		},
	}
	flags.addStores(cmd)
	a.AddOutput(cmd)
	return cmd
}

func newStateImport(a *cli.App) *cobra.Command {
	var flags nodeFlags
	var replace bool
	cmd := &cobra.Command{
		Use:   "import FILE|-",
		Short: "Restore a backup into an empty state store",
		Long: `Verify a backup from 'godwit state export' and restore it into an empty state store. Stop all nodes
first, including those that use the old store. Transfers resume from the restored records and the
data at their destinations.

The output lists the restored tokens and bindings. Revoke any that had been revoked after
the backup was made. With --replace, revocations in the replaced store are preserved.`,
		Example: `  godwit state import backup.tar --data-dir /var/lib/godwit
  zstd -d < backup.tar.zst | godwit state import - --state-store 's3://state/new?endpoint=http://127.0.0.1:7070'`,
		Args: cli.Arguments(1, 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			cfg, err := flags.stateConfig(a, cmd)
			if err != nil {
				return err
			}
			in, done, err := openSeekable(a, args[0])
			if err != nil {
				return err
			}
			defer done()
			summary, err := statestore.Import(cmd.Context(), cfg, in, replace)
			if err != nil {
				return stateError(err)
			}
			if summary.WrongKeys {
				a.Warn("no configured secrets key matches this backup; add its key to the secrets key file before starting a node")
			}
			return printSummary(a, summary, args[0], "restored")
		},
	}
	cmd.Flags().BoolVar(&replace, "replace", false, "delete existing records first; fails if the store is in use")
	flags.addStores(cmd)
	a.AddOutput(cmd)
	return cmd
}

// createFile creates a new file, or returns standard output. The returned function closes the
// file, and removes it after an error.
func createFile(a *cli.App, path string) (io.Writer, func(error) error, error) {
	if path == "-" {
		return output{a.Stdout, "standard output"}, func(err error) error { return err }, nil
	}
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	switch {
	case errors.Is(err, fs.ErrExist):
		return nil, nil, &cli.Error{
			Code:    cli.CodeFileExists,
			Message: fmt.Sprintf("%s: file already exists", path),
			Advice:  "Move the existing file, or choose a different name.",
			Err:     err,
		}
	case err != nil:
		return nil, nil, unwritable(path, err)
	}
	return output{f, path}, func(err error) error {
		if err == nil {
			if err = f.Sync(); err != nil {
				err = unwritable(path, err)
			}
		}
		if err = errors.Join(err, f.Close()); err != nil {
			_ = os.Remove(path)
		}
		return err
	}, nil
}

// output wraps a writer and adds the path to its errors.
type output struct {
	io.Writer
	path string
}

func (o output) Write(p []byte) (int, error) {
	n, err := o.Writer.Write(p)
	if err != nil {
		err = unwritable(o.path, err)
	}
	return n, err
}

func unwritable(path string, err error) error {
	return &cli.Error{
		Code:    cli.CodeUnwritable,
		Message: fmt.Sprintf("%s: cannot write file: %s", path, cli.Reason(err)),
		Err:     err,
	}
}

// openSeekable opens a file, or copies standard input to a temporary one.
func openSeekable(a *cli.App, path string) (io.ReadSeeker, func(), error) {
	if path != "-" {
		f, err := os.Open(path)
		if err != nil {
			return nil, nil, cli.Unreadable(path, err)
		}
		return f, func() { _ = f.Close() }, nil
	}
	f, err := os.CreateTemp("", "godwit-import-*")
	if err != nil {
		return nil, nil, &cli.Error{
			Code:    cli.CodeUnwritable,
			Message: fmt.Sprintf("failed to save standard input to a temporary file: %s", cli.Reason(err)),
			Err:     err,
		}
	}
	done := func() {
		_ = f.Close()
		_ = os.Remove(f.Name())
	}
	if _, err = io.Copy(f, a.Stdin); err == nil {
		_, err = f.Seek(0, io.SeekStart)
	}
	if err != nil {
		done()
		return nil, nil, cli.Unreadable("standard input", err)
	}
	return f, done, nil
}

// stateError attaches an error code and a hint to err.
func stateError(err error) error {
	for _, known := range stateErrors {
		if errors.Is(err, known.err) {
			return &cli.Error{Code: known.code, Message: err.Error(), Advice: known.advice, Err: err}
		}
	}
	return err
}

// stateErrors lists the codes and hints for the errors of a state store. The first match applies.
var stateErrors = []struct {
	err          error
	code, advice string
}{
	{statestore.ErrOtherKey, cli.CodeStateInUse, "Put the new key first in the key file on every node, send SIGHUP, and run the command again."},
	{statestore.ErrNoTeams, cli.CodeStateCopy, "Import an earlier backup, or start a node on an empty store and create the namespaces and a token. " +
		"Then import this backup into that store with --replace, which keeps its namespaces and tokens."},
	{statestore.ErrCopy, cli.CodeStateCopy, ""},
	{statestore.ErrNotEmpty, cli.CodeStateNotEmpty, "Use an empty store, or pass --replace to delete the existing records."},
	{statestore.ErrInUse, cli.CodeStateInUse, "Stop all nodes that use the store."},
	{statestore.ErrNoStore, cli.CodeStateMissing, ""},
}

// printSummary prints a summary of an export or import. It uses standard error if the backup is written to standard
// output.
func printSummary(a *cli.App, s statestore.Summary, path, what string) error {
	usesStdout := path == "-" && what == "written"
	if a.Format != cli.Table && !usesStdout {
		return a.Print(s, nil)
	}
	w := a.Stdout
	if path == "-" {
		w = a.Stderr
	}
	fmt.Fprintf(w, "%s of cluster %s %s, as of %s, SHA-256 %s\n", cli.Counted(int(s.Records), "record", "records"),
		cli.Printable(s.ClusterID), what, s.Time.Format(time.RFC3339), cli.Printable(s.SHA256))
	fmt.Fprintf(w, "state store: %s\n", cli.Printable(s.Store))
	if s.Access != nil {
		printAccess(w, s.Access)
	}
	return nil
}

// printAccess prints who has access to the cluster after an import.
func printAccess(w io.Writer, access *statestore.Access) {
	if access.TeamsKept {
		fmt.Fprintln(w, "The backup contains no namespaces or tokens. The existing ones were kept.")
	}
	for _, name := range access.RemovedNamespaces {
		fmt.Fprintf(w, "Namespace %s is not in the backup. Its folders stay closed until you assign them again.\n", cli.Printable(name))
	}
	for _, c := range access.StillRevoked {
		fmt.Fprintf(w, "%s (role %s in %s) remains revoked.\n", cli.Printable(c.Name), cli.Printable(c.Role), cli.Printable(cmp.Or(c.Namespace, "the cluster")))
	}
	if len(access.Tokens)+len(access.Bindings) == 0 {
		return
	}
	fmt.Fprintln(w, "These tokens and bindings are now valid. If any were revoked after the backup, start a node and revoke them again:")
	table := &cli.TextTable{}
	table.AddTitles("NAME", "NAMESPACE", "ROLE", "TO REVOKE")
	for _, c := range slices.Concat(access.Tokens, access.Bindings) {
		table.Add(cli.Printable(c.Name), cli.OrDash(cli.Printable(c.Namespace)), cli.Printable(c.Role), cli.Printable(c.Revoke))
	}
	table.Print(w)
}
