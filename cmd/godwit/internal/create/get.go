package create

import (
	"context"
	"path"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/durationpb"

	"godwit/cmd/godwit/internal/address"
	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	"godwit/internal/manifest"
	"godwit/transfer/place"
)

// getCommand executes get.
type getCommand struct {
	*command
	lists *listReader
}

func newGetCommand(c *command) *getCommand {
	return &getCommand{command: c, lists: &listReader{command: c}}
}

// NewGet makes the command that downloads.
func NewGet(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "get URL... [DEST]",
		Short: "Download files; run again to resume",
		Long: `Download URL to DEST, which is a path, an object such as s3://bucket/key, or REMOTE:PATH. The default
is the current folder. After an interruption or a crash, run the same command again to resume.

If DEST is a folder, the file is named after the last segment of the URL or, if that is not a usable
name, by the server. Several URLs go to one folder. REMOTE:PATH as DEST must be in a bucket or a local
folder.

A download to the same destination also resumes with a renewed link, another token or another host.
If the file is already complete, the command says so. Without --server the work runs here,
and commands that use the same data folder share one node.

With -r the files in a folder are downloaded into DEST. A URL without a query may
contain the wildcards *, ? and [], unless a file has exactly that name. Both forms are one run of
'godwit sync' that deletes nothing.

--continue and --continue-from resume a partial file left by a browser, curl or wget. godwit compares
its last 64 KiB with the server's, and the whole file with the expected checksum. With a checksum,
--continue is the default.

A URL or file that ends in .meta4 or .metalink is a Metalink, which provides mirrors, sizes and
checksums; --checksum is verified as well. A list (-i) is text with one URL per line, a table or JSON.

A browser's "Copy as cURL" works with 'godwit get' in place of 'curl'.`,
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
  godwit get https://example.com/big.iso s3://bucket/big.iso --detach`,
		Args: cli.Arguments(0, -1),
	}
	c := newGetCommand(newCommand(a, getCmd, cmd))
	cmd.RunE = c.handler(c.run)
	return cmd
}

func (c *getCommand) run(ctx context.Context, args []string) error {
	args, err := c.applyCurlFlags(args)
	if err != nil {
		return err
	}
	if n := c.both.proxy; n != "" && len(n) <= 2 && strings.Trim(n, "0123456789") == "" { // aria2's -x 16
		c.warn("-x is short for --proxy, so -x %s is ignored; for a limit on connections, use --connections %s", n, n)
		c.both.proxy = ""
	}
	if _, err := c.connector.loadServer(&c.source, c.both); err != nil {
		return err
	}
	return c.withCookies(func() error {
		if err := c.resolveIfExists(); err != nil {
			return err
		}
		for i, arg := range args {
			args[i] = c.locator.expandHost(arg)
		}
		if err := c.checkPlaces(args); err != nil {
			return err
		}
		if c.recursive {
			return c.getFolder(ctx, args)
		}
		if done, err := c.getMatches(ctx, args); done {
			return err
		}
		return c.getFiles(ctx, args)
	})
}

// checkPlaces checks the places of the command line that may be local paths. The check comes before
// DEST is joined to a folder, because a remote in DEST takes precedence over that folder.
func (c *getCommand) checkPlaces(args []string) error {
	places := []string{c.input, c.out.Path, c.folder}
	if len(args) > 1 || (len(args) == 1 && c.input != "") {
		places = append(places, args[len(args)-1])
	}
	for _, place := range places {
		if err := c.places.Check(place); err != nil {
			return err
		}
	}
	return checkNoTime(slices.DeleteFunc(places[1:], place.Where(place.Scheme.HasHost))...)
}

// getFiles downloads the files of the command line or the list.
func (c *getCommand) getFiles(ctx context.Context, args []string) error {
	for _, f := range c.typedFlags() {
		if f.on == folders {
			return cli.Usagef("--%s applies to -r and to wildcards, not to single files", f.name)
		}
	}
	if err := c.limitFiles(); err != nil {
		return err
	}
	if err := c.downloader.loadFlags(); err != nil {
		return err
	}
	defer c.stdout.unlock()
	all, err := c.localRequests(args)
	if err != nil {
		return err
	}
	return c.Target.With(ctx, c.App, func(s *session.Session) error {
		if c.lists.isStoredList() {
			if all, err = c.lists.fetchList(ctx, s); err != nil {
				return err
			}
		}
		files, err := c.lists.followMetalinks(ctx, s, all)
		if err != nil {
			return err
		}
		all = nil // a running list needs only the requests
		return c.files.copy(ctx, s, downloads, files)
	})
}

