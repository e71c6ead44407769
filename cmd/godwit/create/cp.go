package create

import (
	"cmp"
	"context"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"godwit/cmd/godwit/address"
	"godwit/cmd/godwit/cli"
	"godwit/cmd/godwit/session"
	"godwit/internal/manifest"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// NewCopy returns the command that copies one file between any two places.
func NewCopy(a *cli.App) *cobra.Command {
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
	}
	newCommand(a, cpCmd, cmd, (*command).cp)
	return cmd
}

func (c *command) cp(ctx context.Context, args []string) error {
	from, err := c.locate(args[0])
	if err != nil {
		return err
	}
	to, err := c.locate(args[1])
	if err != nil {
		return err
	}
	if from.Scheme().Known() && !from.Scheme().TakesHTTPOptions() && from.IsFolder() {
		return errFolder(place.RedactURL(from.URL()))
	}
	if err := cmp.Or(c.checkSide(&c.source, from), c.checkSide(&c.destination, to)); err != nil {
		return err
	}
	r := downloads
	if from.isStream() || to.Scheme().HasHost() {
		r = uploads
	}
	if !from.isStream() && !from.Scheme().IsRemote() && (from.remote == "" || r == uploads) {
		if info, err := os.Stat(from.URL()); err == nil && info.IsDir() && c.local() {
			return errFolder(filepath.Clean(from.URL()))
		}
		if from, err = c.storedSource(from); err != nil {
			return err
		}
	}
	if err := c.checkRoute(r); err != nil {
		return err
	}

	f := &file{from: from, to: to}
	defer c.unlockStdout()
	if r == uploads {
		err = c.copyToServer(f)
	} else {
		err = c.copyToStore(f)
	}
	if err != nil {
		return err
	}
	return c.Target.With(ctx, c.App, func(s *session.Session) error { return c.copyFiles(ctx, s, r, []*file{f}) })
}

// copyToServer prepares the upload of cp.
func (c *command) copyToServer(f *file) (err error) {
	if !f.to.Scheme().IsRemote() && f.to.remote == "" {
		return cli.Usagef("standard input is copied to a server or to S3; for a local file, redirect it with >")
	}
	if f.to.IsFolder() && !f.from.isStream() {
		if f.uploadName, err = f.from.fileName(); err != nil {
			return err
		}
	}
	return c.prepareUpload(f)
}

// copyToStore prepares the download of cp.
func (c *command) copyToStore(f *file) error {
	if err := c.loadDownloadFlags(); err != nil {
		return err
	}
	sums, invalid := manifest.FragmentChecksums(f.from.URL())
	if invalid != nil {
		return invalid
	}
	folder, err := address.CurrentFolder()
	if err != nil {
		return err
	}
	if f.to.remote == "" {
		f.to = endAt(c.redirect(f.to.URL()))
	}
	f.entry = manifest.Entry{Mirrors: c.mirrors, Checksums: sums}
	f.keepsName = !f.from.Scheme().TakesHTTPOptions()
	return c.prepareDownload(f, folder)
}

func errFolder(name string) error {
	return &cli.Error{
		Code:    string(errcode.PathInvalid),
		Message: cli.Printable(name) + " is a folder",
		Advice:  "cp copies one file: name a file in the folder, or copy the folder with 'godwit sync'.",
	}
}
