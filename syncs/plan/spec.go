package plan

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"godwit/internal/lazyregexp"
	"godwit/syncs/filter"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
	"godwit/transfer/place"
	"godwit/transfer/request"
	"godwit/transfer/sasurl"
	"godwit/transfer/schedule"
	"godwit/transfer/task"
)

// Spec limits.
const (
	maxSyncName = 64
	// maxInlineListSize limits the total size in bytes of the patterns, paths and checksums stored with a sync's settings.
	maxInlineListSize = 1 << 20
	// MaxKeepRuns limits [Options.KeepRuns].
	MaxKeepRuns = 1000
	// Bounds for [Spec.ExpectEvery].
	minExpectEvery = time.Second
	maxExpectEvery = 366 * 24 * time.Hour
)

// exampleFile is the placeholder file name used to validate the transfer settings of a sync.
const exampleFile = "x"

// Spec holds the settings of a sync, including secrets. The tags name the API and record fields; see package
// protofield. UpdateSync can change any field that has an API tag.
type Spec struct {
	// Name defaults to a name derived from the source and destination; see [DeriveName].
	Name string `record:"name"`
	// Template holds the transfer settings shared by all files. Its Source and Destination are folders, and its rate and connection
	// limits apply to the sync as a whole.
	Template request.Spec

	Filter  filter.Filter `api:"filter" record:",inline"`
	Compare Comparison    `option:"compare"`
	// IfExists specifies what to do if a destination file differs from its source.
	IfExists  request.IfExists `option:"if_exists"`
	Delete    DeleteMode       `option:"delete"`
	MaxDelete MaxDelete        `record:",inline"`
	// BackupDir is the URL of the folder in which to keep replaced and deleted files, or "". It must be on the same
	// server as the destination.
	BackupDir string   `option:"backup_dir"`
	Links     LinkMode `option:"links"`
	// EmptyDirs specifies whether to copy empty folders. It is nil for the default; see [Spec.copiesEmptyDirs].
	EmptyDirs *bool `option:"empty_dirs"`
	// Perms enables copying permission bits.
	Perms bool `option:"perms"`
	// StableFor is how long a source file must be unchanged before it is copied. Zero disables the wait, and nil
	// selects the default; see [Spec.Stability].
	StableFor *time.Duration `api:"stable_for" record:"stable_for_ns"`
	// DryRun reports what would be done without changing any files or saved state.
	DryRun bool `record:"dry_run"`
	// Checksums maps paths to expected checksums.
	Checksums map[string]content.Checksum
	// LongList refers to the file list and checksums if they are stored in a separate record.
	LongList ListRef `record:"long_list,omitempty"`
	Options  `option:",inline"`

	// Every and Cron are the schedule. If neither is set, the sync runs only on request.
	Every time.Duration `option:"every"`
	Cron  string        `option:"cron"`
	// ExpectEvery triggers the sync.silent event if no file is copied for this long. Zero disables the check.
	ExpectEvery time.Duration `option:"expect_every"`
	// Task is an optional webhook or command that is invoked each time the sync finishes.
	Task          *task.Spec
	Notifications []request.Notification `record:"notifications"`

	// Binding, if not nil, restricts the sync to the changes that the user reviewed in a dry run.
	Binding *Binding `record:"binding"`
	// Submission records when the sync was requested. It is set internally.
	Submission Submission `record:"order,omitempty"`
	// KeepsFailures is set internally for a run that does not retry the files that failed earlier. It is not persisted.
	KeepsFailures bool
}

// Options holds the settings shared by [Spec] and [Rules].
type Options struct {
	// KeepRuns is the number of runs to keep in the history, or 0 for the default.
	KeepRuns int `option:"keep_runs"`
	// Update skips files that are newer at the destination.
	Update bool `option:"update"`
	// BackupSuffix is appended to the names of replaced and deleted files. Setting it enables backups even
	// without a backup folder.
	BackupSuffix string `option:"backup_suffix"`
	// DeleteExcluded treats excluded files as missing from the source.
	DeleteExcluded bool `option:"delete_excluded"`
	// IgnoreErrors allows deletions even if files failed or folders could not be listed.
	IgnoreErrors bool `option:"ignore_errors"`
	// SkipArchived skips archived objects instead of failing.
	SkipArchived bool `option:"skip_archived"`
	// SortFirst reads and sorts a bucket's whole listing first, for servers that return unsorted listings.
	SortFirst bool `option:"sort_first"`
	// AnyIndex parses a web page as a folder index even if its title is not recognized.
	AnyIndex bool `option:"any_index"`
	// RemoveSource removes each source file after its copy is verified.
	RemoveSource bool `option:"remove_source"`
	// ArchiveDir is the URL of a folder to which source files are moved instead of being deleted, or "". It must be on
	// the same server as the source.
	ArchiveDir string `option:"archive_dir"`
	// RemoveSourceDirs also removes empty source folders, including the source itself.
	RemoveSourceDirs bool `option:"remove_source_dirs"`
	// Outbox indicates that another program picks up files from the destination. A missing copy is then not restored,
	// and a move may still remove its source.
	Outbox bool `option:"outbox"`
	// DoneFile is the name pattern of the files, such as _SUCCESS, that mark other files as ready to copy. It may be empty.
	DoneFile string `option:"done_file"`
}

