package progress

import (
	"cmp"
	"encoding/csv"
	"fmt"
	"iter"
	"strconv"
	"strings"

	"godwit/cmd/godwit/internal/cli"
	pb "godwit/protos/godwit/v1"
)

// PrintSyncEntries prints entries as they arrive. archives indicates that removed source files were moved to an archive
// folder.
func PrintSyncEntries(a *cli.App, archives bool, entries iter.Seq2[*pb.SyncEntry, error]) error {
	return a.Stream(func(write func(string) error) error {
		header := ""
		if a.Format == cli.CSV {
			header = csvLine("path", "outcome", "pending", "size", "modTime", "etag", "crc64nvme", "errorCode", "errorMessage", "sourceRemoved")
		}
		for entry, err := range entries {
			switch {
			case err != nil:
			case a.Structured():
				err = a.WriteItem(write, entry)
			default:
				err = write(header + entryLine(a.Format, archives, entry))
			}
			header = ""
			if err != nil {
				return err
			}
		}
		return write(header)
	})
}

func entryLine(format string, archives bool, e *pb.SyncEntry) string {
	outcome := cli.Lowered(e.GetOutcome())
	path := cli.ShownPath(cmp.Or(string(e.GetRawPath()), e.GetPath()))
	if format == cli.CSV {
		return csvLine(csvText(path), outcome, strconv.FormatBool(e.GetPending()), strconv.FormatInt(e.GetSize(), 10),
			cli.Stamp(e.GetModTime()), csvText(e.GetEtag()), e.GetCrc64Nvme(), e.GetError().GetCode(), csvText(e.GetError().GetMessage()),
			strconv.FormatBool(e.GetSourceRemoved()))
	}
	note := ""
	switch {
	case e.GetError() != nil:
		note = "  " + ErrorText(e.GetError())
	case e.GetPending():
		note = "  (pending)"
	case e.GetSourceRemoved() && archives:
		note = "  (source archived)"
	case e.GetSourceRemoved():
		note = "  (source removed)"
	}
	return fmt.Sprintf("%-9s  %12d  %s%s\n", outcome, e.GetSize(), path, note)
}

func csvLine(fields ...string) string {
	var line strings.Builder
	_ = csv.NewWriter(&line).WriteAll([][]string{fields}) // a Builder never fails
	return line.String()
}

// csvText makes untrusted text safe to open in a spreadsheet. It escapes control characters and prefixes anything that
// looks like a formula with an apostrophe. Many locales separate cells with semicolons, so a formula can also start
// after one.
func csvText(text string) string {
	cells := strings.Split(cli.Printable(text), ";")
	for i, cell := range cells {
		if strings.IndexAny(strings.TrimLeft(cell, ` "`), "=+-@") == 0 {
			cells[i] = "'" + cell
		}
	}
	return strings.Join(cells, ";")
}
