package record

import (
	"fmt"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"godwit/internal/protofield"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage/pages"
	"godwit/transfer/chars"
	"godwit/transfer/content"
	"godwit/transfer/namespace"
	"godwit/transfer/request"
	"godwit/transfer/syncs"
)

var syncOptions = protofield.New[syncs.Options, *recordpb.SyncSpec]()

// SealSync encrypts the settings of a sync, bound to the key of the record that holds them. A node that
// would ignore one of them cannot read the result, even in a request.
func SealSync(s *syncs.Spec, key string, sealer Sealer) ([]byte, error) {
	var mark []byte
	if SyncFormat(s) != 0 {
		mark = []byte(formatMark)
	}
	plain, err := proto.MarshalOptions{}.MarshalAppend(mark, encodeSyncSpec(s))
	if err != nil {
		return nil, fmt.Errorf("encode the settings of %s: %w", key, err)
	}
	return sealer.Seal(key, plain)
}

// OpenSync is the inverse of SealSync. The ID of the template is [SyncWorkID].
func OpenSync(sealed []byte, key string, sealer Sealer) (*syncs.Spec, error) {
	plain, err := sealer.Open(key, sealed)
	if err != nil {
		return nil, fmt.Errorf("open the settings of %s: do all nodes have the same secrets key? %w", key, err)
	}
	b := &recordpb.SyncSpec{}
	if unmarshalTemplate(plain, b) != nil {
		return nil, fmt.Errorf("the settings of %s are not readable", key)
	}
	return decodeSyncSpec(b), nil
}

// SyncWorkID returns the id that stands for a sync when a node tracks which command works on which
// transfer. No transfer has this id.
func SyncWorkID(name string) string {
	return namespace.Derive(name, func(name string) string { return syncPrefix + name })
}

// SyncOfWorkID is the inverse of [SyncWorkID] for the namespace "default".
func SyncOfWorkID(id string) (name string, ok bool) { return strings.CutPrefix(id, syncPrefix) }

const syncPrefix = "sync:"

func encodeSyncSpec(s *syncs.Spec) *recordpb.SyncSpec {
	f := &s.Filter
	b := &recordpb.SyncSpec{
		Name:             s.Name,
		Template:         encodeSpec(nil, &s.Template),
		TemplateSecret:   secretOfSpec(&s.Template),
		Include:          f.Include,
		Exclude:          f.Exclude,
		Files:            f.Files,
		MinSize:          f.MinSize,
		MaxSize:          f.MaxSize,
		MinAgeNs:         int64(f.MinAge),
		MaxAgeNs:         int64(f.MaxAge),
		Compare:          string(s.Compare),
		IfExists:         string(s.IfExists),
		Delete:           string(s.Delete),
		MaxDeleteFiles:   s.MaxDelete.Files,
		MaxDeletePercent: s.MaxDelete.Percent,
		MaxDeleteOff:     s.MaxDelete.Off,
		BackupDir:        s.BackupDir,
		Links:            string(s.Links),
		Perms:            s.Perms,
		DryRun:           s.DryRun,
		Checksums:        map[string]string{},
		EveryNs:          int64(s.Every),
		StableForNs:      int64(s.StableFor),
		ExpectEveryNs:    int64(s.ExpectEvery),
		Cron:             s.Cron,
		Notifications:    encodeNotifications(s.Notifications),
		Binding:          EncodeBinding(s.Binding),
	}
	syncOptions.Encode(b, &s.Options)
	for path, sum := range s.Checksums {
		b.Checksums[path] = sum.String()
	}
	if s.Task != nil {
		b.Task = encodeTaskSpec(s.Task)
	}
	return b
}

