package create

import (
	"context"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"godwit/client"
	"godwit/cmd/godwit/address"
	"godwit/cmd/godwit/cli"
	"godwit/cmd/godwit/session"
	"godwit/cmd/godwit/submit"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
	"godwit/transfer/place"
	"godwit/transfer/remote"
	"godwit/transfer/request"
)

// fromStdin stands for standard input in place of a source.
const fromStdin = "-"

// putCommand is one invocation of put.
type putCommand struct {
	submit.Job
	spec  uploadFlags
	input string
	// from is set if cp reads the source from a server.
	from *serverSource
}

// uploadFlags are the additional flags of an upload.
type uploadFlags struct {
	specFlags
	form                  []string
	related               bool
	keyGiven              bool
	protocol, key         string
	repeatUnsafe, inPlace bool
	digestHeaders, expect bool
	allowedHosts          []string
	presigned             string
	partSize              cli.Bytes
	ifExists              string
}

func (f *uploadFlags) add(cmd *cobra.Command) {
	f.specFlags.add(cmd, "HTTP `method` (default PUT; POST for a form and for --protocol post)")
	fs := cmd.Flags()
	fs.StringArrayVarP(&f.form, "form", "F", nil, "add a form field: `name=value`, name=@path to attach a file, or name=<path to read the value from a file; may end with ;type=MEDIATYPE and ;filename=NAME (repeatable)")
	fs.BoolVar(&f.related, "form-related", false, "send the form as multipart/related, in which field names may be empty")
	addIfExists(cmd, &f.ifExists, "what to do if the destination exists (default fail; over HTTP the server decides)")
	f.addOwn(cmd)
}

// addOwn adds the flags that say how a file is sent.
func (f *uploadFlags) addOwn(cmd *cobra.Command) {
	fs := cmd.Flags()
	words := make([]string, len(outgoing.Protocols))
	for i, p := range outgoing.Protocols {
		words[i] = string(p)
	}
	cli.AddWord(cmd, &f.protocol, "protocol", "", "upload protocol (default auto: ask the server)", words...)
	fs.StringVar(&f.key, "idempotency-key", "", "send this idempotency `key`, which makes a POST safe to retry")
	fs.BoolVar(&f.repeatUnsafe, "repeat-unsafe", false, "retry a request even if the server may already have processed it")
	fs.BoolVar(&f.digestHeaders, "digest-headers", false, "send the SHA-256 in Content-Digest and Repr-Digest (put, post, ietf) or Upload-Checksum (tus)")
	fs.BoolVar(&f.expect, "expect", false, "send Expect: 100-continue and wait before sending the body")
	fs.StringArrayVar(&f.allowedHosts, "allow-upload-host", nil, "allow the server to redirect the upload and its headers to this `origin`, such as https://upload.example.com (repeatable)")
	fs.StringVar(&f.presigned, "presigned", "", "JSON `file` with the signed URLs for --protocol s3-presigned: partUrls, completeUrl, abortUrl and objectUrl")
	fs.Var(&f.partSize, "part-size", "size of each part of an upload in parts, such as 16M (default automatic)")
	fs.BoolVar(&f.inPlace, "inplace", false, "write directly to the final name, for SFTP and FTP servers that refuse renames or move files away when they are closed")
}

// NewPut makes the command that uploads.
func NewPut(a *cli.App) *cobra.Command {
	p := &putCommand{Job: submit.Job{App: a}}
	cmd := &cobra.Command{
		Use:   "put [SRC...] URL",
		Short: "Upload files or a form; run again to resume",
		Long: `Upload SRC to URL, which is http(s)://, s3://, sftp://, ftp(s)://, webdav(s):// or USER@HOST:PATH.
If URL ends in a slash, you can upload several files and whole folders. After an interruption or a
crash, run the same command again to resume.

SRC is a path, s3://bucket/key, or - for standard input, which is stored in a temporary file before
it is sent. URL is the target file, or the upload endpoint for tus, ietf and gcs. As in rsync, FOLDER
creates that folder below URL, and FOLDER/ uploads only its contents. With --form there is no SRC:
the fields make a multipart body.

If the upload is already complete, the command says so. To read the server's response, use
'godwit transfer cat'. Without --server this process does the work; with --server, SRC is a path on
the server's machine.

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
  godwit put --server http://127.0.0.1:7480 --detach /srv/files/big.iso https://example.com/big.iso
  tar c folder | godwit put - https://example.com/folder.tar`,
		Args: cli.Arguments(0, -1),
		RunE: func(cmd *cobra.Command, args []string) error {
			p.spec.retriesGiven = cmd.Flags().Changed("retries")
			p.spec.keyGiven = cmd.Flags().Changed("idempotency-key")
			p.CustomID = p.spec.id != ""
			if err := p.spec.network.load(a, &p.Target); err != nil {
				return err
			}
			return p.run(cmd.Context(), args)
		},
	}
	cmd.Flags().StringVarP(&p.input, "input-file", "i", "", "upload the paths listed in this `file`, one per line, each with an optional tab and destination name; - for standard input")
	p.spec.add(cmd)
	p.Add(cmd)
	return cmd
}

