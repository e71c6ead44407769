// Package create has the commands get, put and cp, which create transfers, and their flags.
package create

import (
	"context"
	"fmt"
	"io"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"godwit/cmd/godwit/address"
	"godwit/cmd/godwit/cli"
	"godwit/cmd/godwit/session"
	"godwit/cmd/godwit/submit"
	"godwit/internal/manifest"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/content"
	"godwit/transfer/place"
)

// getCommand is one invocation of get.
type getCommand struct {
	submit.Job
	spec downloadFlags
	// out is the destination, which is relative to folder.
	out, folder string
	// folderGiven reports that the folder is the argument after a list, not the value of
	// --directory-prefix.
	folderGiven bool
	input       string
	sums        string
	partial     string
	base        string
	// literal is set by cp. It means that URLs are not completed, a file keeps its exact name, and
	// a Metalink is copied like any other file.
	literal bool
	// recursive reports that the source is a folder.
	recursive bool
	// contentDisposition reports that servers name the files, regardless of the URLs.
	contentDisposition bool
	// checksum has the digest of --checksum, if any.
	checksum content.Checksums
	// warned has the warnings printed so far.
	warned map[string]bool
	// stdoutLock prevents other commands from using the file for standard output.
	stdoutLock *os.File
}

// NewGet makes the command that downloads.
func NewGet(a *cli.App) *cobra.Command {
	g := &getCommand{Job: submit.Job{App: a}, warned: map[string]bool{}}
	cmd := &cobra.Command{
		Use:   "get URL... [DEST]",
		Short: "Download files; run again to resume",
		Long: `Download URL to DEST, which is a path, s3://bucket/key or REMOTE:PATH. Without DEST the file goes to
the current folder. After an interruption or a crash, run the same command again to resume.

If DEST is a folder, the file is named after the last segment of the URL or, if that is not a usable
name, by the server. Several URLs go to one folder. REMOTE:PATH as DEST must be in S3 or in a local
folder.

A download to the same destination also resumes with a renewed link, another token or another host.
If the file is already complete, the command says so. Without --server this process does the work,
and commands that use the same data folder share one node.

With -r the files in a folder are downloaded into DEST. An SFTP, FTP, WebDAV, S3 or hf:// URL may
contain the wildcards *, ? and [], unless a file has exactly that name. Both forms are one run of
'godwit sync' that deletes nothing.

--continue and --continue-from resume a partial file left by a browser, curl or wget. godwit compares
its last 64 KiB with the server's, and the whole file with the expected checksum. With a checksum,
--continue is the default.

A URL or file that ends in .meta4 or .metalink is a Metalink, which provides mirrors, sizes and
checksums; --checksum is verified as well. A list (-i) is text with one URL per line, a table or JSON.`,
		Example: `  godwit get https://example.com/big.iso
  godwit get https://example.com/big.iso --checksum-file https://example.com/SHA256SUMS
  godwit get -i urls.txt downloads/
  godwit get https://example.com/a.iso https://example.com/b.iso -P /srv/images
  godwit get https://example.com/big.iso --checksum sha512:0fa4…
  godwit get https://example.com/latest.db --if-newer
  godwit get https://example.com/big.iso --continue-from ~/Downloads/big.iso.part
  godwit get -r https://example.com/pub/ mirror/
  godwit get 'sftp://example.com/out/*.csv' incoming/
  godwit get https://example.com/big.tar.gz -O - | tar xz
  godwit get https://example.com/big.iso s3://bucket/big.iso --server http://127.0.0.1:7480 --detach`,
		Args: cli.Arguments(0, -1),
		RunE: func(cmd *cobra.Command, args []string) error {
			g.spec.retriesGiven = cmd.Flags().Changed("retries")
			g.CustomID = g.spec.id != ""
			if err := g.spec.network.load(a, &g.Target); err != nil {
				return err
			}
			return g.withCookies(func() error {
				return g.RunWithTimeout(cmd.Context(), func(ctx context.Context) error { return g.run(ctx, args) })
			})
		},
	}
	fs := cmd.Flags()
	fs.StringVarP(&g.out, "out", "O", "", "save to this `path`, like DEST; - for standard output")
	fs.StringVarP(&g.folder, "directory-prefix", "P", "", "save files in this `folder`, which is created if needed")
	fs.StringVarP(&g.input, "input-file", "i", "", "download the URLs listed in this `file` or URL, one per line, each with an optional tab and DEST; - for standard input")
	fs.StringVar(&g.base, "base", "", "resolve relative URLs in the input file against this `URL`")
	fs.BoolVarP(&g.recursive, "recursive", "r", false, "download a folder and its subfolders into DEST")
	fs.BoolVarP(&g.contentDisposition, "content-disposition", "J", false, "use the server's file name, from Content-Disposition or a redirect")
	g.addCookieFlags(cmd)
	g.addFileFlags(cmd)
	g.spec.add(cmd)
	g.Add(cmd)
	addCurlFlags(cmd, &g.Quiet.Quiet)
	return cmd
}