// CheckName validates a sync name.
func CheckName(name string) *errcode.Error {
	if len(name) > maxSyncName || request.CheckID(name) != nil || strings.Contains(name, ".") {
		return errcode.Invalid(errcode.ID, "name", "name must be 1 to %d letters, digits, hyphens or underscores and start with a letter or digit", maxSyncName)
	}
	return nil
}

// DeriveName returns a name derived from the template's canonical source and destination, so that rerunning a
// command finds the same sync. The name reveals neither URL.
func DeriveName(template *request.Spec) string {
	sum := sha256.Sum256([]byte(locationsKey(template)))
	return "sync-" + hex.EncodeToString(sum[:8])
}

// generatedName matches names from [DeriveName] and those that the CLI and web UI generate for folder copies
// and moves.
var generatedName = lazyregexp.New(`^(sync|get|cp|mv|copy|move)-[0-9a-f]{16}$`)

// OneOff reports whether a sync has a generated name and no schedule.
func (s *Spec) OneOff() bool {
	return generatedName().MatchString(namespace.Plain(s.Name)) && !s.HasSchedule()
}

// HasSchedule reports whether runs start at set times.
func (s *Spec) HasSchedule() bool { return s.Every != 0 || s.Cron != "" }

// isCommand reports whether s is a one-off sync of one of the commands. Its name then starts with the command, as in "cp-...".
func (s *Spec) isCommand(commands ...string) bool {
	command, _, _ := strings.Cut(namespace.Plain(s.Name), "-")
	return s.OneOff() && slices.Contains(commands, command)
}

// ignoresTimes reports whether s is a folder copy with the default comparison. A sync reads a file again once its time
// changes, but a copy has no later run that could correct a wrong guess.
func (s *Spec) ignoresTimes() bool {
	return s.Compare == "" && s.IfExists == request.IfExistsFail && s.isCommand("cp", "copy")
}

func (s *Spec) compareMode() CompareMode {
	switch {
	case s.DeliversOnce(), s.IfExists == request.IfExistsSkip, s.IfExists == request.IfExistsFail:
		return CompareOrFail
	case s.isCommand("cp", "get"):
		return CompareOrOverwrite
	}
	return CompareIfCheaper
}

// RewriteLabel is the label that makes a sync copy even unchanged files, in order to update their object headers.
// Changed headers cannot be detected, because listings omit them and some cannot be read back.
const RewriteLabel = "godwit/rewrite"

// IgnoreExtraLabel is the label that allows a copy not to count the files that exist only at the destination.
const IgnoreExtraLabel = "godwit/ignore-extra"

func (s *Spec) ignoresExtra() bool {
	return s.Template.Labels[IgnoreExtraLabel] != "" && s.isCommand("cp") && s.Delete == ""
}

// Rewrites reports whether unchanged files are copied again to update their headers.
func (s *Spec) Rewrites() bool {
	return s.Template.Labels[RewriteLabel] != "" && s.compareMode() == CompareOrOverwrite
}

func locationsKey(t *request.Spec) string {
	return FolderOf(t.LocatedSource()) + "\x00" + FolderOf(t.LocatedDestination())
}

// FolderOf returns a key that identifies e's folder and does not depend on credentials.
func FolderOf(e place.End) string {
	url := e.URL()
	if e.Scheme().TakesHTTPOptions() {
		url, _, _ = strings.Cut(url, "?")
	}
	return e.Account.Qualify(url)
}

// SameEnds reports whether two normalized specs have the same source and destination.
func (s *Spec) SameEnds(o *Spec) bool {
	source, destination := MovedEnds(&s.Template, &o.Template)
	return !source && !destination
}

