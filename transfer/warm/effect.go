package warm

import (
	"time"

	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// Effect is an output of Apply: an action that the caller must execute.
type Effect interface{ effect() }

// Ordered effects. Each waits until the earlier ones are done or answered, including those of earlier
// events. They are dropped if another owner has written the record.
type (
	// Persist writes the record. The write may store the State of a later Persist instead, unless an
	// effect that needs a response is between them: the record must not name a new run before the
	// group of the previous run is closed.
	Persist struct{ State *State }
	// Remove removes the record.
	Remove struct{}
	// Respond responds to the request with the state of the last Persist before this effect.
	Respond struct{}
	// Then applies an event.
	Then struct{ Event Event }
	// FindDownloads determines which Transfers exist, and makes sure that those of the run are in
	// its completion group. Answered by Found.
	FindDownloads struct {
		Run       string
		Transfers []string
	}
	// ReadList starts to read the list. Later effects do not wait for its response, ListRead.
	ReadList struct{ Check int }
	// CreateDownloads creates the completion group of a run and downloads. It may omit downloads
	// after an EndCheck. Answered by Created.
	CreateDownloads struct {
		Run      string
		Requests []request.Spec
	}
	// CloseGroup lets a completion group fire, or deletes it if it has no members. Answered by Tick.
	CloseGroup struct{ Group Group }
	// RemoveVersions deletes files. Answered by VersionsRemoved.
	RemoveVersions struct{ Destinations []string }
	// Stop cancels downloads and closes their group. With Discard, it deletes the results of those
	// that have completed. Answered by Stopped; after an error the caller must reload the record.
	Stop struct {
		Transfers []string
		Group     Group
		Discard   bool
	}
)

// Immediate effects. They wait for nothing, and nothing waits for them.
type (
	// Hold keeps the request until Release.
	Hold struct{}
	// Release applies the requests that were held.
	Release struct{}
	// BeginCheck begins the first part of a run, which reads the list and checks the sources.
	BeginCheck struct{}
	// EndCheck interrupts the work of the last BeginCheck.
	EndCheck struct{}
	// CancelUnlisted cancels downloads that are no longer on the list. Answered by UnlistedCanceled.
	CancelUnlisted struct {
		Check     int
		Transfers []string
	}
	// CheckItems asks the sources whether items have changed. Answered by ItemChecked for each.
	CheckItems struct {
		Check     int
		Downloads []Download
	}
	// Follow waits for the end of downloads. Answered by Ended for each.
	Follow struct{ Transfers []string }
	// WakeAt requests a Tick at this time, and replaces an earlier request.
	WakeAt struct{ Time time.Time }
	// CheckpointAt requests a CheckpointDue at this time, and replaces an earlier request.
	CheckpointAt struct{ Time time.Time }
	// LogRun logs the end of a run: its failure, or else the number of items with each outcome.
	LogRun struct {
		Err    *errcode.Error
		Counts map[Outcome]int
	}
	// LogWarning logs the warning of a download.
	LogWarning struct {
		Transfer string
		Warning  *errcode.Error
	}
)

// Download is the download of an item, if the item has changed.
type Download struct {
	// Item is the index of the item.
	Item    int
	Request request.Spec
	// Size is the size of the content in bytes, or content.UnknownSize.
	Size int64
	// Latest is the newest version of the item, or nil.
	Latest *Version
}

// Group is the completion group of a run; ID is "" for none.
type Group struct {
	ID         string
	HasMembers bool
}

func (Persist) effect()         {}
func (Remove) effect()          {}
func (Respond) effect()         {}
func (Release) effect()         {}
func (Then) effect()            {}
func (FindDownloads) effect()   {}
func (ReadList) effect()        {}
func (CreateDownloads) effect() {}
func (CloseGroup) effect()      {}
func (RemoveVersions) effect()  {}
func (Stop) effect()            {}
func (Hold) effect()            {}
func (BeginCheck) effect()      {}
func (EndCheck) effect()        {}
func (CancelUnlisted) effect()  {}
func (CheckItems) effect()      {}
func (Follow) effect()          {}
func (WakeAt) effect()          {}
func (CheckpointAt) effect()    {}
func (LogRun) effect()          {}
func (LogWarning) effect()      {}
