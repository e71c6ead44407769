package plan

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"time"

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

// Limits of a Spec.
const (
	maxSyncName = 64
	// maxListed limits the total size of the patterns, paths and checksums that a record holds, in bytes.
	maxListed = 1 << 20
	// MaxKeepRuns limits [Options.KeepRuns].
	MaxKeepRuns = 1000
	// The bounds of [Spec.ExpectEvery].
	minExpectEvery = time.Second
	maxExpectEvery = 366 * 24 * time.Hour
)

// exampleFile is the path with which a template is checked.
const exampleFile = "x"

// Spec has the settings of a sync. It contains secrets. The tags name the fields of the API and of the
// record; see package protofield. UpdateSync can change each field that the API has by its tag.
type Spec struct {
	// Name is derived from source and destination if it is empty; see [DeriveName].
	Name string `record:"name"`
	// Template has the settings that all files share. Its Source and Destination are folders. The
	// only other fields that are set are ObjectHeaders, Site, Settings, Priority, Cost, Connections,
	// PartSize, Retries, RetryFor, Labels, TotalRate and RateLimit. RateLimit and Connections apply to the
	// whole run.
	Template request.Spec

	Filter  filter.Filter `api:"filter" record:",inline"`
	Compare Comparison    `option:"compare"`
	// IfExists applies to a destination that differs from its source. The default is to overwrite,
	// unless that could cost the only copy of a moved file.
	IfExists  request.IfExists `option:"if_exists"`
	Delete    DeleteMode       `option:"delete"`
	MaxDelete MaxDelete        `record:",inline"`
	// BackupDir is the URL of a folder on the destination's server that receives the files which are
	// replaced or deleted; "" for none.
	BackupDir string   `option:"backup_dir"`
	Links     LinkMode `option:"links"`
	// Perms copies the permission bits; see [Rules.Mode].
	Perms bool `option:"perms"`
	// StableFor is how long a source must have kept its version before it is copied; 0 for no wait.
	StableFor time.Duration `option:"stable_for"`
	// DryRun plans and reports, and changes neither the destination nor the index.
	DryRun bool `record:"dry_run"`
	// Checksums are the declared digests by path.
	Checksums map[string]content.Checksum
	// LongList is set by [Normalize] if Filter.Files and Checksums are stored outside the record.
	LongList ListRef `record:"long_list,omitempty"`
	Options  `option:",inline"`

	// Every and Cron are the schedule. If neither is set, the sync runs only on request.
	Every time.Duration `option:"every"`
	Cron  string        `option:"cron"`
	// ExpectEvery is how long no file may arrive before the sync is silent; 0 for no limit.
	ExpectEvery time.Duration `option:"expect_every"`
	// Task, a webhook or a command, runs at the end of each run; nil for none.
	Task          *task.Spec
	Notifications []request.Notification `record:"notifications"`

	// Binding is not a setting: a run that is bound to a preview sets it for its batches.
	Binding *Binding `record:"binding"`
	// Order is not a setting either: each run sets it.
	Order Order `record:"order,omitempty"`
}

// Options are the settings of a sync that [Rules] has too. Readers of format 4 know none of them.
type Options struct {
	// KeepRuns is the length of the history; 0 for the default.
	KeepRuns int `option:"keep_runs"`
	// Update keeps a destination that is newer than its source.
	Update bool `option:"update"`
	// EmptyDirs creates the empty folders of the source at the destination.
	EmptyDirs bool `option:"empty_dirs"`
	// BackupSuffix is appended to the names of replaced and deleted files, which are then kept even
	// without a backup folder.
	BackupSuffix string `option:"backup_suffix"`
	// DeleteExcluded treats the files that the filter does not select as missing from the source.
	DeleteExcluded bool `option:"delete_excluded"`
	// IgnoreErrors lets deletions proceed although files have failed or folders could not be listed.
	IgnoreErrors bool `option:"ignore_errors"`
	// SkipArchived skips archived objects, which otherwise fail.
	SkipArchived bool `option:"skip_archived"`
	// SortFirst reads the whole listing of a bucket before it is used, for servers that do not sort.
	SortFirst bool `option:"sort_first"`
	// AnyIndex reads a web page as the index of a folder even if it has no known title.
	AnyIndex bool `option:"any_index"`
	// RemoveSource removes each source file whose copy is proven.
	RemoveSource bool `option:"remove_source"`
	// ArchiveDir is the URL of a folder on the source's server that receives those files; "" for none.
	ArchiveDir string `option:"archive_dir"`
	// RemoveSourceDirs also removes the empty folders of the source, including the source itself.
	RemoveSourceDirs bool `option:"remove_source_dirs"`
	// Outbox means that a copy which has disappeared from the destination was collected by its recipient.
	// Without RemoveSource, the sync is a feed.
	Outbox bool `option:"outbox"`
	// DoneFile is the text of a [filter.DonePattern]; "" if files need no marker.
	DoneFile string `option:"done_file"`
	// RequireListed makes a run incomplete if the source lacks any listed path, and not only if it lacks all.
	RequireListed bool `option:"require_listed"`
}

