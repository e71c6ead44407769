package actors

import (
	"context"
	"errors"
	"io"
	"net/http"
	"slices"

	"godwit/actors/job"
	"godwit/actors/record"
	"godwit/transfer"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/remote"
	"godwit/transfer/request"
)

// Inspected describes the content at the source of a download.
type Inspected struct {
	Response  remote.Response
	Validator content.Validator
	// Name is the file name from the server with safe characters, "" if there is none.
	Name string
	// Size is in bytes, or content.UnknownSize.
	Size int64
	// Unchanged: the content is the known one.
	Unchanged bool
	Content   []byte
}

// Inspect asks the source of a download for a description. Known is the validator of the content
// that the caller has, read how many bytes of content to return. Without content it tries HEAD
// first, because some links are valid for only one GET.
func (s *System) Inspect(ctx context.Context, spec request.Spec, known content.Validator, read int64) (Inspected, error) {
	spec.Destination = "" // nothing is written
	if e := s.cfg.Access.Check(&spec); e != nil {
		return Inspected{}, e
	}
	if read == 0 && (spec.Method == "" || spec.Method == http.MethodGet) {
		head := spec
		head.Method = http.MethodHead
		found, err := s.inspect(ctx, head, known, 0)
		if err == nil && (found.Unchanged || found.Name != "" || !known.Empty() && !found.Validator.Empty()) {
			return found, nil
		}
	}
	return s.inspect(ctx, spec, known, read)
}

func (s *System) inspect(ctx context.Context, spec request.Spec, known content.Validator, read int64) (Inspected, error) {
	spec.Headers = slices.Clone(spec.Headers)
	if known.ETag != "" {
		spec.Headers = append(spec.Headers, remote.Header{Name: "If-None-Match", Value: known.ETag})
	}
	if known.LastModified != "" {
		spec.Headers = append(spec.Headers, remote.Header{Name: "If-Modified-Since", Value: known.LastModified})
	}
	answer, err := s.cfg.stores().Source(&spec).Open(ctx, job.RequestFor(&transfer.State{Spec: spec}, spec.Source, 0, content.UnknownSize))
	if failed := (*errcode.Error)(nil); errors.As(err, &failed) && failed.Status == http.StatusNotModified {
		return Inspected{Unchanged: true, Size: content.UnknownSize, Validator: known}, nil
	}
	if err != nil {
		return Inspected{}, record.AsError(err)
	}
	defer func() { _ = answer.Body.Close() }()
	found := Inspected{
		Response: answer.Shown, Validator: answer.Validator, Size: answer.Size,
		Name: remote.AnswerName(answer.Shown, spec.Source),
		// The server may ignore conditions, but return the same tag.
		Unchanged: known.ETag != "" && known.Strong() && known.ETag == answer.Validator.ETag,
	}
	if read > 0 {
		if found.Content, err = io.ReadAll(io.LimitReader(answer.Body, read)); err != nil {
			return Inspected{}, record.AsError(err)
		}
	}
	return found, nil
}
