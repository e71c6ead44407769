package service

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"godwit/cmd/godwit/internal/cli"
	"godwit/node"
	"godwit/node/config"
)

// NewDoctor returns the "doctor" command, which checks a configuration.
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
		if width := cli.TerminalWidth(w); width > 0 {
			printByArea(w, r.Findings, tb.Colors, width)
			return
		}
		tb.Add("", "AREA", "CHECK", "DETAIL")
		for _, f := range r.Findings {
			tb.Add(string(f.Severity), f.Area, f.Check, f.Detail)
		}
		tb.Print(w)
	})
}

// printByArea prints findings grouped by area and wrapped to the terminal width.
func printByArea(w io.Writer, findings []node.Finding, colors cli.Palette, width int) {
	const margin = len("  warning  ")
	for i, f := range findings {
		if i == 0 || f.Area != findings[i-1].Area {
			fmt.Fprintln(w, cli.Printable(f.Area))
		}
		label := "  " + colors.Paint(cli.Pad(string(f.Severity), margin-2))
		for _, line := range cli.WrapMessage(cli.Printable(f.Check+": "+f.Detail), width-margin) {
			fmt.Fprintln(w, label+line)
			label = cli.Pad("", margin)
		}
	}
}

var severityColors = cli.Palette{
	string(node.SeverityError):   cli.Red,
	string(node.SeverityWarning): cli.Yellow,
	string(node.SeverityOK):      cli.Green,
}