// CheckName checks the name of a sync.
func CheckName(name string) *errcode.Error {
	if len(name) > maxSyncName || request.CheckID(name) != nil || strings.Contains(name, ".") {
		return errcode.Invalid(errcode.ID, "name", "a name has 1 to %d letters, digits, hyphens and underscores, and begins with a letter or a digit", maxSyncName)
	}
	return nil
}

// DeriveName returns the name of the sync between the canonical ends of a template, so that a
// repeated command finds its sync. The name reveals neither end.
func DeriveName(template *request.Spec) string {
	sum := sha256.Sum256([]byte(ends(template)))
	return "sync-" + hex.EncodeToString(sum[:8])
}

// generatedName matches the results of [DeriveName], and the names that commands and the web page give
// to their copies and moves of folders.
var generatedName = regexp.MustCompile(`^(sync|get|cp|mv|copy|move)-[0-9a-f]{16}$`)

// OneOff reports whether a sync has a generated name and no schedule.
func (s *Spec) OneOff() bool {
	return generatedName.MatchString(namespace.Plain(s.Name)) && s.Every == 0 && s.Cron == ""
}

// compareMode returns the mode of the runs. A one-off sync has the name of the command that has created it.
func (s *Spec) compareMode() CompareMode {
	command, _, _ := strings.Cut(namespace.Plain(s.Name), "-")
	switch {
	case s.DeliversOnce(), s.IfExists == request.IfExistsSkip, s.IfExists == request.IfExistsFail:
		return CompareOrFail
	case s.OneOff() && (command == "cp" || command == "get"):
		return CompareOrOverwrite
	}
	return CompareIfCheaper
}

// RewriteLabel marks a single run that copies equal files too, in order to give them its object headers. No listing
// shows headers, and some cannot be read back at all.
const RewriteLabel = "godwit/rewrite"

// Rewrites reports whether [RewriteLabel] applies.
func (s *Spec) Rewrites() bool {
	return s.Template.Labels[RewriteLabel] != "" && s.compareMode() == CompareOrOverwrite
}

// ends identifies the two folders of a template.
func ends(t *request.Spec) string {
	return FolderOf(t.LocatedSource()) + "\x00" + FolderOf(t.LocatedDestination())
}

// FolderOf identifies the folder of an end. It ignores logins and the signatures in queries, which may
// change.
func FolderOf(e place.End) string {
	url := e.URL()
	if e.Scheme().TakesHTTPOptions() {
		url, _, _ = strings.Cut(url, "?")
	}
	return e.Account.Qualify(url)
}

// SameEnds reports whether two normalized specs connect the same folders, so that the index of one is
// valid for the other.
func (s *Spec) SameEnds(o *Spec) bool {
	source, destination := MovedEnds(&s.Template, &o.Template)
	return !source && !destination
}

// MovedEnds reports which ends of two templates differ in their folder or their server.
func MovedEnds(from, to *request.Spec) (source, destination bool) {
	moved := func(a, b place.End) bool { return FolderOf(a) != FolderOf(b) || a.MovesBetween(from.Site, to.Site) }
	return moved(from.LocatedSource(), to.LocatedSource()), moved(from.LocatedDestination(), to.LocatedDestination())
}

// Equal reports whether two normalized specs have the same settings.
func (s *Spec) Equal(o *Spec) bool { return reflect.DeepEqual(s, o) }

// HasRunLimit reports whether a limit on the rate or on connections applies to a run as a whole. Each
// batch and each transfer uses the whole limit, so they must take turns.
func (s *Spec) HasRunLimit() bool { return s.Template.HasOwnRate() || s.Template.Connections > 0 }

