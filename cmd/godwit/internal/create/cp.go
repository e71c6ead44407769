package create

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"godwit/cmd/godwit/internal/address"
	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	"godwit/internal/manifest"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/sasurl"
)

// copyCommand implements "godwit cp" and "godwit mv".
type copyCommand struct {
	*command
	finder *sourceFinder
}

func newCopyCommand(c *command) *copyCommand {
	return &copyCommand{command: c, finder: &sourceFinder{command: c}}
}

// NewCopy returns the "cp" command, which copies files and folders between any two locations.
func NewCopy(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "cp SRC... DST",
		Short: "Copy files or folders between any two locations; run again to resume",
		Long: `Copy SRC to DST. Each can be a path, a URL, REMOTE:PATH, or USER@HOST:PATH for SFTP. To resume
after an interruption or a crash, run the same command again.

A URL starts with ` + place.Prefixes(place.Scheme.Known) + `.
If DST ends with a slash, files are copied into that folder. SRC may contain the wildcards *, ?
and [], which must be quoted. Use - for standard input as SRC, or standard output as DST.

With -r, the contents of SRC are copied into DST. Unlike 'godwit sync', cp keeps no index and does
not overwrite files that differ by default.

For files, cp accepts the options of get if DST is a path or an object, and those of put otherwise.
Between two servers, pass credentials in the URLs or with --source-user and --dest-user.`,
		Example: `  godwit cp https://example.com/big.iso sftp://bob@files.example.com/~/images/
  godwit cp 's3://raw/2026/*.parquet' notes.txt s3://lake/2026/
  godwit cp -r photos s3://backup/photos --exclude '*.tmp' --dry-run
  godwit cp sftp://bob@a.example.com/~/out/x.csv ftps://b.example.com/in/ --dest-user ann`,
		Args: cli.Arguments(2, -1),
	}
	c := newCopyCommand(newCommand(a, cpCmd, cmd))
	cmd.RunE = c.handler(c.run)
	return cmd
}

// run executes cp or mv. It builds all requests before copying anything.
func (c *copyCommand) run(ctx context.Context, args []string) error {
	if err := c.resolveIfExists(); err != nil {
		return err
	}
	last := len(args) - 1
	if slices.Contains(args[:last], "") {
		return cli.Usagef("SRC must not be empty")
	}
	if args[last] == "" {
		return cli.Usagef("DST must not be empty; use . for the current folder")
	}
	if err := checkNoTime(args[last]); err != nil {
		return err
	}
	to, err := c.locator.locate(sasurl.ContainerAsFolder(args[last]))
	if err != nil {
		return err
	}
	all := &sources{to: to, several: last > 1}
	for _, arg := range args[:last] {
		if err := c.finder.addSource(ctx, all, arg); err != nil {
			return err
		}
	}
	if err := c.applyDryRunVariable(all); err != nil {
		return err
	}
	r := downloads
	if args[0] == standardStream || to.Scheme().HasHost() {
		r = uploads
	}
	defer c.stdout.unlock()
	if err := c.prepareFiles(r, all); err != nil {
		return err
	}
	return c.Target.With(ctx, c.App, func(s *session.Session) error {
		c.locator.warnOfMissingColon(ctx, s, args[last])
		if err := c.finder.checkTargets(ctx, s, all); err != nil {
			return err
		}
		err := c.copySources(ctx, s, r, all)
		if c.moves && !c.sync.GetDryRun() && !cli.StoppedWaiting(err) {
			c.removeMarkers(ctx, s, all.markers)
		}
		return err
	})
}

// applyDryRunVariable makes cp honor GODWIT_DRY_RUN when it is used with -r, multiple sources or a wildcard.
// Single-file copies ignore the variable, as the manual promises to scripts that set it only for sync.
func (c *copyCommand) applyDryRunVariable(all *sources) error {
	if !c.recursive && !all.several {
		return nil
	}
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	flags.AddFlag(c.flagSet.Lookup("dry-run"))
	if err := cli.FromEnvironment(flags, c.App.Lookup); err != nil {
		return err
	}
	for _, folder := range all.folders {
		folder.DryRun = c.sync.GetDryRun()
	}
	return nil
}

// copySources copies the files, and then each folder. A failure does not stop the other sources.
func (c *copyCommand) copySources(ctx context.Context, s *session.Session, r route, all *sources) error {
	var steps []func() error
	if len(all.files) > 0 {
		steps = append(steps, func() error { return c.files.copy(ctx, s, r, all.files) })
	}
	steps = append(steps, c.folderSteps(ctx, s, all)...)
	for _, failure := range all.failures {
		steps = append(steps, func() error { return failure })
	}
	if len(steps) == 0 {
		return &cli.Error{Code: string(errcode.SourceMissing), Message: "no matching regular files found outside DST"}
	}
	var failed error
	for _, step := range steps {
		err := step()
		switch {
		case err == nil:
		case len(steps) == 1, cli.StoppedWaiting(err):
			return err
		default:
			c.App.ReportError(err)
			failed = &cli.Error{Code: cli.CodeSomeFailed, Message: "some sources failed"}
		}
	}
	return failed
}

