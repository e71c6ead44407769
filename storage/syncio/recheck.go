package syncio

import (
	"context"

	"godwit/transfer/syncs"
)

// needsRecheck reports whether the destination has its recorded version, but may have been
// rewritten so soon after it was recorded that the version does not show it.
func (t *task) needsRecheck() bool {
	was := t.Synced
	if was == nil || !was.RecentDestination || t.rules.Compare == syncs.CompareChecksum {
		return false
	}
	return was.Destination.Same(t.Destination)
}

// recheck executes the action Verify for such a destination, by reading it.
func (t *task) recheck(ctx context.Context) error {
	was := *t.Synced
	there, err := t.readDestination(ctx)
	switch {
	case err != nil && !isMissing(err) && isRefused(err):
		// The server accepts files but does not send them, so its version is all that is known.
		was.RecentDestination = false
	case err != nil:
		return t.differs(err)
	case was.HasCRC64 && was.CRC64 != there.crc:
		t.rules.Differs(&t.Entry)
		if t.Action == syncs.Copy && was.Source.Same(t.Source) {
			t.Outcome = syncs.Repaired
		}
		return nil
	default:
		t.Destination = new(recorded(t.Destination, there.version))
		was.RecentDestination = t.rules.InSync(was.Source, *t.Destination).RecentDestination
	}
	sameSource := was.Source.Same(t.Source) && !was.Recent
	if sameSource && !t.rules.Unverified(&t.Entry) && (was.HasCRC64 || err != nil) {
		t.Succeed(t.Outcome, &was)
		return nil
	}
	if err == nil {
		was.CRC64 = there.crc
		was.HasCRC64 = true
	}
	t.Synced = &was
	return t.verify(ctx)
}
