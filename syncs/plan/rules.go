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

// Comparison is how a sync decides that a file is unchanged.
type Comparison string

// The comparisons.
const (
	// CompareVersion, the default, compares each side with the version in the index.
	CompareVersion Comparison = "VERSION"
	// CompareChecksum reads the content of files of equal size in every run.
	CompareChecksum Comparison = "CHECKSUM"
	// CompareSize treats files of equal size as equal.
	CompareSize Comparison = "SIZE"
)

// CompareMode is what a run does about two files whose content is costly, risky or impossible to compare.
type CompareMode uint8

// The modes.
const (
	// CompareIfCheaper copies a file if comparing it would cost as much; see [Rules.MustCompare] for exceptions.
	CompareIfCheaper CompareMode = iota
	// CompareOrFail is for runs in which a difference does not simply cause a copy: moves, and runs that replace nothing.
	CompareOrFail
	// CompareOrOverwrite is for cp and get with --if-exists overwrite, which compare only to save a write. It replaces
	// a destination that cannot be read, and reads no source for a comparison that its server may deliver only once.
	CompareOrOverwrite
)

// MustCompare reports whether files have to be compared even if a copy is cheaper.
func (r *Rules) MustCompare() bool {
	return r.CompareMode == CompareOrFail || r.Compare == CompareChecksum || r.Backups
}

// DeleteMode selects the files to delete among those that only the destination has.
type DeleteMode string

// The modes. The zero value deletes nothing.
const (
	// DeleteOwn deletes files that the sync has written or adopted and that have not changed since.
	DeleteOwn DeleteMode = "OWN"
	DeleteAll DeleteMode = "ALL"
)

// LinkMode is what a sync does with symbolic links.
type LinkMode string

// The modes. The zero value skips links, unless they are renamed with the folders of a move.
const (
	// LinksSkip also leaves those links behind. The user has asked for it, so skipped links are no doubt.
	LinksSkip LinkMode = "SKIP"
	// LinksKeep creates the same link at the destination.
	LinksKeep LinkMode = "KEEP"
	// LinksFollow copies the target. The listing must report targets in place of links.
	LinksFollow LinkMode = "FOLLOW"
	// LinksFollowAll also copies the targets that are outside the source.
	LinksFollowAll LinkMode = "FOLLOW_ALL"
)

// Follows reports whether a sync copies the targets of links.
func (m LinkMode) Follows() bool { return m == LinksFollow || m == LinksFollowAll }

// ClockMargin is how far the clock of a server may be behind that of the node, if the server has not
// told its time.
const ClockMargin = time.Minute

// Rules are the settings and circumstances of one run.
type Rules struct {
	Options
	Filter      filter.Selection
	Compare     Comparison
	CompareMode CompareMode
	// Rewrites is [Spec.Rewrites].
	Rewrites bool
	// MayListAgain is [Spec.MayListAgain].
	MayListAgain bool
	// IfExists applies to a destination that differs from its source. The zero value overwrites.
	IfExists request.IfExists
	Delete   DeleteMode
	Links    LinkMode
	// Backups means that replaced and deleted files are kept, and BackupsInPlace that they are kept
	// beside their files, and differ only by their suffix.
	Backups, BackupsInPlace bool
	// Folders means that the destination has real folders, unlike a bucket, so the files "a" and
	// "a/b" cannot both exist.
	Folders bool
	// Hashes means that the ETags of the source are hashes of the content, so a different ETag
	// proves a change.
	Hashes bool
	// SourceScheme and DestinationScheme are the kinds of the two places.
	SourceScheme, DestinationScheme place.Scheme
	// DestinationMoved means that the index was made with another server, user or disk at the destination.
	DestinationMoved bool
	// Perms makes the permission bits of files equal; see [Rules.Mode].
	Perms bool
	// Checksums are the declared digests by path.
	Checksums map[string]content.Checksum
	// Order limits what a run that has waited may destroy.
	Order Order
	// Run is the number of the run, from 1, and Started is its start.
	Run     int64
	Started time.Time
	// Partial means that the run covers only the paths that a request has named.
	Partial bool
	// OneWay makes [Rules.Pairs] omit the files and folders that only the destination has.
	OneWay bool
	// MayHaveRecipient means that another program may take the copies away, so an empty destination is no sign
	// of a fault. The flag never allows the removal of a source; move_states.go has those rules.
	MayHaveRecipient bool
	// AwaitsEvents means that the sync is an inbox: it changes no file while one of its events is undelivered.
	AwaitsEvents bool
	// Renames means that a move tries to rename each file before it copies the file.
	Renames bool
	// StableFor is that of the [Spec]. Unless it is 0, Now must be set.
	StableFor time.Duration
	Now       func() time.Time
}