func (p *putCommand) run(ctx context.Context, args []string) error {
	return p.RunWithTimeout(ctx, func(ctx context.Context) error {
		defer p.spec.places.Connect(ctx, p.App, &p.Target)()
		if last := len(args) - 1; last >= 0 {
			args[last] = p.spec.network.expandHost(p.App, &p.Target, &p.spec.places, args[last])
		}
		all, err := p.requests(args)
		if err != nil {
			return err
		}
		return p.submit(ctx, all)
	})
}

// submit creates the transfers and works on them.
func (p *putCommand) submit(ctx context.Context, all []*pb.Transfer) error {
	if err := p.checkScopes(all); err != nil {
		return err
	}
	return p.Target.With(ctx, p.App, func(s *session.Session) error {
		if len(all) > 1 {
			return p.Many(ctx, s, all)
		}
		t := all[0]
		if p.FromStdin {
			if err := p.spool(ctx, s, t); err != nil {
				return err
			}
		}
		return p.adviseLocalFile(p.One(ctx, s, t))
	})
}

// request builds one transfer. An upload of standard input has no source yet, and a form has none
// at all.
func (p *putCommand) request(what uploadSource, to *pb.Endpoint) (t *pb.Transfer, err error) {
	if err := p.spec.resolveProtocol(); err != nil {
		return nil, err
	}
	t = p.spec.common()
	t.Direction, t.Destination = pb.Transfer_UPLOAD, proto.CloneOf(to)
	t.PartSize, t.IfExists = int64(p.spec.partSize), existsPolicy(p.spec.ifExists)
	t.Upload = &pb.Upload{
		Protocol: p.spec.protocol, IdempotencyKey: p.spec.key, RepeatUnsafe: p.spec.repeatUnsafe,
		DigestHeaders: p.spec.digestHeaders, ExpectContinue: p.spec.expect, AllowedHosts: p.spec.allowedHosts, Inplace: p.spec.inPlace,
	}
	if err := p.spec.fill(t); err != nil {
		return nil, err
	}
	if err := declareChecksum(t, p.spec.checksum); err != nil {
		return nil, err
	}
	if p.spec.presigned != "" {
		if t.Upload.Presigned, err = readPresigned(p.spec.presigned); err != nil {
			return nil, err
		}
	}
	local := len(p.Target.Servers) == 0
	switch p.FromStdin = what.source == fromStdin; {
	case p.FromStdin:
	case what.source != "":
		if t.Source, err = p.spec.places.Locate(what.source); err != nil {
			return nil, err
		}
		if p.from != nil {
			err = p.from.apply(t)
		} else {
			t.Source.Url, err = sourceURL(t.GetSource().GetUrl(), local)
		}
		if err != nil {
			return nil, err
		}
	default:
		if t.Upload.Form, err = p.spec.makeForm(p.App.Stdin, local); err != nil {
			return nil, err
		}
	}
	if err := p.spec.places.ApplyFlags(t.GetSource(), t.GetDestination()); err != nil {
		return nil, err
	}
	if scheme := place.SchemeOf(to.GetUrl()); scheme.HasBuckets() || scheme.IsLocal() && to.GetRemote() != "" {
		return t, p.downloadToObject(t, what.name)
	}
	t.Upload.Name = what.name
	return t, p.setID(t)
}

// resolveProtocol checks the protocol flags, and sets the protocol that they imply.
func (f *uploadFlags) resolveProtocol() error {
	presigned := string(outgoing.ProtocolS3)
	switch {
	case f.keyGiven && f.key == "":
		return cli.Usagef("--idempotency-key is empty")
	case f.presigned == "" && f.protocol == presigned:
		return cli.Usagef("--protocol s3-presigned needs --presigned FILE, with the signed URLs")
	case f.presigned != "" && f.protocol == "":
		f.protocol = presigned
	}
	return nil
}

