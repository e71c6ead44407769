package create

import (
	"context"
	"slices"

	"github.com/spf13/cobra"

	"godwit/cmd/godwit/internal/address"
	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/remote"
	"godwit/transfer/sasurl"
)

// putCommand executes put.
type putCommand struct {
	*command
}

// NewPut makes the command that uploads.
func NewPut(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "put [SRC...] URL",
		Short: "Upload files or a form; run again to resume",
		Long: `Upload SRC to URL, which is a bucket, http(s)://, sftp://, ftp(s)://, webdav(s):// or USER@HOST:PATH.
If URL ends in a slash, you can upload several files and whole folders. After an interruption or a
crash, run the same command again to resume.

SRC is a path, an object, or - for standard input, which is stored in a temporary file before
it is sent. URL is the target file, or the upload endpoint for tus, ietf and gcs. As in rsync, FOLDER
creates that folder below URL, and FOLDER/ uploads only its contents. With --form there is no SRC:
the fields make a multipart body. 'godwit cp' has wildcards and --include.

If the upload is already complete, and neither SRC nor its copy has changed, the command says so. To
read the server's response, use 'godwit transfer cat'. Without --server the work runs on this machine;
with --server, SRC is a path on the server's machine.

The protocol auto sends OPTIONS and uses tus or ietf if the server offers them; otherwise it uses put,
or post for a form. put and post send one request, and start over if it is interrupted. The other
protocols resume: tus, ietf, gcs (a resumable session of Google Cloud Storage), content-range (a PUT
for each part) and s3-presigned (a multipart upload with the URLs from --presigned).

A POST that the server may have processed is not sent again, even by the same command, unless you pass
--idempotency-key or --repeat-unsafe.`,
		Example: `  godwit put big.iso https://example.com/uploads/big.iso
  godwit put big.iso bob@files.example.com:incoming/
  godwit put a.jpg b.jpg holiday s3://bucket/photos/
  godwit put big.iso https://tus.example.com/files/ --protocol tus
  godwit put --form title=Holiday --form 'file=@film.mp4;type=video/mp4' https://example.com/form
  godwit put --detach big.iso https://example.com/big.iso
  tar c folder | godwit put - https://example.com/folder.tar`,
		Args: cli.Arguments(0, -1),
	}
	c := &putCommand{command: newCommand(a, putCmd, cmd)}
	cmd.RunE = c.handler(c.run)
	return cmd
}

func (c *putCommand) run(ctx context.Context, args []string) error {
	if _, err := c.connector.loadServer(&c.destination, c.both); err != nil {
		return err
	}
	if last := len(args) - 1; last >= 0 {
		args[last] = c.locator.expandHost(args[last])
	}
	all, err := c.uploadsOf(args)
	if err != nil {
		return err
	}
	return c.Target.With(ctx, c.App, func(s *session.Session) error { return c.files.copy(ctx, s, uploads, all) })
}

// uploadsOf makes the uploads of the command line.
func (c *putCommand) uploadsOf(args []string) ([]*file, error) {
	sources, url, err := c.splitArgs(args)
	if err != nil {
		return nil, err
	}
	if err := checkNoTime(url); err != nil {
		return nil, err
	}
	to, err := c.locator.resolve(sasurl.ContainerAsFolder(url))
	if err != nil {
		return nil, err
	}
	var found []uploadSource
	switch {
	case len(sources) == 0 && c.input == "": // a form
		found = []uploadSource{{}}
	case slices.Equal(sources, []string{standardStream}), len(sources) == 1 && c.input == "" && !to.IsFolder():
		found = []uploadSource{{source: sources[0]}}
	default:
		found, err = unlessStopped(c.checks.ctx, c.uploadSources, sources)
		forOne := c.transfer.GetId()+c.checksumText+c.upload.GetIdempotencyKey()+c.presigned != ""
		switch {
		case err != nil:
			return nil, err
		case len(found) == 0:
			return nil, cli.Usagef("there is no file to send")
		case !to.IsFolder():
			return nil, cli.Usagef("several files go to a folder: end the URL with a slash")
		case len(found) > 1 && (forOne || slices.Contains(sources, standardStream)):
			return nil, cli.Usagef("--id, --checksum, --idempotency-key, --presigned and standard input "+
				"apply to a single upload; there are %d files", len(found))
		}
	}

	var all []*file
	taken := targets{}
	for _, s := range found {
		if err := c.checks.count(); err != nil {
			return nil, err
		}
		repeated, err := taken.add(s.name, origin{url: s.source})
		if err != nil {
			return nil, cli.WithAdvice(err, "A file that is named or listed loses its folders. To keep them, name only the folder as SRC.")
		}
		if repeated {
			continue
		}
		f := &file{operands: &operands{to: to, nameInFolder: s.name}}
		if f.from, err = c.locator.resolveChecked(s.source); err != nil {
			return nil, err
		}
		if s.source != "" && !f.from.isStream() {
			if f.from, err = c.locator.storedSource(f.from); err != nil {
				return nil, err
			}
		}
		if err := c.uploader.prepare(f); err != nil {
			return nil, err
		}
		all = append(all, f)
	}
	return all, nil
}

// splitArgs splits the arguments into sources and a URL; a form has no sources.
func (c *putCommand) splitArgs(args []string) (sources []string, url string, err error) {
	form := len(c.form) > 0
	last := len(args) - 1
	switch {
	case form && (last > 0 || c.input != ""):
		return nil, "", cli.Usagef("with --form there is no SRC: godwit put --form … URL")
	case form && last < 0:
		return nil, "", cli.Usagef("an argument is missing: godwit put --form … URL")
	case last < 0, !form && last == 0 && c.input == "":
		return nil, "", cli.Usagef("an argument is missing: godwit put SRC... URL")
	case c.related && !form:
		return nil, "", cli.Usagef("--form-related needs --form")
	case slices.ContainsFunc(args[:last], place.Where(place.Scheme.TakesHTTPOptions)):
		return nil, "", cli.Usagef("the sources come first, and one URL: godwit put SRC... URL")
	}
	if c.places.Names(args[last]) {
		return args[:last], args[last], nil
	}
	url = address.Complete(args[last])
	if _, _, likeRemote := remote.Cut(url); likeRemote {
		return nil, "", c.places.Advise(errcode.Invalid(errcode.URLScheme, "destination", "the destination is neither a URL nor a remote"), url)
	}
	return args[:last], url, nil
}