func decodeSyncSpec(b *recordpb.SyncSpec) *syncs.Spec {
	s := &syncs.Spec{
		Name:     b.GetName(),
		Template: decodeSpec(b.GetTemplate(), b.GetTemplateSecret()),
		Filter: syncs.Filter{
			Include: b.GetInclude(),
			Exclude: b.GetExclude(),
			Files:   b.GetFiles(),
			MinSize: b.GetMinSize(),
			MaxSize: b.GetMaxSize(),
			MinAge:  time.Duration(b.GetMinAgeNs()),
			MaxAge:  time.Duration(b.GetMaxAgeNs()),
		},
		Compare:       syncs.Comparison(b.GetCompare()),
		IfExists:      request.IfExists(b.GetIfExists()),
		Delete:        syncs.DeleteMode(b.GetDelete()),
		MaxDelete:     syncs.MaxDelete{Files: b.MaxDeleteFiles, Percent: b.MaxDeletePercent, Off: b.GetMaxDeleteOff()},
		BackupDir:     b.GetBackupDir(),
		Links:         syncs.LinkMode(b.GetLinks()),
		Perms:         b.GetPerms(),
		DryRun:        b.GetDryRun(),
		Every:         time.Duration(b.GetEveryNs()),
		StableFor:     time.Duration(b.GetStableForNs()),
		ExpectEvery:   time.Duration(b.GetExpectEveryNs()),
		Cron:          b.GetCron(),
		Notifications: decodeNotifications(b.GetNotifications()),
		Binding:       DecodeBinding(b.GetBinding()),
	}
	syncOptions.Decode(&s.Options, b)
	s.Template.ID = SyncWorkID(s.Name)
	if len(b.GetChecksums()) > 0 {
		s.Checksums = make(map[string]content.Checksum, len(b.GetChecksums()))
	}
	for path, sum := range b.GetChecksums() {
		s.Checksums[path] = decodeChecksum(sum)
	}
	if b.GetTask() != nil {
		s.Task = decodeTaskSpec(b.GetTask())
	}
	return s
}

// EncodeSync returns the record body of a state.
func EncodeSync(s *syncs.State, sealed syncs.Sealed) *recordpb.Sync {
	b := &recordpb.Sync{Sealed: sealed.Sync, Draft: s.Draft}
	b.Id = s.Spec.Name
	b.MinFormat = SyncFormat(&s.Spec)
	if s.HasPartialRun() {
		b.MinFormat = max(b.GetMinFormat(), formatMoves)
	}
	if s.IsBound() {
		b.MinFormat = max(b.GetMinFormat(), formatBound)
	}
	if run := s.Last(); run != nil && (run.Early != (syncs.EarlyEvents{}) || run.RemovesAfterFailure()) {
		b.MinFormat = max(b.GetMinFormat(), formatSafeMoves)
	}
	b.OpenEvents = encodeOpenEvents(s)
	b.Created = Timestamp(s.Created)
	b.Updated = Timestamp(s.Updated)
	b.ConfiguredBy = s.ConfiguredBy
	b.Paused = s.Paused
	b.Index = pages.TableProto(s.Index)
	b.LastSuccess = Timestamp(s.LastSuccess)
	b.LastArrival = Timestamp(s.LastArrival)
	b.AwaitedSince = Timestamp(s.Expectation.Since)
	b.SilenceReported = s.Expectation.Reported
	b.InheritedFailure = EncodeError(s.Inherited.Failure)
	b.InheritedDoubt = EncodeError(s.Inherited.Doubt)
	b.Acknowledged = Timestamp(s.Acknowledged.At)
	b.AcknowledgedDoubts = s.Acknowledged.Doubts
	b.ListedFrom = s.ListedFrom
	b.NextRun = Timestamp(s.NextRun)
	b.Queued = s.Queued
	b.Dropped = s.Dropped
	b.QueuedRun = s.QueuedRun
	b.QueuedScope = encodeScope(s.QueuedScope)
	b.QueuedBinding = EncodeBinding(s.QueuedBinding)
	b.Apart = s.Apart
	b.Interrupted = s.Interrupted
	b.SourceUser = s.Users.Source
	b.DestinationUser = s.Users.Destination
	b.RestoreId = s.EventSalt
	b.Runs = make([]*recordpb.SyncRun, len(s.Runs))
	for i := range s.Runs {
		b.Runs[i] = encodeRun(&s.Runs[i])
	}
	for i := range s.Past {
		p := &s.Past[i]
		b.Past = append(b.Past, &recordpb.SyncPastRun{Run: encodeRun(&p.Run), Compact: p.Compact, Omitted: p.Omitted})
	}
	if p := s.Preview; p != nil {
		b.Preview = &recordpb.SyncPreview{Sealed: sealed.Preview, Run: encodeRun(&p.Run), Superseded: p.Superseded}
		b.MinFormat = max(b.GetMinFormat(), SyncFormat(&p.Spec))
		b.Preview.SourceChange = EncodeSourceChange(p.SourceChange)
	}
	b.SourceChange = EncodeSourceChange(s.SourceChange)
	if hidesIndex(s.SourceChange) {
		b.SourceChange.Index = b.GetIndex()
		b.Index = nil
	}
	return b
}

