package service

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"godwit/cmd/godwit/internal/cli"
	"godwit/node/statestore"
)

func newStateRekey(a *cli.App) *cobra.Command {
	var flags nodeFlags
	var keyLost bool
	cmd := &cobra.Command{
		Use:   "rekey",
		Short: "Re-encrypt all records with the first secrets key",
		Long: `Re-encrypt the secrets in all records with the first key in the secrets key file. The file has one key
per line, and must still contain the old key. Nodes may keep running once they have read the same file.
It is safe to run the command again.

The exit code is 0 only if all records use the first key. The other keys can then be
removed. Keep the old key for as long as you keep older backups.`,
		Example: `  godwit state rekey --config /etc/godwit/godwit.yaml
  godwit state rekey --state-store 's3://state/godwit?endpoint=http://127.0.0.1:7070' --secrets-key-file secrets.key`,
		Args: cli.Arguments(0, 0),
		RunE: func(cmd *cobra.Command, _ []string) error {
			cfg, err := flags.storeConfig(a, cmd)
			if err != nil {
				return err
			}
			report, err := statestore.Rekey(cmd.Context(), cfg, keyLost)
			if err != nil {
				return stateError(err)
			}
			err = a.Print(report, func(w io.Writer) {
				writeFindings(a, w, report.Findings)
				fmt.Fprintf(w, "%s re-encrypted with key %s\n", cli.Counted(int(report.Resealed), "record", "records"), report.Key)
				if report.Complete() {
					fmt.Fprintln(w, "The state store no longer uses any other key.")
				}
			})
			if err != nil || report.Complete() {
				return err
			}
			advice := "Keep the old key. Repair or remove these records, and run the command again."
			if keyLost {
				advice = "Nodes can now start with the new key. Delete and recreate the records that could not be decrypted."
			}
			return &cli.Error{Code: cli.CodeStateDamaged, Message: "some records cannot be read", Advice: advice}
		},
	}
	cmd.Flags().BoolVar(&keyLost, "key-lost", false, "allow nodes to start without the old key; affected records are listed but not removed")
	flags.addStores(cmd)
	a.AddOutput(cmd)
	return cmd
}
