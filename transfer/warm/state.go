package warm

import (
	"slices"
	"time"

	"godwit/transfer/content"
	"godwit/transfer/current"
	"godwit/transfer/errcode"
	"godwit/transfer/locator"
	"godwit/transfer/remote"
)

// Outcome is the result of the last run for an item.
type Outcome string

// The outcomes; "" while an item is checked or downloaded.
const (
	New       Outcome = "NEW"
	Unchanged Outcome = "UNCHANGED"
	Failed    Outcome = "FAILED"
	// Skipped: a limit of the set was reached.
	Skipped Outcome = "SKIPPED"
)

// ListEntry is one entry of a list, as written there.
type ListEntry struct {
	URL      string
	Mirrors  []string
	Name     string
	Checksum string
	Headers  []remote.Header
	// Size is in bytes, 0 if the list does not say.
	Size int64
}

// Item is one URL of a set.
type Item struct {
	ListEntry
	Outcome Outcome
	Err     *errcode.Error
	// Transfer is the id of the last run's download, "" for none.
	Transfer string
	// Versions are the kept versions, newest last.
	Versions []Version
}

// Version is a downloaded content of an item.
type Version struct {
	Destination string
	// Requested identifies the URL in the list, apart from a signature; "" if it is not known.
	Requested string
	// Validator is from the source; Size is the number of bytes stored.
	Validator content.Validator
	Size      int64
	// CRC64 is the CRC-64/NVME of the content, if HasCRC64.
	CRC64    uint64
	HasCRC64 bool
	// Warning is that of the download, or nil.
	Warning *errcode.Error
	// Checksum is the one in the list, "" for none.
	Checksum string
	// Stored identifies the content at the destination. It changes whenever that does.
	Stored string
	Time   time.Time
}

// Remembered describes the download of a version.
func (v *Version) Remembered() *current.Remembered {
	r := &current.Remembered{Version: current.Version{Validator: v.Validator, Requested: v.Requested, Size: v.Size}, Stored: v.Stored}
	if r.Validator.Date.IsZero() {
		r.Validator.Date = v.Time // records of earlier versions have only the start of the run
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

func (i *Item) fail(e *errcode.Error) { i.Outcome, i.Err = Failed, e }

// State is the state of a set.
type State struct {
	Spec Spec
	// Run is the id of the current or last run, and of its completion group.
	Run string
	// Running: the run has not ended. Fetching: its downloads were created.
	Running, Fetching bool
	// Started and Ended are the times of the last run, Succeeded is the start of the last run
	// without a failure. Next is the start of the next run, zero if it is not known.
	Created, Started, Ended, Succeeded, Next time.Time
	Items                                    []Item
	// Omitted counts the entries of the list beyond MaxItems.
	Omitted int
	// ListWarnings name the fields of the list that are not used.
	ListWarnings []string
	// Err is why the last run has failed as a whole, mostly because its list could not be read.
	Err *errcode.Error
}

// Due reports whether a run is in progress or must start now.
func (s *State) Due(now time.Time) bool {
	return s.Running || !s.Next.IsZero() && !s.Next.After(now)
}

// Begin starts a run. Each run of a set has its own id.
func (s *State) Begin(now time.Time) {
	now = now.UTC().Truncate(time.Second)
	if !now.After(s.Started) {
		now = s.Started.Add(time.Second)
	}
	s.Running, s.Fetching, s.Started = true, false, now
	s.Run = GroupID(s.Spec.Name) + "-" + now.Format(stampLayout)
}

// Fail ends a run that cannot continue. The items stay as they are.
func (s *State) Fail(e *errcode.Error, now time.Time) {
	s.Running, s.Fetching, s.Ended, s.Err = false, false, now.UTC(), e
}

// End ends a run.
func (s *State) End(now time.Time) {
	s.Running, s.Fetching, s.Ended, s.Err = false, false, now.UTC(), nil
	if !slices.ContainsFunc(s.Items, func(i Item) bool { return i.Outcome == Failed }) {
		s.Succeeded = s.Started
	}
}

// SetList replaces the items by those of a list. Items that are still in it keep their versions.
func (s *State) SetList(list []ListEntry) {
	known := map[string][]Version{}
	for i := range s.Items {
		if item := &s.Items[i]; len(item.Versions) > 0 { // of two with one name, the second has none
			known[itemKey(&item.ListEntry)] = item.Versions
		}
	}
	s.Omitted = max(0, len(list)-s.Spec.MaxItems)
	s.Items = make([]Item, 0, len(list)-s.Omitted)
	names := map[string]bool{}
	for _, one := range list[:len(list)-s.Omitted] {
		one.Name = locator.SafePath(one.Name, one.URL)
		item := Item{ListEntry: one, Versions: known[itemKey(&one)]}
		if names[one.Name] {
			item.Versions = nil
			item.fail(&errcode.Error{Code: errcode.DestBusy, Message: "another URL of the list has the same name; give this one its own"})
		}
		names[one.Name] = true
		s.Items = append(s.Items, item)
	}
}

// itemKey identifies an item across runs. It ignores the query, which may be a new signature each
// time.
func itemKey(l *ListEntry) string { return locator.ShownLocation(l.URL) + "\x00" + l.Name }

// ApplyMaxBytes skips downloads that would exceed MaxBytes. sizes has the new sizes of items that
// are to be downloaded, by index; unknown sizes count as 0.
func (s *State) ApplyMaxBytes(sizes map[int]int64) {
	if s.Spec.MaxBytes == 0 {
		return
	}
	var sum int64
	for i := range s.Items {
		item := &s.Items[i]
		size, fetched := sizes[i]
		if latest := item.Latest(); !fetched && latest != nil {
			size = latest.Size
		}
		if sum+max(0, size) <= s.Spec.MaxBytes {
			sum += max(0, size)
		} else if fetched {
			item.Outcome, item.Err = Skipped, &errcode.Error{Code: errcode.Quota, Message: "the set would have more bytes than it may"}
		}
	}
}

// AddVersion adds a new version and returns the destinations of versions that are no longer kept.
func (s *State) AddVersion(i *Item, v Version) (dropped []string) {
	i.Outcome, i.Err = New, nil
	i.Versions = slices.DeleteFunc(slices.Clone(i.Versions), func(old Version) bool { return old.Destination == v.Destination })
	i.Versions = append(i.Versions, v)
	for len(i.Versions) > s.Spec.Keep {
		dropped = append(dropped, i.Versions[0].Destination)
		i.Versions = i.Versions[1:]
	}
	return dropped
}
