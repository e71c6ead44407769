package create

import (
	"context"

	"google.golang.org/protobuf/proto"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/login"
	"godwit/cmd/godwit/internal/session"
	"godwit/cmd/godwit/internal/submit"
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
func (d *documentReader) read(ctx context.Context, s *session.Session, flag, at string, template *pb.Transfer) ([]byte, error) {
	from, err := d.places.Locate(at)
	if err == nil {
		err = d.places.ApplyFlags(from, nil)
	}
	if err != nil {
		return nil, err
	}
	if !isSource(from.GetUrl()) {
		return cli.File{Flag: flag, Name: at, Stdin: d.App.Stdin, MaxSize: cli.MaxList}.Bytes()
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
	if len(found.GetContent()) < maxDocument {
		return found.GetContent(), err
	}
	return nil, cli.Usagef("%s is too large (%s or more); download it first and pass the local file", cli.Printable(place.FileName(at)), cli.HumanBytes(maxDocument))
}

// redactedDocument returns the path of a document, or its URL without secrets.
func redactedDocument(at string) string {
	if isSource(at) {
		return place.RedactLocation(at)
	}
	return at
}
