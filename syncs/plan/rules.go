package plan

import (
	"strings"
	"time"

	"godwit/syncs/filter"
	"godwit/transfer/content"
	"godwit/transfer/evidence"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// Comparison selects how a sync detects unchanged files.
type Comparison string

// Comparison values.
const (
	// CompareVersion, the default of a sync, compares each file's size, modification time and ETag with those from the last sync.
	CompareVersion Comparison = "VERSION"
	// CompareChecksum always compares the content of files of equal size.
	CompareChecksum Comparison = "CHECKSUM"
	// CompareSize treats files of equal size as equal.
	CompareSize Comparison = "SIZE"
)

// CompareMode selects what a sync does when comparing file content is expensive, risky or impossible.
type CompareMode uint8

// CompareMode values.
const (
	// CompareIfCheaper skips the comparison and simply copies the file if comparing would cost as much as copying.
	CompareIfCheaper CompareMode = iota
	// CompareOrFail reports an error for a file that cannot be compared. It is used when the destination must not
	// simply be overwritten.
	CompareOrFail
	// CompareOrOverwrite overwrites a file that cannot be safely compared.
	CompareOrOverwrite
)

// MustCompare reports whether files must be compared even if copying is cheaper.
func (r *Rules) MustCompare() bool {
	return r.CompareMode == CompareOrFail || r.Compare == CompareChecksum || r.Backups
}

// DeleteMode selects which destination-only files are deleted.
type DeleteMode string

// DeleteMode values. The zero value deletes nothing.
const (
	// DeleteOwn deletes only files that were previously synced and have not been modified since.
	DeleteOwn DeleteMode = "OWN"
	DeleteAll DeleteMode = "ALL"
)

// ClockMargin is how far behind a server's clock is assumed to be, at most, when the server does not report its time.
const ClockMargin = time.Minute

// Rules holds the settings and context for a single execution of a sync.
type Rules struct {
	Options
	Filter      filter.Selection
	Compare     Comparison
	CompareMode CompareMode
	// IgnoresTimes keeps a file from being adopted only because it has the size and modification time of its source.
	IgnoresTimes bool
	// Rewrites forces unchanged files to be copied, to update their metadata.
	Rewrites bool
	// IgnoresExtra allows a run not to list a destination that has only extra files; see [IgnoreExtraLabel].
	IgnoresExtra bool
	// IfExists specifies what to do if a destination file differs from its source. The zero value overwrites it.
	IfExists request.IfExists
	Delete   DeleteMode
	Extras   Extras
	Links    LinkMode
	// DefaultLinks is set if the user did not choose Links.
	DefaultLinks bool
	// EmptyDirs copies empty folders.
	EmptyDirs bool
	// Backups keeps replaced and deleted files. BackupsInPlace is set if they stay in the same folder, with a
	// suffix.
	Backups, BackupsInPlace bool
	// Folders is set if the destination has real folders, unlike a bucket. In that case the files "a" and "a/b" cannot
	// both exist.
	Folders bool
	// Hashes is set if the source's ETags are hashes of the content.
	Hashes bool
	// SourceScheme and DestinationScheme are the URL schemes of the two folders.
	SourceScheme, DestinationScheme place.Scheme
	// DestinationMoved is set if the destination is on a different server, account or disk than in the previous run.
	DestinationMoved bool
	// Perms enables copying permission bits.
	Perms bool
	// Checksums maps paths to expected checksums.
	Checksums map[string]content.Checksum
	// Submission records when the sync was requested, which limits what it may overwrite or delete after a delay.
	Submission Submission
	// KeepsFailures is [Spec.KeepsFailures].
	KeepsFailures bool
	// Run is the sequence number of the current run, starting at 1. Started is when it began.
	Run     int64
	Started time.Time
	// Partial is set if only explicitly requested paths are synced.
	Partial bool
	// OneWay ignores files and folders that exist only at the destination.
	OneWay bool
	// MayHaveRecipient is set if another program may remove files from the destination, so an empty destination is normal. It does
	// not affect whether source files may be removed.
	MayHaveRecipient bool
	// AwaitsEvents is set if the sync must wait until its previous notification is delivered.
	AwaitsEvents bool
	// Renames is set if files are moved by renaming them where possible.
	Renames bool
	// Stability is how long a source file must be unchanged before it is copied. If it is nonzero, Now must be set.
	Stability request.Stability
	Now       func() time.Time
}

// Decide chooses the action for path, given its source and destination versions and the previous run's entry, each of
// which is nil if absent. keep is false if there is nothing to record.
func (r *Rules) Decide(path string, source, destination *content.Version, last *Entry) (e Entry, keep bool) {
	e = Entry{Path: path, Source: source, Destination: destination, Run: r.Run}
	if last != nil {
		e.Synced = r.policy().usableState(last.Synced)
		e.Differed = destination != nil && last.destinationDiffered()
		e.Unclaimed = source == nil && destination != nil && r.isUnclaimed(last)
		e.Observation = last.Observation
		e.FilesDelivered = source != nil && last.mayHaveDeliveredFiles()
		r.inheritFailure(&e, last)
	}
	// The destination server may omit this name from listings, as nginx does with ".env". Trusting the
	// listing would recopy the file in every run and never delete it. Assume that it exists and let the
	// action query the server. See syncio's TestDestinationThatDoesNotListDotFiles.
	if destination == nil && r.MayHide(path) && !r.LooksUp() {
		e.Destination = placeholderVersion(&e)
	}
	switch {
	case r.DeleteExcluded && r.Excludes(path, source):
		e.Source = nil
		r.policy().decideAbsent(r, &e)
	case r.hidesFolder(path, source):
		r.Skip(&e)
	case !r.Filter.SelectsPath(path):
		e.ignore()
	case source == nil:
		r.policy().decideAbsent(r, &e)
		switch named := r.Partial || r.Filter.Lists(path); {
		case !named, e.Outcome != Ignored, r.IsFeed() && e.Synced != nil:
		case r.Delete != "" && last.wasDeleted(): // the same list of changes is applied again
			return *last, true
		default:
			e.setLastingOutcome(Vanished)
		}
	default:
		r.decide(&e, false)
		r.noteListedSize(&e)
		r.protectLaterChanges(&e, last)
		r.keepFailure(&e, last)
	}
	// The file is unchanged, so reuse the old entry to avoid rewriting the stored state. See TestChangeRewritesOnlyItsPage.
	if last != nil && r.policy().canReuseEntry(last, &e) {
		return *last, true
	}
	return e, e.Action != NoAction || e.Outcome != Ignored || e.hasHistory()
}

// keepFailure makes a file fail as before, without another attempt, if the run keeps failures. last may be nil.
func (r *Rules) keepFailure(e, last *Entry) {
	failedToCopy := last != nil && last.hasFailure() && !last.Copied
	if r.KeepsFailures && failedToCopy && e.Action != NoAction {
		e.Fail(last.Err)
	}
}

// wasDeleted reports whether a run deleted the file. e may be nil.
func (e *Entry) wasDeleted() bool { return e != nil && e.Action == NoAction && e.Outcome == Deleted }

// hasHistory reports whether e records something that later runs need, even if this run ignores the file.
func (e *Entry) hasHistory() bool {
	return e.Synced != nil || e.Differed || e.FailedEarlier || e.Unclaimed
}

// Writes reports whether the sync would copy the file if the destination were empty.
func (r *Rules) Writes(path string, source *content.Version) bool {
	e, _ := r.Decide(path, source, nil, nil)
	return e.Action != NoAction || e.Outcome == Unstable
}

// Excludes reports whether the filter definitely excludes path. source is nil if the file does not exist at
// the source.
func (r *Rules) Excludes(path string, source *content.Version) bool {
	f := &r.Filter
	if !f.SelectsPath(path) {
		// If --files-from lists "docs" instead of "docs/", the files in it are not copied. The user did not mean to exclude them,
		// though, so --delete-excluded must not delete their copies.
		meant := f.ListsFolderOf(path, "") && f.Matches(path)
		return f.Err() == nil && !meant
	}
	limited := source.IsRegular() && !f.Done.Matches(path)
	return limited && !f.NeedsVersion(source) && !f.SelectsVersion(source, r.Started)
}

// MayHide reports whether the destination listing may omit path. nginx's WebDAV module and many FTP servers
// do not list dotfiles, and S3 servers that do not escape their listings cannot list most control characters.
func (r *Rules) MayHide(path string) bool {
	if r.DestinationScheme.HasBuckets() {
		return strings.ContainsFunc(path, notInXML)
	}
	hidesDots := r.DestinationScheme.HasHost() && !r.DestinationScheme.SSH
	return hidesDots && (strings.HasPrefix(path, ".") || strings.Contains(path, "/."))
}

// placeholderVersion returns a stand-in version for a destination file that the listing may have omitted. The real
// version must be fetched from the server before acting on the file.
func placeholderVersion(e *Entry) *content.Version {
	switch {
	case e.Source != nil:
		return &content.Version{Size: content.UnknownSize}
	case e.Synced != nil:
		return clone(&e.Synced.Destination)
	}
	return nil
}

// DecideExactly chooses a new action for e once its exact size and modification time are known.
func (r *Rules) DecideExactly(e *Entry) {
	e.Action = NoAction
	r.decide(e, true)
}

// Differs chooses the action for e after its source and destination were found to have different content.
func (r *Rules) Differs(e *Entry) {
	outcome := Changed
	sameSource := e.Synced != nil && e.Synced.Source.Same(e.Source)
	if sameSource && !e.Synced.Destination.Same(e.Destination) {
		outcome = Repaired
	}
	e.Action = NoAction
	r.replace(e, outcome)
}

// InSync returns the state to record for a source and a destination that have the same content.
func (r *Rules) InSync(source, destination content.Version) *Synced {
	if source.Size < 0 { // a decoded response has no size, which would never match a later listing
		source.Size = destination.Size
	}
	synced := &Synced{Source: source, Destination: destination, Arrived: r.policy().deliveryRun(r.Run)}
	synced.Source.Seen = time.Time{}
	synced.Destination.Seen = time.Time{}
	if source.Kind != content.Regular {
		return synced
	}
	source.Seen = r.seen(&source)
	// Tools such as npm give the files of every release the same date. If the size is also unchanged, a new release looks identical
	// to the old one, so always compare the content of such files. See TestFixedPackageDateIsComparedAgain.
	reliableVersions := r.SourceScheme.IsStore() || r.SourceScheme.Hashes
	packaged := evidence.IsPackageDate(source.ModTime) && !reliableVersions
	// A file that is rewritten with the same size within one second looks unchanged. If the file was modified just before it was
	// copied, compare its content next time. See TestRecentSourceIsComparedAgain.
	justModified := !source.ModTime.IsZero() && !source.Stable(r.SourceScheme)
	synced.Recent = packaged || justModified
	// The copy could be overwritten within the same second without its timestamp changing, so compare its content next time. Rereading
	// is expensive, so local folders, buckets and sub-second ETags are trusted. See syncio's TestDestinationRewrittenWithinTheSecond.
	if r.DestinationScheme.HasHost() && !destination.ModTime.IsZero() {
		destination.Seen = r.seen(&destination)
		synced.RecentDestination = !destination.Stable(r.DestinationScheme) && !destination.HasFineTag()
	}
	return synced
}

// seen returns the time at which the server reported v, for deciding whether the file had only just been modified. If
// the exact time is unknown, it returns a lower bound.
func (r *Rules) seen(v *content.Version) time.Time {
	switch {
	case !v.Seen.IsZero():
		return v.Seen
	case v.ETag == "":
		// Do not subtract ClockMargin here. For a version without an ETag, [content.Version.Stable] already allows for
		// clock skew.
		return r.Started
	}
	return r.Started.Add(-ClockMargin)
}

// setLastingOutcome sets an outcome that is likely to repeat in later runs, such as Skipped. It omits the run number,
// so that the entry stays the same and is not saved again in every run.
func (e *Entry) setLastingOutcome(outcome Outcome) {
	e.Outcome = outcome
	e.Run = 0
	e.Destination = nil
}

func (e *Entry) ignore() {
	e.Source = nil
	e.Observation = nil
	e.setLastingOutcome(Ignored)
}

func (r *Rules) decide(e *Entry, exact bool) {
	s := e.Source
	d := e.Destination
	switch {
	case r.isBrokenLink(s) && !r.losesData(s) && e.hasCopyOfFile():
		// An earlier run copied this symlink's target, and the symlink is now broken. Skipping it would report success
		// although the copy can never be updated, so fail the file and keep the copy. See syncio's
		// TestBrokenLinkKeepsItsCopies.
		e.Fail(errBrokenLink())
		return
	case r.skips(s) && !r.renamesLink(e), IsMarker(r.SourceScheme, e.Path, s.Size):
		r.Skip(e)
		return
	case r.Filter.Done.Matches(e.Path):
		// A marker file such as _SUCCESS is copied regardless of the size and age filters.
	case !exact && r.Filter.NeedsVersion(s):
		// The listing is too imprecise for the size and age filters. They are applied once the exact metadata is fetched.
	case !r.Filter.SelectsVersion(s, r.Started):
		e.ignore()
		return
	}
	if err := r.CheckPath(e.Path); err != nil {
		if s.Size != 0 && !r.Backups {
			// Suppose "a" was renamed to "a:b", a name that the destination rejects. Deleting "a" would leave no copy,
			// so report a regular failure, which blocks deletions. This is unnecessary if the file is empty or backups
			// are enabled. See TestMisnamedFileHoldsBackDeletionsThatMayLoseItsCopy.
			err.Reason = ""
		}
		e.Fail(err)
		return
	}
	switch {
	case !exact && r.needsStat(e):
		// Some listings, such as web server index pages, have minute precision or no sizes, which is not enough to detect changes.
		// Fetch the exact metadata and then decide again. See TestCoarseListingNeedsStat.
		e.Action = Stat
		e.Outcome = Changed
		if d == nil {
			e.Outcome = New
		}
	case !r.checkStable(e):
		e.Outcome = Unstable
		// Do not record the run number. A file may keep changing for many runs, and its entry would otherwise have to
		// be saved again in each of them.
		e.Run = 0
	default:
		r.policy().decidePresent(r, e, exact)
	}
}

func (e *Entry) hasCopyOfFile() bool {
	return e.Destination != nil && e.Synced != nil && e.Synced.Source.Kind == content.Regular
}

// needsStat reports whether e's listed versions are too imprecise to choose an action.
func (r *Rules) needsStat(e *Entry) bool {
	s := e.Source
	d := e.Destination
	switch {
	case r.Filter.NeedsVersion(s):
		return true
	case d == nil:
		needsVersion := e.Synced != nil || r.CopiesListedVersion()
		return needsVersion && !s.Comparable()
	case r.matchesBySize(s, d) && !r.CopiesListedVersion() && r.checksumID(e.Path) == 0:
		return e.Synced == nil && !d.Comparable() // --delete needs the exact version to detect later modifications
	}
	return !s.Comparable() || !d.Comparable()
}

func mayBeEqual(s, d *content.Version) bool {
	if s.Kind == content.Link {
		return d.Kind == content.Link && s.ETag == d.ETag
	}
	return d.Kind == content.Regular && !content.SizesDiffer(s.Size, d.Size)
}

func (r *Rules) replace(e *Entry, outcome Outcome) {
	switch r.IfExists {
	case request.IfExistsSkip:
		e.setLastingOutcome(Skipped)
	case request.IfExistsFail:
		e.Fail(r.policy().errDiffers())
	default:
		e.Action = Copy
		e.Outcome = outcome
	}
}
