package warm

import (
	"slices"
	"strings"
	"time"

	"godwit/transfer/content"
	"godwit/transfer/current"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/schedule"
)

const (
	// retryDelay is the maximum delay before a failed run is retried. Only sets with a schedule
	// retry.
	retryDelay = 10 * time.Minute
	// joinWindow is how long after the start of a run a new request joins that run instead of
	// starting another.
	joinWindow = time.Minute
)

// Outcome is the result of the last run for an item.
type Outcome string

// Outcome values. The outcome is "" while an item is being checked or downloaded.
const (
	New       Outcome = "NEW"
	Unchanged Outcome = "UNCHANGED"
	Failed    Outcome = "FAILED"
	// Skipped indicates that one of the set's limits was reached.
	Skipped Outcome = "SKIPPED"
)

// ListEntry is an entry parsed from a warm set's URL list.
type ListEntry struct {
	URL      string `record:"url"`
	Mirrors  []string
	Name     string `record:"name"`
	Checksum string `record:"checksum"`
	Headers  []place.Header
	// Size is in bytes, or 0 if the list has no size.
	Size int64
}

// Item is one URL of a set.
type Item struct {
	ListEntry `record:",inline"`
	Outcome   Outcome        `record:"outcome"`
	Err       *errcode.Error `record:"error"`
	// Transfer is the ID of the item's download in the last run, or "" if there was none. It is set before the download
	// is created.
	Transfer string `record:"transfer"`
	// Versions are the kept versions, newest last.
	Versions []Version `record:"versions"`
}

// Version is one downloaded version of an item.
type Version struct {
	Destination string
	// Requested identifies the listed URL that this version was downloaded from, ignoring any signature. It is "" if
	// the URL is not known.
	Requested string
	// Validator holds the source's ETag and modification date. Size is the number of bytes stored.
	Validator content.Validator
	Size      int64
	// CRC64 is the content's CRC-64/NVME, if HasCRC64 is set.
	CRC64    uint64
	HasCRC64 bool
	// Warning is the warning that the download reported, if any.
	Warning *errcode.Error
	// Checksum is the checksum in the list, or "".
	Checksum string
	// Stored identifies the content at the destination, and changes whenever that content changes.
	Stored string
	Time   time.Time
}

// Remembered returns a description of the download that produced v, for checking whether v is still current.
func (v *Version) Remembered() *current.Remembered {
	r := &current.Remembered{
		Source: current.Source{Validator: v.Validator, Requested: v.Requested, Size: v.Size},
		Stored: v.Stored,
	}
	if v.HasCRC64 {
		r.Checksums = append(r.Checksums, content.CRC64Checksum(v.CRC64))
	}
	if sum, e := content.ReadChecksum(v.Checksum); e == nil {
		r.Checksums = append(r.Checksums, sum)
	}
	return r
}

// Latest returns the newest version, or nil.
func (i *Item) Latest() *Version {
	if len(i.Versions) == 0 {
		return nil
	}
	return &i.Versions[len(i.Versions)-1]
}

func (i *Item) fail(e *errcode.Error) {
	i.Outcome = Failed
	i.Err = e
}

// State is the state of a set.
type State struct {
	Spec Spec `record:",inline"`
	// Run is the ID of the current or most recent run. It is also the ID of the run's completion group.
	Run string `record:"run"`
	// Running is set until the run finishes. Fetching is set once all of the run's downloads are created.
	Running  bool `record:"running"`
	Fetching bool `record:"fetching"`
	// Started and Ended are the start and end times of the last run. Succeeded is the start time of the last run that
	// had no failures. Next is when the next run starts, or zero if unknown.
	Created   time.Time `record:"created"`
	Started   time.Time `record:"started"`
	Ended     time.Time `record:"ended"`
	Succeeded time.Time `record:"succeeded"`
	Next      time.Time `record:"next"`
	Items     []Item    `record:"items"`
	// Omitted counts the entries of the list beyond MaxItems.
	Omitted int `record:"left_out"`
	// ListWarnings lists the fields in the URL list that were ignored.
	ListWarnings []string `record:"list_warnings"`
	// Err is the reason the last run failed as a whole, usually because its list could not be read.
	Err *errcode.Error `record:"error"`
	// Obsolete lists the destinations of old versions that are waiting to be removed.
	Obsolete []string `record:"obsolete"`
}