// MovedEnds reports, separately for the source and the destination, whether the location differs between the two
// templates.
func MovedEnds(from, to *request.Spec) (source, destination bool) {
	moved := func(a, b place.End) bool { return FolderOf(a) != FolderOf(b) || a.MovesBetween(from.Site, to.Site) }
	return moved(from.LocatedSource(), to.LocatedSource()), moved(from.LocatedDestination(), to.LocatedDestination())
}

// Equal reports whether two normalized specs have the same settings.
func (s *Spec) Equal(o *Spec) bool { return reflect.DeepEqual(s, o) }

// HasRunLimit reports whether the sync has an overall rate or connection limit, which requires running one batch at a time.
func (s *Spec) HasRunLimit() bool { return s.Template.HasOwnRate() || s.Template.Connections > 0 }

// Rules returns the rules for one execution of the sync, given its sequence number and start time.
func (s *Spec) Rules(run int64, started time.Time) *Rules {
	source := s.Template.Source.Scheme()
	destination := s.Template.Destination.Scheme()
	return &Rules{
		Options:           s.Options,
		Filter:            s.Selection(),
		Compare:           s.Compare,
		CompareMode:       s.compareMode(),
		IgnoresTimes:      s.ignoresTimes(),
		Rewrites:          s.Rewrites(),
		IgnoresExtra:      s.ignoresExtra() && run <= 1, // a later run would take the destination for emptied
		IfExists:          s.IfExists,
		Delete:            s.Delete,
		Backups:           s.BackupSuffix != "" || s.BackupDir != "",
		BackupsInPlace:    s.BackupSuffix != "" && s.BackupDir == "",
		Links:             s.linkMode(),
		DefaultLinks:      s.Links == "",
		EmptyDirs:         s.copiesEmptyDirs(),
		Folders:           !destination.HasBuckets(),
		Hashes:            source.Hashes,
		Perms:             s.Perms,
		SourceScheme:      source,
		DestinationScheme: destination,
		DestinationMoved:  s.MaxDelete.SourceChange.MovesDestination(),
		Checksums:         s.Checksums,
		Submission:        s.Submission,
		KeepsFailures:     s.KeepsFailures,
		Run:               run,
		Started:           started,
		MayHaveRecipient:  s.mayHaveRecipient(),
		AwaitsEvents:      s.AwaitsEvents(),
		Renames:           s.renamesFiles(),
		Stability:         s.Stability(),
	}
}

// File returns the normalized spec for the transfer that copies e. The transfer has no rate limit, and may overwrite
// the destination only if e records an existing file there.
func (s *Spec) File(id string, e *Entry) (request.Spec, *errcode.Error) {
	f := specForPath(s.Template, e.Path)
	f.ID = namespace.Plain(id)
	f.RateLimit = 0
	f.RateSchedule = ""
	f.IfExists = request.IfExistsFail
	f.RemoteTime = f.Direction == request.Download
	if e.Destination != nil {
		f.IfExists = request.IfExistsOverwrite
	}
	if e.Destination != nil && f.Destination.Scheme().HasBuckets() {
		f.ReplaceETag = e.Destination.ETag
	}
	f.ParentDelayed = s.Submission.Delayed
	f.ParentScheduled = f.RetryFor > 0 && s.Submission.Time.IsZero()
	mayLackSize := f.Source.Scheme().OverHTTP() || f.IgnoreSize
	if e.Source != nil && mayLackSize {
		f.ListedSize = max(e.Source.Size, 0)
	}
	f.OfMove = s.RemoveSource && f.Source.Scheme().HasBuckets()
	// Some file servers report size 0 for every file, which must not be used as the expected size.
	sized := e.Source != nil && (e.Source.Size != 0 || !f.Source.Scheme().ReadsUnchecked())
	if (s.DeliversOnce() || s.Stability().Period > 0) && sized && !f.IgnoreSize {
		// Require the listed size, so that a file that is still being written fails instead of being copied incomplete.
		f.Size = max(e.Source.Size, content.UnknownSize)
	}
	f.Declare(s.Checksums[e.Path])
	f, err := request.Normalize(f)
	return f.In(namespace.Of(s.Name)), err
}

// specForPath returns a copy of t that refers to the file at the given relative path.
func specForPath(t request.Spec, path string) request.Spec {
	t.Source.Place = t.Source.Below(path)
	if t.Direction == request.Upload {
		t.Outgoing.Name = path // so that missing folders are created
	} else {
		t.Destination.Place = t.Destination.Below(path)
	}
	return t
}

