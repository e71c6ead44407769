package create

import (
	"cmp"
	"context"
	"iter"
	"os"
	"strings"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"godwit/client"
	"godwit/cmd/godwit/internal/address"
	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	"godwit/cmd/godwit/internal/submit"
	"godwit/internal/abspath"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

type lsCommand struct {
	*command
}

// NewLs returns the "ls" command, which lists a folder.
func NewLs(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "ls PLACE",
		Short: "List files in a folder, in a bucket or on a server",
		Long: `List the files in PLACE, which can be a path, REMOTE:PATH, or any URL that get accepts. Web
servers must provide index pages. PLACE can also be a single file or contain quoted wildcards.
Use s3:// to list buckets, and 'godwit transfer ls' to list transfers.

Each line shows the size in bytes, the modification time in UTC and the path, sorted bytewise
by path. Folders end with a slash. Symlinks are listed but not followed. With -o json, each
line is a JSON object.

The exit code is 0 if the listing is complete, 4 if PLACE does not exist, and 7 if some
folders could not be read.`,
		Example: `  godwit ls s3://bucket/2026/
  godwit ls --total --human 's3://bucket/2026/*.csv'
  godwit ls -r sftp://alice@example.com/~/out
  godwit ls -r -o json https://example.com/pub/ | jq -r .path
  godwit ls --server http://127.0.0.1:7480 /srv/files`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) == 0 {
				return cli.Usagef("missing folder or URL: godwit ls PLACE; %s", a.DidYouMean("godwit transfer ls"))
			}
			if len(args) > 1 {
				return cli.Usagef("ls accepts one argument, got %d; run it once for each, or quote the wildcard: godwit ls 'DIR/*.csv'", len(args))
			}
			return nil
		},
	}
	c := &lsCommand{command: newCommand(a, lsCmd, cmd)}
	cmd.RunE = c.handler(c.run)
	return cmd
}

func (c *lsCommand) run(ctx context.Context, args []string) error {
	arg := c.locator.expandHost(args[0])
	if host, _, found := strings.Cut(arg, "/"); found && !c.places.Names(arg) && !strings.ContainsAny(host, "*?") {
		if _, err := os.Lstat(host); err != nil {
			arg = address.CompleteExact(arg) // so that a web URL's query is not treated as a wildcard
		}
	}
	w := cmp.Or(address.CutBucketWildcard(arg), c.locator.wildcardOf(arg))
	if w != nil {
		arg = w.Folder
	}
	folder, err := c.locateListing(arg)
	if err != nil {
		return err
	}
	c.listStyle.Buckets = folder.IsAllBuckets()
	at := folder.endpoint()
	c.connector.limit(at)
	if err := c.checkS3Server(at); err != nil {
		return err
	}
	if err := c.places.ApplyFlags(at, nil); err != nil {
		return err
	}
	if !utf8.ValidString(folder.URL() + c.after) {
		return cli.Usagef("PLACE and --after must be valid UTF-8")
	}
	server, err := c.connector.loadServer(&c.source, c.both)
	if err != nil {
		return err
	}
	headers, network, err := server.connect(at, nil, nil)
	if err != nil {
		return err
	}
	if folder.Scheme().HasHost() {
		at.Headers = headers
		at.Network = network
	} else {
		at.Network = c.connector.bucketNetwork(at)
	}
	listing := &pb.ListEntriesRequest{
		Place:     at,
		Recursive: c.recursive,
		After:     c.after,
		SortFirst: c.sync.GetSortFirst(),
		AnyIndex:  c.sync.GetAnyIndex(),
	}
	return c.Target.With(ctx, c.App, func(s *session.Session) error {
		entries := s.Entries(ctx, listing)
		if w != nil {
			entries = c.listWildcard(ctx, s, listing, w)
		}
		err := c.App.PrintEntries(entries, c.listStyle)
		err = submit.ExplainListing(c.App, at, err)
		switch errcode.Code(client.CodeOf(err)) {
		case errcode.SourceMissing, errcode.NotFolder, errcode.ListDenied, errcode.ListFailed, errcode.Status:
			return cli.WithLocation(err, cli.ShownPlace(place.RedactLocation(folder.URL())))
		}
		return err
	})
}

// listWildcard lists the files and folders that match w. If an entry is literally named w, it lists only that entry.
// req must be a request to list the folder that contains the wildcard.
func (c *lsCommand) listWildcard(ctx context.Context, s *session.Session, req *pb.ListEntriesRequest, w *address.Wildcard) iter.Seq2[*pb.Entry, error] {
	switch named, err := c.wildcards.isName(ctx, s, req.GetPlace(), w); {
	case err != nil:
		return func(yield func(*pb.Entry, error) bool) { yield(nil, err) }
	case named:
		req.Place = endpointIn(req.GetPlace(), w.Name)
		return s.Entries(ctx, req)
	}
	filter := w.Filter(req.GetRecursive()).Compile()
	withFolders := w.Filter(true).Compile()
	req.Recursive = req.GetRecursive() || w.SpansFolders()
	return func(yield func(*pb.Entry, error) bool) {
		matched := req.GetAfter() != ""
		for entry, err := range s.Entries(ctx, req) {
			name := client.EntryPath(entry)
			wanted := err != nil || filter.SelectsPath(name)
			if strings.HasSuffix(name, "/") && entry.GetError() != nil {
				wanted = !filter.SkipsFolder(name)
			} else if entry.GetDir() {
				wanted = withFolders.SelectsPath(name)
			}
			matched = matched || wanted
			if wanted && !yield(entry, err) {
				return
			}
		}
		if !matched {
			yield(nil, errNoMatch)
		}
	}
}

// locateListing returns the operand for PLACE. As in get, PLACE may be a web address without a scheme.
func (c *lsCommand) locateListing(arg string) (operand, error) {
	e, err := c.locator.resolve(arg)
	switch {
	case err != nil:
		return operand{}, err
	case e.IsAllBuckets():
		return e, nil
	case e.remote == "":
		url, err := placeURL(arg)
		if err != nil {
			return operand{}, err
		}
		e = operandAt(url)
	}
	if e.Scheme().IsLocal() { // check only local paths; HOST:PORT is a web address
		return e, c.places.Check(arg)
	}
	return e, nil
}

// placeURL converts a path, or an address in any form that get accepts, to a URL.
func placeURL(arg string) (string, error) {
	if _, err := os.Lstat(arg); err != nil {
		if url := address.CompleteExact(arg); strings.Contains(url, "://") {
			return url, nil
		}
	}
	return pathURL(arg)
}

// pathURL returns the URL for a local path.
func pathURL(arg string) (string, error) {
	if arg == "" {
		return "", cli.Usagef("PLACE must not be empty; use . for the current folder")
	}
	path, err := abspath.Of(arg)
	if err != nil {
		return "", cli.Unreadable("the current folder", err)
	}
	if strings.HasSuffix(arg, "/") && path != "/" {
		path += "/"
	}
	return place.FileURL(path), nil
}