// configure applies settings to a new or idle set. The next run is due immediately.
func (s *State) configure(spec Spec, now time.Time) {
	if s.Created.IsZero() {
		s.Created = now.UTC()
	}
	if s.Spec.Download.Destination.Place != spec.Download.Destination.Place {
		// Forget the old versions, since they do not exist at the new destination.
		s.Items = nil
		s.Obsolete = nil
	}
	s.Spec = spec
	s.Next = now.UTC()
}

// webhookSecret returns the set's existing secret for the webhook at url, or fallback if there is none.
func (s *State) webhookSecret(url, fallback string) string {
	if t := s.Spec.Group.Task; t != nil && t.URL == url {
		return t.Secret
	}
	return fallback
}

// mayBegin reports whether a user's request starts a new run. If it does not, the request joins the
// current run.
func (s *State) mayBegin(now time.Time) bool {
	tooLateToJoin := s.Fetching && now.Sub(s.Started) >= joinWindow
	return !s.Running || tooLateToJoin
}

// beginRun starts a run, even if the previous run's downloads have not finished. Each run has its own ID. In this and
// the following methods, now's location is the default time zone for cron expressions.
func (s *State) beginRun(now time.Time) {
	started := now.UTC().Truncate(time.Second)
	if !started.After(s.Started) {
		started = s.Started.Add(time.Second)
	}
	s.Running = true
	s.Fetching = false
	s.Started = started
	s.Run = GroupID(s.Spec.Name) + "-" + started.Format(stampLayout)
	s.plan(now)
}

func (s *State) plan(now time.Time) {
	s.Next = schedule.Next(s.Spec.Every, s.Spec.Cron, s.Started, now).UTC()
}

// recoverRun prepares a loaded state for use by the node that took over the set. missing lists the downloads whose IDs
// were saved but that were never created.
func (s *State) recoverRun(missing []string) {
	for _, id := range missing {
		if item := s.awaiting(id); item != nil {
			item.Transfer = ""
		}
	}
}

// failRun ends a run that cannot continue. The items stay as they are. A set with a schedule tries
// again soon.
func (s *State) failRun(e *errcode.Error, now time.Time) {
	s.Running = false
	s.Fetching = false
	s.Ended = now.UTC()
	s.Err = e
	s.plan(now)
	if soon := s.Ended.Add(retryDelay); s.Next.After(soon) {
		s.Next = soon
	}
}

// abandonRun ends a run whose downloads were canceled. The cause may be nil.
func (s *State) abandonRun(cause *errcode.Error, now time.Time) {
	for i := range s.Items {
		if item := &s.Items[i]; item.Outcome == "" {
			item.Outcome = Failed
			item.Transfer = ""
		}
	}
	s.failRun(cause, now)
	if cause != nil && !s.Next.IsZero() { // even the start of the run may not have been recorded
		s.Next = s.Ended.Add(retryDelay)
	}
}

func (s *State) endRun(now time.Time) {
	s.Running = false
	s.Fetching = false
	s.Ended = now.UTC()
	s.Err = nil
	if !slices.ContainsFunc(s.Items, func(i Item) bool { return i.Outcome == Failed }) {
		s.Succeeded = s.Started
	}
}

func (i *Item) pending() bool { return i.Outcome == "" && i.Transfer != "" }

// pending returns the IDs of the unfinished downloads.
func (s *State) pending() (transfers []string) {
	for i := range s.Items {
		if item := &s.Items[i]; item.pending() {
			transfers = append(transfers, item.Transfer)
		}
	}
	return transfers
}

// awaiting returns the item that is waiting for the given transfer, or nil if there is none.
func (s *State) awaiting(transfer string) *Item {
	for i := range s.Items {
		if item := &s.Items[i]; item.pending() && item.Transfer == transfer {
			return item
		}
	}
	return nil
}

// refuse records that a download could not be created.
func (s *State) refuse(transfer string, e *errcode.Error) {
	if item := s.awaiting(transfer); item != nil {
		item.Transfer = ""
		item.fail(e)
	}
}

// inRun reports whether the current run has created a download for an item.
func (s *State) inRun(i Item) bool { return strings.HasPrefix(i.Transfer, s.Run+"-") }