// DecodeSync returns the state in a record body, with its settings.
func DecodeSync(b *recordpb.Sync, sealer Sealer) (*syncs.State, error) {
	key := Address{KindSync, b.GetId()}.Key()
	spec, err := OpenSync(b.GetSealed(), key, sealer)
	if err != nil {
		return nil, err
	}
	s := &syncs.State{
		Spec:        *spec,
		Created:     FromTimestamp(b.GetCreated()),
		Updated:     FromTimestamp(b.GetUpdated()),
		Paused:      b.GetPaused(),
		Index:       pages.TableOf(b.GetIndex()),
		LastSuccess: FromTimestamp(b.GetLastSuccess()),
		LastArrival: FromTimestamp(b.GetLastArrival()),
		Expectation: syncs.Expectation{Since: FromTimestamp(b.GetAwaitedSince()), Reported: b.GetSilenceReported()},
		NextRun:     FromTimestamp(b.GetNextRun()),
		Dropped:     b.GetDropped(),
		Node:        b.GetNode(),
		Interrupted: b.GetInterrupted(),
		Users:       syncs.Users{Source: b.GetSourceUser(), Destination: b.GetDestinationUser()},
		QueuedScope: decodeScope(b.GetQueuedScope()),
		Apart:       b.GetApart(),
		EventSalt:   b.GetRestoreId(),
		Inherited:   syncs.Concerns{Failure: DecodeError(b.GetInheritedFailure()), Doubt: DecodeError(b.GetInheritedDoubt())},
		ListedFrom:  b.GetListedFrom(),

		ConfiguredBy: b.GetConfiguredBy(),
		Acknowledged: syncs.Acknowledged{At: FromTimestamp(b.GetAcknowledged())},
	}
	s.Acknowledged.Doubts = b.GetAcknowledgedDoubts()
	for _, r := range b.GetRuns() {
		s.Runs = append(s.Runs, decodeRun(r))
	}
	for _, p := range b.GetPast() {
		s.Past = append(s.Past, syncs.PastRun{Run: decodeRun(p.GetRun()), Compact: p.GetCompact(), Omitted: p.GetOmitted()})
	}
	decodeOpenEvents(b.GetOpenEvents(), s)
	s.QueuedRun = b.GetQueuedRun()
	s.QueuedBinding = DecodeBinding(b.GetQueuedBinding())
	s.Queued = b.GetQueued() && s.QueuedRun != 0
	if b.GetQueued() {
		s.Queue() // earlier versions record no number
	}
	if p := b.GetPreview(); p != nil {
		spec, err := OpenSync(p.GetSealed(), key, sealer)
		if err != nil {
			return nil, err
		}
		s.Preview = &syncs.Preview{Spec: *spec, Run: decodeRun(p.GetRun()), Superseded: p.GetSuperseded()}
		s.Preview.SourceChange = DecodeSourceChange(p.GetSourceChange())
		s.Draft = b.GetDraft()
	}
	s.SourceChange = DecodeSourceChange(b.GetSourceChange())
	if hidesIndex(s.SourceChange) {
		s.Index = s.SourceChange.Index
		s.SourceChange.Index = nil
	}
	return s, nil
}

// hidesIndex reports whether the sync's own index has the versions of another source. It is then stored
// where earlier versions do not look.
func hidesIndex(c *syncs.SourceChange) bool { return c != nil && c.Pending && c.Predecessor == "" }