// ChangesFolders reports whether a run ends by creating or removing folders, or by setting their modes.
func (s *Spec) ChangesFolders() bool { return s.Perms || s.EmptyDirs || s.RemoveSourceDirs }

// Rules returns the rules for the run with the given number and start time.
func (s *Spec) Rules(run int64, started time.Time) *Rules {
	source := s.Template.Source.Scheme()
	destination := s.Template.Destination.Scheme()
	return &Rules{
		Options:           s.Options,
		Filter:            s.Selection(),
		Compare:           s.Compare,
		CompareMode:       s.compareMode(),
		Rewrites:          s.Rewrites(),
		MayListAgain:      s.MayListAgain(),
		IfExists:          s.IfExists,
		Delete:            s.Delete,
		Backups:           s.BackupSuffix != "" || s.BackupDir != "",
		BackupsInPlace:    s.BackupSuffix != "" && s.BackupDir == "",
		Links:             s.Links,
		Folders:           !destination.HasBuckets(),
		Hashes:            source.Hashes,
		Perms:             s.Perms,
		SourceScheme:      source,
		DestinationScheme: destination,
		DestinationMoved:  s.MaxDelete.SourceChange.MovesDestination(),
		Checksums:         s.Checksums,
		Order:             s.Order,
		Run:               run,
		Started:           started,
		MayHaveRecipient:  s.mayHaveRecipient(),
		AwaitsEvents:      s.AwaitsEvents(),
		Renames:           s.renamesFiles(),
		StableFor:         s.StableFor,
	}
}

// File returns the normalized spec of the transfer that copies one entry. The transfer replaces a
// file only if the entry has a destination. It has no rate limit.
func (s *Spec) File(id string, e *Entry) (request.Spec, *errcode.Error) {
	f := below(s.Template, e.Path)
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
	f.ParentWaited = s.Order.Waited
	f.ParentScheduled = f.RetryFor > 0 && s.Order.Time.IsZero()
	if e.Source != nil && f.Source.Scheme().OverHTTP() {
		f.ListedSize = max(e.Source.Size, 0)
	}
	f.OfMove = s.RemoveSource && f.Source.Scheme().HasBuckets()
	// Some file servers report the size 0 for all files. With that expected size, every copy would fail.
	sized := e.Source != nil && (e.Source.Size != 0 || !f.Source.Scheme().ReadsUnchecked())
	if (s.DeliversOnce() || s.StableFor > 0) && sized && !f.IgnoreSize {
		// With an expected size, the transfer fails instead of publishing a file that is still growing.
		f.Size = max(e.Source.Size, content.UnknownSize)
	}
	if sum := s.Checksums[e.Path]; sum.Algorithm == "sha256" {
		f.SHA256 = sum.Digits
	} else {
		f.Declared = sum
	}
	f, err := request.Normalize(f)
	return f.In(namespace.Of(s.Name)), err
}

// below returns the template for one path.
func below(t request.Spec, path string) request.Spec {
	t.Source.Place = t.Source.Below(path)
	if t.Direction == request.Upload {
		t.Outgoing.Name = path // so that missing folders are created
	} else {
		t.Destination.Place = t.Destination.Below(path)
	}
	return t
}

// Normalize checks a Spec and returns its canonical form, with defaults filled in. It does not
// change its argument. For errors in the template, the field name has the prefix "template.".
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
		normalizeEnd,
	} {
		if e := step(&s); e != nil {
			return Spec{}, e
		}
	}
	return s, nil
}

