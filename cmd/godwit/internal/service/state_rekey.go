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
		Short: "Encrypt all records with the first secrets key",
		Long: `Encrypt the secrets in all records with the first key of the secrets key file. The file has one key
per line, and must still have the old key. Nodes may keep running once they have read the same file.
The command can be repeated at any time.

The exit code is 0 only if no record needs another key than the first. The other lines can then be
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
				fmt.Fprintf(w, "%s encrypted again, with the key with id %s\n", cli.Counted(int(report.Resealed), "record", "records"), report.Key)
				if report.Complete() {
					fmt.Fprintln(w, "The state store needs no other key.")
				}
			})
			if err != nil || report.Complete() {
				return err
			}
			advice := "Keep the old key. Repair or remove these records, and repeat the command."
			if keyLost {
				advice = "Nodes can start with this key now. Remove these records, and create them again."
			}
			return &cli.Error{Code: cli.CodeStateDamaged, Message: "some records cannot be read", Advice: advice}
		},
	}
	cmd.Flags().BoolVar(&keyLost, "key-lost", false, "let nodes start although the old key is lost; lists the records that need it, and removes none")
	flags.addStores(cmd)
	a.AddOutput(cmd)
	return cmd
}
