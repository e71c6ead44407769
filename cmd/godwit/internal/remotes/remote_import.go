package remotes

import (
	"context"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"godwit/client"
	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/place"
)

// importOutcome is the result of importing one section of an rclone configuration.
type importOutcome struct {
	// Section is the name in the configuration. Name is the name of the remote.
	Section string `json:"section"`
	Name    string `json:"name,omitempty"`
	// Status is "imported", "skipped" or "failed".
	Status string   `json:"status"`
	Notes  []string `json:"notes,omitempty"`
}

func newRemoteImport(a *cli.App) *cobra.Command {
	return new(session.Target).Command(a, &cobra.Command{
		Use:   "import RCLONE.CONF",
		Short: "Import remotes from an rclone configuration",
		Long: `Create a remote for each supported section and each alias in an rclone configuration.
Skipped sections and options are listed with the reason. Existing remotes are not
changed. Use - to read from standard input.

The exit code is 7 if the node rejects any remote.`,
		Example: `  godwit remote import ~/.config/rclone/rclone.conf
  rclone config show | godwit remote import -`,
		Args: cli.Arguments(1, 1),
	}, func(ctx context.Context, s *session.Session, args []string) error {
		text, err := readSettingFile("RCLONE.CONF", args[0], a.Stdin)
		if err != nil {
			return err
		}
		found, err := parseRclone(text, readKeyFile)
		if err != nil {
			return err
		}
		return createRemotes(ctx, a, s, found)
	})
}

// readKeyFile reads a file whose name may contain ~ and variables, as rclone allows.
func readKeyFile(name string) (string, error) {
	if rest, found := strings.CutPrefix(name, "~/"); found {
		name = "$HOME/" + rest
	}
	return readSettingFile("key_file", os.ExpandEnv(name), strings.NewReader(""))
}

// hostKeyNote explains how to set an SFTP remote's host key, which rclone does not check by default.
func hostKeyNote(a *cli.App, r *pb.Remote) string {
	words := []string{"remote", "set", r.GetName(), "--host-key", "FINGERPRINT"}
	if r.GetSecret() != nil { // changing the host key requires the secret again
		words = append(words, "--secret-file", "FILE")
	}
	return "add the host key to known_hosts, or set it with '" + a.CommandLine(words...) + "'"
}

func createRemotes(ctx context.Context, a *cli.App, s *session.Session, found []importedRemote) error {
	outcomes := make([]importOutcome, len(found))
	failed := 0
	for i, one := range found {
		outcomes[i] = importOutcome{Section: one.section, Status: "skipped", Notes: one.notes}
		if one.remote == nil {
			continue
		}
		if place.SchemeOf(one.remote.GetUrl()).SSH {
			outcomes[i].Notes = append(outcomes[i].Notes, hostKeyNote(a, one.remote))
		}
		_, err := s.CreateRemote(ctx, one.remote)
		switch code := client.CodeOf(err); {
		case err == nil:
			outcomes[i].Name = one.remote.GetName()
			outcomes[i].Status = "imported"
		case code == client.CodeUnreachable, code == client.CodeAuth, code == client.CodeInterrupted:
			return err
		default:
			outcomes[i].Status = "failed"
			outcomes[i].Notes = []string{cli.Describe(err).GetMessage() + " [" + code + "]"}
			failed++
		}
	}
	err := a.Print(map[string]any{"remotes": outcomes}, func(w io.Writer) {
		table := &cli.TextTable{}
		table.AddTitles("SECTION", "STATUS", "NOTES")
		for _, o := range outcomes {
			table.Add(o.Section, o.Status, strings.Join(o.Notes, "; "))
		}
		table.Print(w)
	})
	if err == nil && failed > 0 {
		return cli.WithAdvice(&cli.Error{
			Code:    cli.CodeSomeFailed,
			Message: fmt.Sprintf("failed to create %d of %s", failed, cli.Counted(len(found), "remote", "remotes")),
		},
			"Fix the problems listed in the notes and run the command again.")
	}
	return err
}
