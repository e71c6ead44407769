package plan

import (
	"strings"
	"time"

	"godwit/syncs/filter"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/evidence"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// Comparison selects how a sync detects unchanged files.
type Comparison string

// Comparison values.
const (
	// CompareVersion, the default, compares each side with the version in the index.
	CompareVersion Comparison = "VERSION"
	// CompareChecksum reads the content of files of equal size in every run.
	CompareChecksum Comparison = "CHECKSUM"
	// CompareSize treats files of equal size as equal.
	CompareSize Comparison = "SIZE"
)

// CompareMode selects what a run does when comparing content is expensive, risky or impossible.
type CompareMode uint8

// CompareMode values.
const (
	// CompareIfCheaper copies a file if comparing it would cost as much; see [Rules.MustCompare] for exceptions.
	CompareIfCheaper CompareMode = iota
	// CompareOrFail is used when a differing file cannot simply be copied: in moves and in runs that never overwrite.
	CompareOrFail
	// CompareOrOverwrite is used by cp and get with --if-exists overwrite, which compare only to avoid a write. It
	// overwrites an unreadable destination and never reads a delete-on-read source just to compare it.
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
	// DeleteOwn deletes only unmodified files that the sync wrote or adopted.
	DeleteOwn DeleteMode = "OWN"
	DeleteAll DeleteMode = "ALL"
)

// LinkMode selects how a sync handles symbolic links.
type LinkMode string

// LinkMode values. The zero value skips symlinks, unless a move renames their parent folder.
const (
	// LinksSkip skips all symlinks, including those in renamed folders, without a warning.
	LinksSkip LinkMode = "SKIP"
	// LinksKeep creates the same link at the destination.
	LinksKeep LinkMode = "KEEP"
	// LinksFollow copies link targets. The listing must report targets instead of links.
	LinksFollow LinkMode = "FOLLOW"
	// LinksFollowAll is like LinksFollow but also copies targets outside the source.
	LinksFollowAll LinkMode = "FOLLOW_ALL"
)

// Follows reports whether the sync copies link targets.
func (m LinkMode) Follows() bool { return m == LinksFollow || m == LinksFollowAll }

// ClockMargin is the assumed maximum lag of a server's clock if the server does not report its time.
const ClockMargin = time.Minute

// Rules holds the settings and context of one run.
type Rules struct {
	Options
	Filter      filter.Selection
	Compare     Comparison
	CompareMode CompareMode
	// Rewrites caches [Spec.Rewrites].
	Rewrites bool
	// MayListAgain caches [Spec.MayListAgain].
	MayListAgain bool
	// IfExists applies to a destination that differs from its source. The zero value overwrites.
	IfExists request.IfExists
	Delete   DeleteMode
	Links    LinkMode
	// Backups keeps replaced and deleted files. BackupsInPlace is set if they stay in the same folder, with a
	// suffix.
	Backups, BackupsInPlace bool
	// Folders is set if the destination has real folders, unlike a bucket, so the files "a" and "a/b" cannot
	// both exist.
	Folders bool
	// Hashes is set if source ETags are content hashes, so a different ETag implies different content.
	Hashes bool
	// SourceScheme and DestinationScheme are the URL schemes of the two folders.
	SourceScheme, DestinationScheme place.Scheme
	// DestinationMoved is set if the index was built with a different destination server, user or disk.
	DestinationMoved bool
	// Perms copies permission bits; see [Rules.Mode].
	Perms bool
	// Checksums maps paths to expected checksums.
	Checksums map[string]content.Checksum
	// Submission limits what a delayed run may overwrite or delete.
	Submission Submission
	// Run is the run number, starting at 1, and Started is its start time.
	Run     int64
	Started time.Time
	// Partial is set if the run covers only explicitly requested paths.
	Partial bool
	// OneWay makes [Rules.Pairs] omit destination-only files and folders.
	OneWay bool
	// MayHaveRecipient is set if another program may collect the copies, so an empty destination is normal.
	// It never permits removing a source; see move_states.go.
	MayHaveRecipient bool
	// AwaitsEvents is set for an inbox, which modifies no files while an event is undelivered.
	AwaitsEvents bool
	// Renames is set if a move tries to rename each file before falling back to copying.
	Renames bool
	// StableFor is copied from the [Spec]. If it is nonzero, Now must be set.
	StableFor time.Duration
	Now       func() time.Time
}

// Decide returns the entry for path, including the action to execute. last is the path's index entry. source,
// destination and last are nil if they do not exist. The returned entry is valid only if keep is true.
func (r *Rules) Decide(path string, source, destination *content.Version, last *Entry) (e Entry, keep bool) {
	e = Entry{Path: path, Source: source, Destination: destination, Run: r.Run}
	if last != nil {
		e.Synced = r.policy().inherit(last.Synced)
		e.Differed = destination != nil && last.differed()
		e.Observation = last.Observation
		e.FilesDelivered = source != nil && last.mayHaveDeliveredFiles()
		r.inheritFailure(&e, last)
	}
	// The destination server may omit this name from listings, as nginx does with ".env". Trusting the
	// listing would recopy the file in every run and never delete it. Assume that it exists and let the
	// action query the server. See syncio's TestDestinationThatDoesNotListDotFiles.
	if destination == nil && r.MayHide(path) && !r.LooksUp() {
		e.Destination = unlisted(&e)
	}
	switch {
	case r.DeleteExcluded && r.Excludes(path, source):
		e.Source = nil
		r.policy().decideAbsent(r, &e)
	case r.hidesFolder(path, source):
		e.setLastingOutcome(Skipped)
	case !r.Filter.SelectsPath(path):
		e.ignore()
	case source == nil:
		r.policy().decideAbsent(r, &e)
		if e.Outcome == Ignored && (r.Partial || r.Filter.Lists(path)) {
			e.setLastingOutcome(Vanished) // the path is in the user's file list
		}
	default:
		r.decide(&e, false)
		r.planSizeCheck(&e, last)
		r.keepLaterChange(&e, last)
	}
	// The file is unchanged. A new entry would have a new run number and force its page to be rewritten, so
	// reuse the old entry. See TestChangeRewritesOnlyItsPage.
	if last != nil && r.policy().keepsEntry(last, &e) {
		return *last, true
	}
	return e, e.Action != NoAction || e.Outcome != Ignored || e.Synced != nil || e.Differed || e.FailedEarlier
}

// Writes reports whether a run would copy a source file to an empty destination. Commands with several
// sources use it to detect name conflicts.
func (r *Rules) Writes(path string, source *content.Version) bool {
	e, _ := r.Decide(path, source, nil, nil)
	return e.Action != NoAction || e.Outcome == Unstable
}

// Excludes reports whether the filter definitely excludes path. source is nil if the file does not exist at
// the source.
func (r *Rules) Excludes(path string, source *content.Version) bool {
	f := &r.Filter
	if !f.SelectsPath(path) {
		// The file list may name a folder without its trailing slash. Its files are not copied, but the user
		// did not intend to exclude them, so --delete-excluded must not delete their copies.
		meant := f.ListsFolderOf(path, "") && f.Matches(path)
		return f.Err() == nil && !meant
	}
	limited := source != nil && source.Kind == content.Regular && !f.Done.Matches(path)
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

// unlisted returns a placeholder version for a destination file that the listing may have omitted. Every
// action queries the real version first.
func unlisted(e *Entry) *content.Version {
	switch {
	case e.Source != nil:
		return &content.Version{Size: content.UnknownSize}
	case e.Synced != nil:
		return clone(&e.Synced.Destination)
	}
	return nil
}

// DecideExactly chooses the next action after Stat has fetched exact versions.
func (r *Rules) DecideExactly(e *Entry) {
	e.Action = NoAction
	r.decide(e, true)
}

// Differs chooses the next action after Verify has found different content.
func (r *Rules) Differs(e *Entry) {
	outcome := Changed
	if e.Synced != nil && e.Synced.Source.Same(e.Source) && !e.Synced.Destination.Same(e.Destination) {
		outcome = Repaired
	}
	e.Action = NoAction
	r.replace(e, outcome)
}

// InSync returns the Synced record for a source and a destination that have the same content.
func (r *Rules) InSync(source, destination content.Version) *Synced {
	if source.Size < 0 { // a decoded response has no size, which would never match a later listing
		source.Size = destination.Size
	}
	synced := &Synced{Source: source, Destination: destination, Arrived: r.policy().arrival(r.Run)}
	synced.Source.Seen = time.Time{}
	synced.Destination.Seen = time.Time{}
	if source.Kind != content.Regular {
		return synced
	}
	source.Seen = r.seen(&source)
	// Tools such as npm give the files of every release the same date. If the size is also unchanged, the
	// server reports the same version and derived ETag, and the sync would keep the old release forever.
	// Recent forces a content comparison in every run. See TestFixedPackageDateIsComparedAgain.
	packaged := evidence.IsPackageDate(source.ModTime) && !r.SourceScheme.IsLocal() && !r.SourceScheme.IsStore() && !r.SourceScheme.Hashes
	// A file can be rewritten with the same size within the second in which it was copied, without changing
	// its version. Recent makes the next run compare the content of any file copied right after a change. See
	// TestRecentSourceIsComparedAgain.
	synced.Recent = packaged || (!source.ModTime.IsZero() && !source.Stable(r.SourceScheme))
	// Likewise, another program can overwrite a copy on a file server without changing its version.
	// RecentDestination makes the next run read it. That is expensive, so local folders, buckets and servers
	// with sub-second ETags are trusted. See syncio's TestDestinationRewrittenWithinTheSecond.
	if r.DestinationScheme.HasHost() && !destination.ModTime.IsZero() {
		destination.Seen = r.seen(&destination)
		synced.RecentDestination = !destination.Stable(r.DestinationScheme) && !destination.HasFineTag()
	}
	return synced
}

// seen returns the time at which the server reported v. If that is unknown, it returns the earliest possible
// time, so that v is conservatively treated as recent.
func (r *Rules) seen(v *content.Version) time.Time {
	switch {
	case !v.Seen.IsZero():
		return v.Seen
	case v.ETag == "":
		// Without an ETag, [content.Version.Stable] adds its own margin for clock skew.
		return r.Started
	}
	return r.Started.Add(-ClockMargin)
}

// setLastingOutcome sets an outcome without a run number, so the page is not rewritten until the outcome
// changes.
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

// decide chooses the action for a path that exists at the source. exact is true if no more precise versions
// are available.
func (r *Rules) decide(e *Entry, exact bool) {
	s := e.Source
	d := e.Destination
	switch {
	case r.isBrokenLink(s) && d != nil && e.Synced != nil && e.Synced.Source.Kind == content.Regular:
		// An earlier run copied this symlink's target with --links follow, and the symlink is now broken.
		// Skipping it would report success although the copy can never be updated, so fail the file and keep
		// the copy. See syncio's TestBrokenLinkKeepsItsCopies.
		e.Fail(errBrokenLink())
		return
	case r.skips(s) && !r.renamesLink(e), IsMarker(r.SourceScheme, e.Path, s.Size):
		e.setLastingOutcome(Skipped)
		return
	case r.Filter.Done.Matches(e.Path):
		// Size and age limits apply to the files that a marker covers, not to the marker itself.
	case !exact && r.Filter.NeedsVersion(s):
		// The listing is too imprecise for the size and age limits, so apply them after Stat.
	case !r.Filter.SelectsVersion(s, r.Started):
		e.ignore()
		return
	}
	if err := r.CheckPath(e.Path); err != nil {
		if s.Size != 0 && !r.Backups {
			// A source file may have been renamed to a name that is invalid at the destination, so deleting
			// the old name would lose its content. Clear the reason Misnamed so that this failure blocks
			// deletions. That is unnecessary if the file is empty or backups are enabled. See
			// TestMisnamedFileHoldsBackDeletionsThatMayLoseItsCopy.
			err.Reason = ""
		}
		e.Fail(err)
		return
	}
	switch {
	case !exact && r.needsStat(e):
		// Some listings, such as web server index pages, have minute precision or no sizes. They cannot be
		// compared with the index, so every run would read unchanged files. Use Stat to fetch the exact
		// version and then decide again. See TestCoarseListingNeedsStat.
		e.Action = Stat
		e.Outcome = Changed
		if d == nil {
			e.Outcome = New
		}
	case !r.observe(e):
		e.Outcome = Unstable
		// Clearing the run number keeps the entry identical across runs, so its page is not rewritten.
		e.Run = 0
	default:
		r.policy().decidePresent(r, e, exact)
	}
}

// needsStat reports whether e's listed versions are too imprecise to choose an action.
func (r *Rules) needsStat(e *Entry) bool {
	s := e.Source
	d := e.Destination
	switch {
	case r.Filter.NeedsVersion(s):
		return true
	case d == nil:
		return (e.Synced != nil || r.CopiesListedVersion()) && !s.Conclusive()
	case r.Compare == CompareSize && s.Size >= 0 && s.Size == d.Size && !r.CopiesListedVersion() && r.fingerprint(e.Path) == 0:
		return e.Synced == nil && !d.Conclusive() // --delete needs the exact version of an adopted file
	}
	return !s.Conclusive() || !d.Conclusive()
}

// skips reports whether v is a type of file that the sync does not copy.
func (r *Rules) skips(v *content.Version) bool {
	return v.Kind == content.Special || (v.Kind == content.Link && r.Links != LinksKeep)
}

// MayHideFolder reports whether v is a skipped symlink whose name is not selected although files under it
// could be, as with --include '*.csv'. If it points to a folder, the listing sets its ETag to [LinkToFolder].
func (r *Rules) MayHideFolder(path string, v *content.Version) bool {
	return v.Kind == content.Link && r.skips(v) && !r.Filter.SelectsPath(path) && !r.Filter.SkipsFolder(path+"/")
}

// LinkToFolder is the ETag that marks a symlink to a folder; see [Rules.MayHideFolder].
const LinkToFolder = "/"

// hidesFolder reports whether v, which may be nil, counts as a skipped symlink even though the filter excludes it.
func (r *Rules) hidesFolder(path string, v *content.Version) bool {
	return v != nil && v.ETag == LinkToFolder && r.MayHideFolder(path, v)
}

// isBrokenLink reports whether v is a symlink that should be followed but cannot be.
func (r *Rules) isBrokenLink(v *content.Version) bool {
	return v.Kind == content.Link && r.Links.Follows()
}

func errBrokenLink() *errcode.Error {
	return errcode.Errorf(errcode.ListFailed, "symlink is broken, points outside the source or forms a loop (existing copy kept); fix, remove or exclude the symlink")
}

// mayBeEqual reports whether two files can have the same content.
func mayBeEqual(s, d *content.Version) bool {
	if s.Kind == content.Link {
		return d.Kind == content.Link && s.ETag == d.ETag
	}
	return d.Kind == content.Regular && (s.Size == d.Size || s.Size < 0 || d.Size < 0)
}

// replace applies IfExists to a destination that differs from its source.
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
