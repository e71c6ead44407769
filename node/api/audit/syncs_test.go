package audit

import (
	"maps"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	pb "godwit/protos/godwit/v1"
)

func TestLineHasTheFiltersThatDelete(t *testing.T) {
	var l line
	l.describe(&pb.CreateSyncRequest{Sync: &pb.Sync{
		Delete:         pb.Sync_OWN,
		DeleteExcluded: true,
		Filter: &pb.SyncFilter{
			Include: []string{"a*", "b*"},
			Exclude: []string{"*.tmp"},
			Files:   []string{"a", "b"},
			MinSize: 1,
			MaxSize: 9,
			MinAge:  durationpb.New(time.Second),
			MaxAge:  durationpb.New(time.Hour),
		},
	}})
	want := map[string]string{
		"delete": "OWN", "maxDelete": "default", "deleteExcluded": "true", "include": "a*,b*", "exclude": "*.tmp",
		"listedFiles": "2", "minSize": "1", "maxSize": "9", "minAge": "1s", "maxAge": "1h0m0s",
	}
	if !maps.Equal(l.Details, want) {
		t.Errorf("the details are %v", l.Details)
	}
}

func TestLineSaysThatATransferRemovesItsSource(t *testing.T) {
	var l line
	l.describe(&pb.CreateTransferRequest{Transfer: &pb.Transfer{RemoveSource: true}})
	if l.Details["removeSource"] != "true" {
		t.Errorf("got %v", l.Details)
	}
}
