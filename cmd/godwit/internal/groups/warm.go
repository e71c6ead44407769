package groups

import (
	"context"
	"errors"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"godwit/cmd/godwit/internal/address"
	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/login"
	"godwit/cmd/godwit/internal/session"
	"godwit/internal/manifest"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/warm"
)

// NewWarm returns the "warm" command, which manages warm sets.
func NewWarm(a *cli.App) *cobra.Command {
	return a.Group("warm", "Download a list of URLs on a schedule",
		`  godwit warm create models --manifest https://example.com/models.txt --to /srv/models --every 6h
  godwit warm show models
  godwit warm run models --wait`,
		newWarmCreate(a), newWarmLs(a),
		session.NewClusterVerb(a, session.Verb[*pb.WarmSet]{
			Use:     "show NAME",
			Short:   "Show the result of the last run for each URL",
			Example: "  godwit warm show models",
			Do:      (*session.Session).ExplainWarmSet,
			Print: func(a *cli.App, found *pb.WarmSet) error {
				return a.Print(found, func(w io.Writer) { warmDetails(a, w, found) })
			},
		}),
		newWarmRun(a),
		session.NewClusterVerb(a, session.Removal("rm NAME", "Remove a warm set and cancel its downloads, keeping completed files", "  godwit warm rm models",
			&pb.DeleteWarmSetResponse{}, func(s *session.Session, ctx context.Context, name string) error { return s.DeleteWarmSet(ctx, name) })),
	)
}

func newWarmRun(a *cli.App) *cobra.Command {
	var wait bool
	cmd := session.NewClusterVerb(a, session.Verb[*pb.WarmSet]{
		Use:     "run NAME",
		Short:   "Check for changes now",
		Example: "  godwit warm run models --wait",
		Do: func(s *session.Session, ctx context.Context, name string) (*pb.WarmSet, error) {
			found, err := s.RunWarmSet(ctx, name)
			if err != nil || !wait {
				return found, err
			}
			found, err = s.WaitWarmSet(ctx, name)
			return found, cli.StillRunning(err, "run", a.CommandLine("warm", "show", name))
		},
		Print: func(a *cli.App, found *pb.WarmSet) error {
			if err := printWarmSet(a, found); err != nil || !wait {
				return err
			}
			return warmError(found)
		},
	})
	cmd.Flags().BoolVar(&wait, "wait", false, "wait for the run to finish; exit with code 7 if a download fails")
	return cmd
}

func newWarmLs(a *cli.App) *cobra.Command {
	cmd := cli.ListCommand("List warm sets", "  godwit warm ls")
	return new(session.Target).ClusterCommand(a, cmd, func(ctx context.Context, s *session.Session, _ []string) error {
		found, err := session.CollectWithWarnings(a, s.WarmSets(ctx))
		if err != nil {
			return err
		}
		return a.Print(&pb.ListWarmSetsResponse{WarmSets: found}, func(w io.Writer) { warmTable(w, found, time.Now()) })
	})
}

type warmFlags struct {
	manifest, to, every, cron string
	items, keep               int32
	bytes                     cli.Bytes
	headers, labels, notify   []string
	group, cost               string
	limitRate                 cli.Rate
	webhook, secretFile, exec string
	places                    address.Places
	replace                   bool
}

func newWarmCreate(a *cli.App) *cobra.Command {
	var t session.Target
	var f warmFlags
	cmd := &cobra.Command{
		Use:   "create NAME --manifest URL|FILE --to DEST",
		Short: "Create a warm set, which keeps a list of downloads up to date",
		Long: `Create a warm set, which downloads a list of URLs and keeps the files up to date.

If --manifest is a URL, it is fetched again on each run. It can be text with one URL per line, a
table, a Metalink, JSON, or ContentPrefetcher XML. Checking an unchanged file takes one small request.
The first run starts immediately. Running the command again returns the existing warm set.`,
		Example: `  godwit warm create models --manifest https://example.com/models.txt --to /srv/models --every 6h
  godwit warm create images --manifest urls.txt --to s3://images/warm --cron '0 3 * * *' --keep 2`,
		Args: cli.Arguments(1, 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(t.Servers) > 0 {
				defer f.places.Connect(cmd.Context(), a, &t)()
			}
			want, err := f.request(args[0], a.Stdin)
			if err != nil {
				return err
			}
			// Parse the list here to report syntax errors early. Other errors are reported later, when the server reads
			// it.
			list, err := manifest.Parse(want.GetManifest(), manifest.Options{MaxBytes: warm.MaxList})
			if invalid, ok := errors.AsType[*errcode.Error](err); ok {
				return &cli.Error{
					Code:    string(invalid.Code),
					Message: "--manifest: " + invalid.Message,
					Advice:  "Fix the list and try again.",
				}
			}
			return t.WithCluster(cmd.Context(), a, func(s *session.Session) error {
				create := s.CreateWarmSet
				if f.replace {
					create = s.ReplaceWarmSet
				}
				made, err := create(cmd.Context(), want)
				if err != nil {
					return err
				}
				if len(want.GetManifest()) > 0 {
					made.ListWarnings = list.Warnings
				}
				if err := printWarmSet(a, made); err != nil {
					return err
				}
				showSecret(a, made.GetCompletionGroup().GetWebhook().GetSecret())
				return nil
			})
		},
	}
	f.add(cmd)
	t.AddServers(cmd)
	a.AddOutput(cmd)
	return cmd
}

