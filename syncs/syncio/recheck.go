package syncio

import (
	"context"

	"godwit/syncs/filetree"
	"godwit/syncs/plan"
)

// needsRecheck reports whether the destination still has its recorded version, but may have been rewritten so soon
// after being recorded that the version did not change.
func (v *verifier) needsRecheck(e *plan.Entry) bool {
	was := e.Synced
	if was == nil || !was.RecentDestination || v.rules.Compare == plan.CompareChecksum {
		return false
	}
	return was.Destination.Same(e.Destination)
}

// recheck reads a destination file that may have been rewritten without its version changing, and compares it with the
// recorded checksum. It executes the Verify action if needsRecheck is true.
func (v *verifier) recheck(ctx context.Context, e *plan.Entry) error {
	was := *e.Synced
	there, err := v.reader.readDestination(ctx, e.Path, e.Synced.Destination.Size)
	e.ComparedBytes += there.Version.Size
	switch {
	case err != nil && filetree.IsDenied(err):
		// The server accepts uploads but not downloads, so only the version can be checked.
		was.RecentDestination = false
	case err != nil:
		return v.differs(e, err)
	case was.HasCRC64 && was.CRC64 != there.CRC64:
		v.rules.Differs(e)
		if e.Action == plan.Copy && was.Source.Same(e.Source) {
			e.Outcome = plan.Repaired
		}
		return nil
	default:
		e.Destination = new(filetree.Recorded(e.Destination, there.Version))
		was.RecentDestination = v.rules.InSync(was.Source, *e.Destination).RecentDestination
	}
	sameSource := was.Source.Same(e.Source) && !was.Recent
	copyChecked := was.HasCRC64 || err != nil
	if sameSource && !v.rules.Unverified(e) && copyChecked {
		synced, err := v.policy.correctMode(ctx, v.attributes, e, &was)
		if err == nil {
			e.Succeed(e.Outcome, synced)
		}
		return err
	}
	if err == nil {
		was.CRC64 = there.CRC64
		was.HasCRC64 = true
	}
	e.Synced = &was
	return v.verify(ctx, e)
}
