package create

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/encoding/protodelim"
	"google.golang.org/protobuf/proto"

	"godwit/client"
	"godwit/cmd/godwit/internal/address"
	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// Each removal request is limited to removalEntries entries and roughly removalBytes bytes.
const (
	removalEntries = 1000
	removalBytes   = 256 << 10
)

type rmCommand struct {
	*command
}

// NewRm returns the "rm" command, which removes files.
func NewRm(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "rm PLACE...",
		Short: "Remove files from a folder, a bucket or a server",
		Long: `Remove each PLACE, which can be a path, a URL or REMOTE:PATH. An argument containing * is a
pattern and should be quoted. To remove a transfer record, use 'godwit transfer rm'.

Use -r to remove folders. With -r or the ** wildcard, rm lists the files and asks for confirmation
unless --yes is given. Files created or modified after the listing are kept. Symlinks are
removed, not followed.

The exit code is 4 if PLACE does not exist, and 7 if some of the files could not be removed.`,
		Example: `  godwit rm s3://bucket/report.csv
  godwit rm 'sftp://alice@example.com/~/out/*.tmp'
  godwit rm -r --min-age 30d --dry-run s3://bucket/logs/`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) == 0 {
				return cli.Usagef("missing file or URL: godwit rm PLACE...; did you mean 'godwit transfer rm'?")
			}
			return nil
		},
	}
	c := &rmCommand{command: newCommand(a, rmCmd, cmd)}
	c.removes = true
	cmd.RunE = c.handler(c.run)
	return cmd
}

// removal holds the state of a running rm command.
type removal struct {
	*command
	session *session.Session
	// plan holds the entries to remove for all arguments. It is backed by a temporary file because there may be
	// millions of them.
	plan             *bufio.ReadWriter
	planned, removed pb.EntryTotals
	// failures counts the arguments and entries that failed.
	failures int
}

// removalTarget is an argument of rm.
type removalTarget struct {
	request *pb.PlanRemovalRequest
	// wildcard is nil if the argument is a literal name. Otherwise, request initially refers to the folder that
	// contains the wildcard.
	wildcard *address.Wildcard
	// stays is set if the argument is the current folder or one of its parents, which rm empties but does not remove.
	stays bool
	// entries is the number of entries in the removal plan that belong to this argument.
	entries int
	// found is the argument's entry if it was found in a batch, or nil. Its path is relative to folder, which all targets
	// of the batch share. It is not in the removal plan.
	found  *pb.Entry
	folder *removalTarget
	// excused is the last folder that could not be removed because it contains dot files that the server does not list,
	// or "".
	excused string
}

func (c *rmCommand) run(ctx context.Context, args []string) error {
	targets, err := c.removalTargets(ctx, args)
	if err != nil {
		return err
	}
	spool, err := os.CreateTemp("", "godwit-rm-")
	if err != nil {
		return planError(err)
	}
	defer spool.Close()
	_ = os.Remove(spool.Name()) // the open file stays usable
	plan := bufio.NewReadWriter(bufio.NewReader(io.NewSectionReader(spool, 0, 1<<62)), bufio.NewWriter(spool))
	return c.Target.With(ctx, c.App, func(s *session.Session) error {
		r := &removal{command: c.command, session: s, plan: plan}
		return r.run(ctx, targets)
	})
}

func planError(err error) error {
	return &cli.Error{
		Code:    cli.CodeUnwritable,
		Message: "failed to write file list to a temporary file: " + cli.Reason(err),
		Advice:  "Set TMPDIR to a writable folder with free space.",
		Err:     err,
	}
}