// EncodeSourceChange returns the message for a change, nil for nil.
func EncodeSourceChange(c *syncs.SourceChange) *recordpb.SyncSourceChange {
	if c == nil {
		return nil
	}
	return &recordpb.SyncSourceChange{
		Pending:            c.Pending,
		Index:              pages.TableProto(c.Index),
		Predecessor:        c.Predecessor,
		PredecessorCreated: Timestamp(c.Created),
		Mounts:             encodePaths(c.Mounts),
		Files:              c.Files,
		Limit:              c.Limit,
		SameSource:         c.SameSource,
		SourceMoved:        c.SourceMoved,
		DestinationMoved:   c.DestinationMoved,
	}
}

// DecodeSourceChange is the inverse of EncodeSourceChange.
func DecodeSourceChange(b *recordpb.SyncSourceChange) *syncs.SourceChange {
	if b == nil {
		return nil
	}
	return &syncs.SourceChange{
		Pending:          b.GetPending(),
		Index:            pages.TableOf(b.GetIndex()),
		Predecessor:      b.GetPredecessor(),
		Created:          FromTimestamp(b.GetPredecessorCreated()),
		Mounts:           decodePaths(b.GetMounts()),
		Files:            b.GetFiles(),
		Limit:            b.GetLimit(),
		SameSource:       b.GetSameSource(),
		SourceMoved:      b.GetSourceMoved(),
		DestinationMoved: b.GetDestinationMoved(),
	}
}

func encodeOpenEvents(s *syncs.State) *recordpb.SyncOpenEvents {
	if !s.Spec.RemoveSource && len(s.OpenEvents) == 0 {
		return nil
	}
	b := &recordpb.SyncOpenEvents{}
	for _, series := range s.OpenEvents {
		b.Series = append(b.Series, &recordpb.SyncEventSeries{First: series.First, Part: int64(series.Part), NamesFiles: series.NamesFiles})
	}
	return b
}

// decodeOpenEvents completes a state that has its runs.
func decodeOpenEvents(b *recordpb.SyncOpenEvents, s *syncs.State) {
	if b == nil {
		s.AssumeEventsOpen()
	}
	for _, series := range b.GetSeries() {
		s.OpenEvents = append(s.OpenEvents, syncs.EventSeries{First: series.GetFirst(), Part: int(series.GetPart()), NamesFiles: series.GetNamesFiles()})
	}
}

// EncodeBinding returns the message for a binding, nil for nil.
func EncodeBinding(b *syncs.Binding) *recordpb.SyncBinding {
	if b == nil {
		return nil
	}
	return &recordpb.SyncBinding{Table: pages.TableProto(b.Table), Sync: b.Of, SyncCreated: Timestamp(b.Created)}
}

// DecodeBinding is the inverse of EncodeBinding.
func DecodeBinding(b *recordpb.SyncBinding) *syncs.Binding {
	if b == nil {
		return nil
	}
	return &syncs.Binding{Table: pages.TableOf(b.GetTable()), Of: b.GetSync(), Created: FromTimestamp(b.GetSyncCreated())}
}

func encodeScope(s syncs.Scope) *recordpb.SyncScope {
	return &recordpb.SyncScope{Requested: s.Requested, Partial: s.Partial, Files: s.Files, Retry: s.Retry}
}

func decodeScope(b *recordpb.SyncScope) syncs.Scope {
	return syncs.Scope{Requested: b.GetRequested(), Partial: b.GetPartial(), Files: b.GetFiles(), Retry: b.GetRetry()}
}

