package admin

import (
	"cmp"
	"context"
	"io"

	"github.com/spf13/cobra"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
)

const bindingExample = "  godwit binding create -n ml --issuer k8s --subject 'system:serviceaccount:ml:*' --role writer"

// NewBinding returns the "binding" command.
func NewBinding(a *cli.App) *cobra.Command {
	return a.Group("binding", "Grant roles to OIDC and Kubernetes tokens", bindingExample+"\n  godwit binding ls",
		newBindingCreate(a), newBindingLs(a),
		session.NewClusterVerb(a, session.Removal("rm ID", "Remove a binding", "  godwit binding rm 3f9c1a7e52b0",
			&pb.DeleteBindingResponse{}, (*session.Session).DeleteBinding)),
	)
}

func newBindingCreate(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "create",
		Short: "Grant a role to a token subject or group",
		Args:  cli.Arguments(0, 0),
		Long: `Grant a role to an issuer's tokens that match a subject or a group. If both
--subject and --group are set, a token must match both.

` + rolesHelp,
		Example: bindingExample + "\n  godwit binding create --issuer sso --group sre --role operator",
	}
	role := addRole(cmd)
	b := &pb.Binding{}
	cmd.Flags().StringVar(&b.Issuer, "issuer", "", "issuer `name` from the server configuration")
	cmd.Flags().StringVar(&b.Subject, "subject", "", "`pattern` that the token subject must match; * matches any text")
	cmd.Flags().StringVar(&b.Group, "group", "", "`name` of a group that the token must include")
	return new(session.Target).ClusterCommand(a, cmd, func(ctx context.Context, s *session.Session, _ []string) error {
		b.Role = *role
		switch {
		case b.GetIssuer() == "":
			return cli.Usagef("--issuer is required; specify an issuer from the server configuration")
		case b.GetRole() == "":
			return errNoRole
		}
		created, err := s.CreateBinding(ctx, b)
		if err != nil {
			return err
		}
		return a.Print(created, func(w io.Writer) { printBindings(w, created) })
	})
}

func newBindingLs(a *cli.App) *cobra.Command {
	cmd := cli.ListCommand("List bindings", "  godwit binding ls\n  godwit binding ls -n ml")
	return new(session.Target).ClusterCommand(a, cmd, func(ctx context.Context, s *session.Session, _ []string) error {
		all, err := s.Bindings(ctx)
		if err != nil {
			return err
		}
		return a.Print(&pb.ListBindingsResponse{Bindings: all}, func(w io.Writer) { printBindings(w, all...) })
	})
}

func printBindings(w io.Writer, bindings ...*pb.Binding) {
	table := &cli.TextTable{}
	table.AddTitles("ID", "NAMESPACE", "ROLE", "ISSUER", "SUBJECT", "GROUP")
	for _, b := range bindings {
		table.Add(b.GetId(), cmp.Or(b.GetNamespace(), wholeCluster), b.GetRole(), b.GetIssuer(), cli.OrDash(b.GetSubject()), cli.OrDash(b.GetGroup()))
	}
	table.Print(w)
}