// setList replaces the items with the entries of list, and returns the unfinished downloads that must be canceled.
// Items that are still in the list keep their versions, and keep their download if it is unfinished or belongs to this
// run. identify maps a URL to a key that ignores any signature.
func (s *State) setList(list []ListEntry, identify func(url string) string) (unwanted []string) {
	known := map[string]*Item{}
	before := s.pending()
	for i := range slices.Backward(s.Items) { // iterate backward so that the first duplicate wins
		known[itemKey(&s.Items[i].ListEntry)] = &s.Items[i]
	}
	s.Omitted = max(0, len(list)-s.Spec.MaxItems)
	s.Items = make([]Item, 0, len(list)-s.Omitted)
	names := map[string]bool{}
	kept := map[string]bool{}
	targets := map[string]bool{}
	for _, one := range list[:len(list)-s.Omitted] {
		one.Name = place.SafePath(one.Name, one.URL)
		item := Item{ListEntry: one}
		old := known[itemKey(&one)]
		if names[one.Name] {
			item.fail(errcode.Errorf(errcode.DestBusy, "duplicate file name in list; give this URL a different name"))
		} else if old != nil {
			item.Versions = old.Versions
			if (old.pending() || s.inRun(*old)) && old.Checksum == one.Checksum && identify(old.URL) == identify(one.URL) {
				item.Outcome = old.Outcome
				item.Err = old.Err
				item.Transfer = old.Transfer
			}
		}
		names[one.Name] = true
		kept[item.Transfer] = true
		targets[s.destination(&item).URL()] = true
		s.Items = append(s.Items, item)
	}
	s.Obsolete = slices.DeleteFunc(s.Obsolete, func(destination string) bool { return targets[destination] })
	return slices.DeleteFunc(before, func(id string) bool { return kept[id] })
}

// itemKey returns a key that identifies an item across runs. It ignores the URL's query, which may hold a different
// signature each time.
func itemKey(l *ListEntry) string { return place.RedactLocation(l.URL) + "\x00" + l.Name }

// applyMaxBytes skips downloads that would make the set exceed MaxBytes. sizes holds the sizes of the items to be
// downloaded, with unknown sizes counting as 0. admitted holds the sizes of the downloads that this run has already
// started. Both are keyed by item index.
func (s *State) applyMaxBytes(sizes, admitted map[int]int64) {
	if s.Spec.MaxBytes == 0 {
		return
	}
	var sum int64
	for _, size := range admitted {
		sum += max(0, size)
	}
	for i := range s.Items {
		if _, counted := admitted[i]; counted {
			continue
		}
		item := &s.Items[i]
		size, fetched := sizes[i]
		if latest := item.Latest(); !fetched && latest != nil {
			size = latest.Size
		}
		if sum+max(0, size) <= s.Spec.MaxBytes {
			sum += max(0, size)
		} else if fetched {
			item.Outcome = Skipped
			item.Err = errcode.Errorf(errcode.Quota, "warm set would exceed its size limit; raise --max-bytes")
		}
	}
}

// addVersion adds a new version. Versions that are no longer kept become obsolete.
func (s *State) addVersion(i *Item, v Version) {
	i.Outcome = New
	i.Err = nil
	i.Versions = slices.DeleteFunc(slices.Clone(i.Versions), func(old Version) bool { return old.Destination == v.Destination })
	i.Versions = append(i.Versions, v)
	for len(i.Versions) > s.Spec.Keep {
		s.Obsolete = append(s.Obsolete, i.Versions[0].Destination)
		i.Versions = i.Versions[1:]
	}
	s.Obsolete = s.Obsolete[max(0, len(s.Obsolete)-maxVersions):]
}

// discard schedules the destination of a canceled download for removal, because a node may have published the file just
// before it crashed. It does nothing if the set keeps only one version of each item, or if the destination belongs to a
// kept version.
func (s *State) discard(i *Item, destination string) {
	if s.Spec.Keep > 1 && !slices.ContainsFunc(i.Versions, func(v Version) bool { return v.Destination == destination }) {
		s.Obsolete = append(s.Obsolete, destination)
	}
}

// forgetObsolete removes the given destinations from Obsolete and reports whether any were present.
func (s *State) forgetObsolete(destinations []string) bool {
	before := len(s.Obsolete)
	sorted := slices.Sorted(slices.Values(destinations))
	s.Obsolete = slices.DeleteFunc(s.Obsolete, func(destination string) bool {
		_, found := slices.BinarySearch(sorted, destination)
		return found
	})
	return len(s.Obsolete) < before
}