// Normalize validates s and returns its canonical form, with defaults filled in. It does not modify s. Field
// names in template errors have the prefix "template.".
func Normalize(s Spec) (Spec, *errcode.Error) {
	if e := normalizeTemplate(&s); e != nil {
		named := *e
		named.Field = "template." + e.Field
		return Spec{}, &named
	}
	s.Name = cmp.Or(s.Name, DeriveName(&s.Template))
	if e := CheckName(s.Name); e != nil {
		return Spec{}, e
	}
	for _, step := range [...]func(*Spec) *errcode.Error{
		normalizeMove,
		normalizeModes,
		checkOptions,
		checkMaxDelete,
		normalizeBackupDir,
		checkBackupSuffix,
		normalizeArchiveDir,
		checkFolderVariables,
		checkStableFor,
		checkDoneFile,
		normalizeLists,
		checkOverlap,
		checkSchedule,
		checkExpectEvery,
		checkKeepRuns,
		normalizeHooks,
	} {
		if e := step(&s); e != nil {
			return Spec{}, e
		}
	}
	return s, nil
}

// normalizeTemplate validates the template by normalizing a transfer for a placeholder file.
func normalizeTemplate(s *Spec) *errcode.Error {
	t := &s.Template
	source, e := place.ParseFolder(t.Source.URL(), "source")
	if e != nil {
		return e
	}
	destination, e := place.ParseFolder(t.Destination.URL(), "destination")
	if e != nil {
		return e
	}
	if signed, ok := sasurl.Parse(destination.URL()); ok {
		return errcode.Invalid(errcode.DestInvalid, "destination", "copying a folder to a SAS URL requires a remote; %s", signed.Advice())
	}
	switch {
	case !source.Scheme().Lists:
		return errcode.Invalid(errcode.URLScheme, "source", "%s:// does not support listing folders", source.Scheme().Name)
	case !writable(destination.Scheme()):
		return errcode.Invalid(errcode.DestInvalid, "destination", "sync destination must be a local path or start with %s; "+
			"for a WebDAV share, use webdavs:// instead of https:// in the URL or remote", place.Prefixes(writable))
	case hasUnsupportedOption(t):
		return errcode.Invalid(errcode.Field, "", "sync template supports only source, destination, their headers and network settings, "+
			"objectHeaders, priority, costPolicy, limitRate, limitRateSchedule, totalRate, connections, partSize, ignoreSize, noMetadata, upload.inplace, retries, retryFor and labels")
	}
	t.Source.Place = source
	t.Destination.Place = destination
	t.Size = content.UnknownSize
	t.SetDirection(request.DirectionTo(destination))
	if t.Source.Account, e = t.Source.Account.Normalize(t.Source.URL(), "source"); e != nil {
		return e
	}
	if t.Destination.Account, e = t.Destination.Account.Normalize(t.Destination.URL(), "destination"); e != nil {
		return e
	}
	if t.OnOneServer() && destination.Contains(source) && s.NestedSource() == "" {
		return errcode.Invalid(errcode.DestInvalid, "destination",
			"source and destination overlap; choose another destination, or omit --delete and --links follow to sync into a parent folder%s",
			request.TwoUsersNote(t))
	}
	example := specForPath(*t, exampleFile)
	example.ID = exampleFile
	if example, e = request.Normalize(example); e != nil {
		return e
	}
	t.Source.Headers = example.Source.Headers
	t.Destination.Headers = example.Destination.Headers
	t.ObjectHeaders = example.ObjectHeaders
	t.Priority = example.Priority
	t.Cost = example.Cost
	return nil
}

// hasUnsupportedOption reports whether a template sets an option that cannot apply to the files of a sync.
func hasUnsupportedOption(t *request.Spec) bool {
	switch {
	case t.ID != "", len(t.Mirrors) > 0, t.Resolver.URL != "", !t.ContinueFrom.IsZero(): // which file it is
	case t.HasChecksum(), t.WantSHA256, t.Size > 0, t.MaxSize != 0: // what it contains
	case t.Method != "", t.HasBody(), len(t.Recoverable) > 0: // how it is requested
	case t.RandomAccess, t.WindowSize != 0: // how it is read meanwhile
	case t.Group != "", !t.Start.IsZero(), t.WhileAttached, t.MaxTime != 0: // when it runs
	case t.IfExists != "", t.RemoveSource, t.CompletionGroup != "", len(t.Notifications) > 0: // how it ends
	default:
		return !reflect.DeepEqual(t.Outgoing, request.Outgoing{InPlace: t.Outgoing.InPlace})
	}
	return true
}

