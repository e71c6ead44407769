package godwit

import (
	"testing"

	pb "godwit/protos/godwit/v1"
	"godwit/transfer/request"
)

func TestTransfersArePatient(t *testing.T) {
	m := New(nil)
	got, err := m.message(Request{Path: "/a"})
	if err != nil || got.GetRetryFor().AsDuration() != request.BackgroundRetryFor {
		t.Errorf("a transfer is retried for %v, with the error %v", got.GetRetryFor(), err)
	}
	once := func(t *pb.Transfer) { t.Retries = new(int32(0)) }
	got, err = m.message(Request{Path: "/a", Edit: once})
	if err != nil || got.GetRetryFor() != nil {
		t.Errorf("a transfer with a number of retries is retried for %v, with the error %v", got.GetRetryFor(), err)
	}
}
