package inspect

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net/http" //nolint:depguard // only for constants; no request is made here
	"slices"
	"sync"
	"sync/atomic"

	"github.com/minio/crc64nvme"

	"godwit/actors/internal/copying/ends"
	"godwit/actors/internal/requests/access"
	"godwit/actors/transferactor"
	"godwit/internal/hostgate"
	"godwit/storage/backend"
	"godwit/storage/filemove"
	"godwit/transfer"
	"godwit/transfer/content"
	"godwit/transfer/current"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// Inspector examines sources and destinations. It is safe for concurrent use.
type Inspector struct {
	Stores ends.Stores
	Access access.Namespaces

	// checksums caches the checksums of the files that CheckContent read, by URL and ETag. Otherwise a file that was
	// touched would be read in full for every range request.
	checksums sync.Map
	filesRead atomic.Int64
}

// Comparison is the result of comparing the destination of a download with its source.
type Comparison struct {
	// Unchanged is true if the destination matches the source's current content, and Different if it is known not to.
	Unchanged, Different bool
	// Source is nil if the source was not queried.
	Source *current.Source
	// Response is the server response from which Source was derived.
	Response content.Response
}

// Compare uses [current.Compare] to check whether the destination of a download already holds the
// source's content. It does not create the download. The checksums that spec declares are added to
// policy. An unreadable destination counts as outdated, not as an error; errors of the source are
// returned.
func (in *Inspector) Compare(ctx context.Context, spec request.Spec, remembered *current.Remembered, policy current.Policy) (Comparison, error) {
	if e := in.Access.Of(spec.ID).Check(ctx, &spec); e != nil {
		return Comparison{}, e
	}
	there, exists := in.Destination(ctx, &spec)
	if !exists {
		return Comparison{}, nil
	}
	return in.CompareWith(ctx, &spec, there, remembered, policy)
}

// CompareWith is like Compare, but takes the destination's metadata as an argument instead of looking it up. It does
// not apply access rules.
func (in *Inspector) CompareWith(ctx context.Context, spec *request.Spec, there current.Destination, remembered *current.Remembered, policy current.Policy) (Comparison, error) {
	sizesKnown := spec.Size >= 0 && !there.Hidden
	if sizesKnown && spec.Size != there.Size {
		return Comparison{Different: true}, nil
	}
	policy.Checksums = spec.Checksums()
	e := evidence{
		there: there,
		askSource: func(suffices func(*current.Source) bool) (Comparison, error) {
			return in.askSources(ctx, spec, suffices)
		},
		readSource: func() ([]content.Checksum, error) { return in.readSource(ctx, spec) },
		readDestination: func(there *current.Destination) error {
			there.Checksums, _ = readChecksums(ctx, in.downloadedFile(ctx, spec), there.ETag, policy.Checksums) // treat an unreadable file as outdated
			return nil
		},
	}
	return e.compare(remembered, policy)
}

// CompareDestination checks whether a download's destination has the remembered content and the given checksums. If it
// has to read the file, it adds the file's checksums, including those in the algorithms that spec declares, to there.
func (in *Inspector) CompareDestination(
	ctx context.Context, spec *request.Spec, there *current.Destination, remembered *current.Remembered, checksums []content.Checksum,
) (current.Status, error) {
	status := current.CompareDestination(*there, remembered, checksums)
	if status != current.NeedsChecksums {
		return status, nil
	}
	sums, err := readChecksums(ctx, in.downloadedFile(ctx, spec), there.ETag, spec.Checksums())
	if backend.IsTransient(err) || ctx.Err() != nil {
		return current.Unproven, cmp.Or(ctx.Err(), err)
	}
	if err != nil {
		return current.Unproven, nil
	}
	there.Checksums = sums
	return current.CompareDestination(*there, remembered, checksums), nil
}

// Destination returns the metadata of a download's destination. exists is also true if a permission error hides whether
// the file exists.
func (in *Inspector) Destination(ctx context.Context, spec *request.Spec) (there current.Destination, exists bool) {
	if in.Stores.At(spec.Destination.URL()) == nil {
		return there, false
	}
	info, err := in.Stores.For(ctx).DestinationStore(spec).Stat(ctx, backend.At(spec.Destination.URL()))
	if errors.Is(err, backend.ErrNotPermitted) {
		return current.Destination{Hidden: true}, true
	}
	return AsDestination(info), err == nil
}

// AsDestination converts a stored file's metadata to a [current.Destination].
func AsDestination(info backend.Info) current.Destination {
	there := current.Destination{
		Size:      info.Size,
		Modified:  info.ModTime,
		Changed:   info.Changed,
		ETag:      info.ETag,
		Token:     info.Token,
		Rewritten: info.Rewritten,
	}
	if info.HasCRC64 {
		there.Checksums = []content.Checksum{content.CRC64Checksum(info.CRC64)}
	}
	return there
}