// splitArgs splits the arguments into sources and a URL; a form has no sources.
func (p *putCommand) splitArgs(args []string) (sources []string, url string, err error) {
	form, last := len(p.spec.form) > 0, len(args)-1
	switch {
	case form && (last > 0 || p.input != ""):
		return nil, "", cli.Usagef("with --form there is no SRC: godwit put --form … URL")
	case form && last < 0:
		return nil, "", cli.Usagef("an argument is missing: godwit put --form … URL")
	case last < 0, !form && last == 0 && p.input == "":
		return nil, "", cli.Usagef("an argument is missing: godwit put SRC... URL")
	case p.spec.related && !form:
		return nil, "", cli.Usagef("--form-related needs --form")
	case slices.ContainsFunc(args[:last], place.Where(place.Scheme.TakesHTTPOptions)):
		return nil, "", cli.Usagef("the sources come first, and one URL: godwit put SRC... URL")
	}
	if p.spec.places.Names(args[last]) {
		return args[:last], args[last], nil
	}
	url = address.Complete(args[last])
	if _, _, likeRemote := remote.Cut(url); likeRemote {
		return nil, "", p.spec.places.Advise(errcode.Invalid(errcode.URLScheme, "destination", "the destination is neither a URL nor a remote"), url)
	}
	return args[:last], url, nil
}

// setID derives the id from the source and the destination, unless one is given. An upload from
// standard input gets none: its content differs each time.
func (p *putCommand) setID(t *pb.Transfer) error {
	url, e := place.NormalizeTarget(t.GetDestination().GetUrl(), "destination")
	if e != nil {
		return e
	}
	url = address.Identity(url, t.GetDestination())
	if t.GetId() != "" || p.FromStdin {
		return nil
	}
	if form := t.GetUpload().GetForm(); form != nil {
		t.Id = request.DeriveID(formIdentity(form), url)
		return nil
	}
	source, e := place.Parse(t.GetSource().GetUrl(), "source")
	if e != nil {
		return e
	}
	if name := t.GetUpload().GetName(); name != path.Base(source.Path()) {
		url += name
	}
	t.Id = request.DeriveID(address.Identity(source.URL(), t.GetSource()), url)
	return nil
}

// sourceURL converts a source to a URL; relative paths start at the current folder. If local is
// set, it checks that the file can be read.
func sourceURL(source string, local bool) (string, error) {
	path, isFile := place.FilePath(source)
	switch {
	case isFile:
	case place.SchemeOf(source).IsStore():
		return source, nil
	case strings.Contains(source, "://"):
		return "", cli.Usagef("a source is a path, file:///path or s3://bucket/key; godwit cp copies from a server")
	default:
		abs, err := filepath.Abs(source)
		if err != nil {
			return "", &cli.Error{Code: cli.CodeUnreadable, Message: "the current folder cannot be found", Err: err}
		}
		if path = abs; strings.HasSuffix(source, "/") {
			path += "/"
		}
	}
	if local {
		if err := checkSource(path); err != nil {
			return "", err
		}
	}
	return place.FileURL(path), nil
}

func checkSource(path string) error {
	info, err := os.Stat(path)
	switch {
	case err != nil && os.IsNotExist(err):
		return &cli.Error{Code: string(errcode.SourceMissing), Message: "there is no file " + path, Err: err}
	case err != nil:
		return cli.Unreadable("SRC", err)
	case info.IsDir():
		return &cli.Error{
			Code: string(errcode.PathInvalid), Message: path + " is a folder",
			Advice: "End the URL with a slash to send each file of the folder, or send one archive: tar c FOLDER | godwit put - URL.",
		}
	case !info.Mode().IsRegular():
		return &cli.Error{
			Code: string(errcode.PathInvalid), Message: path + " is not a regular file", Advice: "Pipe it: godwit put - URL.",
		}
	}
	f, err := os.Open(path)
	if err != nil {
		return &cli.Error{
			Code: string(errcode.StoreDenied), Message: path + " cannot be read: " + cli.Reason(err),
			Advice: "Check the permissions of the file.", Err: err,
		}
	}
	return f.Close()
}

// readPresigned reads a file of presigned URLs. Its errors never contain a value, because the URLs
// are signed.
func readPresigned(file string) (*pb.Presigned, error) {
	text, err := cli.File{Flag: "--presigned", Name: file, MaxSize: maxTextFile}.Text()
	if err != nil {
		return nil, err
	}
	p := &pb.Presigned{}
	if err := protojson.Unmarshal([]byte(text), p); err != nil {
		return nil, cli.Usagef("--presigned: the file is not JSON with partUrls, completeUrl, abortUrl and objectUrl")
	}
	return p, nil
}

// adviseLocalFile adds advice on sending a local file to err, if a server has refused the file's
// path.
func (p *putCommand) adviseLocalFile(err error) error {
	code := client.CodeOf(err)
	if len(p.Target.Servers) == 0 || p.from != nil || code != string(errcode.PathDenied) && code != string(errcode.SourceMissing) {
		return err
	}
	return cli.WithAdvice(err, "With --server, SRC is a path on the server. To upload a local file: godwit put - URL < FILE")
}
