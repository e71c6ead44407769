package create

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"godwit/cmd/godwit/address"
	"godwit/cmd/godwit/cli"
	"godwit/cmd/godwit/submit"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/chars"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// copyCommand is one invocation of cp. It runs get for a destination in a folder or in S3, and put
// for a destination on a server.
type copyCommand struct {
	// get holds the flags of get, including those shared with put. upload holds the flags of put.
	get    getCommand
	upload uploadFlags
	// downloadOnly and uploadOnly name the flags that only get or only put has.
	downloadOnly, uploadOnly []string
	source, destination      endFlags
}

// NewCopy returns the command that copies one file between any two places.
func NewCopy(a *cli.App) *cobra.Command {
	c := &copyCommand{get: getCommand{Job: submit.Job{App: a}, warned: map[string]bool{}, literal: true}}
	cmd := &cobra.Command{
		Use:   "cp SRC DST",
		Short: "Copy a file between any two places; run again to resume",
		Long: `Copy the file SRC to DST. Each is a path, a URL, REMOTE:PATH, or USER@HOST:PATH for SFTP. After an
interruption or a crash, run the same command again to resume.

A URL starts with ` + place.Prefixes(place.Scheme.Known) + `.
A DST that ends in a slash is a folder, in which the file keeps its name. A SRC
of - is standard input, a DST of - is standard output.

The file is streamed if the source has a size, byte ranges and a version; any other
source is stored in a temporary file before it is sent to a server. A copy within
one S3 server is a server-side copy.

The options are those of get if DST is a path or in S3, and otherwise those of
put. With two servers, give each login in its URL, or with --source-user and
--dest-user; other network options apply to both servers unless the --source-
or --dest- form of the option takes precedence.`,
		Example: `  godwit cp s3://raw/2026/a.parquet s3://lake/2026/
  godwit cp https://example.com/big.iso sftp://bob@files.example.com/~/images/
  godwit cp sftp://bob@a.example.com/~/out/x.csv ftps://b.example.com/in/ --dest-user ann
  godwit cp https://example.com/a.bin https://upload.example.com/a.bin --source-header 'X-Api-Key: …'`,
		Args: cli.Arguments(2, 2),
		RunE: func(cmd *cobra.Command, args []string) error {
			c.get.spec.retriesGiven, c.upload.keyGiven = cmd.Flags().Changed("retries"), cmd.Flags().Changed("idempotency-key")
			c.get.CustomID = c.get.spec.id != ""
			return c.get.RunWithTimeout(cmd.Context(), func(ctx context.Context) error { return c.run(ctx, args[0], args[1]) })
		},
	}
	c.get.spec.specFlags.add(cmd, "HTTP `method` for the destination if that is a server, and otherwise for the source")
	addIfExists(cmd, &c.get.spec.ifExists, "what to do if the destination exists (default fail; over HTTP the server decides)")
	c.get.Add(cmd)
	c.downloadOnly = flagsAddedBy(cmd, c.get.addFileFlags, c.get.spec.addOwn)
	c.uploadOnly = slices.DeleteFunc(flagsAddedBy(cmd, c.upload.addOwn), func(name string) bool { return name == "part-size" })
	c.source.add(cmd, "source", "source")
	c.destination.add(cmd, "dest", "destination")
	return cmd
}

// flagsAddedBy calls functions that add flags to a command, and returns the names of these flags.
func flagsAddedBy(cmd *cobra.Command, adders ...func(*cobra.Command)) (added []string) {
	before := map[string]bool{}
	cmd.Flags().VisitAll(func(f *pflag.Flag) { before[f.Name] = true })
	for _, add := range adders {
		add(cmd)
	}
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		if !before[f.Name] {
			added = append(added, f.Name)
		}
	})
	return added
}

func (c *copyCommand) run(ctx context.Context, source, destination string) error {
	g := &c.get
	defer g.spec.places.Connect(ctx, g.App, &g.Target)()
	source, from, err := c.locate(g.expandHost(source))
	if err != nil {
		return err
	}
	destination, to, err := c.locate(g.expandHost(destination))
	if err != nil {
		return err
	}
	if err := c.checkEnds(from, to); err != nil {
		return err
	}
	if source != fromStdin && !place.SchemeOf(from.GetUrl()).IsRemote() && from.GetRemote() == "" {
		if source, err = c.fileURL(source); err != nil {
			return err
		}
	}
	if source == fromStdin || place.SchemeOf(to.GetUrl()).HasHost() {
		return c.send(ctx, source, from, to)
	}
	if err := c.refuse(c.uploadOnly, "on a server"); err != nil {
		return err
	}
	g.spec.network, g.spec.headers = c.source.over(g.spec.network), slices.Concat(g.spec.headers, c.source.headers)
	if err := g.spec.network.load(g.App, &g.Target); err != nil {
		return err
	}
	g.out, g.spec.plain.PartSize = destination, int64(c.upload.partSize)
	return g.download(ctx, []string{source})
}

