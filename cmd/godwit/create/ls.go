package create

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"godwit/client"
	"godwit/cmd/godwit/address"
	"godwit/cmd/godwit/cli"
	"godwit/cmd/godwit/session"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// lsCommand is one invocation of ls.
type lsCommand struct {
	target  session.Target
	network networkFlags
	places  address.Places
	headers []string
	request pb.ListEntriesRequest
}

// NewLs makes the command that lists a folder.
func NewLs(a *cli.App) *cobra.Command {
	l := &lsCommand{}
	cmd := &cobra.Command{
		Use:   "ls PLACE",
		Short: "List the files in a folder, in a bucket or on a server",
		Long: `List PLACE: a path, REMOTE:PATH, or a URL that get accepts. A web server must have
index pages. If PLACE is a file, ls lists that file. To list transfers, use
'godwit transfer ls'.

Each line has the size in bytes, the modification time in UTC and the path, in the
byte order of the paths. Folders end in a slash. Symbolic links are listed and not
followed. With -o json each line is a JSON object.

The exit code is 0 only if the listing is complete: 4 if PLACE does not exist, and 7
if some folders could not be read.`,
		Example: `  godwit ls s3://bucket/2026/
  godwit ls -r sftp://alice@example.com/~/out
  godwit ls -r -o json https://example.com/pub/ | jq -r .path
  godwit ls --server http://127.0.0.1:7480 /srv/files`,
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				return cli.Usagef("name a folder or URL to list: godwit ls PLACE; did you mean 'godwit transfer ls'?")
			}
			return cli.Arguments(1, 1)(cmd, args)
		},
		RunE: func(cmd *cobra.Command, args []string) error { return l.run(cmd.Context(), a, args[0]) },
	}
	fs := cmd.Flags()
	fs.BoolVarP(&l.request.Recursive, "recursive", "r", false, "list the files in all subfolders, and omit the folders")
	fs.StringVar(&l.request.After, "after", "", "start after this `path`, to resume a listing")
	fs.BoolVar(&l.request.SortFirst, "sort-first", false, "read the whole listing before printing, for S3 servers that do not sort")
	fs.StringArrayVarP(&l.headers, "header", "H", nil, "add a request header `'Name: value'` (repeatable)")
	l.network.add(cmd)
	l.places.AddFlags(cmd)
	l.target.Add(cmd)
	a.AddOutput(cmd)
	return cmd
}

func (l *lsCommand) run(ctx context.Context, a *cli.App, arg string) error {
	defer l.places.Connect(ctx, a, &l.target)()
	at, err := l.locate(l.network.expandHost(a, &l.target, &l.places, arg))
	if err != nil {
		return err
	}
	url := at.GetUrl()
	if !utf8.ValidString(url + l.request.GetAfter()) {
		return cli.Usagef("PLACE and --after must be valid UTF-8")
	}
	if err := l.network.load(a, &l.target); err != nil {
		return err
	}
	t := &pb.Transfer{Source: at}
	if t.Headers, err = cli.ParseHeaders(l.headers); err != nil {
		return err
	}
	if err := l.network.apply(t); err != nil {
		return err
	}
	l.request.Place = t.GetSource()
	if place.SchemeOf(url).HasHost() {
		l.request.Place.Headers, l.request.Place.Network = t.GetHeaders(), t.GetNetwork()
	}
	return l.target.With(ctx, a, func(s *session.Session) error {
		err := a.PrintEntries(s.Entries(ctx, &l.request))
		aboutPlace := []errcode.Code{errcode.SourceMissing, errcode.NotFolder, errcode.ListDenied, errcode.ListFailed, errcode.Status}
		if slices.Contains(aboutPlace, errcode.Code(client.CodeOf(err))) {
			return cli.WithLocation(err, cli.ShownPlace(place.ShownLocation(url)))
		}
		return err
	})
}

// locate returns the endpoint for PLACE.
func (l *lsCommand) locate(arg string) (*pb.Endpoint, error) {
	at, err := l.places.Resolve(arg)
	switch {
	case err != nil:
		return nil, err
	case place.Of(at.GetUrl()).IsAllBuckets():
		return nil, cli.Usagef("buckets cannot be listed; name one: godwit ls %sBUCKET", cli.Printable(arg))
	case at.GetRemote() == "":
		if at.Url, err = placeURL(arg); err != nil {
			return nil, err
		}
	}
	if place.SchemeOf(at.GetUrl()).IsLocal() { // HOST:PORT is the address of a web server
		if err := l.places.Check(arg); err != nil {
			return nil, err
		}
	}
	if !address.TakesFlags(at) && l.places.NamesServer() {
		return nil, cli.Usagef("--source-endpoint-url and --source-profile need an s3:// URL; a remote has its own settings")
	}
	return at, l.places.ApplyFlags(at, nil)
}

// placeURL returns the URL for a path, or for an address as get accepts it.
func placeURL(arg string) (string, error) {
	if _, err := os.Lstat(arg); err != nil {
		if url := address.CompleteExact(arg); strings.Contains(url, "://") {
			return url, nil
		}
	}
	if arg == "" {
		return "", cli.Usagef("PLACE is empty; the current folder is written as a dot")
	}
	path, err := filepath.Abs(arg)
	if err != nil {
		return "", cli.Unreadable("the current folder", err)
	}
	if strings.HasSuffix(arg, "/") && path != "/" {
		path += "/"
	}
	return place.FileURL(path), nil
}
