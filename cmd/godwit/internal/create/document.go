package create

import (
	"bytes"
	"context"
	"errors"
	"io"

	"google.golang.org/protobuf/proto"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/login"
	"godwit/cmd/godwit/internal/session"
	"godwit/cmd/godwit/internal/submit"
	"godwit/internal/manifest"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/place"
)

// maxDocument is the size limit in bytes for a remote list, Metalink or checksum file.
const maxDocument = 32 << 20

// documentReader reads local or remote lists, Metalinks and checksum files.
type documentReader struct {
	*invocation
	connector *connector
}

// read reads a small file specified by a flag. A remote file is fetched using the template's options.
func (d *documentReader) read(ctx context.Context, s *session.Session, flag, at string, template *pb.Transfer) (page manifest.Page, _ error) {
	from, err := d.places.Locate(at)
	if err == nil {
		err = d.places.ApplyFlags(from, nil)
	}
	if err != nil {
		return page, err
	}
	if !isSource(from.GetUrl()) {
		page.Text, err = d.readFile(flag, at)
		return page, err
	}
	original := template.GetSource().GetUrl()
	template = proto.CloneOf(template)
	bare, userinfo := place.CutLogin(from.GetUrl())
	template.Source = from
	from.Url = bare
	d.connector.limit(from)
	d.connector.dropCredentials(template, original)
	template.Headers = login.Add(template.GetHeaders(), userinfo)
	template.Method = ""
	template.Body = nil
	template.BodySource = nil
	template.Mirrors = nil
	template.ExpectedSize = nil
	warn := func(line string) {
		if !d.Quiet.Quiet {
			d.App.Warn(line)
		}
	}
	found, err := submit.InspectWithRetries(ctx, s, template, &pb.InspectSourceRequest{ReadBytes: maxDocument}, d.retriesUnavailable(), warn)
	if err != nil {
		return page, err
	}
	if content := found.GetContent(); len(content) < maxDocument {
		text, err := d.readAll(flag, bytes.NewReader(content), int64(len(content)))
		return manifest.Page{Text: text, URL: found.GetResponse().GetActualUrl(), NextLink: found.GetNextLink()}, err
	}
	return page, cli.Usagef("%s is too large (%s or more); download it first and pass the local file", cli.Printable(place.FileName(at)), cli.HumanBytes(maxDocument))
}

// readFile reads a local file or standard input.
func (d *documentReader) readFile(flag, name string) ([]byte, error) {
	read := func(in io.Reader, size int64) ([]byte, error) { return d.readAll(flag, in, size) }
	return cli.File{Flag: flag, Name: name, Stdin: d.App.Stdin, Read: read}.Bytes()
}

// readAll reads and decompresses a document. It stops at the size limit, or before it would exceed the memory limit.
func (d *documentReader) readAll(flag string, in io.Reader, size int64) ([]byte, error) {
	text, err := manifest.Read(in, size, cli.MaxList, d.checks.checkMemory)
	if _, isRefusal := errors.AsType[*cli.Error](err); isRefusal {
		return nil, err
	}
	if errors.Is(err, manifest.ErrDecompress) && flag != "--checksum-file" {
		return nil, listError(err)
	}
	return text, cli.ReadError(flag, cli.MaxList, err)
}

// redactedDocument returns the path of a document, or its URL without secrets.
func redactedDocument(at string) string {
	if isSource(at) {
		return place.RedactLocation(at)
	}
	return at
}
