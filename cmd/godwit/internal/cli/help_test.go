package cli

import (
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

func TestFlagsThatNoGroupLists(t *testing.T) {
	cmd := &cobra.Command{Use: "get"}
	(&cobra.Command{Use: "godwit"}).AddCommand(cmd)
	for _, name := range []string{"user", "proxy-user", "colour"} {
		cmd.Flags().Bool(name, false, "text")
	}
	layout := HelpLayout{
		Groups: []HelpGroup{{"Login and TLS", "user"}, {"Network", "*proxy*"}, {"Other flags", ""}},
		Common: []string{"user"},
	}
	var got []string
	for _, s := range pageOf(cmd, layout, true).Flags {
		got = append(got, s.Title+":"+strings.TrimSpace(s.Rows[0].Name))
	}
	if want := "Login and TLS:--user, Network:--proxy-user, Other flags:--colour"; strings.Join(got, ", ") != want {
		t.Errorf("got %q, want %s", got, want)
	}
	if short := pageOf(cmd, layout, false).Flags; len(short) != 1 {
		t.Errorf("the short page has %v, want only --user", short)
	}
}

func TestWrappedExampleCanBePasted(t *testing.T) {
	got := WrapCommand(`godwit sync create a b   --cron '0 3 * * *' -H "X: y z" --delete --dry-run | cat`, 34)
	want := "godwit sync create a b \\\n    --cron '0 3 * * *' -H \"X: y z\" \\\n    --delete --dry-run | cat"
	if got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}