func encodeRun(r *syncs.Run) *recordpb.SyncRun {
	b := &recordpb.SyncRun{
		Number:           r.Number,
		DryRun:           r.DryRun,
		Status:           string(r.Status),
		Step:             string(r.Step),
		Started:          Timestamp(r.Started),
		Finished:         Timestamp(r.Finished),
		Cursor:           encodeCursor(&r.Cursor),
		Mounts:           encodePaths(r.Mounts),
		Planned:          r.Planned,
		Counts:           pages.CountsProto(r.Counts),
		InFlight:         r.InFlight,
		Current:          chars.EscapeInvalid(r.Current),
		GapCount:         r.FolderErrorCount,
		IndexLost:        r.IndexLost,
		RenamedFolders:   r.RenamedFolders,
		Renaming:         encodePaths(r.Renaming),
		DestinationMoved: r.DestinationMoved,
		Commit:           r.Commit,
		Reason:           chars.EscapeInvalid(r.Reason),
		Error:            EncodeError(r.Err),
		Table:            pages.TableProto(r.Table),
		Task:             r.TaskID,
		Scope:            encodeScope(r.Scope),
		Binding:          EncodeBinding(r.Binding),
		StableAt:         Timestamp(r.StableAt),
		EarlyParts:       int64(r.Early.Parts),
		EarlyAfter:       []byte(r.Early.After),
		EarlyThrough:     []byte(r.Early.Through),

		ConfiguredBy: r.ConfiguredBy,
		Approved:     Timestamp(r.Approved),
		ApprovedBy:   r.ApprovedBy,
		Acknowledged: Timestamp(r.Acknowledged),
	}
	if e := &r.Earlier; e.Number != 0 {
		b.Earlier = &recordpb.SyncRun{
			Number: e.Number,
			Counts: pages.CountsProto(e.Counts),
			Table:  pages.TableProto(e.Table),

			RenamedFolders: e.RenamedFolders,
		}
	}
	for _, g := range r.FolderErrors {
		b.Gaps = append(b.Gaps, &recordpb.SyncGap{
			Folder:        []byte(g.Folder),
			AtDestination: g.AtDestination,
			Error:         EncodeError(g.Err),
		})
	}
	return b
}

func decodeRun(b *recordpb.SyncRun) syncs.Run {
	r := syncs.Run{
		Number:           b.GetNumber(),
		DryRun:           b.GetDryRun(),
		Status:           syncs.Status(b.GetStatus()),
		Step:             syncs.Step(b.GetStep()),
		Started:          FromTimestamp(b.GetStarted()),
		Finished:         FromTimestamp(b.GetFinished()),
		Cursor:           decodeCursor(b.GetCursor()),
		Mounts:           decodePaths(b.GetMounts()),
		Planned:          b.GetPlanned(),
		Counts:           pages.CountsOf(b.GetCounts()),
		InFlight:         b.GetInFlight(),
		Current:          b.GetCurrent(),
		FolderErrorCount: b.GetGapCount(),
		IndexLost:        b.GetIndexLost(),
		RenamedFolders:   b.GetRenamedFolders(),
		Renaming:         decodePaths(b.GetRenaming()),
		DestinationMoved: b.GetDestinationMoved(),
		Commit:           b.GetCommit(),
		Reason:           b.GetReason(),
		Err:              DecodeError(b.GetError()),
		Table:            pages.TableOf(b.GetTable()),
		TaskID:           b.GetTask(),
		Scope:            decodeScope(b.GetScope()),
		Binding:          DecodeBinding(b.GetBinding()),
		StableAt:         FromTimestamp(b.GetStableAt()),

		ConfiguredBy: b.GetConfiguredBy(),
		Approved:     FromTimestamp(b.GetApproved()),
		ApprovedBy:   b.GetApprovedBy(),
		Acknowledged: FromTimestamp(b.GetAcknowledged()),
	}
	r.Early = syncs.EarlyEvents{Parts: int(b.GetEarlyParts()), After: string(b.GetEarlyAfter()), Through: string(b.GetEarlyThrough())}
	if e := b.GetEarlier(); e != nil {
		r.Earlier = syncs.EarlierRun{
			Number: e.GetNumber(),
			Counts: pages.CountsOf(e.GetCounts()),
			Table:  pages.TableOf(e.GetTable()),

			RenamedFolders: e.GetRenamedFolders(),
		}
	}
	for _, g := range b.GetGaps() {
		r.FolderErrors = append(r.FolderErrors, syncs.FolderError{
			Folder:        string(g.GetFolder()),
			AtDestination: g.GetAtDestination(),
			Err:           DecodeError(g.GetError()),
		})
	}
	return r
}