func (f *warmFlags) add(cmd *cobra.Command) {
	fs := cmd.Flags()
	fs.StringVar(&f.manifest, "manifest", "", "`URL` of the list, or a local file to read once (- for standard input)")
	fs.StringVar(&f.to, "to", "", "destination `folder`: a path on the nodes, or s3://bucket/prefix")
	fs.StringVar(&f.every, "every", "", "`duration` between runs, such as 6h or 7d (minimum 1m)")
	fs.StringVar(&f.cron, "cron", "", "run on a schedule given as a cron `expression` in the node time zone, such as '0 3 * * *' for 3:00 every day")
	fs.Int32Var(&f.items, "max-items", 0, "maximum `number` of URLs; the rest of the list is skipped (default 1000)")
	fs.Var(&f.bytes, "max-bytes", "maximum total size of the files, such as 500G")
	fs.Int32Var(&f.keep, "keep", 0, "`number` of versions to keep of each file; with 2 or more, names start with a timestamp (default 1)")
	fs.StringArrayVarP(&f.headers, "header", "H", nil, "add a request header `'Name: value'` (repeatable); credentials are sent only to the list's server, or to all servers for a local list")
	fs.StringVar(&f.group, "group", "", "add the downloads to the transfer group with this `name`")
	cli.AddWord(cmd, &f.cost, "cost-policy", "", "which network links the downloads may use (default unrestricted-only)", "default", "unrestricted-only", "always")
	fs.Var(&f.limitRate, "limit-rate", "maximum bytes per second for each file, such as 10M or the schedule \"08:00,1M 19:00,off\"")
	fs.StringArrayVar(&f.labels, "label", nil, "add the label `key=value` to the downloads (repeatable)")
	fs.StringVar(&f.webhook, "webhook", "", "call this `URL` after each run with downloads")
	fs.StringVar(&f.secretFile, "webhook-secret-file", "", "read the webhook signing secret (whsec_…) from this `file` (default: generate one)")
	fs.StringVar(&f.exec, "exec", "", "run the configured command `NAME` after each run with downloads")
	fs.StringArrayVar(&f.notify, "notify", nil, "send `'CHANNEL:SUCCESS|FAILURE'` after each run with downloads (repeatable)")
	fs.BoolVar(&f.replace, "replace", false, "replace the settings of an existing warm set, keeping its files")
}

// request builds a warm set from the command line.
func (f *warmFlags) request(name string, stdin io.Reader) (*pb.WarmSet, error) {
	if f.manifest == "" || f.to == "" {
		return nil, cli.Usagef("--manifest and --to are required")
	}
	currentFolder, err := address.CurrentFolder()
	if err != nil {
		return nil, err
	}
	to, err := f.places.Locate(f.to)
	if err != nil {
		return nil, err
	}
	from, err := f.places.Locate(f.manifest)
	if err != nil {
		return nil, err
	}
	const some = "x"
	folder, err := currentFolder.Resolve(strings.TrimSuffix(to.GetUrl(), "/")+"/", "http://localhost/"+some)
	if err != nil {
		return nil, err
	}
	to.Url = strings.TrimSuffix(folder, some)
	download := &pb.Transfer{
		Destination:       to,
		Group:             f.group,
		LimitRate:         f.limitRate.Bytes,
		LimitRateSchedule: f.limitRate.Schedule,
		CostPolicy:        cli.Enum[pb.CostClass_CostPolicy](pb.CostClass_CostPolicy_value, f.cost),
	}
	set := &pb.WarmSet{
		Name:     name,
		Download: download,
		Cron:     f.cron,
		MaxItems: f.items,
		MaxBytes: int64(f.bytes),
		Keep:     f.keep,
	}
	if download.Headers, err = cli.ParseHeaders(f.headers); err != nil {
		return nil, err
	}
	if place.SchemeOf(from.GetUrl()).OverNetwork() || from.GetRemote() != "" {
		bare, userinfo := place.CutLogin(from.GetUrl())
		download.Headers = login.Add(download.GetHeaders(), userinfo)
		download.Source = from
		from.Url = bare
	} else if set.Manifest, err = readWarmList(f.manifest, stdin); err != nil {
		return nil, err
	}
	if download.Labels, err = cli.ParseLabels(f.labels); err != nil {
		return nil, err
	}
	if set.Every, err = cli.OptionalDuration("--every", f.every); err != nil {
		return nil, err
	}
	set.CompletionGroup, err = f.completion()
	return set, err
}

// completion returns the completion group that is triggered after each run.
func (f *warmFlags) completion() (*pb.CompletionGroup, error) {
	hook := webhookFlags{url: f.webhook, secretFile: f.secretFile}
	c := completionCommand{webhook: hook, exec: f.exec}
	g := &pb.CompletionGroup{Exec: f.exec}
	var err error
	if g.Notifications, err = cli.ParseNotifications(f.notify); err != nil {
		return nil, err
	}
	return g, c.addTask(g)
}

func readWarmList(name string, stdin io.Reader) ([]byte, error) {
	content, err := cli.File{Flag: "--manifest", Name: name, Stdin: stdin}.Head(warm.MaxList + 1)
	if err != nil {
		return nil, err
	}
	if len(content) == 0 {
		return nil, cli.Usagef("--manifest: file is empty")
	}
	return content, nil
}