// addFileFlags adds the flags that concern the result of a download.
func (g *getCommand) addFileFlags(cmd *cobra.Command) {
	fs := cmd.Flags()
	fs.StringVar(&g.sums, "checksum-file", "", "verify against this checksum `file` or URL, such as SHA256SUMS")
	fs.BoolVar(&g.OnlyNewer, "if-newer", false, "replace an existing file if it has changed on the server")
	fs.BoolVarP(&g.ContinueFile, "continue", "c", false, "resume a partial file left by a browser, curl or wget")
	fs.StringVar(&g.partial, "continue-from", "", "resume from this partial `file`, left by another program")
}

func (g *getCommand) run(ctx context.Context, args []string) error {
	defer g.spec.places.Connect(ctx, g.App, &g.Target)()
	if err := g.resolveIfExists(); err != nil {
		return err
	}
	for i, arg := range args {
		args[i] = g.expandHost(arg)
	}
	if err := g.checkPlaces(args); err != nil {
		return err
	}
	if g.recursive {
		return g.downloadFolder(ctx, args)
	}
	if done, err := g.downloadMatches(ctx, args); done {
		return err
	}
	return g.download(ctx, args)
}

// checkPlaces checks the places of the command line that may be local paths. The check comes before
// DEST is joined to a folder, because a remote in DEST takes precedence over that folder.
func (g *getCommand) checkPlaces(args []string) error {
	places := []string{g.out, g.folder, g.input}
	if len(args) > 1 || (len(args) == 1 && g.input != "") {
		places = append(places, args[len(args)-1])
	}
	for _, place := range places {
		if err := g.spec.places.Check(place); err != nil {
			return err
		}
	}
	return nil
}

// download creates and runs the transfers of the command line or the list.
func (g *getCommand) download(ctx context.Context, args []string) error {
	if err := g.resolveFlags(); err != nil {
		return err
	}
	defer g.unlockStdout()
	all, err := g.localRequests(args)
	if err != nil {
		return err
	}
	return g.Target.With(ctx, g.App, func(s *session.Session) error {
		if all, err = g.inspectSources(ctx, s, all); err != nil {
			return err
		}
		if err := g.continueFrom(all); err != nil {
			return err
		}
		if err := g.checkScopes(all); err != nil {
			return err
		}
		transfers := make([]*pb.Transfer, len(all))
		for i, one := range all {
			transfers[i] = one.transfer
		}
		g.Hint = nameHint(all)
		switch {
		case g.out == "-":
			return g.ToStdout(ctx, s, all[0].transfer)
		case g.input == "" && len(all) == 1:
			if err := g.One(ctx, s, all[0].transfer); err != nil {
				return adviseOfFolder(ctx, s, all[0].transfer, err)
			}
			g.warnOfIndex(ctx, s, all[0].transfer)
			return nil
		}
		return g.Many(ctx, s, transfers)
	})
}

// resolveIfExists applies --if-newer to --if-exists.
func (g *getCommand) resolveIfExists() error {
	switch {
	case g.OnlyNewer && g.spec.ifExists != "" && g.spec.ifExists != "overwrite":
		return cli.Usagef("--if-newer replaces an existing file; it cannot be combined with --if-exists %s", g.spec.ifExists)
	case g.OnlyNewer:
		g.spec.ifExists = "overwrite"
	}
	return nil
}

// resolveFlags checks flags that depend on each other, and sets implied flags.
func (g *getCommand) resolveFlags() error {
	if err := g.resolveIfExists(); err != nil {
		return err
	}
	if g.input == "-" && g.spec.body == "-" {
		return cli.Usagef("standard input can be the list or the body, not both")
	}
	if err := g.spec.loadBody(g.App.Stdin); err != nil {
		return err
	}
	return g.resolveChecksum()
}

