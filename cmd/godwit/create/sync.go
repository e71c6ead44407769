package create

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/durationpb"

	"godwit/cmd/godwit/address"
	"godwit/cmd/godwit/cli"
	"godwit/cmd/godwit/progress"
	"godwit/cmd/godwit/session"
	"godwit/cmd/godwit/submit"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// syncCommand is one invocation of sync or of sync create.
type syncCommand struct {
	// get has the flags that sync shares with get.
	get                 getCommand
	source, destination endFlags
	flags               syncFlags
}

// NewSync returns the command that copies a folder, with the commands for syncs below it.
func NewSync(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "sync SRC DST",
		Short: "Copy what has changed in a folder or bucket; run again to resume",
		Long: `Copy new and changed files from the folder SRC into the folder DST. Each is a path, a URL,
REMOTE:PATH, or USER@HOST:PATH for SFTP. Nothing is deleted without --delete.

Trailing slashes make no difference. Write ./ls for a folder that has the name of a command.

After an interruption or a crash, run the same command again to resume. Later runs copy only what has
changed. If you change the options, they apply to the same sync.

The exit code is 0 if DST has every selected file that SRC had when the command was given, 4 if SRC
does not exist, 5 if everything was copied and deletions wait for approval, and 7 if files failed or
folders could not be listed.`,
		Example: `  godwit sync s3://data/2026/ /srv/data/
  godwit sync sftp://partner.example.com/out/ lake:incoming/ --include '*.csv'
  godwit sync /srv/out/ s3://backup/out/ --delete --dry-run
  godwit sync create nightly https://example.com/pub/ /srv/mirror/ --cron '0 3 * * *' \
    --server http://127.0.0.1:7480`,
		Args: func(cmd *cobra.Command, args []string) error {
			if cmd.SuggestionsMinimumDistance = 2; len(args) == 1 && args[0] != "" && len(cmd.SuggestionsFor(args[0])) > 0 {
				return cli.UnknownCommand(cmd, args[0])
			}
			return cli.Arguments(2, 2)(cmd, args)
		},
	}
	c := newSyncCommand(a, cmd)
	c.get.AddWaiting(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return submit.SyncResult(c.get.RunWithTimeout(cmd.Context(), func(ctx context.Context) error {
			return c.with(ctx, args[0], args[1], func(s *session.Session, want *pb.Sync) error { return submit.RunSync(ctx, &c.get.Job, s, want) })
		}))
	}
	cmd.AddCommand(newSyncCreate(a))
	return cmd
}

func newSyncCreate(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "create NAME SRC DST",
		Short: "Create a named sync, optionally with a schedule",
		Long: `Create a sync with a name. A server starts the first run immediately, or with --cron at the first
scheduled time. Without --server, start each run with 'godwit sync run NAME'.

With --dry-run, list what a run with these settings would do, and store nothing.`,
		Example: `  godwit sync create photos ~/photos/ s3://backup/photos/
  godwit sync create nightly https://example.com/pub/ /srv/mirror/ --delete --cron '0 3 * * *' \
    --webhook https://example.com/hook --server http://127.0.0.1:7480`,
		Args: cli.Arguments(3, 3),
	}
	var every cli.Duration
	var cron string
	var replace bool
	c := newSyncCommand(a, cmd)
	c.get.Target.Add(cmd)
	a.AddOutput(cmd)
	cmd.Flags().Var(&every, "every", "time from the start of one run to the next, such as 6h or 7d")
	cmd.Flags().StringVar(&cron, "cron", "", "schedule as a cron `expression`: '0 3 * * *' is every day at 3:00")
	cmd.Flags().BoolVar(&replace, "replace", false, "replace the settings or the source of an existing sync and keep its index")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		served := len(c.get.Target.Servers) > 0
		switch {
		case args[0] == "":
			return cli.Usagef("NAME is empty")
		case !served && (every != 0 || cron != ""):
			return cli.Usagef("--every and --cron need --server: without a server no process would start the runs")
		}
		return c.with(cmd.Context(), args[1], args[2], func(s *session.Session, want *pb.Sync) error {
			want.Name = args[0]
			if want.GetDryRun() {
				return submit.RunSync(cmd.Context(), &c.get.Job, s, want)
			}
			want.Every, want.Cron = optionalDuration(every), cron
			m, err := s.CreateSync(cmd.Context(), &pb.CreateSyncRequest{Sync: want, Replace: replace, Run: served && cron == ""})
			if err != nil {
				if cli.Describe(err).GetCode() == string(errcode.IDConflict) && !replace {
					return cli.WithAdvice(err, "Choose another name, or change the settings with --replace.")
				}
				return err
			}
			if secret := m.GetWebhook().GetSecret(); secret != "" && a.Format == cli.Table {
				fmt.Fprintf(a.Stderr, "The secret that signs the webhook's deliveries: %s\n", secret)
			}
			if !served && a.Format == cli.Table {
				fmt.Fprintf(a.Stderr, "To start a run: %s\n", submit.SyncCommandLine(&c.get.Target, "run", m.GetName()))
			}
			return progress.PrintSync(a, m)
		})
	}
	return cmd
}

func optionalDuration(d cli.Duration) *durationpb.Duration {
	if d == 0 {
		return nil
	}
	return durationpb.New(d.Value())
}

