package progress

import (
	"fmt"
	"io"
	"sync"

	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
)

// Silent shows notes, and errors of transfers that wait for disk space.
type Silent struct {
	Notes, Errors io.Writer
	// full holds the ids of the transfers already reported as waiting for space.
	full sync.Map
}

// Show implements [Display].
func (s *Silent) Show(t *pb.Transfer) {
	if t.GetError().GetCode() != string(errcode.StoreFull) || t.GetStatus() != pb.Transfer_QUEUED {
		return
	}
	if _, reported := s.full.LoadOrStore(t.GetId(), true); !reported {
		fmt.Fprintf(s.Errors, "%s is waiting: %s\n  %s The transfer then resumes automatically.\n", Name(t), Reason(t), errcode.StoreFull.Info().Advice)
	}
}

// Note implements [Display].
func (s *Silent) Note(line string) { fmt.Fprintln(s.Notes, line) }

// Close implements [Display].
func (*Silent) Close() {}
