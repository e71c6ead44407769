package current

// This file decides what to do about a request whose destination may already have a file or a transfer. Every command
// and client leaves that decision to [Decide].

// IfExists says what a request may do with an existing file.
type IfExists int

// IfExists values.
const (
	// Update replaces only an unmodified file that the same request downloaded earlier.
	Update IfExists = iota
	// KeepIdentical never replaces a file, and accepts one that has the requested content.
	KeepIdentical
	// Fail never replaces a file, and accepts only one that the same request wrote.
	Fail
	// Skip accepts any file.
	Skip
	// Overwrite replaces any file that is not current.
	Overwrite
)

// Request describes a request to make a destination current.
type Request struct {
	IfExists IfExists
	// Named is set if the user chose the ID, so that no second transfer can be created.
	Named        bool
	Upload, Move bool
	// Spooled is set if the content comes from the client. Only a transfer can deliver or delete it.
	Spooled bool
	// HasEffects is set for a download that must not be sent just to compare the response, such as a POST.
	HasEffects bool
	// HasChecksum is set if any file with the declared checksums satisfies the request.
	HasChecksum bool
	// IfNewer lets size and time prove that a file of unknown origin is current.
	IfNewer bool
	// Continue treats a file of unknown origin as the beginning of the content.
	Continue bool
	// Start is set if the transfer is to run now. Detached is set if nobody waits for it.
	Start, Detached bool
}

// Phase is the state of an earlier transfer, as far as it matters to [Decide].
type Phase int

// Phase values.
const (
	// Waiting is the phase of a transfer that will run without another request.
	Waiting Phase = iota
	Running
	// Stopped is the phase of a transfer that runs only once it is started or resumed.
	Stopped
	Failed
	Canceled
	Completed
)

// Earlier describes an earlier transfer in relation to a request.
type Earlier struct {
	Phase Phase
	// OfThisCall is set if an earlier attempt of the same call created the transfer.
	OfThisCall bool
	// SameRequest is set if the transfer has the same URLs and user. SameSource also allows a renewed signature, and
	// SamePath also another host.
	SameRequest, SameSource, SamePath bool
	// Background is set if a background job waits for the transfer.
	Background bool
	// Failing is set if the last attempt ended with an error.
	Failing bool
	// Asleep is set if a request that starts the transfer has to start, resume or retry it.
	Asleep bool
	// Opened is set if the transfer is copying a version of its source, and would not notice a newer one. Pinned is set
	// if it cannot switch to one either.
	Opened, Pinned bool
	// Opening is set if the transfer has sent its request, and the version in the response is not known yet.
	Opening bool
	// Resumable is set if the transfer keeps its data when it is paused.
	Resumable bool
	// MustFinish is set if an interruption could lose or duplicate data.
	MustFinish bool
	// Reported is set if a caller has already been told that this move completed.
	Reported bool
	// Conflict is set once the transfer rejected the request.
	Conflict Conflict
}

// Conflict is the reason why an earlier transfer cannot serve a request.
type Conflict int

// Conflict values.
const (
	NoConflict Conflict = iota
	// OtherOptions means that the transfer cannot take the options of the request.
	OtherOptions
	// OtherDisk means that the transfer was created for a disk that has been replaced.
	OtherDisk
	// Overtaken means that the transfer failed, and that a later one wrote its destination.
	Overtaken
)

// Origin says who wrote the file at a destination.
type Origin int

// Origin values.
const (
	// NoFile means that the destination does not exist.
	NoFile Origin = iota
	// Foreign is the origin of a file that the same request did not write.
	Foreign
	// Own is the origin of a file that the same request wrote, and that is unmodified.
	Own
	// Edited is the origin of a file that the same request wrote, and that has other content now.
	Edited
	// Unverified is the origin of a file that the same request wrote, if nothing shows whether it was modified.
	Unverified
)

// File describes the file at the destination of a download.
type File struct {
	Origin Origin
	// Recorded is set if the record of a completed download has the source's version.
	Recorded bool
	// OfThisRun is set if the file belongs to the run of a list that the request continues.
	OfThisRun bool
	// Suspect is set if the file was downloaded with a warning about its content.
	Suspect bool
	// WrongSize is set if the file does not have the declared size.
	WrongSize bool
	// Continuable is set if a download can resume from the file.
	Continuable bool
}

// Answer is the result of comparing something with the source or with the declared checksums.
type Answer int