// normalizeTemplate checks the template as the transfer of an example file.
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
		return errcode.Invalid(errcode.DestInvalid, "destination", "copying a folder to a SAS URL needs a remote; %s", signed.Advice())
	}
	switch {
	case !source.Scheme().Lists:
		return errcode.Invalid(errcode.URLScheme, "source", "%s:// has no folders that can be listed", source.Scheme().Name)
	case !writable(destination.Scheme()):
		return errcode.Invalid(errcode.DestInvalid, "destination", "the destination of a sync is a path or begins with %s; "+
			"for a WebDAV share, write webdavs:// instead of https:// in the URL or in its remote", place.Prefixes(writable))
	case t.ID != "" || len(t.Mirrors) > 0 || t.HasChecksum() || t.WantSHA256 || t.Size > 0 || !t.ContinueFrom.IsZero() || t.RandomAccess || t.WhileAttached ||
		t.Group != "" || t.CompletionGroup != "" || !t.Start.IsZero() || len(t.Body) > 0 || !t.BodySource.IsZero() || t.Method != "" ||
		t.IfExists != "" || len(t.Recoverable) > 0 || t.Resolver.URL != "" || len(t.Notifications) > 0 || t.RemoveSource ||
		t.MaxSize != 0 || t.MaxTime != 0 || !reflect.DeepEqual(t.Outgoing, request.Outgoing{InPlace: t.Outgoing.InPlace}):
		return errcode.Invalid(errcode.Field, "", "the template of a sync has only source, destination, their headers and network settings, "+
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
			"source and destination overlap; choose another destination, or for a folder above the source omit --delete and --links follow%s",
			request.TwoUsersNote(t))
	}
	example := below(*t, exampleFile)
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

func writable(s place.Scheme) bool { return s.Lists && s.Removes && s.Writes != place.ReadOnly }

// ShowsLinks reports whether the listings of a kind of place have symbolic links.
func ShowsLinks(s place.Scheme) bool { return s.IsLocal() || (s.ServesFiles() && !s.OverHTTP()) }

// mayDeleteSource reports whether a sync could delete its own source, because it deletes under a
// prefix that contains the source's prefix. Different S3 endpoints do not rule this out, because
// they may be names of one server.
func mayDeleteSource(s *Spec) bool {
	source := s.Template.Source.Place
	destination := s.Template.Destination.Place
	return s.Delete == DeleteAll && destination.Contains(source) && source.Path() != destination.Path()
}

func normalizeModes(s *Spec) *errcode.Error {
	if mayDeleteSource(s) {
		return errcode.Invalid(errcode.DestInvalid, "delete", "if both endpoints are one server, the destination contains the source; use --delete without =all")
	}
	s.Compare = cmp.Or(s.Compare, CompareVersion)
	s.IfExists = cmp.Or(s.IfExists, request.IfExistsOverwrite)
	source := s.Template.Source.Scheme()
	destination := s.Template.Destination.Scheme()
	bothLocal := source.IsLocal() && destination.IsLocal()
	switch {
	case !slices.Contains([]Comparison{CompareVersion, CompareChecksum, CompareSize}, s.Compare):
		return errcode.Invalid(errcode.Enum, "compare", "the comparison is VERSION, CHECKSUM or SIZE")
	case !slices.Contains([]request.IfExists{request.IfExistsOverwrite, request.IfExistsSkip, request.IfExistsFail}, s.IfExists):
		return errcode.Invalid(errcode.Enum, "if_exists", "the policy is OVERWRITE, SKIP or FAIL")
	case !slices.Contains([]DeleteMode{"", DeleteOwn, DeleteAll}, s.Delete):
		return errcode.Invalid(errcode.Enum, "delete", "the mode is OWN or ALL")
	case !slices.Contains([]LinkMode{"", LinksSkip, LinksKeep, LinksFollow, LinksFollowAll}, s.Links):
		return errcode.Invalid(errcode.Enum, "links", "the mode is SKIP, KEEP, FOLLOW or FOLLOW_ALL")
	case s.Links == LinksKeep && !bothLocal:
		return errcode.Invalid(errcode.Field, "links", "links can be kept only between local folders; "+
			"omit this option to skip links, or follow them")
	case s.Links.Follows() && !ShowsLinks(source):
		return errcode.Invalid(errcode.Field, "links", "links can be followed only in a local folder, on SFTP and on FTP; omit this option")
	case s.Perms && !(hasModes(source) && hasModes(destination)):
		return errcode.Invalid(errcode.Field, "perms", "permissions can be copied only between local folders and SFTP servers; omit this option")
	}
	return nil
}

