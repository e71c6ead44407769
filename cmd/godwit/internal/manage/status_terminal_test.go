package manage

import (
	"slices"
	"strings"
	"testing"

	"godwit/cmd/godwit/internal/cli"
	pb "godwit/protos/godwit/v1"
)

const (
	exampleID      = "tzmdq326es7vkkmjkxv6i4hwebi"
	exampleCommand = "godwit transfer set " + exampleID + ` --url 'https://example.com/it'\''s  (1); new.iso'`
)

func exampleRows() []statusRow {
	row := func(result, kind, id, destination, description string) statusRow {
		return statusRow{StatusRow: &pb.StatusRow{Kind: kind, Id: id, Destination: destination, Description: description}, result: result}
	}
	rows := []statusRow{
		row("failed", kindTransfer, exampleID, "/home/you/data/a.iso", "failed 3s ago, status 401 [http.status]; give a login: "+exampleCommand),
		row("paused", kindTransfer, "mine", "/home/you/夏の写真と動画をまとめた大きなアーカイブのファイル二〇二六.tar", "paused (by user), 45% 9 B/20 B"),
		row("silent", kindSync, "orders", "s3://lake/a/very/long/way/down/to/the/folder/of/the/orders/", "silent: no file for 48s; completed 21s ago"),
		row("failed", kindCompletion, "night", "-", "completion group failed, 2 members"),
		row("failing", kindTask, "task_a", "https://example.com/hook", "task of night pending, next try in 4s"),
		row(resultWarning, kindNode, "n1", "127.0.0.1:7480", "the disk of this node is nearly full, and needs more room; run 'godwit state compact'"),
		row("waiting", kindTransfer, "later", "/srv/c.iso", "paused (waiting), it starts at 02:00"),
		row("completed", kindTransfer, exampleID, "/home/you/b.iso", "completed 23h59m ago"),
	}
	steps{"retry", "ack"}.advise(&cli.App{}, rows[0].StatusRow)
	steps{"resume", "cancel"}.advise(&cli.App{}, rows[1].StatusRow)
	rows[1].repair = "godwit transfer set mine --url NEW_URL"
	return rows
}

func printedTable(t *testing.T, columns string, local, colored bool) string {
	t.Helper()
	env := map[string]string{"HOME": "/home/you", "COLUMNS": columns}
	a := &cli.App{Lookup: func(name string) (string, bool) { return env[name], true }}
	var out strings.Builder
	table := newStatusTable(a, &out, local, exampleRows())
	table.colored = colored
	table.printRows(&out, exampleRows())
	return out.String()
}

func TestStatusOnATerminal(t *testing.T) {
	want := `  failed     ~/data/a.iso                                   3s ago      tzmdq326
             status 401 [http.status]; give a login:
             godwit transfer set tzmdq326es7vkkmjkxv6i4hwebi --url 'https://example.com/it'\''s  (1); new.iso'
             next:    godwit transfer retry tzmdq326es7vkkmjkxv6i4hwebi
             dismiss: godwit transfer ack tzmdq326es7vkkmjkxv6i4hwebi
  paused     夏の写真と動画をまとめた大きな…ル二〇二六.tar  45%         mine
             by user, 9 B/20 B
             next:    godwit transfer set mine --url NEW_URL
             then:    godwit transfer resume mine
             give up: godwit transfer cancel mine
  silent     s3://lake/…/down/to/the/folder/of/the/orders/              orders
             no file for 48s; completed 21s ago
  failed     completion night                                           night
             completion group failed, 2 members
  failing    task example.com/hook                                      task_a
             task of night pending, next try in 4s
  warning    node n1                                                    n1
             the disk of this node is nearly full, and needs more room; run
             'godwit state compact'
  waiting    /srv/c.iso                                                 later
             it starts at 02:00
  completed  ~/b.iso                                        23h59m ago  tzmdq326
`
	if got := printedTable(t, "", true, false); got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}

func TestStatusFitsTheTerminal(t *testing.T) {
	for columns, width := range map[string]int{"50": 50, "": 80, "120": 120} {
		for _, local := range []bool{true, false} {
			out := printedTable(t, columns, local, false)
			for line := range strings.SplitSeq(out, "\n") {
				if cli.Width(line) > width && !strings.Contains(line, "godwit ") {
					t.Errorf("%q exceeds %d columns", line, width)
				}
			}
			if !strings.Contains(out, exampleCommand) {
				t.Errorf("at %d columns, the command is broken:\n%s", width, out)
			}
		}
	}
}

// A service accepts no prefix of an ID, and its paths are not those of this machine.
func TestStatusOfAServiceHasWholeIDsAndPaths(t *testing.T) {
	want := []string{"failed", "/home/you/data/a.iso", "3s", "ago", exampleID}
	first, _, _ := strings.Cut(printedTable(t, "", false, false), "\n")
	if !slices.Equal(strings.Fields(first), want) {
		t.Errorf("got %q, want %q", first, want)
	}
}

func TestStatusColorsTheResults(t *testing.T) {
	out := printedTable(t, "", true, true)
	for _, want := range []string{cli.Red("failed   "), cli.Yellow("paused   "), cli.Green("completed")} {
		if !strings.Contains(out, want) {
			t.Errorf("the status lacks %q:\n%s", want, out)
		}
	}
}

func TestStatusPrintsRepeatedAdviceOnce(t *testing.T) {
	a := &cli.App{Lookup: func(string) (string, bool) { return "", false }}
	failed := func(id, next, hint string) statusRow {
		row := statusRow{result: "failed"}
		row.StatusRow = &pb.StatusRow{Kind: kindTransfer, Id: id, Destination: "/" + id, Description: "failed 3s ago, status 401"}
		row.addHint(hint)
		steps{next, "ack"}.advise(a, row.StatusRow)
		return row
	}
	rows := []statusRow{
		failed("a", "retry", "give a login: godwit transfer set a -u USER"),
		failed("b", "explain", "check the URL"),
		failed("c", "retry", "give a login: godwit transfer set c -u USER"),
	}
	want := `  failed  /a  3s ago      a
          status 401
  failed  /c  3s ago      c
          status 401
  For each of these 2:
          give a login: godwit transfer set ID -u USER
          next:    godwit transfer retry ID
          dismiss: godwit transfer ack ID
  failed  /b  3s ago      b
          status 401; check the URL
          next:    godwit transfer explain b
          dismiss: godwit transfer ack b
`
	var out strings.Builder
	newStatusTable(a, &out, false, rows).printRows(&out, rows)
	if out.String() != want {
		t.Errorf("got\n%swant\n%s", out.String(), want)
	}
}
