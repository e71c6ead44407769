package progress

import (
	"fmt"
	"io"

	pb "godwit/protos/godwit/v1"
)

// Silent is a Display without progress output. It prints only notes and the reasons why transfers are waiting. A full
// disk is reported to Errors.
type Silent struct {
	Notes, Errors io.Writer
	waits         waitNotices
}

// Show implements [Display].
func (s *Silent) Show(t *pb.Transfer) {
	switch notice := s.waits.next(t); {
	case notice == "":
	case isFull(t):
		fmt.Fprintln(s.Errors, notice)
	default:
		s.Note(notice)
	}
}

// Note implements [Display].
func (s *Silent) Note(line string) { fmt.Fprintln(s.Notes, line) }

// Close implements [Display].
func (*Silent) Close() {}
