package warm

import (
	"time"

	"godwit/transfer"
	"godwit/transfer/errcode"
)

// Event is an input of Apply. Only the types in this package implement it.
type Event interface{ event() }

// Context holds the inputs to Apply that accompany every event. Its functions must have no side effects.
type Context struct {
	// Now is the current time. Its location is the default time zone for cron expressions.
	Now time.Time
	// Identify returns the identity of a URL, ignoring any signature.
	Identify func(url string) string
	// Fits reports whether s fits in a record with room bytes to spare.
	Fits func(s *State, room int) bool
}

// Events that represent requests. Each may be sent more than once, and results in an error, a Respond effect or a Hold
// effect.
type (
	// Configure creates the set and starts its first run. If Replace is set, it updates the settings of an existing
	// set. Same is true if the existing set already has these settings. Secret is used to sign webhook deliveries if
	// neither Spec nor the existing set has a secret.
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

// Events that represent notifications and responses to effects. A Check field identifies the check phase that the event
// belongs to.
type (
	// Recovered reports that the state was loaded from its record.
	Recovered struct{ State State }
	// Found is the response to FindDownloads. Missing lists the downloads that do not exist.
	Found struct{ Missing []string }
	// Tick reports that the WakeAt timer fired or that CloseGroup finished.
	Tick struct{}
	// CheckpointDue reports that the CheckpointAt timer fired.
	CheckpointDue struct{}
	// ListRead is the response to ReadList. Warnings lists the fields in the URL list that were ignored.
	ListRead struct {
		Check    int
		List     []ListEntry
		Warnings []string
		Err      *errcode.Error
	}
	// UnlistedCanceled is the response to CancelUnlisted.
	UnlistedCanceled struct {
		Check int
		Err   *errcode.Error
	}
	// ItemChecked is the response to CheckItems for one item. Outcome is "" if the item must be downloaded.
	ItemChecked struct {
		Check    int
		Download Download
		Outcome  Outcome
		Err      *errcode.Error
	}
	// Created is the response to CreateDownloads. Refused maps the IDs of rejected downloads to their errors. The
	// remaining IDs in Transfers may or may not have been created.
	Created struct {
		Transfers []string
		Refused   map[string]*errcode.Error
	}
	// Ended is the response to Follow for one download. End is nil if the download does not exist.
	Ended struct {
		Transfer string
		End      *transfer.State
	}
	// Stopped is the response to Stop and holds the last states of the downloads that exist.
	Stopped struct{ Ends []*transfer.State }
	// VersionsRemoved is the response to RemoveVersions and lists the destinations that are gone.
	VersionsRemoved struct{ Destinations []string }
)

// Internal events, which a set sends to itself using the Then effect.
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
