package transferactor

import (
	"cmp"
	"context"
	"io"

	"godwit/actors/internal/copying/ends"
	"godwit/actors/internal/copying/spool"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// keptCheck examines an existing destination file that the transfer would keep instead of overwriting.
type keptCheck struct {
	stores ends.Stores
	spool  *spool.Spool
	spec   request.Spec
	at     backend.Location
}

// keptCheck returns a check for an existing destination file, or nil if no such file could satisfy the transfer.
func (t *transferActor) keptCheck() *keptCheck {
	if !t.state.ExaminesKept() && !t.state.Spec.ComparesExisting() && !t.state.Spec.KeepsByChecksum() {
		return nil
	}
	return t.newKeptCheck()
}

func (t *transferActor) newKeptCheck() *keptCheck {
	k := &keptCheck{stores: t.cfg.Stores, spool: t.cfg.Spool, spec: t.state.Spec}
	k.at = backend.LocationOf(&k.spec, k.spec.Destination)
	if t.uploads() {
		k.at.Place = place.Of(t.state.SendURL())
	}
	return k
}

// review post-processes a "destination exists" event: it examines the existing file and returns the resulting event
// instead. It returns other events unchanged. k may be nil.
func (k *keptCheck) review(ctx context.Context, ev transfer.Event) transfer.Event {
	if k == nil || !reportsExisting(ev) {
		return ev
	}
	examine := k.examine
	if k.spec.ComparesExisting() {
		examine = k.compare
	}
	examined, err := examine(ctx)
	switch {
	case err == nil:
		return examined
	case k.spec.Direction == request.Upload:
		return transfer.SendFailed{Err: backend.AsError(err)}
	}
	return storeFailed(err)
}

// beforeFetching checks whether an existing destination file makes the download unnecessary. It is used when
// [transfer.State.KeepsEqual] is true. An unreadable file is treated as missing.
func (k *keptCheck) beforeFetching(ctx context.Context) transfer.Event {
	examined, err := k.examine(ctx)
	if err != nil {
		return transfer.DestinationFree{}
	}
	return examined
}

// reportsExisting reports whether ev says that the destination exists. This includes a file that another writer created
// while the transfer was running.
func reportsExisting(ev transfer.Event) bool {
	switch ev := ev.(type) {
	case transfer.DestinationExists:
		return true
	case transfer.StoreFailed:
		return ev.Exists
	case transfer.SendFailed:
		return ev.Err.Code == errcode.DestExists && !ev.Unknown
	}
	return false
}

// compare checks that the destination has the same content as the source. If it differs or cannot be compared, compare
// fails with dest.exists. Temporary errors are returned unchanged.
func (k *keptCheck) compare(ctx context.Context) (examined transfer.KeptExamined, _ error) {
	findCopy := k.stores.FindCopy
	if k.spec.Piped() {
		findCopy = k.findCopyOfPipe
	}
	proof, err := findCopy(ctx, &k.spec)
	switch {
	case backend.IsTransient(err), errcode.Has(err, errcode.DestExists):
		return examined, err
	case proof == nil:
		return examined, errcode.Errorf(errcode.DestExists, "destination already exists, and cannot be compared with the source")
	}
	examined.Size = proof.Source.Size
	examined.Digests = transfer.Digested{Sums: k.spec.Checksums()} // findCopy verified them
	return examined, nil
}

func (k *keptCheck) examine(ctx context.Context) (examined transfer.KeptExamined, _ error) {
	store, err := k.stores.Destination(&k.spec)
	if err != nil {
		return examined, err
	}
	if !k.spec.HasChecksum() {
		info, err := store.Stat(ctx, k.at)
		if err != nil || info.Size >= 0 {
			return transfer.KeptExamined{Size: info.Size}, err
		}
	}
	resp, err := store.Open(ctx, k.at.Request())
	if err != nil {
		return examined, err
	}
	defer func() { _ = resp.Body.Close() }()
	var algorithms []string
	for _, sum := range k.spec.Checksums() {
		algorithms = append(algorithms, sum.Algorithm)
	}
	digester := content.NewDigester(algorithms...)
	for err == nil && ctx.Err() == nil { // reading a local file ignores ctx
		var n int64
		n, err = io.CopyN(digester, resp.Body, backend.StreamBuffer)
		examined.Size += n
	}
	if err != io.EOF { //nolint:errorlint // a wrapped EOF is a lost connection
		return examined, cmp.Or(err, ctx.Err())
	}
	examined.ETag = resp.File.ETag
	examined.Digests.Sums = digester.Sums()
	return examined, nil
}
