package evidence

import (
	"cmp"
	"time"

	"godwit/transfer/content"
)

const (
	// clockTolerance allows for rounding: a remote file's age is computed from two timestamps with one-second
	// precision.
	clockTolerance = 2 * time.Second
	// presumeAfter is the age at which a job with a retry period is presumed to be delayed.
	presumeAfter = 3 * time.Second
)

// Submission records when a job was submitted. The job may replace and remove only the files that existed at that time.
type Submission struct {
	// Time is when the job was submitted, or last repeated.
	Time time.Time `record:"time"`
	// Delayed reports that the job was delayed by an outage, a pause or a crash. Other jobs do not check the times of
	// files, which would cost a request for each.
	Delayed bool `record:"waited"`
	// presumed is set if Delayed was inferred only from the job's age.
	presumed bool
}

// MayBeDelayed reports whether a job with the given retry period is delayed, or will be presumed so if it takes long.
func (o Submission) MayBeDelayed(retryFor time.Duration) bool {
	return o.Delayed || (retryFor > 0 && !o.Time.IsZero())
}

// ForDestination returns the submission that limits what a job may replace or delete. Delays caused by a queue, a full
// node or a busy host are not recorded, so a job with a retry period counts as delayed once it is a few seconds old.
func (o Submission) ForDestination(retryFor time.Duration, now time.Time) Submission {
	if !o.Delayed && o.MayBeDelayed(retryFor) && now.Sub(o.Time) > presumeAfter {
		o.Delayed = true
		o.presumed = true
	}
	return o
}

// Yields reports whether the job is delayed and the file was written after the job was submitted. now is when the
// version was received. If the file has no timestamp, Yields returns false and the job proceeds.
func (o Submission) Yields(file *content.Version, now time.Time) bool {
	// Prefer the ctime, which also reveals a copy that kept its original's modification time.
	written := cmp.Or(file.Changed, file.ModTime)
	if !o.Delayed || written.IsZero() {
		return false
	}
	// A job that is merely slow must not fail because of chmod, a snapshot or the copies of an earlier job.
	if o.presumed && !file.ModTime.IsZero() && file.ModTime.Before(written) {
		written = file.ModTime
	}
	latest := now.Add(content.MaxAhead)
	if file.Precision >= time.Second {
		// The server's clock may differ from ours by hours, but the file's age is the same on both.
		age := cmp.Or(file.Seen, now).Sub(written)
		written = now.Add(-age - clockTolerance)
		if o.presumed {
			latest = now.Add(clockTolerance) // a later date was set by a client
		}
	}
	return written.After(o.Time) && written.Before(latest)
}

// YieldsByClock is like [Submission.Yields], for a file on a server whose clock was measured to be ahead of ours by offset.
func (o Submission) YieldsByClock(modified time.Time, offset time.Duration, now time.Time) bool {
	sinceOrder := func(t time.Time) bool {
		t = t.Add(-clockTolerance)
		return t.After(o.Time) && t.Before(now.Add(clockTolerance))
	}
	// A date set by a client follows that client's clock. East of UTC, such a date is indistinguishable from one that
	// the server assigned a few hours earlier.
	ambiguous := offset > 0 && offset < content.MaxAhead
	return o.Delayed && (sinceOrder(modified.Add(-offset)) || (!ambiguous && sinceOrder(modified)))
}

// YieldsUnzoned is like [Submission.Yields], for a date whose time zone is unknown. Such a date is too weak to fail a job
// whose delay is only presumed.
func (o Submission) YieldsUnzoned(file *content.Version, now time.Time) bool {
	return !o.presumed && o.Yields(file, now)
}

// YieldsToWrite is like [Submission.Yields], but requires that the file was created or modified after the job was submitted.
// The function created returns the file's creation time, or zero if that is unknown.
func (o Submission) YieldsToWrite(file *content.Version, created func() time.Time, now time.Time) bool {
	if file.Changed.IsZero() {
		o.presumed = true // a date in the future is from a client, or from a server east of UTC
		return o.Yields(file, now)
	}
	o.presumed = false
	if !o.Yields(file, now) {
		return false
	}
	return file.ModTime.After(o.Time) || created().After(o.Time)
}
