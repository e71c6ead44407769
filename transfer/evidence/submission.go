package evidence

import (
	"cmp"
	"time"

	"godwit/transfer/clock"
	"godwit/transfer/content"
)

const (
	// clockTolerance allows for rounding: a remote file's age is computed from two timestamps with one-second
	// precision.
	clockTolerance = 2 * time.Second
	// presumeAfter is how long after submission a job with a retry period is assumed to have been delayed.
	presumeAfter = 3 * time.Second
)

// Submission records when a job was submitted. A delayed job must not replace or remove files that were written after
// that time.
type Submission struct {
	// Time is when the job was submitted, or last repeated.
	Time time.Time `record:"time"`
	// Delayed reports whether the job was delayed by an outage, a pause or a crash. Only delayed jobs check file
	// timestamps, because that costs one request per file.
	Delayed bool `record:"waited"`
	// presumed is set if Delayed was inferred only from the job's age.
	presumed bool
}

// MayBeDelayed reports whether a job with the given retry period is delayed, or would be treated as delayed if it ran
// long enough.
func (o Submission) MayBeDelayed(retryFor time.Duration) bool {
	return o.Delayed || (retryFor > 0 && !o.Time.IsZero())
}

// ForDestination returns the Submission to use when deciding whether a job may replace or delete a destination file. A
// job with a retry period is treated as delayed once it is a few seconds old, because delays caused by a queue, a full
// node or a busy host are not recorded.
func (o Submission) ForDestination(retryFor time.Duration, now time.Time) Submission {
	if !o.Delayed && o.MayBeDelayed(retryFor) && now.Sub(o.Time) > presumeAfter {
		o.Delayed = true
		o.presumed = true
	}
	return o
}

// ForSource returns the Submission to use when deciding whether a job may move a source file. If the clock was not set
// at submission, it assumes the latest possible time, since a file that is moved is not lost. This does not apply to
// the destination: a file there is replaced or deleted only if it is known to be older.
func (o Submission) ForSource(now time.Time, gaps clock.Gaps) Submission {
	if clock.WasUnset(o.Time, now) {
		o.Time = o.Time.Round(0).Add(gaps.Missed(o.Time, o.Time, now))
	}
	return o
}

// Yields reports whether the job must leave a file alone, because the job was delayed and the file was written after it
// was submitted. now is when the file's version was retrieved. Yields returns false if the file has no timestamp.
func (o Submission) Yields(file *content.Version, now time.Time) bool {
	// Prefer the ctime, which also reveals a copy that kept its original's modification time.
	written := cmp.Or(file.Changed, file.ModTime)
	if !o.Delayed || written.IsZero() {
		return false
	}
	// If the delay is only assumed, use the modification time instead of the ctime. A job that is merely slow must not
	// fail because a chmod, a snapshot or an earlier job's copy updated the ctime.
	if o.presumed && !file.ModTime.IsZero() && file.ModTime.Before(written) {
		written = file.ModTime
	}
	latest := now.Add(content.MaxAhead)
	if file.Precision >= time.Second {
		// The server's clock may differ from ours by hours, so convert the timestamp to our clock by way of the file's
		// age, which is the same on both.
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
	// Check the timestamp against both clocks, because a client may have set it using its own clock rather than the
	// server's. Skip that second check if the server's clock is ahead, as it may be east of UTC: a client's timestamp
	// then looks the same as one that the server assigned a few hours earlier.
	ambiguous := offset > 0 && offset < content.MaxAhead
	byServer := sinceOrder(modified.Add(-offset))
	byClient := !ambiguous && sinceOrder(modified)
	mayBeNewer := byServer || byClient
	return o.Delayed && mayBeNewer
}

// YieldsUnzoned is like [Submission.Yields], but for a timestamp whose time zone is unknown. Such a timestamp is
// unreliable, so it returns false if the job is only assumed to be delayed.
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
