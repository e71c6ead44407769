package admin

import (
	"context"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
)

// NewNamespace returns the "namespace" command.
func NewNamespace(a *cli.App) *cobra.Command {
	return a.Group("namespace", "Manage namespaces, which isolate teams on a shared server",
		"  godwit namespace create ml --root /srv/ml --weight 2\n  godwit namespace ls",
		newNamespaceCreate(a), newNamespaceLs(a),
		session.NewClusterVerb(a, session.Verb[*pb.Namespace]{
			Use:     "show NAME",
			Short:   "Show a namespace",
			Example: "  godwit namespace show ml",
			Do:      (*session.Session).Namespace,
			Print:   printNamespace,
		}),
		newNamespaceSet(a),
		session.NewClusterVerb(a, session.Removal("rm NAME", "Remove an empty namespace and its tokens and bindings, keeping its files",
			"  godwit namespace rm ml", &pb.DeleteNamespaceResponse{}, (*session.Session).DeleteNamespace)),
	)
}

// namespaceFlags maps each namespace flag to its field name in an update mask.
var namespaceFlags = [][2]string{
	{"root", "roots"},
	{"egress-allow", "egress_allow"},
	{"command", "commands"},
	{"weight", "weight"},
	{"max-running", "max_running"},
	{"max-queued", "max_queued"},
}

// addNamespaceFlags registers the namespace flags and returns a function that builds a namespace from them.
func addNamespaceFlags(cmd *cobra.Command) func(name string) (*pb.Namespace, error) {
	fs := cmd.Flags()
	n := &pb.Namespace{}
	fs.StringArrayVar(&n.Roots, "root", nil, "`folder` the namespace may access; must be an absolute path within a server --file-root (repeatable)")
	fs.StringArrayVar(&n.EgressAllow, "egress-allow", nil, "allow connections to this private network, in `CIDR` form (repeatable)")
	fs.StringArrayVar(&n.Commands, "command", nil, "allow tasks to run the configured command with this `name` (repeatable)")
	fs.Int32Var(&n.Weight, "weight", 1, "share of slots and connections relative to other namespaces, a `number` from 1 to 1000")
	fs.Int32Var(&n.MaxRunning, "max-running", 0, "maximum `number` of running transfers; additional transfers are queued (0 for no limit)")
	fs.Int32Var(&n.MaxQueued, "max-queued", 0, "maximum `number` of queued transfers; additional transfers are rejected (0 for no limit)")
	return func(name string) (*pb.Namespace, error) {
		if n.GetWeight() < 1 {
			return nil, cli.Usagef("--weight must be at least 1")
		}
		n.Name = name
		for _, list := range []*[]string{&n.Roots, &n.EgressAllow, &n.Commands} {
			*list = slices.DeleteFunc(*list, func(value string) bool { return value == "" })
		}
		return n, nil
	}
}

func newNamespaceCreate(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "create NAME",
		Short: "Create a namespace",
		Args:  cli.Arguments(1, 1),
		Long: `Create a namespace. Each namespace has its own transfers, syncs, groups, tasks, warm sets and
remotes, which other namespaces cannot see. Its transfers can access only its file roots, its
allowed private networks and public addresses. Missing file roots are created.`,
		Example: `  godwit namespace create ml --root /srv/ml
  godwit namespace create web --root /srv/web --egress-allow 10.2.0.0/16 --weight 2 --max-running 64`,
	}
	settings := addNamespaceFlags(cmd)
	return new(session.Target).ClusterCommand(a, cmd, func(ctx context.Context, s *session.Session, args []string) error {
		n, err := settings(args[0])
		if err == nil {
			n, err = s.CreateNamespace(ctx, n)
		}
		if err != nil {
			return err
		}
		return printNamespace(a, n)
	})
}

func newNamespaceSet(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "set NAME",
		Short: "Update a namespace",
		Args:  cli.Arguments(1, 1),
		Long: `Update a namespace. A repeatable flag replaces the whole list, and an empty value clears
it. A folder that a namespace loses stays closed until --root assigns it again. For the
default namespace, you can only set the weight and limits, and assign such folders.`,
		Example: "  godwit namespace set ml --weight 3 --max-queued 100000\n  godwit namespace set ml --egress-allow ''",
	}
	settings := addNamespaceFlags(cmd)
	return new(session.Target).ClusterCommand(a, cmd, func(ctx context.Context, s *session.Session, args []string) error {
		var fields []string
		for _, flag := range namespaceFlags {
			if cmd.Flags().Changed(flag[0]) {
				fields = append(fields, flag[1])
			}
		}
		if len(fields) == 0 {
			return cli.Usagef("nothing to change; see 'godwit namespace set --help'")
		}
		n, err := settings(args[0])
		if err == nil {
			n, err = s.UpdateNamespace(ctx, n, fields...)
		}
		if err != nil {
			return err
		}
		return printNamespace(a, n)
	})
}

func newNamespaceLs(a *cli.App) *cobra.Command {
	cmd := cli.ListCommand("List the namespaces you can access", "  godwit namespace ls")
	return new(session.Target).ClusterCommand(a, cmd, func(ctx context.Context, s *session.Session, _ []string) error {
		all, err := s.Namespaces(ctx)
		if err != nil {
			return err
		}
		return a.Print(&pb.ListNamespacesResponse{Namespaces: all}, func(w io.Writer) {
			table := &cli.TextTable{}
			table.AddTitles("NAME", "WEIGHT", "MAX RUNNING", "MAX QUEUED", "ROOTS")
			for _, n := range all {
				table.Add(n.GetName(), numberText(n.GetWeight()), cli.OrDash(numberText(n.GetMaxRunning())), cli.OrDash(numberText(n.GetMaxQueued())),
					cli.OrDash(strings.Join(n.GetRoots(), ", ")))
			}
			table.Print(w)
		})
	})
}

// numberText formats n, or returns "" if n is 0.
func numberText(n int32) string {
	if n == 0 {
		return ""
	}
	return strconv.Itoa(int(n))
}

func printNamespace(a *cli.App, n *pb.Namespace) error {
	return a.Print(n, func(w io.Writer) {
		cli.PrintProperties(w, [][2]string{
			{"name", n.GetName()},
			{"roots", strings.Join(n.GetRoots(), ", ")},
			{"allowed networks", strings.Join(n.GetEgressAllow(), ", ")},
			{"commands", strings.Join(n.GetCommands(), ", ")},
			{"weight", numberText(n.GetWeight())},
			{"max running", numberText(n.GetMaxRunning())},
			{"max queued", numberText(n.GetMaxQueued())},
			{"created", cli.Stamp(n.GetCreateTime())},
		})
	})
}
