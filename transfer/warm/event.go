package warm

import (
	"time"

	"godwit/transfer"
	"godwit/transfer/errcode"
)

// Event is an input of Apply. Only the types in this package implement it.
type Event interface{ event() }

// Context has the inputs of Apply that come with every event. Its functions must have no effects.
type Context struct {
	// Now is in the time zone that is the default for cron expressions.
	Now time.Time
	// Identify returns the identity of a URL, ignoring any signature.
	Identify func(url string) string
	// Fits reports whether a record has room for a state and for this many more bytes.
	Fits func(s *State, room int) bool
}

// Requests. Each may be repeated, and results in an error, a Respond or a Hold.
type (
	// Configure creates the set and starts its first run. With Replace, an existing set takes the
	// new settings. Same means that it has them already. Secret signs webhook deliveries if neither
	// Spec nor the existing set has a secret.
	Configure struct {
		Spec          Spec
		Secret        string
		Replace, Same bool
	}
	// RunNow begins a run, or joins the current one.
	RunNow struct{}
	// Delete cancels the downloads and removes the set.
	Delete struct{}
)

// Reports. Check is the number of the BeginCheck that a report belongs to.
type (
	// Recovered reports that the state was loaded from its record.
	Recovered struct{ State State }
	// Found answers FindDownloads. Missing has the downloads that do not exist.
	Found struct{ Missing []string }
	// Tick reports that the time of WakeAt has come, or that CloseGroup has ended.
	Tick struct{}
	// CheckpointDue reports that the time of CheckpointAt has come.
	CheckpointDue struct{}
	// ListRead answers ReadList. Warnings name the fields of the list that are not used.
	ListRead struct {
		Check    int
		List     []ListEntry
		Warnings []string
		Err      *errcode.Error
	}
	// UnlistedCanceled answers CancelUnlisted.
	UnlistedCanceled struct {
		Check int
		Err   *errcode.Error
	}
	// ItemChecked answers CheckItems for one item. Outcome is "" if the item must be downloaded.
	ItemChecked struct {
		Check    int
		Download Download
		Outcome  Outcome
		Err      *errcode.Error
	}
	// Created answers CreateDownloads. Refused has the errors of the downloads that were refused, by
	// id. The other Transfers may exist.
	Created struct {
		Transfers []string
		Refused   map[string]*errcode.Error
	}
	// Ended answers Follow for one download. End is nil if the download does not exist.
	Ended struct {
		Transfer string
		End      *transfer.State
	}
	// Stopped answers Stop, with the last states of the downloads that exist.
	Stopped struct{ Ends []*transfer.State }
	// VersionsRemoved answers RemoveVersions, with the destinations that are gone.
	VersionsRemoved struct{ Destinations []string }
)

// Events that a set sends itself through Then.
type (
	checkFinished struct{ check int }
	runFinished   struct{ run string }
	stopBegun     struct {
		transfers []string
		discard   bool
	}
	stopFinished struct{}
)

func (Configure) event()        {}
func (RunNow) event()           {}
func (Delete) event()           {}
func (Recovered) event()        {}
func (Found) event()            {}
func (Tick) event()             {}
func (CheckpointDue) event()    {}
func (ListRead) event()         {}
func (UnlistedCanceled) event() {}
func (ItemChecked) event()      {}
func (Created) event()          {}
func (Ended) event()            {}
func (Stopped) event()          {}
func (VersionsRemoved) event()  {}
func (checkFinished) event()    {}
func (runFinished) event()      {}
func (stopBegun) event()        {}
func (stopFinished) event()     {}