func writable(s place.Scheme) bool { return s.Lists && s.Removes && s.Writes != place.ReadOnly }

// ShowsLinks reports whether listings for scheme s include symbolic links.
func ShowsLinks(s place.Scheme) bool { return s.IsLocal() || (s.ServesFiles() && !s.OverHTTP()) }

// mayDeleteSource reports whether s could delete its own source. It does not compare endpoints, since different
// endpoints may refer to the same server.
func mayDeleteSource(s *Spec) bool {
	source := s.Template.Source.Place
	destination := s.Template.Destination.Place
	sourceIsInside := destination.Contains(source) && source.Path() != destination.Path()
	return s.Delete == DeleteAll && sourceIsInside
}

func normalizeModes(s *Spec) *errcode.Error {
	if mayDeleteSource(s) {
		return errcode.Invalid(errcode.DestInvalid, "delete", "destination may contain the source if both endpoints refer to the same server; use --delete instead of --delete=all")
	}
	if !s.ignoresTimes() {
		s.Compare = cmp.Or(s.Compare, CompareVersion)
	}
	s.IfExists = cmp.Or(s.IfExists, request.IfExistsOverwrite)
	source := s.Template.Source.Scheme()
	destination := s.Template.Destination.Scheme()
	bothLocal := source.IsLocal() && destination.IsLocal()
	bothHaveModes := source.HasModes() && destination.HasModes()
	switch {
	case !slices.Contains([]Comparison{"", CompareVersion, CompareChecksum, CompareSize}, s.Compare):
		return errcode.Invalid(errcode.Enum, "compare", "comparison must be VERSION, CHECKSUM or SIZE")
	case !slices.Contains([]request.IfExists{request.IfExistsOverwrite, request.IfExistsSkip, request.IfExistsFail}, s.IfExists):
		return errcode.Invalid(errcode.Enum, "if_exists", "if-exists policy must be OVERWRITE, SKIP or FAIL")
	case !slices.Contains([]DeleteMode{"", DeleteOwn, DeleteAll}, s.Delete):
		return errcode.Invalid(errcode.Enum, "delete", "delete mode must be OWN or ALL")
	case !slices.Contains([]LinkMode{"", LinksSkip, LinksKeep, LinksFollow, LinksFollowAll}, s.Links):
		return errcode.Invalid(errcode.Enum, "links", "link mode must be SKIP, KEEP, FOLLOW or FOLLOW_ALL")
	case s.Links == LinksKeep && !bothLocal:
		return errcode.Invalid(errcode.Field, "links", "symlinks can be preserved only between local folders; "+
			"omit this option to follow them")
	case s.Links.Follows() && !ShowsLinks(source):
		return errcode.Invalid(errcode.Field, "links", "symlinks can be followed only in local, SFTP and FTP sources; omit this option")
	case s.Perms && !bothHaveModes:
		return errcode.Invalid(errcode.Field, "perms", "permissions can be copied only between local folders and SFTP servers; omit this option")
	}
	return nil
}

func checkOptions(s *Spec) *errcode.Error {
	switch {
	case s.DeleteExcluded && s.Delete == "":
		return errcode.Invalid(errcode.Field, "delete_excluded", "option requires --delete")
	case s.IgnoreErrors && s.Delete == "":
		return errcode.Invalid(errcode.Field, "ignore_errors", "option requires --delete")
	case s.Update && s.IfExists != request.IfExistsOverwrite:
		return errcode.Invalid(errcode.Field, "update", "--update requires if-exists policy OVERWRITE")
	case s.Update && s.Template.Outgoing.InPlace:
		return errcode.Invalid(errcode.Field, "update",
			"--update cannot be used with --inplace: a partial file would be kept as the newer one")
	case s.copiesEmptyDirs() && s.Template.Destination.Scheme().HasBuckets():
		return errcode.Invalid(errcode.Field, "empty_dirs", "buckets have no folders; omit this option")
	}
	return nil
}

func checkMaxDelete(s *Spec) *errcode.Error {
	switch m := s.MaxDelete; {
	case m != MaxDelete{} && s.Delete == "":
		return errcode.Invalid(errcode.Field, "max_delete", "deletion limit requires --delete")
	case m.Files != nil && *m.Files < 0, m.Percent != nil && !(*m.Percent >= 0 && *m.Percent <= 100):
		return errcode.Invalid(errcode.Limit, "max_delete", "deletion limit must be a number of files, a percentage between 0 and 100, or off")
	}
	return nil
}