// readChecksums returns the CRC-64 of a file, followed by its digests in the algorithms of the declared checksums.
// It fails with [backend.ErrDeclined] if the server may deliver the file only once.
func readChecksums(ctx context.Context, f filemove.File, etag string, declared []content.Checksum) ([]content.Checksum, error) {
	req := f.At.Request()
	req.Whole = f.At.Scheme().OverHTTP()
	req.BeforeOpen = backend.Decline
	resp, err := f.Backend.Open(ctx, req)
	if err != nil {
		return nil, err
	}
	defer func() { _ = resp.Body.Close() }()
	if f.At.Scheme().IsStore() && resp.File.ETag != etag {
		return nil, errcode.Errorf(errcode.StoreUnavailable, "destination changed while it was being checked; try again")
	}
	var algorithms []string
	for _, c := range declared {
		algorithms = append(algorithms, c.Algorithm)
	}
	crc := crc64nvme.New()
	digester := content.NewDigester(algorithms...)
	for both := io.MultiWriter(crc, digester); err == nil && ctx.Err() == nil; {
		_, err = io.CopyN(both, resp.Body, backend.StreamBuffer)
	}
	if err != io.EOF { //nolint:errorlint // a wrapped EOF is a lost connection
		return nil, cmp.Or(err, ctx.Err())
	}
	return append([]content.Checksum{content.CRC64Checksum(crc.Sum64())}, digester.Sums()...), nil
}

// askSources queries the source and its mirrors, and returns the metadata from the first one that responds. If none
// responds, it returns the source's error rather than a mirror's.
func (in *Inspector) askSources(ctx context.Context, spec *request.Spec, suffices func(*current.Source) bool) (Comparison, error) {
	var first error
	for _, url := range slices.Concat([]string{spec.Source.URL()}, place.URLs(spec.Mirrors)) {
		c, err := in.askSource(ctx, spec, url, suffices)
		if err == nil {
			return c, nil
		}
		first = cmp.Or(first, err)
	}
	return Comparison{}, first
}

// askSource describes a source without fetching its content. It tries HEAD first, because some links are valid for only
// one GET, and requests the first byte if the HEAD response is insufficient.
//
// The requests are never conditional: a server also responds to If-Modified-Since with 304 if it has an older version,
// and a 304 contains neither size nor URL.
func (in *Inspector) askSource(ctx context.Context, spec *request.Spec, url string, suffices func(*current.Source) bool) (Comparison, error) {
	req := transferactor.RequestFor(&transfer.State{Spec: *spec}, url, 0, content.UnknownSize)
	if !spec.OnlyReads() {
		return in.describeSource(ctx, spec, req)
	}
	head := req
	head.Method = http.MethodHead
	c, err := in.describeSource(hostgate.BeforeGET(ctx), spec, head)
	if !place.SchemeOf(url).OverHTTP() || (err == nil && tellsSize(c.Source) && suffices(c.Source)) {
		return c, err
	}
	firstByte := req
	firstByte.Length = 1
	c, err = in.describeSource(ctx, spec, firstByte)
	if errcode.IsMissing(err) {
		return c, err
	}
	if e, ok := errors.AsType[*errcode.Error](err); ok && slices.Contains([]errcode.Code{errcode.Range, errcode.Status, errcode.Timeout}, e.Code) {
		req.Whole = true // the server may reject range requests
		return in.describeSource(ctx, spec, req)
	}
	return c, err
}

// tellsSize reports whether a HEAD response describes the file well enough to do without a GET: it must have a positive
// size, or no size but an ETag. A size of 0 is not trusted, because some servers report the length of the empty HEAD
// response.
func tellsSize(source *current.Source) bool {
	hasOnlyTag := source.Size < 0 && source.Validator.ETag != ""
	return source.Size > 0 || hasOnlyTag
}

// describeSource sends a single request to the source and discards the response body.
func (in *Inspector) describeSource(ctx context.Context, spec *request.Spec, req backend.Request) (Comparison, error) {
	resp, err := in.Stores.For(ctx).Source(spec).Open(ctx, req)
	if err != nil {
		return Comparison{}, err
	}
	_ = resp.Body.Close()
	source := &current.Source{
		Validator: resp.Validator,
		Requested: backend.Identify(spec.Source.URL()),
		URL:       resp.Redacted.ActualURL,
		Size:      resp.Size,
		Changed:   resp.File.Changed,
	}
	return Comparison{Source: source, Response: resp.Redacted}, nil
}