// Decide returns the entry for a path, with the action to execute. The argument last is the path's
// entry in the index. Each of source, destination and last is nil if it does not exist. The
// returned entry is needed only if keep is true.
func (r *Rules) Decide(path string, source, destination *content.Version, last *Entry) (e Entry, keep bool) {
	e = Entry{Path: path, Source: source, Destination: destination, Run: r.Run}
	if last != nil {
		e.Synced = r.policy().inherit(last.Synced)
		e.Differed = destination != nil && last.differed()
		e.Observation = last.Observation
		e.FilesDelivered = source != nil && last.mayHaveDeliveredFiles()
		r.inheritFailure(&e, last)
	}
	// The destination is a server that may omit this name from its listings, as nginx does with ".env". If the
	// run believed the listing, it would treat an existing file as new in every run, and would never delete
	// the copy after the source has lost the file. The run therefore assumes that the file exists, and the
	// action asks the server. TestDestinationThatDoesNotListDotFiles in package syncio shows this.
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
			e.setLastingOutcome(Vanished) // the user has listed the path
		}
	default:
		r.decide(&e, false)
		r.planSizeCheck(&e, last)
		r.keepLaterChange(&e, last)
	}
	// The file was in sync and has not changed. A new entry would differ from the old one by the number of the
	// run, so every run would have to store every page of the index again. With the old entry, a page without
	// changes stays the same and is reused. TestChangeRewritesOnlyItsPage shows this.
	if last != nil && r.policy().keepsEntry(last, &e) {
		return *last, true
	}
	return e, e.Action != NoAction || e.Outcome != Ignored || e.Synced != nil || e.Differed || e.FailedEarlier
}

// Writes reports whether a run would write a file of the source to an empty destination. A command with
// several sources uses it to find the names that clash.
func (r *Rules) Writes(path string, source *content.Version) bool {
	e, _ := r.Decide(path, source, nil, nil)
	return e.Action != NoAction || e.Outcome == Unstable
}

// Excludes reports whether the filter certainly excludes a path. The argument source is nil if the source
// has no such file.
func (r *Rules) Excludes(path string, source *content.Version) bool {
	f := &r.Filter
	if !f.SelectsPath(path) {
		// The list of files may name a folder without its final slash. The files in that folder are not
		// copied, but the user has not meant to exclude them, so --delete-excluded must not delete their
		// copies.
		meant := f.ListsFolderOf(path, "") && f.Matches(path)
		return f.Err() == nil && !meant
	}
	limited := source != nil && source.Kind == content.Regular && !f.Done.Matches(path)
	return limited && !f.NeedsVersion(source) && !f.SelectsVersion(source, r.Started)
}

// MayHide reports whether the destination may have a path that its listing omits. The WebDAV module of
// nginx and many FTP servers do not list names that begin with a dot. An S3 server that does not escape
// its listings cannot list most control characters.
func (r *Rules) MayHide(path string) bool {
	if r.DestinationScheme.HasBuckets() {
		return strings.ContainsFunc(path, notInXML)
	}
	hidesDots := r.DestinationScheme.HasHost() && !r.DestinationScheme.SSH
	return hidesDots && (strings.HasPrefix(path, ".") || strings.Contains(path, "/."))
}

// unlisted returns the version to assume for a destination that its listing may have omitted. Every
// action asks the server for the real version first.
func unlisted(e *Entry) *content.Version {
	switch {
	case e.Source != nil:
		return &content.Version{Size: content.UnknownSize}
	case e.Synced != nil:
		return clone(&e.Synced.Destination)
	}
	return nil
}

// DecideExactly decides again for an entry whose versions the action Stat has replaced.
func (r *Rules) DecideExactly(e *Entry) {
	e.Action = NoAction
	r.decide(e, true)
}

// Differs decides again for an entry whose action Verify has found different content.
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
	if source.Size < 0 { // a decoded response has no size, and no later listing would match a version without one
		source.Size = destination.Size
	}
	synced := &Synced{Source: source, Destination: destination, Arrived: r.policy().arrival(r.Run)}
	synced.Source.Seen = time.Time{}
	synced.Destination.Seen = time.Time{}
	if source.Kind != content.Regular {
		return synced
	}
	source.Seen = r.seen(&source)
	// Packers such as npm give the files of every release the same date. If the next release of a file also
	// has the same size, a server reports the same version, including an ETag that it derives from size and
	// date. The sync would keep the old release forever. Recent makes every run compare the content of such a
	// file. TestFileWithAPackageDateIsComparedAgain shows this.
	packaged := evidence.IsPackageDate(source.ModTime) && !r.SourceScheme.IsLocal() && !r.SourceScheme.IsStore() && !r.SourceScheme.Hashes
	// A program writes a file, the run copies it, and the program rewrites it within the same second and with
	// the same size. The version stays the same, so later runs would keep the stale copy. Recent makes the
	// next run compare the content of a file that was copied just after a change.
	// TestRecentSourceIsComparedAgain shows this.
	synced.Recent = packaged || (!source.ModTime.IsZero() && !source.Stable(r.SourceScheme))
	// The run writes a copy to a file server, and another program overwrites it within the same second and
	// with the same size. The version stays the same, so no run would repair the copy. RecentDestination makes
	// the next run read it. Reading every new copy back is costly, so local folders, buckets and servers whose
	// ETags have a fraction of a second are trusted. TestDestinationRewrittenWithinTheSecond in package syncio
	// shows this.
	if r.DestinationScheme.HasHost() && !destination.ModTime.IsZero() {
		destination.Seen = r.seen(&destination)
		synced.RecentDestination = !destination.Stable(r.DestinationScheme) && !destination.HasFineTag()
	}
	return synced
}

