package service

import (
	"io"

	"github.com/spf13/cobra"

	"godwit/cmd/godwit/internal/cli"
	"godwit/node"
	"godwit/node/config"
)

// NewDoctor makes the command that checks a configuration.
func NewDoctor(a *cli.App) *cobra.Command {
	var flags nodeFlags
	var buckets []string
	cmd := &cobra.Command{
		Use:   "doctor",
		Short: "Check a node's configuration and stores for problems",
		Long: `Check the setup that a node with the same flags would use: file permissions, certificate, state
store consistency and destinations. Warnings from running nodes are also shown.
The check writes small test records and objects and removes them.`,
		Example: `  godwit doctor --file-root /srv/files
  godwit doctor --state-store 's3://state/godwit?endpoint=http://127.0.0.1:7070' --bucket results`,
		Args: cli.Arguments(0, 0),
		RunE: func(cmd *cobra.Command, _ []string) error {
			cfg, err := flags.config(a, cmd.Flags())
			if err != nil {
				return err
			}
			cfg.Memory = config.OwnMemory()
			report := node.Doctor(cmd.Context(), node.DoctorConfig{Config: cfg, Buckets: buckets})
			if err := printReport(a, report); err != nil {
				return err
			}
			if !report.Safe() {
				return &cli.Error{Code: cli.CodeDoctor, Message: "configuration is not safe to use"}
			}
			return nil
		},
	}
	flags.add(cmd)
	cmd.Flags().StringArrayVar(&buckets, "bucket", nil, "also check this `bucket` as a destination (repeatable)")
	a.AddOutput(cmd)
	a.SetHelpLayout(cmd, nodeLayout("config data-dir file-root state-store bucket output"))
	return cmd
}

func printReport(a *cli.App, r node.Report) error {
	return a.Print(r, func(w io.Writer) {
		tb := a.NewTable(w, 0, severityColors)
		tb.Add("", "AREA", "CHECK", "DETAIL")
		for _, f := range r.Findings {
			tb.Add(string(f.Severity), f.Area, f.Check, f.Detail)
		}
		tb.Print(w)
	})
}

var severityColors = cli.Palette{
	string(node.SeverityError):   cli.Red,
	string(node.SeverityWarning): cli.Yellow,
	string(node.SeverityOK):      cli.Green,
}
