package create

import (
	"cmp"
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

type putCommand struct {
	*command
	// folders holds the local folders among the sources, and outsideLinks their symlinks that are not uploaded.
	folders      []*uploadFolder
	outsideLinks []string
}

// NewPut returns the "put" command, which uploads files.
func NewPut(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "put [SRC...] URL [-- COMMAND...]",
		Short: "Upload files or a form; run again to resume",
		Long: `Upload SRC to URL, which can be a bucket, http(s)://, sftp://, ftp(s)://, webdav(s):// or
USER@HOST:PATH. If URL ends with a slash, you can upload multiple files and folders. To resume after
an interruption or a crash, run the same command again.

SRC can be a path, an object, or - for standard input, which is buffered in a temporary file. An
upload to a bucket streams what does not fit into half of the free space, and then cannot resume.
URL is the target file, or the upload endpoint for tus, ietf and gcs. As in rsync, FOLDER uploads
the folder itself and FOLDER/ only its contents. With --form, omit SRC: the fields are sent as a
multipart body. For wildcards and --include, use 'godwit cp'.

'put - URL -- COMMAND...' runs COMMAND without a shell, and uploads its output only if it exits
with 0. Use this for backups, because a pipe does not reveal that its writer failed.

If the upload is already complete and neither SRC nor its copy has changed, godwit reports that. To
read the server's response, use 'godwit transfer cat'. Without --server, the upload runs locally.
With --server, SRC is a path on the server.

--protocol auto sends OPTIONS and uses tus or ietf if the server supports them, and otherwise put
(post for forms). put and post send a single request and restart if interrupted. The other
protocols can resume: tus, ietf, gcs (Google Cloud Storage resumable upload), content-range (one PUT
per part) and s3-presigned (multipart upload using the URLs from --presigned).

A POST that the server may have processed is never retried, even if you run the same command again,
unless you pass --idempotency-key or --repeat-unsafe.`,
		Example: `  godwit put big.iso https://example.com/uploads/big.iso
  godwit put big.iso bob@files.example.com:incoming/
  godwit put a.jpg b.jpg holiday s3://bucket/photos/
  godwit put big.iso https://tus.example.com/files/ --protocol tus
  godwit put --form title=Holiday --form 'file=@film.mp4;type=video/mp4' https://example.com/form
  godwit put --detach big.iso https://example.com/big.iso
  tar c folder | godwit put - https://example.com/folder.tar
  godwit put - s3://backup/shop.dump -- pg_dump -Fc shop`,
		Args: cli.Arguments(0, -1),
	}
	c := &putCommand{command: newCommand(a, putCmd, cmd)}
	cmd.RunE = c.handler(c.run)
	return cmd
}

func (c *putCommand) run(ctx context.Context, args []string) error {
	if c.flagSet.ArgsLenAtDash() == 2 && args[0] == standardStream {
		c.uploader.producer = args[2:]
		args = args[:2]
	}
	if _, err := c.connector.loadServer(&c.destination, c.both); err != nil {
		return err
	}
	if last := len(args) - 1; last >= 0 {
		args[last] = c.locator.expandHost(args[last])
	}
	if c.links == "keep" {
		return cli.Usagef("symlinks can be preserved only between local folders; omit --links to follow them")
	}
	all, err := c.uploadsOf(args)
	if err != nil {
		return err
	}
	return c.Target.With(ctx, c.App, func(s *session.Session) error {
		to := all[0].to
		err := c.files.copy(ctx, s, uploads, all)
		for _, folder := range c.folders {
			if err == nil {
				err = folder.copyEmpty(ctx, s, to)
			}
		}
		return cmp.Or(err, c.reportOutsideLinks())
	})
}

// uploadsOf builds the uploads for the command-line arguments.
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
		needsOneFile := forOne || slices.Contains(sources, standardStream)
		switch {
		case err != nil:
			return nil, err
		case len(found) == 0:
			return nil, cmp.Or(c.reportOutsideLinks(), cli.Usagef("no files to upload"))
		case !to.IsFolder():
			return nil, cli.Usagef("URL must be a folder (end it with a slash) when uploading multiple files")
		case len(found) > 1 && needsOneFile:
			return nil, cli.Usagef("--id, --checksum, --idempotency-key, --presigned "+
				"and standard input require a single file, got %d", len(found))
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
			return nil, cli.WithAdvice(err, "Individual files are uploaded without their parent folders. To keep the folder structure, pass only the folder as SRC.")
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
	hasSource := last > 0 || c.input != ""
	switch {
	case form && hasSource:
		return nil, "", cli.Usagef("SRC cannot be used with --form: godwit put --form … URL")
	case form && last < 0:
		return nil, "", cli.Usagef("missing argument: godwit put --form … URL")
	case last < 0, !form && !hasSource:
		return nil, "", cli.Usagef("missing argument: godwit put SRC... URL")
	case c.related && !form:
		return nil, "", cli.Usagef("--form-related requires --form")
	case slices.ContainsFunc(args[:last], place.Where(place.Scheme.TakesHTTPOptions)):
		return nil, "", cli.Usagef("expected sources followed by a single URL: godwit put SRC... URL")
	}
	if c.places.Names(args[last]) {
		return args[:last], args[last], nil
	}
	url = address.Complete(args[last])
	if _, _, likeRemote := remote.Cut(url); likeRemote {
		return nil, "", c.places.Advise(errcode.Invalid(errcode.URLScheme, "destination", "destination must be a URL or a remote"), url)
	}
	return args[:last], url, nil
}
