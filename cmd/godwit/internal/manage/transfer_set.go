package manage

import (
	"cmp"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	"godwit/cmd/godwit/internal/address"
	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/login"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/place"
)

// transferSetFlags holds the flags of "transfer set".
type transferSetFlags struct {
	url, user      string
	headers        []string
	append, remove []string
	replace        bool
	priority, cost string
	limitRate      cli.Rate
	start          cli.StartTime
	whileAttached  bool
	retryFor       time.Duration
	// If group is explicitly set to "", the transfer is removed from its group.
	group, completionGroup string
	etag                   string
}

func newTransferSet(a *cli.App) *cobra.Command {
	var t session.Target
	var f transferSetFlags
	cmd := &cobra.Command{
		Use:   "set ID...",
		Short: "Change the URL, credentials, headers, rate or scheduling of transfers",
		Long: `Change unfinished transfers. To change the URL, credentials or headers, pause the transfer first.

A header replaces existing headers of the same name. Switching to a different server clears all
credentials, so pass them again. With a new URL, a download resumes if the file is the same and
restarts otherwise. --url also replaces the mirrors. An upload to the same server resumes.

An empty --group removes the transfer from its group. --completion-group works only if the transfer
has no completion group or that group has finished.`,
		Example: `  godwit transfer set 01J… --limit-rate 10M
  godwit transfer set 01J… --url https://example.com/big.iso?token=…`,
		Args: cli.Arguments(1, -1),
		RunE: func(cmd *cobra.Command, ids []string) error {
			change, err := f.request(cmd.Flags())
			if err != nil {
				return err
			}
			return t.With(cmd.Context(), a, func(s *session.Session) error {
				if err := s.ResolveTransfers(cmd.Context(), ids); err != nil {
					return err
				}
				return eachTransfer(a, ids, func(id string) (*pb.Transfer, error) {
					change.Id = id
					return s.Update(cmd.Context(), change)
				})
			})
		},
	}
	fs := cmd.Flags()
	fs.StringVar(&f.url, "url", "", "use this `URL` as the source of a download or the destination of an upload")
	fs.StringVarP(&f.user, "user", "u", "", "log in as `USER:PASSWORD`")
	fs.StringArrayVarP(&f.headers, "header", "H", nil, "set the request header `'Name: value'` (repeatable)")
	fs.StringArrayVar(&f.append, "append-header", nil, "add the request header `'Name: value'`, keeping existing values (repeatable)")
	fs.StringArrayVar(&f.remove, "remove-header", nil, "remove the request headers with this `name` (repeatable)")
	fs.BoolVar(&f.replace, "replace-headers", false, "remove all request headers except those set with -H")
	cli.AddWord(cmd, &f.priority, "priority", "", "queue priority", "low", "default", "high")
	cli.AddWord(cmd, &f.cost, "cost-policy", "", "which network links the transfer may use", "default", "unrestricted-only", "always")
	fs.Var(&f.limitRate, "limit-rate", "maximum bytes per second, such as 10M or the schedule \"08:00,1M 19:00,off\"; 0 for no limit")
	f.start.Add(fs)
	fs.Var(cli.DurationValue(&f.retryFor), "retry-for", "how long to keep retrying without progress while a server, network or disk is unavailable")
	fs.BoolVar(&f.whileAttached, "while-attached", false, "run only while a client is watching the transfer; use =false to disable")
	fs.StringVar(&f.group, "group", "", "move to the transfer group with this `name`; empty for none")
	fs.StringVar(&f.completionGroup, "completion-group", "", "join the completion group with this `ID`")
	fs.StringVar(&f.etag, "etag", "", "update the transfer only if its `etag` matches")
	t.Add(cmd)
	a.AddOutput(cmd)
	return cmd
}

func (f *transferSetFlags) request(given *pflag.FlagSet) (*pb.UpdateTransferRequest, error) {
	r := &pb.UpdateTransferRequest{
		Etag:       f.etag,
		StartTime:  f.start.Message(),
		Priority:   cli.Enum[pb.PriorityClass_Priority](pb.PriorityClass_Priority_value, f.priority),
		CostPolicy: cli.Enum[pb.CostClass_CostPolicy](pb.CostClass_CostPolicy_value, f.cost),
	}
	if given.Changed("user") && !strings.Contains(f.user, ":") {
		return nil, cli.Usagef("--user is missing a password; use USER:PASSWORD")
	}
	userinfo := ""
	if given.Changed("url") {
		f.url, userinfo = place.CutLogin(address.Complete(f.url))
		r.Url = &f.url
	}
	if given.Changed("limit-rate") {
		r.LimitRate = &f.limitRate.Bytes
		r.LimitRateSchedule = f.limitRate.Schedule
	}
	if given.Changed("while-attached") {
		r.WhileAttached = &f.whileAttached
	}
	if given.Changed("retry-for") {
		r.RetryFor = durationpb.New(f.retryFor)
	}
	if given.Changed("group") {
		r.Group = &f.group
	}
	if given.Changed("completion-group") {
		r.CompletionGroup = &f.completionGroup
	}
	var err error
	if r.Headers, err = cli.ParseHeaders(f.headers); err != nil {
		return nil, err
	}
	r.Headers = login.Add(r.Headers, cmp.Or(f.user, userinfo))
	if r.AppendHeaders, err = cli.ParseHeaders(f.append); err != nil {
		return nil, err
	}
	r.RemoveHeaders = f.remove
	r.ReplaceHeaders = f.replace
	if proto.Equal(r, &pb.UpdateTransferRequest{Etag: f.etag}) {
		return nil, cli.Usagef("nothing to change; pass --url, --user, -H, --priority, --cost-policy, --limit-rate, --start-at, --retry-for, --while-attached, --group or --completion-group")
	}
	return r, nil
}
