package service

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"godwit/cmd/godwit/internal/cli"
	"godwit/node/statestore"
)

func newStateFsck(a *cli.App) *cobra.Command {
	var flags nodeFlags
	var buckets []string
	var repair, unclaimed bool
	cmd := &cobra.Command{
		Use:   "fsck",
		Short: "Check all records and find leftover transfer data",
		Long: `Check all records of a state store, and report those that are damaged or refer to a missing record.
Nodes may keep running.

The command also reports leftovers that are older than 24 hours: partial files, multipart uploads and
temporary upload data that no record refers to. It searches the file roots and the buckets used by
records. It also reads each sync's index and reports index pages of deleted syncs.

Nothing is changed without --repair, which deletes leftovers, damaged network link records, and
unreadable sync batches that are damaged or orphaned. It never deletes any other record,
a finished file, or anything that a record refers to. Partial files and uploads with an unknown
destination may belong to another installation, and are deleted only with --unclaimed.

The exit code is 1 if a record is damaged or refers to a missing record.`,
		Example: `  godwit state fsck --data-dir /var/lib/godwit --file-root /srv/files
  godwit state fsck --state-store 's3://state/godwit?endpoint=http://127.0.0.1:7070' --bucket results --repair`,
		Args: cli.Arguments(0, 0),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if unclaimed && !repair {
				return cli.Usagef("--unclaimed requires --repair")
			}
			cfg, err := flags.storeConfig(a, cmd)
			if err != nil {
				return err
			}
			report, err := statestore.Check(cmd.Context(), cfg, buckets, repair, unclaimed)
			if err != nil {
				return stateError(err)
			}
			if err := a.Print(report, func(w io.Writer) { writeCheck(a, w, report) }); err != nil {
				return err
			}
			if report.Damaged() {
				return &cli.Error{
					Code:    cli.CodeStateDamaged,
					Message: "some records are damaged or refer to missing records",
				}
			}
			return nil
		},
	}
	cmd.Flags().StringArrayVar(&buckets, "bucket", nil, "also search this `bucket` or bucket/folder (repeatable)")
	cmd.Flags().BoolVar(&repair, "repair", false, "delete leftover data")
	cmd.Flags().BoolVar(&unclaimed, "unclaimed", false, "with --repair, also delete leftovers of unknown origin; use only if no other installation writes there")
	flags.addStores(cmd)
	a.AddOutput(cmd)
	return cmd
}

func writeCheck(a *cli.App, w io.Writer, r statestore.Report) {
	fmt.Fprintf(w, "state store: %s\n", cli.Printable(r.Store))
	writeFindings(a, w, r.Findings)
	var counts []string
	for _, kind := range slices.Sorted(maps.Keys(r.Records)) {
		counts = append(counts, fmt.Sprintf("%s %d", kind, r.Records[kind]))
	}
	fmt.Fprintf(w, "%s; %s\n", strings.Join(counts, ", "), cli.Counted(len(r.Findings), "finding", "findings"))
}

func writeFindings(a *cli.App, w io.Writer, findings []statestore.Finding) {
	tb := a.NewTable(w, 0, severityColors)
	if len(findings) > 0 {
		tb.Add("", "SIZE", "SUBJECT", "DETAIL")
	}
	for _, f := range findings {
		size := ""
		detail := f.Detail
		if f.Size > 0 {
			size = cli.HumanBytes(f.Size)
		}
		if f.Removed {
			detail = "deleted: " + detail
		}
		tb.Add(string(f.Severity), size, f.Subject, detail)
	}
	tb.Print(w)
}