// Answer values.
const (
	NotAsked Answer = iota
	Same
	Changed
	// Unknown means that the source has no validator that could show a change.
	Unknown
	// Refused means that the source responded with a permanent error, and Unavailable that it may respond later.
	Refused
	Unavailable
)

// Facts holds what is known about the destination and the source of a request.
type Facts struct {
	// Last is the earlier transfer, or nil. For an upload or a named request, it is the latest with the request's ID.
	// Otherwise it is the unfinished download to the destination, or else the latest one.
	Last *Earlier
	// Occupied is set once a new transfer was rejected because the destination exists.
	Occupied bool
	// File is nil until the destination has been examined.
	File *File
	// Checksum compares the file with the declared checksums. Length compares its size with the source's: it is
	// Changed if the file is shorter.
	Checksum, Length Answer
	// Result compares a completed transfer or an existing file with the source. Progress compares the version that an
	// unfinished transfer is copying.
	Result, Progress Answer
	// Interrupted is set once the call has paused Last or waited for its end, and Awaited once it has waited for its
	// response. Repeated is set once Last accepted the request as a repetition.
	Interrupted, Awaited, Repeated bool
}

// Action is the next step for a request.
type Action int

// Actions that ask for a fact. The caller adds it and calls [Decide] again.
const (
	ExamineFile Action = iota + 1
	CompareChecksum
	CompareLength
	CompareResult
	CompareProgress
	// Repeat checks that a completed transfer has the options of the request, and that its result is still there.
	Repeat
)

// Actions on [Facts.Last]. The caller reads the transfer again and calls [Decide] again.
const (
	// Interrupt pauses the transfer, so that it asks its source again when it is resumed.
	Interrupt Action = iota + 10
	// Await waits until the transfer stops running or, if it is [Earlier.Opening], until its source responds.
	Await
	// Supersede cancels the transfer and removes its partial data.
	Supersede
)

// Actions that end the call.
const (
	// Create creates a transfer.
	Create Action = iota + 20
	// Join gives the options of the request to [Facts.Last]. Resume also starts, resumes or retries it.
	Join
	Resume
	// Keep reports that the destination is current.
	Keep
	// Refuse fails the request.
	Refuse
)

// Refusal is the reason why a request fails.
type Refusal int

// Refusal values.
const (
	FileExists Refusal = iota + 1
	WrongChecksum
	// AlreadySent means that a request with effects was sent before.
	AlreadySent
	// SourceFailed means that the source could not confirm the existing result.
	SourceFailed
	// IDUsed means that the named transfer has ended, and that its result does not satisfy the request.
	IDUsed
	// Busy means that the unfinished transfer cannot take the options of the request.
	Busy
	// SourceChanged means that the unfinished transfer copies an outdated version, and cannot be canceled.
	SourceChanged
)

// Decision is the result of [Decide].
type Decision struct {
	Action  Action
	Refusal Refusal
	// Replace lets the transfer of Create or Resume replace the examined file, and no other. With Continue, it resumes
	// from that file. With Recheck, it first asks the source whether the file is current.
	Replace, Continue, Recheck bool
	// Compare makes the transfer succeed without writing if the file has the content of the source.
	Compare bool
}

func do(a Action) Decision      { return Decision{Action: a} }
func refuse(r Refusal) Decision { return Decision{Action: Refuse, Refusal: r} }

// Decide returns the next step for a request. It asks for a fact only if the result depends on it.
func Decide(r Request, f Facts) Decision {
	switch last := f.Last; {
	case last == nil && r.Upload:
		return do(Create)
	case last == nil:
		return decideFile(r, f)
	case last.Conflict != NoConflict:
		return decideConflict(r, last)
	case last.OfThisCall:
		return do(Join)
	case r.Upload || r.Named:
		return decideByID(r, f)
	case last.Phase == Completed, last.Phase == Canceled:
		return decideFile(r, f)
	case last.Phase == Failed:
		return decideFailed(r, f)
	}
	return decideUnfinished(r, f)
}

func decideConflict(r Request, last *Earlier) Decision {
	switch {
	case r.Named:
		return refuse(Busy)
	case last.Conflict == Overtaken:
		return do(Create)
	case last.Conflict == OtherDisk, last.Phase == Failed:
		return do(Supersede)
	}
	return refuse(Busy)
}

