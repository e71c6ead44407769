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

type getCommand struct {
	*command
	lists *listReader
}

func newGetCommand(c *command) *getCommand {
	return &getCommand{command: c, lists: &listReader{command: c}}
}

// NewGet returns the "get" command, which downloads files.
func NewGet(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "get URL... [DEST]",
		Short: "Download files; run again to resume",
		Long: `Download URL to DEST, which can be a path, an object such as s3://bucket/key, or REMOTE:PATH, and
defaults to the current folder. To resume after an interruption or crash, run the same command again.

If DEST is a folder, the file name comes from the URL or, failing that, from the server. Multiple
URLs are saved to the same folder. A remote used as DEST must be a bucket or a local folder.

A download to the same destination resumes even if the URL, token or host has changed. A complete
one is replaced if the source has changed. Without --server, downloads run locally, and commands
that use the same data folder share one node.

Use -r to download all files in a folder. A URL without a query may contain the wildcards *, ?
and [], unless a file with that exact name exists. Both work like a single run of 'godwit sync'
and never delete files.

--continue and --continue-from resume a partial file left by a browser, curl or wget. godwit checks
its last 64 KiB against the server, and the whole file against the expected checksum. --continue is
the default if a checksum is given.

A URL or file ending in .meta4 or .metalink is read as a Metalink with mirrors, sizes and checksums;
--checksum is verified as well. A list (-i) can be text with one URL per line, a table or JSON.

To use a browser's "Copy as cURL" command, replace 'curl' with 'godwit get'.`,
		Example: `  godwit get https://example.com/big.iso
  godwit get https://example.com/big.iso --checksum-file https://example.com/SHA256SUMS
  godwit get -i urls.txt downloads/
  godwit get https://example.com/a.iso https://example.com/b.iso -P /srv/images
  godwit get https://example.com/big.iso --checksum sha512:0fa4…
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
		c.warn("ignoring -x %s: -x is short for --proxy; use --connections %s to limit connections", n, n)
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

// checkPlaces validates the arguments that may be local paths. It must run before DEST is joined to --directory-prefix,
// because the prefix is ignored if DEST refers to a remote.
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

// getFiles downloads the files given on the command line or in the input list.
func (c *getCommand) getFiles(ctx context.Context, args []string) error {
	for _, f := range c.typedFlags() {
		if f.on == folders {
			return cli.Usagef("--%s requires -r or a wildcard", f.name)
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
		all = nil // free memory; a running list needs only the requests
		return c.files.copy(ctx, s, downloads, files)
	})
}

// limitFiles applies the per-file size, time and content restrictions.
func (c *getCommand) limitFiles() error {
	if c.isTyped("max-size") { // the environment variable applies only to folders
		if c.maxSize == 0 {
			return cli.Usagef("--max-size must be greater than 0")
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
	} else { // ignore environment variables meant for lists
		c.ReportFile = ""
		c.FailedFile = ""
	}
	return nil
}

// localRequests returns the downloads that can be determined without contacting a server.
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

// endsWithDestination reports whether the last of several arguments is the destination rather than another source. A
// name ending in .metalink can be either.
func endsWithDestination(args []string) bool {
	last := args[len(args)-1]
	isMetalinkSource := strings.EqualFold(path.Ext(last), ".meta4") || (isMetalink(last) && isLocalMetalink(args[0]))
	return !place.SchemeOf(last).HasHost() && !isMetalinkSource
}

// entries returns an entry for each URL or Metalink on the command line.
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
			return nil, cli.Usagef("cannot specify both DEST and --out")
		}
		dest = typed[n-1]
		args = args[:n-1]
	}
	dest = c.stdout.redirect(dest)
	namesOutput := c.out.Path != "" || c.stdout.chosen
	describesFile := len(c.downloader.checksum) > 0 || len(c.mirrors) > 0
	forOne := c.transfer.GetId() != "" || namesOutput || describesFile
	needsFolder := len(args) > 1 || c.forceDirectories
	switch {
	case len(args) == 0:
		return nil, cli.Usagef("missing argument: godwit get URL... [DEST]")
	case len(args) > 1 && forOne:
		return nil, cli.Usagef("--id, --out, --checksum and --mirror require a single URL, got %d", len(args))
	case c.forceDirectories && namesOutput:
		return nil, cli.Usagef("--force-directories requires the destination to be a folder")
	case needsFolder && dest != "" && !strings.HasSuffix(dest, "/"):
		dest += "/"
	}
	var entries []manifest.Entry
	for i, arg := range args {
		meantAsDest := i > 0 && i == len(args)-1 && dest == "" && c.places.Names(typed[i])
		hasFolders := place.SchemeOf(arg).HasBuckets() || place.SchemeOf(arg).ServesFiles()
		switch {
		case isLocalMetalink(arg):
		case meantAsDest && place.SchemeOf(arg).ServesFiles() && place.NamesFolder(arg):
			return nil, cli.Usagef("cannot download to server folder %s; use godwit cp to copy a file there", typed[i])
		case hasFolders && place.NamesFolder(arg):
			return nil, cli.Usagef("%s is a folder%s; specify a file in it, or use get -r to download the whole folder", place.RedactLocation(arg), place.WhyFolder(arg))
		case i > 0 && !isSource(arg):
			return nil, cli.Usagef("%q is not a URL; the destination must be the last argument", arg)
		case i == 0 && address.IsFile(arg):
			return nil, cli.Usagef("%s is a local file, not a URL; use -i %s to download a list of URLs", arg, arg)
		case !isSource(arg) && len(args) > 1:
			return nil, cli.Usagef("first argument must be a URL: godwit get URL... [DEST]")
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
	if len(entries) > 1 && c.Detached() { // deferred names are deduplicated only within a list
		c.transfer.ListId = listID(entries[0].URL)
	}
	return entries, nil
}

// isSource reports whether s is a URL with a supported scheme.
func isSource(s string) bool { return place.SchemeOf(s).Known() }