// locate returns an argument in the form to pass to get or put, and its endpoint. Unlike these
// commands, cp never interprets a relative path such as example.com/a as a web address.
func (c *copyCommand) locate(arg string) (string, *pb.Endpoint, error) {
	at, err := c.get.spec.places.Locate(arg)
	if err != nil || at.GetRemote() != "" {
		return arg, at, err
	}
	if url := address.CompleteExact(arg); place.SchemeOf(arg).Known() || place.SchemeOf(url).SSH {
		arg = url
	}
	return arg, &pb.Endpoint{Url: arg}, nil
}

// checkEnds rejects a source that is a folder. It also rejects server flags for a source or
// destination that is not on a server.
func (c *copyCommand) checkEnds(from, to *pb.Endpoint) error {
	scheme := place.SchemeOf(from.GetUrl())
	if scheme.Known() && !scheme.TakesHTTPOptions() && place.NamesFolder(from.GetUrl()) {
		return errFolder(place.RedactURL(from.GetUrl()))
	}
	if err := c.source.check(c.get.spec.set, from); err != nil {
		return err
	}
	return c.destination.check(c.get.spec.set, to)
}

func errFolder(name string) error {
	return &cli.Error{
		Code: string(errcode.PathInvalid), Message: cli.Printable(name) + " is a folder", Advice: "cp copies one file: name a file in the folder, or copy the folder with 'godwit sync'.",
	}
}

// fileURL returns the URL of a source that is a path.
func (c *copyCommand) fileURL(source string) (string, error) {
	local := len(c.get.Target.Servers) == 0
	if info, err := os.Stat(source); local && err == nil && info.IsDir() {
		return "", errFolder(filepath.Clean(source))
	}
	return sourceURL(source, local)
}

// refuse returns an error if any of the named flags was given, because they apply only to a
// different kind of destination.
func (c *copyCommand) refuse(flags []string, kind string) error {
	if i := slices.IndexFunc(flags, c.get.spec.set.Changed); i >= 0 {
		return cli.Usagef("--%s needs a destination %s", flags[i], kind)
	}
	return nil
}

// send runs put.
func (c *copyCommand) send(ctx context.Context, source string, from, to *pb.Endpoint) error {
	p := &putCommand{Job: c.get.Job, spec: c.upload}
	p.spec.specFlags, p.spec.ifExists = c.get.spec.specFlags, c.get.spec.ifExists
	if err := c.refuse(c.downloadOnly, "in a folder or in S3, and a source other than standard input"); err != nil {
		return err
	}
	if !place.SchemeOf(to.GetUrl()).IsRemote() && to.GetRemote() == "" {
		return cli.Usagef("standard input is copied to a server or to S3; for a local file, redirect it with >")
	}
	shared := p.spec.network
	p.spec.network, p.spec.headers = c.destination.over(shared), slices.Concat(p.spec.headers, c.destination.headers)
	if place.SchemeOf(from.GetUrl()).HasHost() {
		if shared.user != "" || len(c.get.spec.headers) > 0 {
			return cli.Usagef("with two servers, --user and --header do not say which one they are for; " +
				"use --source-user, --dest-user, --source-header and --dest-header")
		}
		p.from = &serverSource{network: c.source.over(shared.withKeyFor(from)), headers: c.source.headers}
		p.spec.network = c.destination.over(shared.withKeyFor(to))
		if err := p.from.network.load(p.App, &p.Target); err != nil {
			return err
		}
	}
	if err := p.spec.network.load(p.App, &p.Target); err != nil {
		return err
	}
	file := uploadSource{source: source}
	if source != fromStdin && place.NamesFolder(to.GetUrl()) {
		var err error
		if file.name, err = nameOf(source, from); err != nil {
			return err
		}
	}
	t, err := p.request(file, to)
	if err != nil {
		return err
	}
	// Looking up remotes may already have opened the session in the Target of get, so put must use
	// that Target.
	p.Target = c.get.Target
	defer func() { c.get.Target = p.Target }()
	return p.submit(ctx, []*pb.Transfer{t})
}

// nameOf returns the name that a source has in a folder.
func nameOf(source string, from *pb.Endpoint) (string, error) {
	if place.SchemeOf(source).IsLocal() {
		from = &pb.Endpoint{Url: source}
	}
	url, _ := place.CutLogin(from.GetUrl())
	at, e := place.Parse(url, "source")
	switch {
	case e != nil:
		return "", e
	case at.IsFolder():
		return "", cli.Usagef("the source has no file name; name the file in DST")
	case place.SchemeOf(url).TakesHTTPOptions():
		return place.FileName(url), nil
	}
	name := at.Path()[strings.LastIndexByte(at.Path(), '/')+1:]
	if name == "" || name == "." || name == ".." || !utf8.ValidString(name) || strings.ContainsFunc(name, chars.Unprintable) {
		return "", cli.Usagef("the name of the source is not safe as a file name; name the file in DST")
	}
	return name, nil
}

// resolveKeepingName returns the URL of a destination. In a folder, the source keeps its exact name.
func resolveKeepingName(folder address.Folder, dest string, from *pb.Endpoint) (string, error) {
	if url, err := folder.ResolveAs(dest, ""); err != nil || !folder.TakesName(dest) {
		return url, err
	}
	name, err := nameOf(from.GetUrl(), from)
	if err != nil {
		return "", err
	}
	return folder.ResolveAs(dest, name)
}