// seen returns when a server has reported a version. If that is not known, it returns the earliest possible
// time, so that a doubtful version counts as recent.
func (r *Rules) seen(v *content.Version) time.Time {
	switch {
	case !v.Seen.IsZero():
		return v.Seen
	case v.ETag == "":
		// For a version without an ETag, [content.Version.Stable] has its own margin for a wrong clock.
		return r.Started
	}
	return r.Started.Add(-ClockMargin)
}

// setLastingOutcome gives the entry an outcome that is not tied to a run number, so that its page need not be
// written again while the outcome stays the same.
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

// decide decides for a path that the source has. Exact means that no more precise versions are
// available.
func (r *Rules) decide(e *Entry, exact bool) {
	s := e.Source
	d := e.Destination
	switch {
	case r.isBrokenLink(s) && d != nil && e.Synced != nil && e.Synced.Source.Kind == content.Regular:
		// With --links follow, an earlier run has copied the target of this link, and the link has broken
		// since. The next case would skip the link, and the run would succeed although the copy can never be
		// updated. The file fails instead, and its copy stays. TestBrokenLinkKeepsItsCopies in package syncio
		// shows this.
		e.Fail(errBrokenLink())
		return
	case r.skips(s) && !r.renamesLink(e), IsMarker(r.SourceScheme, e.Path, s.Size):
		e.setLastingOutcome(Skipped)
		return
	case r.Filter.Done.Matches(e.Path):
		// The limits of size and age apply to the files that a done file covers, not to the done file.
	case !exact && r.Filter.NeedsVersion(s):
		// The listing is too coarse for the limits of size and age. They are applied after the action Stat.
	case !r.Filter.SelectsVersion(s, r.Started):
		e.ignore()
		return
	}
	if err := r.CheckPath(e.Path); err != nil {
		if s.Size != 0 && !r.Backups {
			// A user renames a source file to a name that the destination cannot have. The run cannot copy the
			// new name, and plans to delete the old one, which would leave the destination without the
			// content. Failures with the reason Misnamed do not hold back deletions, so the reason is cleared
			// here. Nothing is lost if the file is empty or deleted files are backed up.
			// TestMisnamedFileHoldsBackDeletionsThatMayLoseItsCopy shows this.
			err.Reason = ""
		}
		e.Fail(err)
		return
	}
	switch {
	case !exact && r.needsStat(e):
		// Some listings, such as the index pages of web servers, have only the minute of a change, or no size.
		// Such a version cannot be compared with the exact one in the index, so every run would read the
		// content of unchanged files. The action Stat asks the server for the exact version, and the run then
		// decides again. TestCoarseListingNeedsStat shows this.
		e.Action = Stat
		e.Outcome = Changed
		if d == nil {
			e.Outcome = New
		}
	case !r.observe(e):
		e.Outcome = Unstable
		// Without a run number the entry is the same in every run, so its page is not stored again.
		e.Run = 0
	default:
		r.policy().decidePresent(r, e, exact)
	}
}

// needsStat reports whether the listed versions of an entry are too coarse for a decision.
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

// skips reports whether a source is of a kind that the sync does not copy.
func (r *Rules) skips(v *content.Version) bool {
	return v.Kind == content.Special || (v.Kind == content.Link && r.Links != LinksKeep)
}

// MayHideFolder reports whether a source is a skipped link whose name is not selected, although files below that name
// are, as with --include '*.csv'. If such a link leads to a folder, the listing sets its ETag to [LinkToFolder].
func (r *Rules) MayHideFolder(path string, v *content.Version) bool {
	return v.Kind == content.Link && r.skips(v) && !r.Filter.SelectsPath(path) && !r.Filter.SkipsFolder(path+"/")
}

// LinkToFolder is explained at [Rules.MayHideFolder].
const LinkToFolder = "/"

// hidesFolder reports whether a source, which may be nil, counts as a skipped link in spite of the filter.
func (r *Rules) hidesFolder(path string, v *content.Version) bool {
	return v != nil && v.ETag == LinkToFolder && r.MayHideFolder(path, v)
}

// isBrokenLink reports whether a source is a link that should be followed and cannot be.
func (r *Rules) isBrokenLink(v *content.Version) bool {
	return v.Kind == content.Link && r.Links.Follows()
}

func errBrokenLink() *errcode.Error {
	return errcode.Errorf(errcode.ListFailed, "the link is broken, leads out of the source or forms a loop, so its copy is kept; repair, remove or exclude the link")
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