// removalTargets validates and resolves all arguments before anything is removed.
func (c *rmCommand) removalTargets(ctx context.Context, args []string) (targets []*removalTarget, err error) {
	var filter *pb.SyncFilter
	requestFor := func(arg string) (*pb.PlanRemovalRequest, error) {
		at, err := c.locator.locateExactly(arg)
		if err != nil {
			return nil, err
		}
		listing, err := c.requests.listing(at, operand{}, c.recursive)
		if err != nil {
			return nil, err
		}
		if filter == nil { // build it once; its lists may come from standard input
			if filter, err = c.selector.filter(ctx, listing.GetPlace()); err != nil {
				return nil, err
			}
			if err := c.selector.checkPatterns(filter, listing.GetPlace()); err != nil {
				return nil, err
			}
		}
		return &pb.PlanRemovalRequest{
			Place:       listing.GetPlace(),
			Recursive:   c.recursive,
			Filter:      filter,
			SortFirst:   listing.GetSortFirst(),
			Connections: c.transfer.GetConnections(),
		}, c.checkS3Server(listing.GetPlace())
	}
	isZeroSize := c.flagSet.Changed("max-size") && c.maxSize == 0
	isZeroAge := c.flagSet.Changed("max-age") && c.maxAge == 0
	switch {
	case isZeroSize, isZeroAge:
		return nil, cli.Usagef("--max-size and --max-age must be greater than 0") // 0 would select everything
	case len(c.filesFrom) > 0 && len(args) > 1:
		return nil, cli.Usagef("--files-from requires a single folder; specify only one PLACE")
	}
	for _, arg := range args {
		t := &removalTarget{wildcard: c.locator.wildcardOf(arg), stays: endsInDots(arg)}
		named := arg
		if t.wildcard != nil {
			if strings.HasSuffix(arg, "/") && !c.recursive {
				return nil, cli.Usagef("a pattern ending in a slash matches folders; use -r to remove them and their contents")
			}
			named = t.wildcard.Folder
		}
		if t.request, err = requestFor(named); err != nil {
			return nil, err
		}
		if err := c.safeguard.checkUnambiguous(ctx, arg, t.request.GetPlace()); err != nil {
			return nil, err
		}
		targets = append(targets, t)
	}
	return targets, nil
}

func (r *removal) run(ctx context.Context, targets []*removalTarget) error {
	dryRun := r.sync.GetDryRun()
	anyDepth := func(t *removalTarget) bool { return t.wildcard != nil && strings.Contains(t.wildcard.Name, "**") }
	descends := r.recursive || slices.ContainsFunc(targets, anyDepth)
	asks := descends && !r.yes && !dryRun
	batchEnd := 0
	for i, t := range targets {
		if i == batchEnd {
			n, err := r.findBatch(ctx, targets[i:])
			if err != nil {
				return cli.WithLocation(err, t.redacted())
			}
			batchEnd += n
		}
		err := r.planTarget(ctx, t, asks || dryRun)
		if err == nil && t.entries == 0 && r.failures == 0 {
			err = r.checkListFound(ctx, t.request)
		}
		if err == nil {
			continue
		}
		// Abort the whole command if the login was rejected (it must not be retried), if the filter is invalid (it
		// applies to all targets), or if the listing failed partway (removing only some files is not what the user
		// asked for).
		concernsAll := client.CodeOf(err) == string(errcode.Login) || client.CodeOf(err) == string(errcode.Filter)
		if len(targets) == 1 || t.entries > 0 || ctx.Err() != nil || concernsAll {
			return cli.WithLocation(err, t.redacted())
		}
		r.fail(t, &pb.Entry{Error: cli.Describe(err)})
	}
	if err := r.plan.Flush(); err != nil {
		return planError(err)
	}
	if dryRun {
		return r.finish("would remove", &r.planned)
	}
	if asks && r.planned.GetFiles()+r.planned.GetFolders() > 0 {
		if err := r.confirm(ctx); err != nil {
			return err
		}
	}
	targets = slices.DeleteFunc(targets, func(t *removalTarget) bool { return t.entries == 0 })
	for len(targets) > 0 {
		n, err := r.removeBatch(ctx, targets, !asks || r.Verbose || r.App.Structured())
		if err != nil {
			return cli.WithLocation(err, targets[0].redacted())
		}
		targets = targets[n:]
	}
	return r.finish("removed", &r.removed)
}

