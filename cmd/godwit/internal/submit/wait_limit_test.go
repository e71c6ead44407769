package submit

import (
	"errors"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"godwit/cmd/godwit/internal/cli"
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

func TestWaitLimitOfFileAppliesOnlyToScriptsThatLowerRetries(t *testing.T) {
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
		q := ensurer{inScript: !c.terminal}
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
		q := ensurer{inScript: true}
		limit := q.newWaitLimit(&pb.Transfer{Retries: new(int32(2))}, c.states[0])
		for i, state := range c.states[1:] {
			want := c.ends && i == len(c.states)-2
			if err := limit.check(state); (err != nil && cli.Describe(err).GetCode() == "store.full") != want {
				t.Errorf("%s, update %d: got %v, want the wait to end: %t", name, i+1, err, want)
			}
		}
	}
}

func TestWaitLimitEndsInputForBucketThatIsDownFromStart(t *testing.T) {
	const down, size = "store.unavailable", 100
	failed := func(code string, outages int32, bytes int64) *pb.Transfer {
		state := waiting(outages, bytes)
		state.Error.Code = code
		state.Progress.BytesTotal = new(int64(size))
		return state
	}
	for name, c := range map[string]struct {
		retries *int32
		// retryFor is the default of a service.
		retryFor   time.Duration
		states     []*pb.Transfer
		file, ends bool
	}{
		"default retries":  {states: []*pb.Transfer{failed(down, 11, 0)}, ends: true},
		"no retries":       {retries: new(int32(0)), states: []*pb.Transfer{failed(down, 1, 0)}, ends: true},
		"small input":      {states: []*pb.Transfer{failed(down, 11, size)}, ends: true},
		"a retry is left":  {states: []*pb.Transfer{failed(down, 10, 0)}},
		"raised":           {retries: new(int32(50)), states: []*pb.Transfer{failed(down, 11, 0)}},
		"a part is stored": {states: []*pb.Transfer{failed(down, 0, 10), failed(down, 500, size)}},
		"streamed a part":  {states: []*pb.Transfer{waiting(0, size), failed(down, 500, size)}},
		"full disk":        {states: []*pb.Transfer{failed("store.full", 500, 0)}},
		"no network":       {states: []*pb.Transfer{failed("net.offline", 500, 0)}},
		"retry-for is set": {retryFor: time.Hour, states: []*pb.Transfer{failed(down, 500, 0)}},
		"file":             {file: true, states: []*pb.Transfer{failed(down, 500, 0)}},
	} {
		want := &pb.Transfer{Retries: c.retries, Upload: &pb.Upload{Spooled: !c.file}}
		limit := new(ensurer).newWaitLimit(want, &pb.Transfer{RetryFor: durationpb.New(c.retryFor)})
		var err error
		for _, state := range c.states {
			err = limit.check(state)
		}
		if errors.Is(err, errGaveUp) != c.ends {
			t.Errorf("%s: got %v, want the wait to end: %t", name, err, c.ends)
		}
	}
}
