package transferactor

import (
	"context"
	"errors"
	"net/http" //nolint:depguard // only for its statuses; no request is made here
	"time"

	"godwit/actors/internal/copying/ends"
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
	spec       request.Spec
	// at is the file that the transfer writes. replaces is set if an existing file would be overwritten.
	at       backend.Location
	replaces bool
	// tokens identify the files that this download published itself.
	tokens transfer.Tokens
	// replaceable is [transfer.State.Replaceable].
	replaceable string
}

// newerCheck returns the check, or nil if the transfer cannot be delayed.
func (t *transferActor) newerCheck() *newerCheck {
	s := &t.state
	if !s.MayBeDelayed() {
		return nil
	}
	n := &newerCheck{submission: s.Submission(), stores: t.cfg.Stores, spec: s.Spec, tokens: s.ResultTokens(), replaceable: s.Replaceable}
	n.at = backend.LocationOf(&n.spec, n.spec.Destination)
	n.replaces = n.spec.Replaces()
	if t.uploads() {
		n.at.Place = place.Of(s.SendURL())
		n.replaces = n.replaces || (n.putsOverHTTP() && s.WritesFile())
	}
	return n
}

// destinationSubmission returns the submission that limits which files the transfer may replace now. Its Delayed field
// is false if there is nothing to check.
func (n *newerCheck) destinationSubmission() evidence.Submission {
	if n == nil || !n.replaces {
		return evidence.Submission{}
	}
	return n.submission.ForDestination(n.spec.RetryFor, time.Now())
}

// forWrite returns the context for the write that follows the destination check. If that write has to wait for a long
// time, the check is repeated. The arguments are the same as for [newerCheck.destination].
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
		// This is a different file, so check its ctime even if the delay is only presumed. The ctime reveals a rename
		// or cp -p.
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

// move checks a move's source, and also its destination if the move may be a rename.
func (n *newerCheck) move(ctx context.Context, src filemove.File, renames bool) error {
	// An upload from a disk or a bucket is already pinned to the version that its command found. If it failed here, the
	// next command in an hourly job could not cancel it.
	if n == nil || (n.spec.Direction == request.Upload && !n.spec.BetweenServers()) {
		return nil
	}
	if !n.submission.Delayed && (!renames || !n.destinationSubmission().Delayed) {
		return nil
	}
	source, err := src.Backend.Stat(ctx, src.At)
	switch {
	case err != nil:
		return n.ifTemporary(err)
	case filecompare.IsWrittenAfter(n.submission, src.At, filecompare.Dated(&source)):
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
	// An upload-only endpoint may always fail other requests. An upload that was merely queued therefore proceeds after
	// any error. If the server is down, the upload fails too, and the next attempt checks again.
	status := backend.AsError(err).Status
	if !n.submission.Delayed || status == http.StatusInternalServerError || status == http.StatusNotImplemented {
		return nil
	}
	return err
}

// yielded returns a Yielded event if err reports a newer file. For any other error it returns the event otherwise.
func (n *newerCheck) yielded(err error, otherwise transfer.Event) transfer.Event {
	switch {
	case errors.Is(err, errNewerSource):
		return transfer.Yielded{SubmittedAt: n.submission.Time, Err: errcode.NewerSource()}
	case n != nil && errcode.Has(err, errcode.DestChanged):
		return transfer.Yielded{SubmittedAt: n.submission.Time, Err: backend.AsError(err)}
	}
	return otherwise
}
