package create

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/proto"

	"godwit/client"
	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
)

// checkCommand implements "godwit check".
type checkCommand struct {
	*command
}

// NewCheck returns the "check" command, which compares two locations.
func NewCheck(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "check SRC DST",
		Short: "Compare two files or folders without changing them",
		Long: `Compare SRC and DST, which can be paths, URLs or REMOTE:PATH. Prints one line for each file
that differs, is missing from DST, or exists only in DST.

Files of the same size are compared by checksum if one is available, and are read if not.
--compare version is faster, because it trusts equal modification times. --content reads every file.

The exit code is 0 if all files are equal, 7 if any differ or cannot be read, and 4 if
SRC is missing or the filters match no files. Use --include instead of wildcards.`,
		Example: `  godwit check ./photos s3://backup/photos/
  godwit check --content sftp://alice@example.com/~/out ./out
  godwit check report.csv s3://bucket/2026/`,
		Args: cli.Arguments(2, 2),
	}
	c := &checkCommand{command: newCommand(a, checkCmd, cmd)}
	cmd.RunE = c.handler(c.run)
	return cmd
}

func (c *checkCommand) run(ctx context.Context, args []string) error {
	from, err := c.locator.locateExactly(args[0])
	if err != nil {
		return err
	}
	to, err := c.locator.locateExactly(args[1])
	if err != nil {
		return err
	}
	if err := cmp.Or(c.checkSide(&c.source, from), c.checkSide(&c.destination, to)); err != nil {
		return err
	}
	ends, err := c.requests.build(folders, &file{operands: &operands{from: from, to: to}})
	if err != nil {
		return err
	}
	req := &pb.ComparePlacesRequest{
		Source:      ends.GetSource(),
		Destination: ends.GetDestination(),
		Content:     c.content,
		TrustTimes:  c.sync.GetCompare() == pb.Sync_VERSION,
		OneWay:      c.oneWay,
		Links:       c.linkMode(),
		EmptyDirs:   c.emptyDirsOption(),
		SortFirst:   c.sync.GetSortFirst(),
		AnyIndex:    c.sync.GetAnyIndex(),
		Connections: c.transfer.GetConnections(),
	}
	if req.Filter, err = c.selector.filter(ctx, req.GetSource()); err != nil {
		return err
	}
	if err := c.selector.checkPatterns(req.GetFilter(), req.GetSource()); err != nil {
		return err
	}
	if err := c.checkS3Server(req.GetSource()); err != nil {
		return err
	}
	return c.Target.With(ctx, c.App, func(s *session.Session) error {
		var counts *pb.ComparisonCounts
		err := c.App.Stream(func(write func(string) error) error {
			for response, err := range s.ComparePlaces(ctx, req) {
				if err != nil {
					return err
				}
				counts = response.GetCounts()
				for _, d := range response.GetDifferences() {
					if err := c.writeDifference(write, d); err != nil {
						return err
					}
				}
			}
			if c.App.Structured() {
				return c.App.WriteItem(write, counts)
			}
			return nil
		})
		if err != nil {
			return c.adviseOfWildcard(err, args[0])
		}
		if counts.GetEqual()+counts.GetDiffering()+counts.GetExtra()+counts.GetFailed() > 0 {
			return c.summarize(counts)
		}

		// No file was found at DST. It may be empty or may not exist at all, and the comparison does not say which, so
		// check explicitly.
		absent := probe(ctx, s, &pb.ListEntriesRequest{Place: req.GetDestination(), AnyIndex: req.GetAnyIndex()})
		if client.CodeOf(absent) == string(errcode.SourceMissing) {
			absent = c.missingDestination(absent, to, args[1])
			if counts.GetMissing() == 0 {
				return absent
			}
			if !c.App.Structured() {
				c.App.ReportError(absent)
			}
		}
		if counts.GetMissing() == 0 && proto.Size(req.GetFilter()) > 0 {
			return errNothingSelected
		}
		return c.summarize(counts)
	})
}

// missingDestination converts the missing-source error from listing DST to a missing-destination error.
func (c *checkCommand) missingDestination(err error, to operand, arg string) error {
	e := &cli.Error{
		Code:    string(errcode.DestMissing),
		Message: "destination: " + to.redacted() + ": " + cli.Describe(err).GetMessage(),
		Advice:  "Check the URL or path of DST.",
	}
	if c.locator.wildcardOf(arg) != nil {
		e.Advice = noWildcards
	}
	return cli.WithExit(e, errcode.SourceMissing.Info().Exit)
}

const noWildcards = "'godwit check' does not support wildcards. Specify the folders and select files with --include PATTERN."

var errNothingSelected = &cli.Error{
	Code:    string(errcode.SourceMissing),
	Message: "nothing to compare: no regular files selected in SRC or DST",
	Advice:  "Check the patterns and limits. Patterns are relative to SRC.",
}

// adviseOfWildcard adds a hint to a missing-source error if arg looks like a wildcard pattern.
func (c *checkCommand) adviseOfWildcard(err error, arg string) error {
	e := cli.Describe(err)
	if e.GetCode() != string(errcode.SourceMissing) || c.locator.wildcardOf(arg) == nil {
		return err
	}
	return &cli.Error{
		Code:    e.GetCode(),
		Message: e.GetMessage(),
		Advice:  noWildcards,
	}
}

func (c *checkCommand) writeDifference(write func(string) error, d *pb.Difference) error {
	if c.App.Structured() {
		return c.App.WriteItem(write, d)
	}
	if d.GetError() != nil {
		c.App.PrintEntryError(&pb.Entry{Path: d.GetPath(), RawPath: d.GetRawPath(), Error: d.GetError()})
		return nil
	}
	path := cmp.Or(string(d.GetRawPath()), d.GetPath())
	return write(fmt.Sprintf("%-7s  %s\n", strings.ToLower(d.GetKind().String()), cli.ShownPath(path)))
}

// summarize prints the comparison counts. If any files differ or could not be compared, it returns the counts as an
// error instead.
func (c *checkCommand) summarize(n *pb.ComparisonCounts) error {
	equal := cli.Counted(int(n.GetEqual()), "file is equal", "files are equal")
	if n.GetEqualByTime() > 0 {
		equal += fmt.Sprintf(" (%d compared only by size and time)", n.GetEqualByTime())
	}
	if n.GetSkipped() > 0 {
		equal += ", " + cli.Counted(int(n.GetSkipped()), "symlink or special file", "symlinks or special files") + " skipped"
	}
	unequal := cli.JoinParts(
		cli.CountedIf(int(n.GetMissing()), "missing"),
		cli.CountedIf(int(n.GetExtra()), "extra"),
		cli.CountedIf(int(n.GetDiffering()), "different"),
		cli.CountedIf(int(n.GetFailed()), "could not be compared"),
	)
	if unequal != "" {
		return cli.WithoutCode(&cli.Error{Code: cli.CodeSomeFailed, Message: unequal + "; " + equal})
	}
	if !c.App.Structured() && !c.Quiet.Quiet {
		fmt.Fprintln(c.App.Stderr, equal)
	}
	return nil
}
