package warm

import (
	"time"

	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// Effect is an output of Apply: an action that the caller must execute.
type Effect interface{ effect() }

// Effects that are executed in order. Each waits until all earlier ones, including those from previous events, have
// finished or received a response. They are dropped if another node has saved the state in the meantime.
type (
	// Persist saves the state. It may be merged with a later Persist, but not across an effect that needs a response,
	// because a new run must not be saved before the previous run's completion group is closed.
	Persist struct{ State *State }
	// Remove removes the record.
	Remove struct{}
	// Respond replies to the current request with the state saved by the preceding Persist.
	Respond struct{}
	// Then applies an event.
	Then struct{ Event Event }
	// FindDownloads determines which Transfers exist and ensures that the run's downloads are in its completion group.
	// The response is Found.
	FindDownloads struct {
		Run       string
		Transfers []string
	}
	// ReadList starts to read the list. Later effects do not wait for its response, ListRead.
	ReadList struct{ Check int }
	// CreateDownloads creates a run's completion group and downloads. If an EndCheck occurs meanwhile, it may skip the
	// remaining downloads. The response is Created.
	CreateDownloads struct {
		Run      string
		Requests []request.Spec
	}
	// CloseGroup is issued once all downloads of a run exist. It enables the run's completion group so that its task
	// can start, or deletes the group if it has no members. The response is Tick.
	CloseGroup struct{ Group Group }
	// RemoveVersions deletes files. The response is VersionsRemoved.
	RemoveVersions struct{ Destinations []string }
	// Stop cancels downloads and closes their group. With Discard, it also deletes the results of completed downloads.
	// The response is Stopped; after an error the caller must reload the record.
	Stop struct {
		Transfers []string
		Group     Group
		Discard   bool
	}
)

// Immediate effects. They are not ordered with respect to other effects.
type (
	// Hold defers the current request until the next Release effect.
	Hold struct{}
	// Release applies the requests that were deferred by Hold.
	Release struct{}
	// BeginCheck starts a run's check phase, which reads the list and checks the sources.
	BeginCheck struct{}
	// EndCheck cancels the check started by the last BeginCheck.
	EndCheck struct{}
	// CancelUnlisted cancels downloads that are no longer on the list. The response is UnlistedCanceled.
	CancelUnlisted struct {
		Check     int
		Transfers []string
	}
	// CheckItems checks whether items changed at their sources. The response is one ItemChecked per item.
	CheckItems struct {
		Check     int
		Downloads []Download
	}
	// Follow waits for downloads to finish. The response is one Ended per download.
	Follow struct{ Transfers []string }
	// WakeAt schedules a Tick for Time, replacing any earlier request.
	WakeAt struct{ Time time.Time }
	// CheckpointAt schedules a CheckpointDue for Time, replacing any earlier request.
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

// Download describes the download to create if an item has changed.
type Download struct {
	// Item is the index of the item.
	Item    int
	Request request.Spec
	// Size is the size of the content in bytes, or content.UnknownSize.
	Size int64
	// Latest is the newest version of the item, or nil.
	Latest *Version
}

// Group identifies a run's completion group. ID is "" if there is none.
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
