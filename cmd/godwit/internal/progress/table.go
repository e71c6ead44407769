package progress

import (
	"cmp"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"

	"godwit/cmd/godwit/internal/cli"
	pb "godwit/protos/godwit/v1"
)

const (
	// defaultColumns is the width assumed if the terminal does not report one.
	defaultColumns = 80
	columnGap      = "  "
)

// StatusColors maps transfer statuses to colors.
var StatusColors = cli.Palette{"failed": cli.Red, "failed:": cli.Red, "paused": cli.Yellow, "running": cli.Green, "completed": cli.Green}

// PrintTransfers prints a table with one line per transfer. On a terminal, it shortens IDs and cells to fit, and adds a
// line to distinguish transfers with the same name.
func PrintTransfers(a *cli.App, w io.Writer, transfers []*pb.Transfer, withNamespace bool) {
	terminal := cli.IsTerminal(w)
	rows := [][]string{{"NAMESPACE", "ID", "NAME", "STATUS", "PROGRESS", "NODE"}}
	for _, t := range transfers {
		id := t.GetId()
		if terminal {
			id = cli.ShortID(id)
		}
		rows = append(rows, []string{t.GetNamespace(), id, Name(t), briefStatus(t), Done(t), cli.OrDash(t.GetOwner().GetNode())})
	}
	if !withNamespace {
		for i := range rows {
			rows[i] = rows[i][1:]
		}
	}
	width := 0
	var notes map[int]string
	if terminal {
		notes = sameNameNotes(transfers, time.Now())
		width = cmp.Or(a.Columns(w), defaultColumns)
	}
	status := slices.Index(rows[0], "STATUS")
	for r, cells := range alignRows(rows, width) {
		if a.Colored(w) {
			cells[status] = StatusColors.Paint(cells[status])
		}
		fmt.Fprintln(w, strings.TrimRight(strings.Join(cells, columnGap), " "))
		if note, found := notes[r-1]; found {
			fmt.Fprintln(w, columnGap+note)
		}
	}
}

// sameNameNotes returns, by index, a note with the age and destination folder of each transfer whose name is not
// unique.
func sameNameNotes(transfers []*pb.Transfer, now time.Time) map[int]string {
	counts := map[string]int{}
	for _, t := range transfers {
		counts[Name(t)]++
	}
	notes := map[int]string{}
	for i, t := range transfers {
		if name := Name(t); counts[name] > 1 {
			notes[i] = cli.Age(t.GetCreateTime(), now) + " ago, to " + strings.TrimSuffix(Destination(t), name)
		}
	}
	return notes
}

// alignRows pads a table's cells. Unless width is 0, it shrinks the widest columns until the rows fit. IDs are never
// truncated, so that they can be pasted into commands.
func alignRows(rows [][]string, width int) [][]string {
	widths := make([]int, len(rows[0]))
	columns := make([][]string, len(widths))
	for _, row := range rows {
		for i, cell := range row {
			row[i] = cli.Printable(cell)
			widths[i] = max(widths[i], cli.Width(row[i]))
			columns[i] = append(columns[i], row[i])
		}
	}
	total := len(columnGap) * (len(widths) - 1)
	for _, w := range widths {
		total += w
	}
	others := widths[slices.Index(rows[0], "ID")+1:]
	for ; width > 0 && total > width && slices.Max(others) > cli.ShortIDLength; total-- {
		others[slices.Index(others, slices.Max(others))]--
	}
	for r, row := range rows {
		for i, cell := range row {
			if cli.Width(cell) > widths[i] {
				neighbors := columns[i][max(r-1, 0):min(r+2, len(rows))]
				cell = shortName(cell, neighbors, widths[i])
			}
			row[i] = cli.Pad(cell, widths[i])
		}
	}
	return rows
}

// Done returns the progress of a transfer in percent, or in bytes if its size is unknown.
func Done(t *pb.Transfer) string {
	return cmp.Or(strings.TrimSpace(Percent(t)), cli.HumanBytes(Position(t)))
}

// briefStatus returns a transfer's status with a short description of its cause.
func briefStatus(t *pb.Transfer) string {
	status := StatusText(t)
	code := t.GetError().GetCode()
	response := int(t.GetResponse().GetStatusCode())
	if history := t.GetAttemptHistory(); len(history) > 0 { // a download's Response holds only accepted responses
		response = int(history[len(history)-1].GetStatusCode())
	}
	switch {
	case t.GetStatus() == pb.Transfer_COMPLETED && t.GetAttention() != nil:
		return status + " (needs attention)"
	case code == "", hasStaleError(t), t.GetStatus() != pb.Transfer_FAILED && t.GetStatus() != pb.Transfer_QUEUED:
		return status
	case CodeMisleads(t):
		return status + ": " + t.GetError().GetMessage()
	case strings.HasPrefix(code, "http.status") && response >= http.StatusBadRequest:
		return fmt.Sprintf("%s: %d %s", status, response, http.StatusText(response))
	}
	return status + ": " + code
}
