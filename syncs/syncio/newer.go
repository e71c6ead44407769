package syncio

import (
	"context"
	"time"

	"godwit/storage/backend"
	"godwit/storage/filecompare"
	"godwit/syncs/filetree"
	"godwit/syncs/plan"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/evidence"
)

// This file keeps a run that has waited from replacing, moving or deleting files that were written after its order.

// newerCheck looks for such files on behalf of one entry.
type newerCheck struct {
	*page
	learned *learned
	// replaceable is the newer version of the destination that has turned out to be no loss, or nil.
	replaceable *content.Version
}

// order returns the order of the run. Files that are retried have waited before the sync has learned of that.
func (n *newerCheck) order() evidence.Order {
	order := n.rules.Order.Order
	order.Waited = order.Waited || n.learned.hasWaited.Load()
	return order
}

// leaveSource fails the entry of a move if its source is newer than the order.
func (n *newerCheck) leaveSource(ctx context.Context, e *plan.Entry) error {
	order := n.order()
	if !order.Waited || !n.rules.RemoveSource || (e.Action != plan.Copy && e.Action != plan.Verify) {
		return nil
	}
	var newer bool
	if e.Source.Changed.IsZero() {
		info, found, err := n.source.look(ctx, e.Path)
		if !found {
			return err
		}
		newer = filecompare.IsNewer(order, &info)
	} else {
		// The move itself changes the status of a file when it takes another hard link to it, so the listing decides.
		newer = order.Yields(e.Source, time.Now())
	}
	if newer {
		e.Fail(errcode.NewerSource())
	}
	return nil
}

// isRewrittenAfterOrder reports whether the source of a move that has waited has changed since its plan, and is
// newer than the order.
func (p *pair) isRewrittenAfterOrder(planned, now content.Version) bool {
	planned.Changed = time.Time{} // the move itself changes it, by taking another hard link to the file
	return p.rules.RemoveSource && p.rules.SourceChanged(planned, now) && p.rules.Order.Yields(&now, time.Now())
}

// keepDestination fails if the copy of an entry would replace a file that somebody else has written after the order.
// It is called before the source is opened, which some servers allow only once, and again just before the write.
func (n *newerCheck) keepDestination(ctx context.Context, e *plan.Entry) error {
	order := n.order()
	if !order.Waited || e.Destination == nil {
		return nil
	}
	x := n.destination
	there, found, err := x.look(ctx, e.Path)
	if !found {
		return err
	}
	now := x.Version(there)
	if n.rules.Backups && x.Local != nil {
		there.Changed = time.Time{} // an interrupted attempt has changed it, by linking the file as a backup
	}
	if !filecompare.IsNewer(order, &there) || (n.replaceable != nil && n.replaceable.Same(&now)) {
		return nil
	}
	own, err := n.isOwnCopy(ctx, e, now)
	if !own && err == nil {
		err = n.replacement(e).Check(ctx, order, &there)
	}
	if err == nil {
		n.replaceable = &now
	}
	return err
}

func (n *newerCheck) replacement(e *plan.Entry) *filecompare.Replacement {
	x := n.destination
	r := &filecompare.Replacement{Backend: x.Backend, At: x.At(e.Path), Size: e.Source.Size, InPlace: x.inPlace}
	r.CRC64 = func(ctx context.Context, size int64) (uint64, error) {
		e.Opened = true
		return filecompare.ReadCRC64(ctx, n.source.Backend, n.source.At(e.Path), size)
	}
	if e.Source.Kind != content.Regular {
		r.Size = content.UnknownSize
	}
	return r
}

// isOwnCopy reports whether the destination is the file that the index records. A snapshot of hard links or chmod changes
// only the status time of a file. So does a writer that restores the modification time, and the content tells them apart.
func (p *pair) isOwnCopy(ctx context.Context, e *plan.Entry, now content.Version) (bool, error) {
	own := e.OwnCopy()
	if own == nil {
		return false, nil
	}
	was := own.Destination
	was.Changed = now.Changed
	if same := was.Same(&now); !same || !own.HasCRC64 || own.Destination.Changed.Equal(now.Changed) {
		return same, nil
	}
	crc, err := p.VerifyContent(ctx, e.Path)
	return crc == own.CRC64, err
}

// isNewerThanOrder reports whether a file that is about to be deleted was written by somebody else after the order.
func (d *deleter) isNewerThanOrder(ctx context.Context, e *plan.Entry) (bool, error) {
	order := d.rules.Order.Order
	if !order.Waited {
		return false, nil
	}
	there, found, err := d.destination.look(ctx, e.Path)
	if !found || !filecompare.IsNewer(order, &there) {
		return false, err
	}
	own, err := d.isOwnCopy(ctx, e, d.destination.Version(there))
	return !own, err
}

// look describes a file for its time. If the place refuses that, there is no evidence, and the work proceeds.
func (x *side) look(ctx context.Context, path string) (_ backend.Info, found bool, _ error) {
	info, err := x.Describe(ctx, path)
	if err != nil && filetree.IsRefused(err) {
		return info, false, nil
	}
	return info, err == nil, err
}
