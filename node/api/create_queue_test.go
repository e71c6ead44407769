package api

import (
	"testing"

	pb "godwit/protos/godwit/v1"
)

func TestQueuesIfUnavailable(t *testing.T) {
	for name, c := range map[string]struct {
		request *pb.Transfer
		want    bool
	}{
		"retries":    {&pb.Transfer{Retries: new(int32(3))}, true},
		"asked for":  {&pb.Transfer{QueueIfUnavailable: new(true)}, true},
		"no option":  {&pb.Transfer{}, false},
		"no retries": {&pb.Transfer{Retries: new(int32(0))}, false},
		"declined":   {&pb.Transfer{Retries: new(int32(3)), QueueIfUnavailable: new(false)}, false},
	} {
		if got := queuesIfUnavailable(c.request); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}
