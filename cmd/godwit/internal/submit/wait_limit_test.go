package submit

import (
	"errors"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	pb "godwit/protos/godwit/v1"
)

// waiting returns a transfer that moved some bytes, and whose last attempts found a full disk.
func waiting(outages int32, bytes int64) *pb.Transfer {
	return &pb.Transfer{
		Status:   pb.Transfer_QUEUED,
		Outages:  &outages,
		Progress: &pb.Progress{BytesDone: bytes},
		Error:    &pb.Error{Code: "store.full"},
	}
}

func TestWaitLimitAppliesOnlyToScriptsThatLowerRetries(t *testing.T) {
	hour := durationpb.New(time.Hour)
	for name, c := range map[string]struct {
		want           *pb.Transfer
		terminal, ends bool
	}{
		"no retries":      {want: &pb.Transfer{Retries: new(int32(0))}, ends: true},
		"nine retries":    {want: &pb.Transfer{Retries: new(int32(9))}, ends: true},
		"--retry-for 0":   {want: &pb.Transfer{Retries: new(int32(2)), RetryFor: durationpb.New(0)}, ends: true},
		"no option":       {want: &pb.Transfer{}},
		"ten retries":     {want: &pb.Transfer{Retries: new(int32(10))}},
		"raised":          {want: &pb.Transfer{Retries: new(int32(100))}},
		"--retry-for 1h":  {want: &pb.Transfer{Retries: new(int32(2)), RetryFor: hour}},
		"with a terminal": {want: &pb.Transfer{Retries: new(int32(2))}, terminal: true},
	} {
		q := acquirer{inScript: !c.terminal}
		err := q.newWaitLimit(c.want, &pb.Transfer{}).check(waiting(500, 0))
		if errors.Is(err, errGaveUp) != c.ends {
			t.Errorf("%s: got %v, want the wait to end: %t", name, err, c.ends)
		}
	}
}

func TestWaitLimitCountsFailuresWithoutProgress(t *testing.T) {
	completed := waiting(3, 0)
	completed.Status = pb.Transfer_COMPLETED
	for name, c := range map[string]struct {
		// states begins with the state in which the command found the transfer.
		states []*pb.Transfer
		ends   bool
	}{
		"third failure":             {[]*pb.Transfer{{}, waiting(1, 0), waiting(2, 0), waiting(3, 0)}, true},
		"skipped updates":           {[]*pb.Transfer{{}, waiting(3, 0)}, true},
		"same bytes again":          {[]*pb.Transfer{{}, waiting(1, 9), waiting(2, 0), waiting(3, 9)}, true},
		"new count on the node":     {[]*pb.Transfer{{}, waiting(2, 0), waiting(1, 0)}, true},
		"repeated command, fails":   {[]*pb.Transfer{waiting(7, 0), waiting(10, 0)}, true},
		"repeated command, retries": {[]*pb.Transfer{waiting(7, 0), waiting(9, 0)}, false},
		"second failure":            {[]*pb.Transfer{{}, waiting(1, 0), waiting(2, 0), waiting(2, 0)}, false},
		"progress":                  {[]*pb.Transfer{{}, waiting(2, 0), waiting(3, 1), waiting(4, 2), waiting(5, 2)}, false},
		"completed":                 {[]*pb.Transfer{{}, completed}, false},
		"server sends no count":     {[]*pb.Transfer{{}, waiting(0, 0), waiting(0, 0), waiting(0, 0)}, false},
	} {
		q := acquirer{inScript: true}
		limit := q.newWaitLimit(&pb.Transfer{Retries: new(int32(2))}, c.states[0])
		for i, state := range c.states[1:] {
			want := c.ends && i == len(c.states)-2
			if err := limit.check(state); (codeOf(err) == "store.full") != want {
				t.Errorf("%s, update %d: got %v, want the wait to end: %t", name, i+1, err, want)
			}
		}
	}
}