// prepareFiles builds the requests for the sources that are individual files.
func (c *copyCommand) prepareFiles(r route, all *sources) error {
	if len(all.files) == 0 {
		return nil
	}
	readsStdin := slices.ContainsFunc(all.files, func(f *file) bool { return f.from.isStream() })
	streams := readsStdin || c.stdout.redirect(all.to.URL()) == standardStream
	toFolder := all.to.IsFolder() || (!all.to.Scheme().OverNetwork() && isLocalFolder(cmp.Or(all.to.Path(), all.to.URL())))
	switch {
	case streams && c.moves:
		return cli.Usagef("mv does not support standard input or output; use 'godwit cp' instead")
	case streams && all.several:
		return cli.Usagef("only one file can be copied from standard input or to standard output")
	case all.several && !toFolder:
		return cli.Usagef("DST must be a folder (end it with a slash) when using multiple sources or a wildcard")
	}
	for _, f := range all.files {
		if err := c.locateFile(r, f, all.several); err != nil {
			return err
		}
	}
	if err := cmp.Or(c.checkSide(&c.destination, all.to), c.checkRoute(r)); err != nil {
		return err
	}
	prepare := c.copyToServer
	hasChecksum := c.checksumText != ""
	if r == downloads {
		if err := c.downloader.loadFlags(); err != nil {
			return err
		}
		prepare = c.copyToStore
		hasChecksum = len(c.downloader.checksum) > 0 // --checksum may name a checksum file instead
	}
	forOne := hasChecksum || c.CustomID || len(c.mirrors) > 0 || c.upload.GetIdempotencyKey()+c.presigned != ""
	if forOne && len(all.files) > 1 {
		return cli.Usagef("--id, --checksum, --mirror, --idempotency-key and --presigned require a single file, got %d", len(all.files))
	}
	for i, f := range all.files {
		f.entry.Line = i + 1
		if err := prepare(f); err != nil {
			return err
		}
	}
	return nil
}

// locateFile validates a file's source and converts a local path to a URL.
func (c *copyCommand) locateFile(r route, f *file, several bool) error {
	from := f.from
	if from.Scheme().Known() && !from.Scheme().TakesHTTPOptions() && from.IsFolder() {
		return errFolder(place.RedactURL(from.URL()))
	}
	if err := c.checkSide(&c.source, from); err != nil {
		return err
	}
	if from.isStream() || from.Scheme().OverNetwork() || (from.remote != "" && r == downloads) {
		return nil
	}
	path := cmp.Or(from.Path(), from.URL())
	info, err := os.Stat(path)
	if err == nil && info.IsDir() && c.local() {
		return errFolder(filepath.Clean(path))
	}
	// Leave checking the source to the node in two cases: when there are several files, so that each one fails
	// independently, and when an earlier, interrupted move may already have removed the source.
	mayBeMoved := c.moves && err != nil
	mayLackSource := several || mayBeMoved
	nodeChecks := mayLackSource && !c.sync.GetDryRun()
	url, err := sourceURL(from.URL(), c.local() && !nodeChecks)
	f.from = from.at(url)
	if from.remote == "" {
		f.from.typed = url
	}
	return err
}

// copyToServer builds the upload request for a file whose destination is a server.
func (c *copyCommand) copyToServer(f *file) (err error) {
	if !f.to.Scheme().OverNetwork() && f.to.remote == "" {
		return cli.Usagef("standard input can only be copied to a server or bucket; use shell redirection (>) to write a local file")
	}
	if f.to.IsFolder() && !f.from.isStream() {
		if f.nameInFolder, err = f.targetName(); err != nil {
			return err
		}
	}
	return c.uploader.prepare(f)
}

// copyToStore builds the request for a file whose destination is a local folder or a bucket. Such a copy runs as a
// download.
func (c *copyCommand) copyToStore(f *file) error {
	sums, invalid := manifest.FragmentChecksums(f.from.URL())
	if invalid != nil {
		return invalid
	}
	folder, err := address.CurrentFolder()
	if err != nil {
		return err
	}
	if f.to.remote == "" {
		f.to = operandAt(c.stdout.redirect(f.to.URL()))
	}
	f.entry.Mirrors = c.mirrors
	f.entry.Checksums = sums
	f.keepsName = f.nameInFolder != "" || !f.from.Scheme().TakesHTTPOptions()
	return c.downloader.prepare(f, folder)
}

func errFolder(name string) error {
	return &cli.Error{
		Code:    string(errcode.PathInvalid),
		Message: cli.Printable(name) + " is a folder" + place.WhyFolder(name),
		Advice:  "Specify a file in the folder, or use -r to include all of its contents.",
	}
}