// planTarget adds a target's entries to the plan.
func (r *removal) planTarget(ctx context.Context, t *removalTarget, show bool) error {
	if t.found != nil {
		t.entries = 1
		return r.report(t.folder, []*pb.Entry{t.found}, "would remove", &r.planned, show)
	}
	if t.wildcard == nil {
		return r.receivePlan(ctx, t, show)
	}
	literal := endpointIn(t.request.GetPlace(), t.wildcard.Name)
	switch isPattern, err := r.wildcards.removesMatches(ctx, r.session, t.request.GetPlace(), t.wildcard); {
	case err != nil:
		return err
	case !isPattern:
		t.request.Place = literal
		err := r.receivePlan(ctx, t, show)
		if client.CodeOf(err) == string(errcode.SourceMissing) {
			r.wildcards.warnOfName(t.wildcard)
		}
		return err
	}
	pattern := t.wildcard.Filter(r.recursive)
	t.request.Wildcard = &pb.SyncFilter{Include: pattern.Include, Exclude: pattern.Exclude}
	failures := r.failures
	err := r.receivePlan(ctx, t, show)
	if err == nil && !r.recursive && !strings.Contains(t.wildcard.Name, "**") {
		r.warnOfFolders(ctx, t, "")
	}
	unfiltered := proto.Size(t.request.GetFilter()) == 0
	foundNothing := t.entries == 0 && r.failures == failures
	if err == nil && foundNothing && unfiltered {
		t.request.Place = literal
		return errNoMatch
	}
	return err
}

// warnOfFolders warns about folders that match the target's wildcard but are skipped. below is the relative path of the
// folder to search.
func (r *removal) warnOfFolders(ctx context.Context, t *removalTarget, below string) {
	files := t.wildcard.Filter(false).Compile()
	withFolders := t.wildcard.Filter(true).Compile()
	listing := &pb.ListEntriesRequest{Place: endpointIn(t.request.GetPlace(), below), SortFirst: t.request.GetSortFirst()}
	var parents []string
	for entry, err := range r.session.Entries(ctx, listing) {
		switch name := below + client.EntryPath(entry); {
		case err != nil, entry.GetError() != nil: // already reported during planning
		case !entry.GetDir():
		case strings.Count(name, "/") <= strings.Count(t.wildcard.Name, "/"):
			parents = append(parents, name)
		case withFolders.SelectsPath(name):
			r.wildcards.warnOfFolder(name)
		}
	}
	for _, parent := range parents {
		if !files.SkipsFolder(parent) {
			r.warnOfFolders(ctx, t, parent)
		}
	}
}

func (r *removal) receivePlan(ctx context.Context, t *removalTarget, show bool) error {
	for response, err := range r.session.PlanRemoval(ctx, t.request) {
		if err != nil {
			return err
		}
		entries := slices.DeleteFunc(response.GetEntries(), func(e *pb.Entry) bool { return t.stays && e.GetPath() == "" })
		for _, entry := range entries {
			if entry.GetError() != nil {
				continue
			}
			t.entries++
			if _, err := protodelim.MarshalTo(r.plan, entry); err != nil {
				return planError(err)
			}
		}
		if err := r.report(t, entries, "would remove", &r.planned, show); err != nil {
			return err
		}
	}
	return nil
}

// confirm asks the user to approve the plan and returns nil if they do.
func (r *removal) confirm(ctx context.Context) error {
	what := cli.TotalsText(&r.planned, true)
	if !cli.IsTerminal(r.App.Stdin) {
		return cli.Usagef("nothing was removed; use --yes to remove %s", what)
	}
	return r.App.Confirm(ctx, "Remove "+what+"?", "nothing was removed")
}

// remove removes the entries that belong to t. They must be the next unread entries in the removal plan.
func (r *removal) remove(ctx context.Context, t *removalTarget, show bool) error {
	onlyOne := r.planned.GetFiles()+r.planned.GetFolders() == 1 && r.failures == 0
	for left := t.entries; left > 0; {
		req := &pb.RemoveEntriesRequest{Place: t.request.GetPlace(), Connections: t.request.GetConnections()}
		for size := 0; left > 0 && len(req.Entries) < removalEntries && size < removalBytes; left-- {
			entry := &pb.Entry{}
			if err := protodelim.UnmarshalFrom(r.plan, entry); err != nil {
				return planError(err)
			}
			req.Entries = append(req.Entries, entry)
			size += proto.Size(entry)
		}
		if err := r.removeEntries(ctx, req); err != nil {
			return err
		}
		entries := req.GetEntries()
		if e := entries[0].GetError(); e != nil && onlyOne && entries[0].GetPath() == "" {
			return &cli.Error{Code: e.GetCode(), Message: e.GetMessage()}
		}
		if err := r.report(t, entries, "removed", &r.removed, show); err != nil {
			return err
		}
	}
	return nil
}