// checkOptions refuses options that could not have their effect.
func checkOptions(s *Spec) *errcode.Error {
	switch {
	case s.DeleteExcluded && s.Delete == "":
		return errcode.Invalid(errcode.Field, "delete_excluded", "the option applies only to a sync that deletes")
	case s.IgnoreErrors && s.Delete == "":
		return errcode.Invalid(errcode.Field, "ignore_errors", "the option applies only to a sync that deletes")
	case s.Update && s.IfExists != request.IfExistsOverwrite:
		return errcode.Invalid(errcode.Field, "update", "older files are replaced, so the policy must be OVERWRITE")
	case s.Update && s.Template.Outgoing.InPlace:
		return errcode.Invalid(errcode.Field, "update",
			"a file that is written in place and left incomplete would be kept as the newer one")
	case s.EmptyDirs && s.Template.Destination.Scheme().HasBuckets():
		return errcode.Invalid(errcode.Field, "empty_dirs", "a bucket has no folders; omit this option")
	}
	return nil
}

func checkMaxDelete(s *Spec) *errcode.Error {
	switch m := s.MaxDelete; {
	case m != MaxDelete{} && s.Delete == "":
		return errcode.Invalid(errcode.Field, "max_delete", "the limit applies only to a sync that deletes")
	case m.Files != nil && *m.Files < 0, m.Percent != nil && !(*m.Percent >= 0 && *m.Percent <= 100):
		return errcode.Invalid(errcode.Limit, "max_delete", "the limit is a number of files, a percentage from 0 to 100, or off")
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
		return errcode.Invalid(errcode.DestInvalid, "backup_dir", "the backup folder must be on the server, or in the bucket, of the destination")
	case backup.Contains(destination), overlap(backup, source):
		return errcode.Invalid(errcode.DestInvalid, "backup_dir", "the backup folder overlaps the source or contains the destination; choose a folder beside them")
	}
	s.BackupDir = backup.URL()
	return nil
}

// normalizeLists checks patterns, paths and checksums.
func normalizeLists(s *Spec) *errcode.Error {
	f := &s.Filter
	for _, list := range []*[]string{&f.Include, &f.Exclude, &f.Files} {
		*list = slices.Compact(slices.Sorted(slices.Values(*list)))
	}
	for _, path := range f.Files {
		if e := CheckPath(strings.TrimSuffix(path, "/")); e != nil {
			return errcode.Invalid(e.Code, "filter.files", "%.80q: %s", path, e.Message)
		}
	}
	var sums map[string]content.Checksum
	if len(s.Checksums) > 0 {
		sums = make(map[string]content.Checksum, len(s.Checksums))
	}
	for _, path := range slices.Sorted(maps.Keys(s.Checksums)) {
		sum, e := content.ReadChecksum(s.Checksums[path].String())
		if e = cmp.Or(CheckPath(path), e); e != nil {
			return errcode.Invalid(e.Code, "checksums", "%.80q: %s", path, e.Message)
		}
		sums[path] = sum
	}
	s.Checksums = sums
	if e := s.noteLongList(); e != nil {
		return e
	}
	selection := s.Selection()
	return selection.Err()
}

func checkSchedule(s *Spec) *errcode.Error { return schedule.Check(s.Every, s.Cron) }

// normalizeEnd checks the settings for the end of a run.
func normalizeEnd(s *Spec) (e *errcode.Error) {
	if s.Task != nil {
		if s.Task.Kind != task.Webhook && s.Task.Kind != task.Exec {
			return errcode.Invalid(errcode.Field, "task", "the task of a sync is a webhook or a command")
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

// Selection compiles the filter of a spec, and checks its patterns against the two folders.
func (s *Spec) Selection() filter.Selection {
	selection := s.Filter.Compile()
	selection.Done = filter.ParseDonePattern(s.DoneFile)
	selection.Refuse(cmp.Or(
		s.checkListIsRead(),
		s.Filter.CheckRelativeTo(s.Template.Source.URL(), "source"),
		s.Filter.CheckRelativeTo(s.Template.Destination.URL(), "destination"),
	))
	return selection
}

func checkKeepRuns(s *Spec) *errcode.Error {
	if s.KeepRuns < 0 || s.KeepRuns > MaxKeepRuns {
		return errcode.Invalid(errcode.Limit, "keep_runs", "a sync keeps 1 to %d runs", MaxKeepRuns)
	}
	return nil
}

func checkExpectEvery(s *Spec) *errcode.Error {
	if s.ExpectEvery != 0 && (s.ExpectEvery < minExpectEvery || s.ExpectEvery > maxExpectEvery) {
		return errcode.Invalid(errcode.Duration, "expect_every", "the time between files must be 1 second to 366 days, not %s", s.ExpectEvery)
	}
	return nil
}
