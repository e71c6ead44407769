package current

// This file is the part of [Decide] for a download whose destination has no unfinished transfer.

func decideFile(r Request, f Facts) Decision {
	switch file := f.File; {
	case r.Move:
		return decideMove(r, f)
	case r.Spooled, file == nil && f.Last == nil && !f.Occupied && !dependsOnFile(r):
		return do(Create)
	case file == nil:
		return do(ExamineFile)
	case file.Origin == NoFile:
		return do(Create)
	case file.Origin == Own && file.Suspect && !r.HasEffects:
		return replace(r)
	case r.HasChecksum:
		return decideByChecksum(r, f)
	case r.IfExists == Skip:
		return decideSkip(f)
	case file.WrongSize:
		return decideOutdated(r, file)
	}
	return decideByVersion(r, f)
}

// dependsOnFile reports whether the destination has to be examined before a transfer is created. Otherwise a first
// download, which usually finds no file, leaves that to the check that every new transfer makes.
func dependsOnFile(r Request) bool {
	switch {
	case r.IfExists == Skip:
		return false
	case r.IfNewer, r.Continue, r.HasChecksum:
		return true
	}
	return r.Named && r.IfExists != Overwrite // that check takes a known ID for a retried call
}

// decideMove never keeps a file that it finds. Only a transfer verifies the copy and removes the source.
func decideMove(r Request, f Facts) Decision {
	switch last := f.Last; {
	case last == nil, last.Phase != Completed, !mayReportMove(r, last):
		return do(Create)
	case f.Result == NotAsked:
		return do(CompareResult)
	case f.Result == Same:
		return do(Keep)
	case f.Result == Unavailable:
		return refuse(SourceFailed)
	}
	return do(Create)
}

// decideSkip saves a transfer that would skip the file anyway.
func decideSkip(f Facts) Decision {
	repeatsCompleted := f.Last != nil && f.Last.Phase == Completed && f.Last.SameRequest
	if repeatsCompleted && !f.File.WrongSize {
		return do(Keep)
	}
	return do(Create)
}

// decideByChecksum keeps a file that has the declared checksums, without a request to the source.
func decideByChecksum(r Request, f Facts) Decision {
	file := f.File
	wrote := file.Origin != Foreign
	switch {
	case r.IfExists == Fail && !wrote && !r.Continue:
		return decidePartial(r, f)
	case f.Checksum == NotAsked:
		return do(CompareChecksum)
	case f.Checksum == Same && !file.WrongSize:
		return do(Keep)
	case r.IfExists == Skip && (f.Checksum == Same || r.Detached):
		return do(Create) // the transfer reports the wrong size or checksum
	case r.IfExists == Skip:
		return refuse(WrongChecksum)
	case r.IfExists != Update || file.Origin != Own:
		return decidePartial(r, f)
	case r.HasEffects:
		return refuse(AlreadySent)
	// The checksum is either mistyped or that of a new version. In the first case, a download would be in vain.
	case file.Recorded && f.Result == NotAsked:
		return do(CompareResult)
	case f.Result == Same:
		return refuse(WrongChecksum)
	}
	return replace(r)
}

// decidePartial decides about a file that the declared checksums do not admit. If it is shorter than the source, it may
// be a partial download, and the checksums will show whether it was.
func decidePartial(r Request, f Facts) Decision {
	file := f.File
	mayBePartial := file.Continuable && file.Origin != Own
	switch {
	case r.Continue || r.IfExists == Overwrite:
		return decideOutdated(r, file)
	case mayBePartial && f.Length == NotAsked:
		return do(CompareLength)
	case f.Length == Changed:
		return Decision{Action: Create, Continue: true}
	case file.Origin == Foreign:
		return refuse(FileExists)
	}
	return refuse(WrongChecksum)
}

// decideByVersion asks the source whether the file is current.
func decideByVersion(r Request, f Facts) Decision {
	file := f.File
	updates := r.IfExists == Update && file.Origin == Own
	updatedInThisRun := updates && file.OfThisRun
	replaces := updates || r.IfExists == Overwrite
	switch {
	case r.HasEffects && updatedInThisRun:
		return do(Keep)
	case r.HasEffects && file.Origin == Own && r.IfExists != Overwrite:
		return refuse(AlreadySent)
	case updates && !file.Recorded, !mayBeCurrent(r, file):
		return decideOutdated(r, file)
	case f.Result == NotAsked:
		return do(CompareResult)
	case f.Result == Same:
		return do(Keep)
	// The transfer asks again, so that it waits for the source as a first download would.
	case f.Result == Unavailable && replaces:
		d := replace(r)
		d.Recheck = true
		return d
	// A list of links that expire or work only once must be able to resume.
	case updatedInThisRun && f.Result != Changed:
		return do(Keep)
	case replaces:
	case f.Result == Refused, f.Result == Unavailable:
		return refuse(SourceFailed)
	}
	return decideOutdated(r, file)
}

// mayBeCurrent reports whether asking the source could show that a file is current.
func mayBeCurrent(r Request, file *File) bool {
	switch {
	case r.HasEffects:
		return false
	case r.IfNewer:
		return !r.Named || file.Origin != Foreign
	case r.IfExists == Overwrite:
		return file.Recorded
	}
	return file.Recorded || file.Origin == Own
}

// decideOutdated decides about a file that is not known to be current.
func decideOutdated(r Request, file *File) Decision {
	switch {
	case r.IfExists == Update && file.Origin == Own:
		return replace(r)
	case r.Continue && file.Continuable:
		return Decision{Action: Create, Continue: true}
	case r.IfExists == Overwrite:
		return do(Create)
	case r.IfExists == KeepIdentical && file.Origin != Own, r.IfExists == Update && file.Origin == Unverified:
		return Decision{Action: Create, Compare: true}
	}
	return refuse(FileExists)
}

// replace returns the decision to replace the examined file.
func replace(r Request) Decision { return Decision{Action: Create, Replace: r.IfExists != Overwrite} }