// newSyncCommand adds the flags for the settings of a sync.
func newSyncCommand(a *cli.App, cmd *cobra.Command) *syncCommand {
	c := &syncCommand{get: getCommand{Job: submit.Job{App: a}}}
	f, fs := &c.get.spec, cmd.Flags()
	f.set, f.plain = fs, &pb.Transfer{}
	addPlainFlags(fs, f.plain, []plainFlag{ignoreSizeFlag})
	fs.StringArrayVarP(&f.headers, "header", "H", nil, "add a request header `'Name: value'` (repeatable)")
	f.network.add(cmd)
	f.places.AddFlags(cmd)
	c.source.add(cmd, "source", "source")
	c.destination.add(cmd, "dest", "destination")
	cli.AddWord(cmd, &f.priority, "priority", "", "priority in the queue", "low", "default", "high")
	fs.Var(&f.limitRate, "limit-rate", "maximum bytes per second for the whole run, such as 10M or the schedule \"08:00,1M 19:00,off\"")
	fs.Int32Var(&f.retries, "retries", request.DefaultRetries, "maximum number of consecutive retries without progress")
	fs.StringVar(&c.get.sums, "checksum-file", "", "verify against this checksum `file` or URL, in the format of sha256sum, with paths relative to SRC")
	c.flags.add(cmd)
	return c
}

// with builds the sync that the command line describes, and calls do with a session and that sync.
func (c *syncCommand) with(ctx context.Context, source, destination string, do func(*session.Session, *pb.Sync) error) error {
	g := &c.get
	defer g.spec.places.Connect(ctx, g.App, &g.Target)()
	want, err := c.flags.message(g.spec.set)
	if err != nil {
		return err
	}
	if err := c.checkPatterns(want.GetFilter(), source); err != nil {
		return err
	}
	if want.Template, err = c.template(source, destination); err != nil {
		return err
	}
	if c.flags.inPlace {
		if !place.SchemeOf(want.GetTemplate().GetDestination().GetUrl()).InPlace {
			return cli.Usagef("--inplace needs a DST on an SFTP or FTP server")
		}
		want.Template.Direction, want.Template.Upload = pb.Transfer_UPLOAD, &pb.Upload{Inplace: true}
	}
	if c.flags.backupDir != "" {
		backup, err := c.locate(c.flags.backupDir, "--backup-dir")
		if err != nil {
			return err
		}
		if backup.GetRemote() != want.GetTemplate().GetDestination().GetRemote() {
			return cli.Usagef("--backup-dir and DST must both be in the same remote, or in none")
		}
		want.BackupDir, _ = place.CutLogin(backup.GetUrl())
	}
	return g.Target.With(ctx, g.App, func(s *session.Session) error {
		if want.Checksums, err = c.checksums(ctx, s, want.GetTemplate().GetSource()); err != nil {
			return err
		}
		return do(s, want)
	})
}

// template returns the two folders, each with its login and network settings.
func (c *syncCommand) template(source, destination string) (t *pb.Transfer, err error) {
	g, f := &c.get, &c.get.spec
	f.retriesGiven = f.set.Changed("retries")
	t = f.common()
	if t.Source, err = c.locate(source, "SRC"); err != nil {
		return nil, err
	}
	if t.Destination, err = c.locate(destination, "DST"); err != nil {
		return nil, err
	}
	if err := f.places.ApplyFlags(t.GetSource(), t.GetDestination()); err != nil {
		return nil, err
	}
	two := place.SchemeOf(t.GetSource().GetUrl()).HasHost() && place.SchemeOf(t.GetDestination().GetUrl()).HasHost()
	if two && (f.network.user != "" || len(f.headers) > 0) {
		return nil, cli.Usagef("with two servers, --user and --header do not say which one they are for; " +
			"use --source-user, --dest-user, --source-header and --dest-header")
	}
	if err := c.connect(t.GetSource(), &c.source, two); err != nil {
		return nil, err
	}
	if err := c.connect(t.GetDestination(), &c.destination, two); err != nil {
		return nil, err
	}
	scope := &pb.Transfer{Source: t.GetSource(), Destination: t.GetDestination()}
	if place.SchemeOf(t.GetDestination().GetUrl()).HasHost() {
		scope.Direction = pb.Transfer_UPLOAD
	}
	return t, checkScopesOf(&g.Job, f.set, []use{{Transfer: scope}}, syncScopes)
}

// connect sets the headers and network settings of an end that is on a server. The argument two
// reports that both ends are on servers.
func (c *syncCommand) connect(end *pb.Endpoint, own *endFlags, two bool) (err error) {
	f := &c.get.spec
	if err := own.check(f.set, end); err != nil || !place.SchemeOf(end.GetUrl()).HasHost() {
		return err
	}
	network := f.network
	if two {
		network = network.withKeyFor(end)
	}
	network = own.over(network)
	if err := network.load(c.get.App, &c.get.Target); err != nil {
		return err
	}
	t := &pb.Transfer{Source: end}
	if t.Headers, err = cli.ParseHeaders(slices.Concat(f.headers, own.headers)); err != nil {
		return err
	}
	if err := network.apply(t); err != nil {
		return err
	}
	end.Headers, end.Network = t.GetHeaders(), t.GetNetwork()
	return nil
}

// locate returns the endpoint for an argument. Like cp, sync never interprets a relative path as a
// web address.
func (c *syncCommand) locate(arg, what string) (*pb.Endpoint, error) {
	arg = c.get.expandHost(arg)
	at, err := c.get.spec.places.Locate(arg)
	if err != nil || at.GetRemote() != "" {
		return at, err
	}
	if url := address.Complete(arg); strings.Contains(arg, "://") || place.SchemeOf(url).SSH {
		return &pb.Endpoint{Url: url}, nil
	}
	if arg == "" || arg == "-" {
		return nil, cli.Usagef("%s must be a folder; the current folder is written as a dot", what)
	}
	path, err := filepath.Abs(arg)
	if err != nil {
		return nil, cli.Unreadable("the current folder", err)
	}
	return &pb.Endpoint{Url: place.FileURL(path)}, nil
}
