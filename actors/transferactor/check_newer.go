package transferactor

import (
	"context"
	"errors"
	"net/http" //nolint:depguard // only for its statuses; no request is made here
	"time"

	"godwit/actors/internal/copying/ends"
	"godwit/actors/internal/scheduling/admission"
	"godwit/internal/hostgate"
	"godwit/storage/backend"
	"godwit/storage/filecompare"
	"godwit/storage/filecopy"
	"godwit/storage/filemove"
	"godwit/transfer"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/evidence"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// newerCheck keeps a delayed transfer from replacing or moving files that were written after it was submitted. Its
// methods accept a nil receiver, and return nil if the transfer may proceed.
type newerCheck struct {
	submission evidence.Submission
	stores     ends.Stores
	clock      *admission.Clock
	spec       request.Spec
	// at is the file that the transfer writes. replaces is set if an existing file would be overwritten.
	at       backend.Location
	replaces bool
	// tokens identify the files written by this download, as opposed to another writer.
	tokens transfer.Tokens
	// replaceable is [transfer.State.Replaceable].
	replaceable string
}

// newerCheck returns a check for files written after the transfer was submitted, or nil if the transfer can never be
// delayed.
func (t *transferActor) newerCheck() *newerCheck {
	s := &t.state
	if !s.MayBeDelayed() {
		return nil
	}
	n := &newerCheck{submission: s.Submission(), stores: t.cfg.Stores, spec: s.Spec, tokens: s.ResultTokens(), replaceable: s.Replaceable}
	n.clock = &t.cfg.Links.Clock
	n.at, n.replaces = t.writtenFile()
	return n
}

// writtenFile returns the file that the transfer writes, and reports whether an existing file would be overwritten.
func (t *transferActor) writtenFile() (at backend.Location, replaces bool) {
	s := &t.state
	at = backend.LocationOf(&s.Spec, s.Spec.Destination)
	if !t.uploads() {
		return at, s.Spec.Replaces()
	}
	at.Place = place.Of(s.SendURL())
	return at, s.Spec.Replaces() || (!at.Scheme().ServesFiles() && s.WritesFile())
}

// destinationSubmission returns the time at which the transfer was submitted, for deciding whether an existing
// destination file is newer and must not be replaced. The result's Delayed field is false if that check is not needed.
func (n *newerCheck) destinationSubmission() evidence.Submission {
	if n == nil || !n.replaces {
		return evidence.Submission{}
	}
	return n.submission.ForDestination(n.spec.RetryFor, time.Now())
}

// forWrite returns the context to use for the write once the destination has passed the check for a newer file. If the
// write is then held up for a long time, the context makes it repeat the check first. The arguments are the same as for
// [newerCheck.destination].
func (n *newerCheck) forWrite(ctx context.Context, size int64, crc func(context.Context, int64) (uint64, error)) context.Context {
	if n == nil || !n.replaces {
		return ctx
	}
	return hostgate.WithCheckedWrites(ctx, func(ctx context.Context) error { return n.destination(ctx, size, crc) })
}

// putsOverHTTP reports whether the destination is a web server, where the server decides what an upload replaces.
func (n *newerCheck) putsOverHTTP() bool {
	return n.spec.Direction == request.Upload && !n.at.Scheme().ServesFiles()
}

// destination checks the file that new content is about to replace. For the arguments, see [filecompare.Replacement].
func (n *newerCheck) destination(ctx context.Context, size int64, crc func(context.Context, int64) (uint64, error)) error {
	submission := n.destinationSubmission()
	if !submission.Delayed {
		return nil
	}
	store, err := n.stores.Destination(&n.spec)
	if err != nil {
		return nil //nolint:nilerr // the write reports it
	}
	there, err := store.Stat(ctx, n.at)
	if err != nil || n.tokens.Contain(there.Token) {
		return n.ifTemporary(err)
	}
	if n.replaceable != "" {
		if n.replaceable == backend.WithoutChangeTime(there.ETag) {
			return nil // at most its mode, links or attributes changed
		}
		// The destination is no longer the file that we were allowed to replace. Force the stricter check for delayed
		// transfers, which looks at the ctime, because a newer file put there by a rename or cp -p keeps its old mtime.
		submission = evidence.Submission{Time: submission.Time, Delayed: true}
	}
	to := filecompare.Destination{Backend: store, At: n.at, InPlace: n.spec.Outgoing.InPlace || n.putsOverHTTP()}
	r := filecompare.Replacement{Destination: to, Size: size, CRC64: crc}
	return r.Check(ctx, submission, &there)
}

// beforePublishing checks a download's destination. It returns the context for the write, or an event if the write must
// not happen.
func (n *newerCheck) beforePublishing(ctx context.Context, to *filecopy.Target) (context.Context, transfer.Event) {
	size := to.Size
	if to.NoCRC64 { // a server-side copy has no checksum to compare
		size = content.UnknownSize
	}
	crc := func(context.Context, int64) (uint64, error) { return to.CRC64, nil }
	if err := n.destination(ctx, size, crc); err != nil {
		return ctx, n.yielded(err, storeFailed(err))
	}
	return n.forWrite(ctx, size, crc), nil
}

// move checks that a move's source was not written after the transfer was submitted. If the move may be done by
// renaming, it checks the destination too.
func (n *newerCheck) move(ctx context.Context, src filemove.File, renames bool) error {
	if n == nil {
		return nil
	}
	// Skip uploads from a disk or bucket, which are already pinned to the source version seen at submission. If such an
	// upload failed here, the next run of an hourly job could not cancel it.
	if n.spec.Direction == request.Upload && !n.spec.BetweenServers() {
		return nil
	}
	if !n.submission.Delayed && (!renames || !n.destinationSubmission().Delayed) {
		return nil
	}
	source, err := src.Backend.Stat(ctx, src.At)
	switch {
	case err != nil:
		return n.ifTemporary(err)
	case filecompare.IsWrittenAfter(n.submission.ForSource(n.clock.Read()), src.At, filecompare.Dated(&source)):
		return errNewerSource
	case !renames:
		return nil
	}
	return n.destination(ctx, source.Size, func(ctx context.Context, size int64) (uint64, error) {
		return filecompare.ReadCRC64(ctx, src.Backend, src.At, size)
	})
}

var errNewerSource = errors.New("source changed after the transfer was submitted")

// ifTemporary returns err, the result of a Stat call, if a retry may succeed. Any other error, such as a missing file
// or a write-only login, is no evidence of a newer file and is ignored.
func (n *newerCheck) ifTemporary(err error) error {
	if !backend.IsTransient(err) {
		return nil
	}
	if !n.putsOverHTTP() || backend.IsBusy(err) {
		return err
	}
	// Some web servers accept uploads but reject every other request, so ignore the failed Stat if the upload merely
	// waited in the queue, or if the status is 500 or 501. If the server really is down, the upload fails too, and the
	// next attempt repeats the check.
	status := backend.AsError(err).Status
	unsupported := status == http.StatusInternalServerError || status == http.StatusNotImplemented
	if !n.submission.Delayed || unsupported {
		return nil
	}
	return err
}

// yielded converts an error from the check into an event. If err means that a newer file exists, the event is Yielded,
// so that the transfer leaves that file alone. For any other error, it returns the event passed as otherwise.
func (n *newerCheck) yielded(err error, otherwise transfer.Event) transfer.Event {
	switch {
	case errors.Is(err, errNewerSource):
		return transfer.Yielded{SubmittedAt: n.submission.Time, Err: errcode.NewerSource()}
	case n != nil && errcode.Has(err, errcode.DestChanged):
		return transfer.Yielded{SubmittedAt: n.submission.Time, Err: backend.AsError(err)}
	}
	return otherwise
}
