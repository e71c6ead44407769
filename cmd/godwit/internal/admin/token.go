package admin

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
)

const rolesHelp = `Namespace roles:

  viewer    can view status, but not file contents
  writer    can also create, update, remove, and read file contents
  admin     can also manage the namespace's tokens and remotes

Cluster roles:

  monitor   can read metrics and node status
  operator  can also drain nodes, and view, pause and cancel in all namespaces; no file contents`

// wholeCluster is shown in the namespace column for cluster-wide roles.
const wholeCluster = "(cluster)"

var errNoRole = cli.Usagef("--role is required; choose viewer, writer, admin, monitor or operator")

func addRole(cmd *cobra.Command) *string {
	return cmd.Flags().String("role", "", "`role` to grant: viewer, writer or admin for a namespace; monitor or operator for the cluster")
}

// NewToken returns the "token" command.
func NewToken(a *cli.App) *cobra.Command {
	return a.Group("token", "Create and revoke API tokens with roles",
		"  godwit token create ci -n ml --role writer --expires 90d > ci.token\n  godwit token revoke ci -n ml",
		newTokenCreate(a), newTokenLs(a),
		session.NewClusterVerb(a, session.Verb[string]{
			Use:     "revoke NAME",
			Short:   "Revoke a token; takes effect on all nodes within 10 seconds",
			Example: "  godwit token revoke ci -n ml",
			Do: func(s *session.Session, ctx context.Context, name string) (string, error) {
				return name, s.RevokeToken(ctx, name)
			},
			Print: func(a *cli.App, name string) error {
				return a.Print(&pb.RevokeTokenResponse{}, func(w io.Writer) { fmt.Fprintf(w, "%s revoked\n", name) })
			},
		}),
	)
}

func newTokenCreate(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "create NAME",
		Short: "Create a token and print it",
		Args:  cli.Arguments(1, 1),
		Long: `Create a token and print it. The server stores only its hash, so the token cannot be
shown again.

` + rolesHelp,
		Example: "  godwit token create ci -n ml --role writer --expires 90d > ci.token\n  godwit token create prometheus --role monitor",
	}
	role := addRole(cmd)
	var expires cli.Duration
	cmd.Flags().Var(&expires, "expires", "token lifetime, such as 12h or 90d (default: valid until revoked)")
	return new(session.Target).ClusterCommand(a, cmd, func(ctx context.Context, s *session.Session, args []string) error {
		if *role == "" {
			return errNoRole
		}
		token, err := s.CreateToken(ctx, args[0], *role, expires.Value())
		if err != nil {
			return err
		}
		return a.Print(token, func(w io.Writer) { fmt.Fprintln(w, token.GetSecret()) })
	})
}

func newTokenLs(a *cli.App) *cobra.Command {
	cmd := cli.ListCommand("List tokens without their secrets", "  godwit token ls\n  godwit token ls -n ml")
	return new(session.Target).ClusterCommand(a, cmd, func(ctx context.Context, s *session.Session, _ []string) error {
		all, err := s.Tokens(ctx)
		if err != nil {
			return err
		}
		return a.Print(&pb.ListTokensResponse{Tokens: all}, func(w io.Writer) {
			table := &cli.TextTable{}
			table.AddTitles("NAMESPACE", "NAME", "ROLE", "EXPIRES", "CREATED BY")
			for _, t := range all {
				expires := cmp.Or(cli.Stamp(t.GetExpireTime()), "never")
				if t.GetExpireTime() != nil && t.GetExpireTime().AsTime().Before(time.Now()) {
					expires = "expired"
				}
				creator := t.GetCreatedBy()
				if cli.IsTerminal(w) {
					creator = cli.CallerText(creator, t.GetCreatedByUser())
				}
				table.Add(cmp.Or(t.GetNamespace(), wholeCluster), t.GetName(), t.GetRole(), expires, creator)
			}
			table.Print(w)
		})
	})
}

// NewWhoami returns the "whoami" command.
func NewWhoami(a *cli.App) *cobra.Command {
	return new(session.Target).ClusterCommand(a, &cobra.Command{
		Use:     "whoami",
		Short:   "Show your name, role and namespace on a server",
		Example: "  godwit whoami --api-token-file ci.token",
		Args:    cli.Arguments(0, 0),
	}, func(ctx context.Context, s *session.Session, _ []string) error {
		caller, err := s.Caller(ctx)
		if err != nil {
			return err
		}
		all := ""
		if len(caller.GetNamespaces()) > 1 {
			all = strings.Join(caller.GetNamespaces(), ", ")
		}
		return a.Print(caller, func(w io.Writer) {
			cli.PrintProperties(w, [][2]string{
				{"name", caller.GetName()},
				{"user", caller.GetUser()},
				{"role", caller.GetRole()},
				{"namespace", caller.GetNamespace()},
				{"may select", all},
				{"expires", cli.Stamp(caller.GetExpireTime())},
			})
		})
	})
}
