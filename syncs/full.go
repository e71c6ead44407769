package syncs

import (
	"net/http"

	"godwit/transfer/errcode"
)

// isFull reports whether an error means that the destination has no space left.
func isFull(err *errcode.Error) bool {
	return err.Code == errcode.StoreFull || err.Status == http.StatusInsufficientStorage
}

// AwaitingRoom returns the error for a file that has failed with err, if the destination is full and the deletions of
// the run may make room. Otherwise it returns nil. Such a file is blocked, so the run tries it again after the deletions.
//
// A full destination usually stops the run. After a large folder was renamed, no run would then get to delete the old
// copies. TestDeletionsMakeRoomOnAFullDestination in package syncactor shows this.
func (r *Rules) AwaitingRoom(err *errcode.Error) *errcode.Error {
	if !r.IgnoreErrors || !isFull(err) {
		return nil
	}
	return InTheWay(errcode.StoreFull, err.Message)
}

// StepSpec returns the settings for the files of the current step. After the deletions, a full destination stops the run.
func (p *Pass) StepSpec() Spec {
	spec := *p.Spec
	spec.IgnoreErrors = spec.IgnoreErrors && p.Run.Step != StepUnblock
	return spec
}