// decideByID decides about an upload or a named request that has an earlier transfer. Uploads cannot be compared by
// destination, because one URL may accept many files.
func decideByID(r Request, f Facts) Decision {
	another := do(Create)
	if r.Named {
		another = refuse(IDUsed)
	}
	switch last := f.Last; {
	case last.Phase == Canceled:
		return another
	case last.Phase != Completed:
		return decideUnfinished(r, f)
	case r.Named && !f.Repeated:
		return do(Repeat)
	case r.Move && !mayReportMove(r, last):
		return another
	case r.Move, r.Upload:
	case r.HasChecksum && f.Checksum == NotAsked:
		return do(CompareChecksum)
	case f.Checksum == Changed && r.IfExists != Overwrite:
		return refuse(WrongChecksum)
	case f.Checksum == Changed:
		return another
	case r.HasChecksum, r.IfExists == Skip:
		return do(Keep)
	case r.HasEffects:
		return another
	}
	// A job may be submitted while its source is down, and submitting it again is not an error either.
	isResubmitted := r.Named && r.Detached && !r.Upload && !r.Move
	switch {
	case f.Result == NotAsked:
		return do(CompareResult)
	case f.Result == Same, f.Result == Unavailable && isResubmitted:
		return do(Keep)
	case f.Result == Refused, f.Result == Unavailable:
		return refuse(SourceFailed)
	}
	return another
}

// mayReportMove reports whether a completed move may be the result of this request. It is reported only once. After
// that, a repeated request fails because the source is gone, as it does with mv.
func mayReportMove(r Request, last *Earlier) bool {
	unreported := !r.Detached && !last.Reported
	mayReport := r.Named || unreported
	return last.SameRequest && mayReport
}

// decideUnfinished decides about a transfer that still has to deliver its file.
func decideUnfinished(r Request, f Facts) Decision {
	last := f.Last
	if !mayTakeOver(r, last) {
		return do(Create) // it fails unless it may displace the other; see transfer.State.DisplacementBy
	}
	needsLatestVersion := r.IfExists == Overwrite && !r.Detached
	if last.Opening && last.SameRequest && needsLatestVersion && !f.Awaited {
		return do(Await)
	}
	if last.Opened && last.SameRequest && !f.Interrupted {
		if d := decideVersion(r, f); d.Action != 0 {
			return d
		}
	}
	if r.Start && last.Asleep {
		return do(Resume)
	}
	return do(Join)
}

// mayTakeOver reports whether a request may continue an earlier transfer. One that somebody waits for never switches to
// another source, because they would get the wrong file.
func mayTakeOver(r Request, last *Earlier) bool {
	switch {
	case last.SameRequest, last.SameSource:
		return true
	case last.Background:
		return false
	case last.Phase == Stopped, last.Phase == Failed:
		return true
	}
	return last.SamePath && last.Failing && !r.Detached // the user corrects a mistyped host name
}

// decideVersion makes sure that an unfinished transfer does not deliver a version from before the request. It returns
// the zero Decision if the transfer may continue.
func decideVersion(r Request, f Facts) Decision {
	last := f.Last
	restarts := r.Start && !last.Pinned
	wantsNewer := restarts && r.IfNewer
	mustKeep := last.MustFinish || r.Named
	switch {
	case wantsNewer && last.Resumable:
		return do(Interrupt)
	case f.Progress == NotAsked:
		return do(CompareProgress)
	case f.Progress == Changed && restarts:
		return do(Interrupt)
	case f.Progress == Changed && last.Pinned && mustKeep:
		return refuse(SourceChanged)
	case f.Progress == Changed && last.Pinned:
		return do(Supersede)
	// Nothing shows whether the transfer has the current version. If it started over, a job that is submitted regularly
	// might never finish.
	case f.Progress != Same && wantsNewer && !r.Detached:
		return do(Await)
	}
	return Decision{}
}

// decideFailed decides about a download whose last transfer failed. That failure says nothing about a file from an
// earlier one. If the file must be downloaded, the failed transfer does that, because it may have partial data.
func decideFailed(r Request, f Facts) Decision {
	d := decideFile(r, f)
	if d.Action != Create || !mayTakeOver(r, f.Last) {
		return d
	}
	acceptsFile := r.IfExists == Overwrite || r.IfExists == Skip
	switch {
	case r.Move, r.Spooled, acceptsFile, d.Replace, d.Continue, f.File.Origin == NoFile:
		d.Action = decideUnfinished(r, f).Action
	}
	return d
}