// warn prints a warning once. Warnings concern skipped checks, so --quiet does not hide them.
func (g *getCommand) warn(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); !g.warned[text] {
		g.warned[text] = true
		g.App.Warn(text)
	}
}

// localRequests returns the downloads that are known without asking a server.
func (g *getCommand) localRequests(args []string) ([]*downloadRequest, error) {
	if g.input != "" {
		return g.readList(args)
	}
	entries, err := g.entries(args)
	if err != nil {
		return nil, err
	}
	var all []*downloadRequest
	for _, e := range entries {
		var found []*downloadRequest
		if isLocalMetalink(e.URL) && !g.spec.places.Names(e.URL) {
			found, err = g.readMetalink(e)
		} else {
			found, err = g.requests([]manifest.Entry{e})
		}
		if err != nil {
			return nil, err
		}
		all = append(all, found...)
	}
	return g.distinct(askOnCollision(all))
}

// endsWithDestination reports whether the last of several arguments is DEST. A DEST may be called
// NAME.metalink.
func endsWithDestination(args []string) bool {
	last := args[len(args)-1]
	isMetalinkSource := strings.EqualFold(path.Ext(last), ".meta4") || isMetalink(last) && isLocalMetalink(args[0])
	return !place.SchemeOf(last).HasHost() && !isMetalinkSource
}

// entries returns an entry for each URL or Metalink of the command line.
func (g *getCommand) entries(args []string) ([]manifest.Entry, error) {
	if place.SchemeOf(g.out).HasHost() { // curl's -O, which has no value
		args, g.out = append([]string{g.out}, args...), ""
	}
	typed := slices.Clone(args)
	for i, arg := range args {
		at, err := g.spec.places.Resolve(arg)
		switch {
		case err != nil:
			return nil, err
		case at.GetRemote() != "":
			args[i] = at.GetUrl() // its entry keeps NAME:PATH
		case g.literal:
		case place.SchemeOf(arg).HasHost() || i == 0 && !slices.ContainsFunc(args, place.Where(place.Scheme.HasHost)):
			args[i] = address.Complete(arg)
			typed[i] = args[i]
		}
	}
	dest := g.out
	if n := len(args); n > 1 && endsWithDestination(args) {
		if dest != "" {
			return nil, cli.Usagef("give the destination once: as DEST or with --out")
		}
		dest, args = typed[n-1], args[:n-1]
	}
	switch dest {
	case os.DevNull:
		g.App.Stdout = io.Discard
		fallthrough
	case "-", "/dev/stdout":
		g.out, dest = "-", "-"
	}
	switch {
	case len(args) == 0:
		return nil, cli.Usagef("an argument is missing: godwit get URL... [DEST]")
	case len(args) > 1 && (g.spec.id != "" || g.out != "" || len(g.checksum) > 0 || len(g.spec.mirrors) > 0):
		return nil, cli.Usagef("--id, --out, --checksum and --mirror apply to a single download; there are %d URLs", len(args))
	case len(args) > 1 && dest != "" && !strings.HasSuffix(dest, "/"):
		dest += "/"
	}
	var entries []manifest.Entry
	for i, arg := range args {
		switch {
		case isLocalMetalink(arg):
		case (place.SchemeOf(arg).HasBuckets() || place.SchemeOf(arg).ServesFiles()) && place.NamesFolder(arg):
			return nil, cli.Usagef("%s is a folder; name a file in it, or download all its files with get -r", place.ShownLocation(arg))
		case i > 0 && !isSource(arg):
			return nil, cli.Usagef("%q is not a URL; a destination comes last", arg)
		case i == 0 && address.IsFile(arg):
			return nil, cli.Usagef("%s is a file here, not a URL; a list of URLs is given with -i %s", arg, arg)
		case !isSource(arg) && len(args) > 1:
			return nil, cli.Usagef("the URL comes first: godwit get URL... [DEST]")
		}
		sums, invalid := manifest.FragmentChecksums(arg)
		if invalid != nil {
			return nil, invalid
		}
		entries = append(entries, manifest.Entry{Line: i + 1, URL: typed[i], Dest: dest, Mirrors: g.spec.mirrors, Checksums: sums})
	}
	return entries, nil
}

// isSource reports whether a download can come from s.
func isSource(s string) bool { return place.SchemeOf(s).Known() }