func normalizeBackupDir(s *Spec) *errcode.Error {
	if s.BackupDir == "" {
		return nil
	}
	backup, e := place.ParseFolder(s.BackupDir, "backup_dir")
	if e != nil {
		return e
	}
	source := s.Template.Source.Place
	destination := s.Template.Destination.Place
	switch {
	case backup.Scheme() != destination.Scheme() || backup.Host() != destination.Host():
		return errcode.Invalid(errcode.DestInvalid, "backup_dir", "backup folder must be on the same server or bucket as the destination")
	case backup.Contains(destination), overlap(backup, source):
		return errcode.Invalid(errcode.DestInvalid, "backup_dir", "backup folder overlaps the source or contains the destination; choose a folder outside them")
	}
	s.BackupDir = backup.URL()
	return nil
}

func normalizeLists(s *Spec) *errcode.Error {
	f := &s.Filter
	for _, list := range []*[]string{&f.Include, &f.Exclude, &f.Files} {
		sorted := slices.Concat(*list) // a copy that is nil if the list is empty
		slices.Sort(sorted)
		*list = slices.Compact(sorted)
	}
	for _, path := range f.Files {
		if e := CheckPath(strings.TrimSuffix(path, "/")); e != nil {
			return errcode.Invalid(e.Code, "filter.files", "%.80q: %s", path, e.Message)
		}
	}
	if e := normalizeChecksums(s); e != nil {
		return e
	}
	if e := s.setLongList(); e != nil {
		return e
	}
	selection := s.Selection()
	return selection.Err()
}

// normalizeChecksums copies the map only if a checksum changes, because it can have a million entries.
func normalizeChecksums(s *Spec) *errcode.Error {
	var irregular []string
	for path, sum := range s.Checksums {
		if normal, e := content.ReadChecksum(sum.String()); normal != sum || cmp.Or(CheckPath(path), e) != nil {
			irregular = append(irregular, path)
		}
	}
	switch {
	case len(s.Checksums) == 0:
		s.Checksums = nil
	case len(irregular) > 0:
		s.Checksums = maps.Clone(s.Checksums)
	}
	slices.Sort(irregular)
	for _, path := range irregular {
		sum, e := content.ReadChecksum(s.Checksums[path].String())
		if e = cmp.Or(CheckPath(path), e); e != nil {
			return errcode.Invalid(e.Code, "checksums", "%.80q: %s", path, e.Message)
		}
		s.Checksums[path] = sum
	}
	return nil
}

func checkSchedule(s *Spec) *errcode.Error { return schedule.Check(s.Every, s.Cron) }

func normalizeHooks(s *Spec) (e *errcode.Error) {
	if s.Task != nil {
		if s.Task.Kind != task.Webhook && s.Task.Kind != task.Exec {
			return errcode.Invalid(errcode.Field, "task", "sync task must be a webhook or a command")
		}
		normal, e := task.Normalize(*s.Task)
		if e != nil {
			return e
		}
		s.Task = &normal
	}
	s.Notifications, e = request.NormalizeNotifications(s.Notifications)
	return e
}

// Selection compiles the filter and checks its patterns against the source and destination.
func (s *Spec) Selection() filter.Selection {
	selection := s.Filter.Compile()
	selection.Done = filter.ParseDonePattern(s.DoneFile)
	selection.Refuse(cmp.Or(
		s.checkListLoaded(),
		s.Filter.CheckRelativeTo(s.Template.Source.URL(), "source"),
		s.Filter.CheckRelativeTo(s.Template.Destination.URL(), "destination"),
	))
	return selection
}

func checkKeepRuns(s *Spec) *errcode.Error {
	if s.KeepRuns < 0 || s.KeepRuns > MaxKeepRuns {
		return errcode.Invalid(errcode.Limit, "keep_runs", "number of runs to keep must be between 1 and %d", MaxKeepRuns)
	}
	return nil
}

func checkExpectEvery(s *Spec) *errcode.Error {
	if s.ExpectEvery != 0 && (s.ExpectEvery < minExpectEvery || s.ExpectEvery > maxExpectEvery) {
		return errcode.Invalid(errcode.Duration, "expect_every", "expected interval between files must be between 1 second and 366 days, got %s", s.ExpectEvery)
	}
	return nil
}
