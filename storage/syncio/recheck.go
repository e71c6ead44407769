package syncio

import (
	"context"

	"godwit/storage/filetree"
	"godwit/transfer/syncs"
)

// needsRecheck reports whether the destination has its recorded version, but may have been
// rewritten so soon after it was recorded that the version does not show it.
func (v *verifier) needsRecheck() bool {
	was := v.Synced
	if was == nil || !was.RecentDestination || v.rules.Compare == syncs.CompareChecksum {
		return false
	}
	return was.Destination.Same(v.Destination)
}

// recheck executes the action Verify for such a destination, by reading it.
func (v *verifier) recheck(ctx context.Context) error {
	was := *v.Synced
	there, err := v.reader.readDestination(ctx)
	switch {
	case err != nil && !filetree.IsMissing(err) && filetree.IsRefused(err):
		// The server accepts files but does not send them, so its version is all that is known.
		was.RecentDestination = false
	case err != nil:
		return v.differs(err)
	case was.HasCRC64 && was.CRC64 != there.CRC64:
		v.rules.Differs(&v.Entry)
		if v.Action == syncs.Copy && was.Source.Same(v.Source) {
			v.Outcome = syncs.Repaired
		}
		return nil
	default:
		v.Destination = new(filetree.Recorded(v.Destination, there.Version))
		was.RecentDestination = v.rules.InSync(was.Source, *v.Destination).RecentDestination
	}
	sameSource := was.Source.Same(v.Source) && !was.Recent
	if sameSource && !v.rules.Unverified(&v.Entry) && (was.HasCRC64 || err != nil) {
		v.Succeed(v.Outcome, &was)
		return nil
	}
	if err == nil {
		was.CRC64 = there.CRC64
		was.HasCRC64 = true
	}
	v.Synced = &was
	return v.verify(ctx)
}
