package inspect

import (
	"context"
	"io"
	"net/http" //nolint:depguard // only for constants; no request is made here

	"godwit/actors/transferactor"
	"godwit/internal/hostgate"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/content"
	"godwit/transfer/current"
	"godwit/transfer/place"
	"godwit/transfer/request"
	"godwit/transfer/webpage"
)

// Inspected describes the content at the source of a download.
type Inspected struct {
	Response  content.Response
	Validator content.Validator
	// Name is the sanitized file name from the server, or "" if there is none.
	Name string
	// Size is in bytes, or content.UnknownSize.
	Size int64
	// Unchanged reports whether the content matches the caller's validator.
	Unchanged bool
	Content   []byte
	// NextLink is as in [backend.Response].
	NextLink string
}

// Inspect describes the source of a download. known is the validator of the caller's copy, and read
// is the number of content bytes to return. If no content is requested, Inspect tries HEAD first,
// because some links are valid for only one GET.
func (in *Inspector) Inspect(ctx context.Context, spec request.Spec, known content.Validator, read int64) (Inspected, error) {
	spec.Destination.Place = place.Place{} // nothing is written
	if e := in.Access.Of(spec.ID).Check(ctx, &spec); e != nil {
		return Inspected{}, e
	}
	if read == 0 && spec.OnlyReads() {
		head := spec
		head.Method = http.MethodHead
		found, err := in.inspect(hostgate.BeforeGET(ctx), head, known, 0)
		// Skip the GET if the HEAD response was enough. Always skip it for SFTP: opening the file would reveal nothing
		// more, and some servers delete a file once it has been read.
		canCompare := !known.Empty() && !found.Validator.Empty()
		enough := found.Unchanged || found.Name != "" || canCompare
		if err == nil && (enough || spec.Source.Scheme().SSH) {
			return found, nil
		}
	}
	return in.inspect(ctx, spec, known, read)
}

func (in *Inspector) inspect(ctx context.Context, spec request.Spec, known content.Validator, read int64) (Inspected, error) {
	answer, err := in.Stores.For(ctx).Source(&spec).Open(ctx, transferactor.RequestFor(&transfer.State{Spec: spec}, spec.Source.URL(), 0, content.UnknownSize))
	if err != nil {
		return Inspected{}, backend.AsError(err)
	}
	defer func() { _ = answer.Body.Close() }()
	found := Inspected{
		Response:  answer.Redacted,
		Validator: answer.Validator,
		Size:      answer.Size,
		Name:      content.AnswerName(answer.Redacted, spec.Source.URL()),
		Unchanged: isKnown(known, answer),
		NextLink:  answer.NextLink,
	}
	if webpage.Diverted(spec.Source, answer.Redacted) {
		found.Name = ""
	}
	if read > 0 && !found.Unchanged {
		if found.Content, err = io.ReadAll(io.LimitReader(answer.Body, read)); err != nil {
			return Inspected{}, backend.AsError(err)
		}
	}
	return found, nil
}

// isKnown reports whether resp matches the ETag and date of the caller's copy, given in known. It assumes that the copy
// is intact and that the time it was fetched is unknown.
func isKnown(known content.Validator, resp *backend.Response) bool {
	known.Date = resp.Validator.Date
	known.Encoding = resp.Validator.Encoding
	source := &current.Source{Validator: resp.Validator, Size: resp.Size}
	remembered := &current.Remembered{Source: current.Source{Validator: known, Size: content.UnknownSize}}
	return current.Compare(source, current.Destination{Hidden: true}, remembered, current.Policy{TrustHidden: true}) == current.Unchanged
}
