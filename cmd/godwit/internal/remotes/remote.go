package remotes

import (
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/progress"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
)

// NewRemote returns the "remote" command.
func NewRemote(a *cli.App) *cobra.Command {
	return a.Group("remote", "Manage named locations and their credentials",
		`  godwit remote create lake s3://data/ml/ --endpoint https://s3.example --secret-file lake.key
  godwit get lake:2026/a.bin
  godwit remote import ~/.config/rclone/rclone.conf`,
		newRemoteCreate(a), newRemoteLs(a),
		session.NewVerb(a, session.Verb[*pb.Remote]{
			Use:     "show NAME",
			Short:   "Show a remote without its secret",
			Example: "  godwit remote show lake",
			Do:      (*session.Session).Remote,
			Print:   printRemote,
		}),
		newRemoteSet(a), newRemoteRm(a), newRemoteImport(a),
	)
}

const secretHelp = `The --secret-file file must contain one of the following:

  S3                       KEY_ID:SECRET, or KEY_ID:SECRET:SESSION_TOKEN
  Azure                    a connection string or a SAS URL; with --user ACCOUNT also a
                           key, a SAS token, or service principal JSON
  Google Cloud Storage     a service account JSON key
  SFTP, FTP, HTTP, WebDAV  USER:PASSWORD, or only the password if the user is known
  SFTP                     a private key without a passphrase
  HTTP, WebDAV             Bearer TOKEN`

func newRemoteCreate(a *cli.App) *cobra.Command {
	var f remoteFlags
	cmd := new(session.Target).Command(a, &cobra.Command{
		Use:   "create NAME URL",
		Short: "Create a remote",
		Long: `Create a remote, which stores a folder URL and its credentials under a name. You can then
use NAME:PATH as a source or destination in other commands. The remote is stored on the
server with --server, and in the data folder otherwise. The secret is encrypted and is
never displayed.

` + secretHelp,
		Example: `  godwit remote create lake s3://data/ml/ --endpoint https://s3.example --secret-file lake.key
  godwit remote create box sftp://bob@files.example.com/export/ --secret-file id_ed25519 --read-only`,
		Args: cli.Arguments(2, 2),
	}, func(ctx context.Context, s *session.Session, args []string) error {
		f.url = args[1]
		wanted, err := f.remote(a, &pb.Remote{Name: args[0]})
		if err != nil {
			return err
		}
		created, err := s.CreateRemote(ctx, wanted)
		if err != nil {
			return err
		}
		return printRemote(a, created)
	})
	f.add(cmd)
	return cmd
}

func newRemoteSet(a *cli.App) *cobra.Command {
	var f remoteFlags
	cmd := new(session.Target).Command(a, &cobra.Command{
		Use:   "set NAME",
		Short: "Update a remote",
		Long: `Update a remote. Running transfers on all nodes pick up a new secret within seconds.
To change the server, host key or CA certificates, you must provide the secret again.
An empty value removes a setting, and 0 removes a limit.

` + secretHelp,
		Example: "  godwit remote set lake --secret-file new.key\n  godwit remote set lake --read-only=false",
		Args:    cli.Arguments(1, 1),
	}, func(ctx context.Context, s *session.Session, args []string) error {
		current, err := s.Remote(ctx, args[0])
		if err != nil {
			return err
		}
		wanted, err := f.remote(a, current)
		if err != nil {
			return err
		}
		fields := f.changedFields(wanted)
		if len(fields) == 0 {
			return cli.Usagef("nothing to change; see 'godwit remote set --help'")
		}
		changed, err := s.UpdateRemote(ctx, wanted, fields...)
		if err != nil && cli.Describe(err).GetField() == "secret" && f.secretFile == "" {
			return cli.WithAdvice(err, "Run the command again with --secret-file FILE.")
		}
		if err != nil {
			return err
		}
		return printRemote(a, changed)
	})
	f.add(cmd)
	cmd.Flags().StringVar(&f.url, "url", "", "`URL` of the root folder")
	return cmd
}

func newRemoteLs(a *cli.App) *cobra.Command {
	cmd := cli.ListCommand("List remotes", "  godwit remote ls")
	return new(session.Target).Command(a, cmd, func(ctx context.Context, s *session.Session, _ []string) error {
		all, err := session.CollectWithWarnings(a, s.Remotes(ctx))
		if err != nil {
			return err
		}
		return a.Print(&pb.ListRemotesResponse{Remotes: all}, func(w io.Writer) {
			table := &cli.TextTable{}
			table.AddTitles("NAME", "URL", "ENDPOINT", "SECRET", "ACCESS")
			var callers []string
			for _, r := range all {
				secret := cli.OrDash(r.GetSecretKind())
				if r.GetError() != nil {
					secret = "unreadable"
				}
				table.Add(r.GetName(), r.GetUrl(), cli.OrDash(r.GetS3().GetEndpoint()), secret, remoteAccess(r))
				callers = append(callers, cli.CallerText(r.GetCreatedBy(), r.GetCreatedByUser()))
			}
			table.AddCallers(w, "CREATED BY", callers)
			table.Print(w)
		})
	})
}

func newRemoteRm(a *cli.App) *cobra.Command {
	var force bool
	cmd := session.NewVerb(a, session.Removal("rm NAME", "Remove a remote without deleting its files", "  godwit remote rm lake", &pb.DeleteRemoteResponse{},
		func(s *session.Session, ctx context.Context, name string) error {
			return s.DeleteRemote(ctx, name, force)
		}))
	cmd.Flags().BoolVar(&force, "force", false, "remove the remote even if it is in use; syncs, warm sets and transfers that use it will fail")
	return cmd
}

func remoteAccess(r *pb.Remote) string {
	if r.GetReadOnly() {
		return "read-only"
	}
	return "read-write"
}

func printRemote(a *cli.App, r *pb.Remote) error {
	yes := map[bool]string{true: "yes"}
	certificates := ""
	if n := strings.Count(r.GetCaCertificates(), "BEGIN CERTIFICATE"); n > 0 {
		certificates = fmt.Sprint(n)
	}
	return a.Print(r, func(w io.Writer) {
		cli.PrintProperties(w, [][2]string{
			{"name", r.GetName()},
			{"url", r.GetUrl()},
			{"access", remoteAccess(r)},
			{"limits", cli.HostLimitsText(r.GetHostLimits())},
			{"endpoint", r.GetS3().GetEndpoint()},
			{"region", r.GetS3().GetRegion()},
			{"addressing", r.GetS3().GetAddressing()},
			{"profile", r.GetS3().GetProfile()},
			{"unsigned", yes[r.GetS3().GetUnsigned()]},
			{"requester pays", yes[r.GetS3().GetRequesterPays()]},
			{"user", r.GetUser()},
			{"host key", r.GetHostKey()},
			{"SFTP mode", r.GetSftpMode()},
			{"CA certificates", certificates},
			{"secret", r.GetSecretKind()},
			{"error", progress.ErrorText(r.GetError())},
			{"created by", cli.CallerText(r.GetCreatedBy(), r.GetCreatedByUser())},
			{"changed", cli.Stamp(r.GetUpdateTime())},
		})
	})
}
