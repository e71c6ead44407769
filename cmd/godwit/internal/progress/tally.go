package progress

import (
	"fmt"

	"godwit/client"
	"godwit/cmd/godwit/internal/cli"
	pb "godwit/protos/godwit/v1"
)

// tally aggregates the progress of many transfers.
type tally struct {
	expected int
	shares   map[string]share
	sum      share
	// moved counts only the bytes transferred while the display was active.
	moved int64
	// forgets saves memory by discarding a transfer's entry in shares once it completes. It must be set only if
	// completed transfers receive no further updates.
	forgets bool
}

// share is the contribution of one transfer to a tally.
type share struct {
	completed, failed int
	position          int64
	// sized is 1 if size is known and 0 otherwise, so that a sum of shares counts the known sizes. For a finished
	// transfer, size is its final byte offset.
	sized int
	size  int64
}

func shareOf(t *pb.Transfer) share {
	s := share{position: Position(t), sized: 1, size: Total(t)}
	switch {
	case t.GetStatus() == pb.Transfer_COMPLETED:
		s.completed = 1
		s.size = s.position
	case client.Terminal(t.GetStatus()):
		s.failed = 1
		s.size = s.position
	case s.size >= 0:
	case t.ExpectedSize != nil:
		s.size = t.GetExpectedSize()
	default:
		s.sized = 0
		s.size = 0
	}
	return s
}

func (s *share) add(other share, sign int) {
	s.completed += sign * other.completed
	s.failed += sign * other.failed
	s.position += int64(sign) * other.position
	s.sized += sign * other.sized
	s.size += int64(sign) * other.size
}

// newTally returns a tally for at least expected transfers.
func newTally(expected int) tally { return tally{expected: expected, shares: map[string]share{}} }

// update records the latest state of a transfer. A repeated state is counted once.
func (s *tally) update(t *pb.Transfer) {
	now := shareOf(t)
	if before, seen := s.shares[t.GetId()]; seen {
		s.sum.add(before, -1)
		s.moved += max(now.position-before.position, 0)
	}
	s.shares[t.GetId()] = now
	s.sum.add(now, 1)
	if s.forgets && now.completed > 0 {
		delete(s.shares, t.GetId())
	}
}

// text returns a line like "120/1000 files, 2 failed, 3.1 GiB/~25.0 GiB, 10.0 MiB/s, ETA 37m22s".
// The meter m samples s.moved. Unknown sizes are estimated as the average of the known sizes, which
// the tilde indicates.
func (s *tally) text(m *meter) string {
	files := max(s.expected, len(s.shares))
	amount := cli.HumanBytes(s.sum.position)
	eta := ""
	if samples := s.sum.sized - s.sum.failed; samples > 0 {
		total := s.sum.size
		about := ""
		if unknown := files - s.sum.sized; unknown > 0 {
			total += s.sum.size / int64(samples) * int64(unknown)
			about = "~"
		}
		total = max(total, s.sum.position)
		amount += "/" + about + cli.HumanBytes(total)
		eta = etaText(m, m.position+total-s.sum.position)
	}
	return cli.JoinParts(fmt.Sprintf("%d/%d files", s.sum.completed, files), cli.CountedIf(s.sum.failed, "failed"), amount, rateText(m), eta)
}
