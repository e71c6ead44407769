package inspect

import (
	"context"
	"errors"
	"slices"
	"time"

	"godwit/storage/backend"
	"godwit/storage/filemove"
	"godwit/transfer"
	"godwit/transfer/current"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// CheckResult fails with id.conflict unless the completed transfer done satisfies spec, which repeats the same request
// and carries the credentials. It also fails if a server is unreachable. The source is queried only for a move, and no
// access rules are applied.
//
// A file that may have changed is read. If reading does not finish by readUntil, the decision is based on metadata. A
// zero readUntil means no limit.
func (in *Inspector) CheckResult(ctx context.Context, spec *request.Spec, done *transfer.State, readUntil time.Time) error {
	err := in.checkMoved(ctx, spec, done)
	hasFile := spec.Direction != request.Upload || done.WritesFile()
	if err == nil && hasFile {
		err = in.checkFile(ctx, spec, done, readUntil)
	}
	if err != nil {
		return backend.AsError(err)
	}
	return nil
}

// checkMoved returns a conflict error if a new file has appeared at the source of a completed move.
func (in *Inspector) checkMoved(ctx context.Context, spec *request.Spec, done *transfer.State) error {
	if !spec.RemoveSource || done.Skipped {
		return nil
	}
	file, _, err := in.Stores.For(ctx).Files(spec)
	if err != nil {
		return err
	}
	source, err := describeResult(ctx, file)
	if err != nil || source.Missing || source.Hidden {
		return err
	}
	return conflict(done, "the source file exists again; use a different id to move the new file")
}

func (in *Inspector) checkFile(ctx context.Context, spec *request.Spec, done *transfer.State, readUntil time.Time) error {
	file, err := in.resultFile(ctx, spec, done)
	if err != nil {
		return err
	}
	there, err := describeResult(ctx, file)
	if err != nil {
		return err
	}
	sizeKnown := !there.Hidden && there.Size >= 0
	otherSize := sizeKnown && there.Size != done.Done()
	skips := spec.IfExists == request.IfExistsSkip
	checksContent := spec.HasChecksum() && !spec.Stream
	keptFile := skips && done.Skipped
	needsNoCheck := spec.Direction == request.Upload || !done.ExaminesKept()
	switch {
	case there.Missing:
		return conflict(done, "the destination file no longer exists; use a different id")
	case keptFile && needsNoCheck:
		return nil
	// A web server that only accepts uploads may respond with the metadata of one of its own web pages instead of the
	// file's. See TestStreamToAWebServer in node/systemtest.
	case file.At.Scheme().TakesHTTPOptions() && there.Size != done.Done() && !servesFile(ctx, file):
		return nil
	case otherSize:
		return conflict(done, "the destination file has a different size"+copyAgain)
	case done.HasWrongContent():
		return conflict(done, "the destination file is a web page or is still compressed"+copyAgain)
	case skips && !checksContent: // a new transfer would keep any content
		return nil
	}
	e := evidence{
		there: there,
		askSource: func(func(*current.Source) bool) (Comparison, error) {
			return Comparison{Source: &current.Source{Missing: true}}, nil // makes Lenient check only the destination
		},
		readDestination: func(there *current.Destination) error { return readResult(ctx, spec, file, there, readUntil) },
	}
	c, err := e.compare(done.Result(), current.Policy{Strictness: current.Lenient, Adopt: true, Checksums: spec.Checksums()})
	if err != nil || c.Unchanged {
		return err
	}
	changed := conflict(done, "the destination file was modified or replaced"+copyAgain)
	changed.Reason = errcode.ContentChanged
	return changed
}

const copyAgain = "; use a different id and overwrite the file"

func conflict(done *transfer.State, why string) *errcode.Error {
	return errcode.Invalid(errcode.IDConflict, "id", "transfer %s already completed, but %s", done.Spec.ID, why)
}

// servesFile reports whether a web server responds with a stored file, rather than with a web page or a status message.
func servesFile(ctx context.Context, f filemove.File) bool {
	resp, err := f.Backend.Open(ctx, f.At.Request())
	if err != nil {
		return false
	}
	_ = resp.Body.Close()
	return resp.Validator.LastModified != "" && !resp.Redacted.Page()
}

// readResult adds the checksums of a file to its description, or marks it as unreadable.
func readResult(ctx context.Context, spec *request.Spec, f filemove.File, there *current.Destination, until time.Time) (err error) {
	reading := ctx
	if !until.IsZero() {
		var cancel context.CancelFunc
		reading, cancel = context.WithDeadline(ctx, until)
		defer cancel()
	}
	there.Checksums, err = readChecksums(reading, f, there.ETag, spec.Checksums())
	if err == nil || ctx.Err() != nil {
		return err
	}
	if reading.Err() == nil && !errors.Is(err, backend.ErrDeclined) && !isRefusal(err, f.At.Scheme()) {
		return err
	}
	there.Unreadable = true
	if !spec.HasChecksum() {
		there.Modified = time.Time{} // touch also changes it, so use it only with a declared checksum
	}
	return nil
}

// HasChecksums reads a download's destination file and reports whether it matches the checksums in the spec.
func (in *Inspector) HasChecksums(ctx context.Context, spec *request.Spec, etag string) bool {
	sums, err := readChecksums(ctx, in.downloadedFile(ctx, spec), etag, spec.Checksums())
	return err == nil && slices.Equal(sums[1:], spec.Checksums())
}

func (in *Inspector) resultFile(ctx context.Context, spec *request.Spec, done *transfer.State) (filemove.File, error) {
	if spec.Direction == request.Upload {
		return in.uploadedFile(ctx, spec, done)
	}
	return in.downloadedFile(ctx, spec), nil
}

func (in *Inspector) downloadedFile(ctx context.Context, spec *request.Spec) filemove.File {
	return filemove.File{Backend: in.Stores.For(ctx).DestinationStore(spec), At: backend.At(spec.Destination.URL())}
}

// ResultMissing reports whether the file written by a completed transfer is known to be gone. spec must have the same
// destination as that transfer, and provides the credentials.
func (in *Inspector) ResultMissing(ctx context.Context, spec *request.Spec, done *transfer.State) bool {
	result, err := in.resultFile(ctx, spec, done)
	if err != nil {
		return false
	}
	there, err := describeResult(ctx, result)
	return err == nil && there.Missing
}
