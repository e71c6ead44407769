package inspect

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/minio/crc64nvme"

	"godwit/storage/backend"
	"godwit/storage/backend/upload"
	"godwit/storage/filemove"
	"godwit/transfer"
	"godwit/transfer/content"
	"godwit/transfer/current"
	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// CompareUpload uses [current.Compare] to check whether an earlier completed upload, last, already delivered what spec
// would send. spec must record the current versions of its stored sources. sourceMissing indicates that the source is
// known to be gone. CompareUpload does not apply access rules.
func (in *Inspector) CompareUpload(ctx context.Context, spec *request.Spec, last *transfer.State, sourceMissing bool, strictness current.Strictness) (bool, error) {
	policy := current.Policy{Strictness: strictness, Overwrite: strictness == current.ByVersion, TrustHidden: !last.WritesFile()}
	copied, err := in.uploadedFile(ctx, spec, last)
	if err != nil {
		return false, err
	}
	e := evidence{
		there:      current.Destination{Hidden: true},
		readSource: func() ([]content.Checksum, error) { return in.readSource(ctx, spec) },
		readDestination: func(there *current.Destination) error {
			if sourceMissing && copied.At.Scheme().ReadsUnchecked() { // the server may deliver the last copy only once
				there.Unreadable = true
				return nil
			}
			return readUploaded(ctx, copied, there)
		},
		askSource: func(func(*current.Source) bool) (Comparison, error) {
			if sourceMissing {
				return Comparison{Source: &current.Source{Missing: true}}, nil
			}
			return in.askUploadSource(ctx, spec)
		},
	}
	if last.WritesFile() {
		if e.there, err = describeResult(ctx, copied); err != nil {
			return false, err
		}
	}
	c, err := e.compare(last.Remembered(), policy)
	return c.Unchanged, err
}

// Probe detects the upload protocol of the destination and returns the initial session. It applies no access rules.
func (in *Inspector) Probe(ctx context.Context, spec *request.Spec) (outgoing.Session, error) {
	to := &spec.Destination
	server, e := in.Stores.For(ctx).UploadsOf(spec, to.URL())
	if e != nil {
		return outgoing.Session{}, e
	}
	choice, f := server.Probe(ctx, &upload.Upload{
		URL:      to.URL(),
		Method:   spec.Method,
		Headers:  to.Headers,
		Network:  to.Network,
		Outgoing: spec.Outgoing,
		Size:     spec.ContentSize(),
	})
	if f != nil {
		return outgoing.Session{}, f.Err
	}
	return outgoing.Session{Protocol: choice.Protocol, Reason: choice.Reason}, nil
}

// uploadedFile returns the file that an upload wrote, using the credentials in spec.
func (in *Inspector) uploadedFile(ctx context.Context, spec *request.Spec, last *transfer.State) (filemove.File, error) {
	b, err := in.Stores.For(ctx).Destination(spec)
	at := backend.LocationOf(spec, spec.Destination)
	at.Place = place.Of(last.SendURL())
	at.Headers = slices.DeleteFunc(slices.Clone(at.Headers), isAboutWrite)
	return filemove.File{Backend: b, At: at}, err
}

// isAboutWrite reports whether an upload header describes the content or is a precondition.
func isAboutWrite(h place.Header) bool {
	return strings.HasPrefix(h.Name, "Content-") || strings.HasPrefix(h.Name, "If-")
}

// describeResult returns the metadata of a transfer's destination file without opening it.
func describeResult(ctx context.Context, f filemove.File) (current.Destination, error) {
	info, err := f.Backend.Stat(ctx, f.At)
	switch {
	case err == nil:
		return AsDestination(info), nil
	case isMissing(err), errors.Is(err, backend.ErrFolder):
		return current.Destination{Missing: true}, nil
	case errors.Is(err, backend.ErrNotPermitted), isRefusal(err, f.At.Scheme()):
		return current.Destination{Hidden: true}, nil
	}
	return current.Destination{}, err
}

// isRefusal reports whether err means that the server does not let us read a file. Any HTTP error status counts,
// because web servers that only accept uploads reject reads with all kinds of statuses.
func isRefusal(err error, scheme place.Scheme) bool {
	e := backend.AsError(err)
	if scheme.TakesHTTPOptions() && e.Status != 0 {
		return true
	}
	return e.Code != errcode.Login && !e.Code.Retryable()
}

// readUploaded adds the checksum of an upload's file to its description.
func readUploaded(ctx context.Context, f filemove.File, there *current.Destination) error {
	crc, _, err := filemove.Checksum(ctx, f)
	if err != nil && !isRefusal(err, f.At.Scheme()) {
		return err
	}
	unreadable := err != nil
	// Look up the file again, because some servers remove a file once it has been read.
	if *there, err = describeResult(ctx, f); err != nil {
		return err
	}
	there.Unreadable = unreadable
	if !unreadable {
		there.Checksums = []content.Checksum{content.CRC64Checksum(crc)}
	}
	return nil
}

// askUploadSource describes the source of an upload without opening it.
func (in *Inspector) askUploadSource(ctx context.Context, spec *request.Spec) (Comparison, error) {
	if !spec.BetweenServers() {
		return Comparison{Source: new(transfer.PinnedSource(spec))}, nil
	}
	info, err := in.statSource(ctx, spec)
	if err != nil {
		return Comparison{}, err
	}
	return Comparison{Source: &current.Source{Validator: info.Validator, Requested: backend.Identify(spec.Source.URL()), Size: info.Size}}, nil
}

// SourceMissing reports whether the source of a transfer is known not to exist.
func (in *Inspector) SourceMissing(ctx context.Context, spec *request.Spec) bool {
	_, err := in.statSource(ctx, spec)
	return isMissing(err)
}

func (in *Inspector) statSource(ctx context.Context, spec *request.Spec) (backend.Info, error) {
	src, _, err := in.Stores.For(ctx).Files(spec)
	if err != nil {
		return backend.Info{}, err
	}
	return src.Backend.Stat(ctx, src.At)
}

// readSource returns the CRC-64 of the content that a transfer would copy.
func (in *Inspector) readSource(ctx context.Context, spec *request.Spec) ([]content.Checksum, error) {
	var sum uint64
	for _, segment := range spec.Content() {
		crc, size, err := in.readSegment(ctx, spec, segment)
		if err != nil {
			return nil, err
		}
		sum = backend.CombineCRC64(sum, crc, size)
	}
	return []content.Checksum{content.CRC64Checksum(sum)}, nil
}

func (in *Inspector) readSegment(ctx context.Context, spec *request.Spec, segment request.Segment) (crc uint64, size int64, err error) {
	if segment.Source.IsZero() {
		return crc64nvme.Checksum(segment.Text), segment.Size(), nil
	}
	single := *spec
	single.Source.Place = segment.Source
	src, _, err := in.Stores.For(ctx).Files(&single)
	if err != nil {
		return 0, 0, err
	}
	return filemove.Checksum(ctx, src)
}