// report counts entries and prints their errors. If show is set, it also lists the successful entries. The removal
// continues even if the reader closes the pipe.
func (r *removal) report(t *removalTarget, entries []*pb.Entry, verb string, totals *pb.EntryTotals, show bool) error {
	isListed := r.ListsFiles() || totals == &r.planned
	show = show && isListed
	stream := r.App.Stream
	if !show { // opening a stream costs more than removing a local file
		stream = func(produce func(func(string) error) error) error { return produce(nil) }
	}
	return stream(func(write func(string) error) (err error) {
		for _, entry := range entries {
			if entry.GetError() != nil {
				r.fail(t, entry)
				continue
			}
			if t.isImpliedFolder(entry) {
				continue
			}
			cli.CountEntry(totals, entry)
			if show && r.App.Structured() {
				err = cmp.Or(err, r.App.WriteItem(write, t.located(entry)))
			} else if show {
				err = cmp.Or(err, write(verb+" "+cli.ShownPath(client.EntryPath(t.located(entry)))+"\n"))
			}
		}
		return err
	})
}

func (r *removal) fail(t *removalTarget, entry *pb.Entry) {
	if r.excusesFolder(t, entry) {
		return
	}
	r.failures++
	r.App.PrintEntryError(t.located(entry))
}

// finish prints the summary, or returns it as an error if anything failed.
func (r *removal) finish(verb string, totals *pb.EntryTotals) error {
	summary := verb + " " + cli.TotalsText(totals, true)
	if r.failures > 0 {
		return &cli.Error{Code: cli.CodeSomeFailed, Message: fmt.Sprintf("%d failed; %s", r.failures, summary)}
	}
	isOneFile := !r.recursive && totals.GetFiles() == 1
	isSilent := r.App.Structured() || r.Quiet.Quiet
	if !isSilent && !isOneFile {
		fmt.Fprintln(r.App.Stderr, summary)
	}
	return nil
}

// isImpliedFolder reports whether entry is the top-level folder being removed from a bucket. In a bucket, a folder may
// be just a prefix of other keys, and listings do not show whether it also exists as an object. It is therefore removed
// without being reported.
func (t *removalTarget) isImpliedFolder(entry *pb.Entry) bool {
	inBucket := place.SchemeOf(t.request.GetPlace().GetUrl()).HasBuckets()
	return inBucket && entry.GetPath() == "" && t.entries > 1
}

func (t *removalTarget) redacted() string {
	url := t.request.GetPlace().GetUrl()
	if parsed, e := place.Parse(url, ""); e == nil { // so that a # in a name is not redacted as a fragment
		url = parsed.URL()
	}
	url = place.RedactLocation(url)
	if place.SchemeOf(url).HasHost() { // unescape to match the entry paths
		url = place.DecodeEscapes(url)
	}
	return cli.ShownPlace(url)
}

// located returns a copy of entry with its path prefixed by the target's location.
func (t *removalTarget) located(entry *pb.Entry) *pb.Entry {
	full := t.redacted()
	if entry.GetPath() != "" || entry.GetDir() {
		full = strings.TrimSuffix(full, "/") + "/" + client.EntryPath(entry)
	}
	entry = proto.CloneOf(entry)
	entry.Precision = nil
	entry.Path = strings.ToValidUTF8(full, "\uFFFD")
	if !utf8.ValidString(full) {
		entry.RawPath = []byte(full)
	}
	return entry
}

// checkListFound is called when a removal selected nothing. It fails if --files-from was given and none of the listed
// files exist.
func (r *removal) checkListFound(ctx context.Context, req *pb.PlanRemovalRequest) error {
	paths := req.GetFilter().GetFiles()
	if len(paths) == 0 {
		return nil
	}
	if onlyList := proto.Equal(req.GetFilter(), &pb.SyncFilter{Files: paths}); !onlyList || req.GetWildcard() != nil {
		for _, path := range paths {
			if found, err := r.exists(ctx, r.session, endpointIn(req.GetPlace(), path)); found || err != nil {
				return err
			}
		}
	}
	return &cli.Error{
		Code:    string(errcode.SourceMissing),
		Message: "no files listed in --files-from were found, including " + cli.ShownPath(paths[0]),
		Advice:  "They may have been removed already. Paths are relative to PLACE, and folders must end with a slash.",
	}
}