// limitFiles sets the options that make the download of a single file fail.
func (c *getCommand) limitFiles() error {
	if c.isTyped("max-size") { // the variable is a default for folders
		if c.maxSize == 0 {
			return cli.Usagef("--max-size must be more than 0")
		}
		c.transfer.MaxSize = new(int64(c.maxSize))
	}
	if c.maxTime < 0 {
		return cli.Usagef("--max-time must not be negative")
	}
	if c.maxTime > 0 {
		c.transfer.MaxTime = durationpb.New(c.maxTime)
	}
	if c.input != "" {
		c.transfer.RefusePage = new(true)
	} else { // variables for lists
		c.ReportFile = ""
		c.FailedFile = ""
	}
	return nil
}

// localRequests returns the downloads that are known without asking a server.
func (c *getCommand) localRequests(args []string) ([]*file, error) {
	if c.input != "" {
		return unlessStopped(c.checks.ctx, c.lists.readList, args)
	}
	entries, err := c.entries(args)
	if err != nil {
		return nil, err
	}
	var all []*file
	for _, e := range entries {
		var found []*file
		if isLocalMetalink(e.URL) && !c.places.Names(e.URL) {
			found, err = c.lists.readMetalink(e)
		} else {
			found, err = c.lists.entryRequests([]manifest.Entry{e})
		}
		if err != nil {
			return nil, adviseOfList(err, e.URL)
		}
		all = append(all, found...)
	}
	return c.downloader.distinct(c.downloader.askOnCollision(all))
}

// endsWithDestination reports whether the last of several arguments is DEST. A DEST may be called
// NAME.metalink.
func endsWithDestination(args []string) bool {
	last := args[len(args)-1]
	isMetalinkSource := strings.EqualFold(path.Ext(last), ".meta4") || (isMetalink(last) && isLocalMetalink(args[0]))
	return !place.SchemeOf(last).HasHost() && !isMetalinkSource
}

// entries returns an entry for each URL or Metalink of the command line.
func (c *getCommand) entries(args []string) ([]manifest.Entry, error) {
	args = slices.Concat(c.out.URLs, args)
	typed := slices.Clone(args)
	for i, arg := range args {
		at, err := c.places.Resolve(arg)
		switch {
		case err != nil:
			return nil, err
		case at.GetRemote() != "":
			args[i] = at.GetUrl() // its entry keeps NAME:PATH
		case place.SchemeOf(arg).HasHost() || (i == 0 && !slices.ContainsFunc(args, place.Where(place.Scheme.HasHost))):
			args[i] = address.Complete(arg)
			typed[i] = args[i]
		}
	}
	dest := c.out.Path
	if n := len(args); n > 1 && endsWithDestination(args) {
		if dest != "" {
			return nil, cli.Usagef("give the destination once: as DEST or with --out")
		}
		dest = typed[n-1]
		args = args[:n-1]
	}
	dest = c.stdout.redirect(dest)
	forOne := c.transfer.GetId() != "" || c.out.Path != "" || c.stdout.chosen || len(c.downloader.checksum) > 0 || len(c.mirrors) > 0
	switch {
	case len(args) == 0:
		return nil, cli.Usagef("an argument is missing: godwit get URL... [DEST]")
	case len(args) > 1 && forOne:
		return nil, cli.Usagef("--id, --out, --checksum and --mirror apply to a single download; there are %d URLs", len(args))
	case c.forceDirectories && (c.out.Path != "" || c.stdout.chosen):
		return nil, cli.Usagef("--force-directories needs a folder as the destination")
	case (len(args) > 1 || c.forceDirectories) && dest != "" && !strings.HasSuffix(dest, "/"):
		dest += "/"
	}
	var entries []manifest.Entry
	for i, arg := range args {
		meantAsDest := i > 0 && i == len(args)-1 && dest == "" && c.places.Names(typed[i])
		switch {
		case isLocalMetalink(arg):
		case meantAsDest && place.SchemeOf(arg).ServesFiles() && place.NamesFolder(arg):
			return nil, cli.Usagef("%s is a folder on a server, and get takes it for another source; to copy a file there, use godwit cp", typed[i])
		case (place.SchemeOf(arg).HasBuckets() || place.SchemeOf(arg).ServesFiles()) && place.NamesFolder(arg):
			return nil, cli.Usagef("%s is a folder%s; name a file in it, or download all its files with get -r", place.ShownLocation(arg), place.WhyFolder(arg))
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
		entries = append(entries, manifest.Entry{
			Line:      i + 1,
			URL:       typed[i],
			Dest:      dest,
			Mirrors:   c.mirrors,
			Checksums: sums,
		})
	}
	return entries, nil
}

// isSource reports whether a download can come from s.
func isSource(s string) bool { return place.SchemeOf(s).Known() }
