package record

import (
	"bytes"
	"reflect"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	clusterpb "godwit/protos/godwit/cluster/v1"
	"godwit/transfer"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// TestCommandsTravel checks that a command sent between nodes is decoded unchanged, and that no
// secret is readable in transit.
func TestCommandsTravel(t *testing.T) {
	at := time.Unix(1, 2).UTC()
	yes := true
	group := "g"
	cost := request.CostAlways
	rate := int64(7)
	low := request.PriorityLow
	source := "https://h/SECRET"
	all := []place.Header{{Name: "X", Value: "SECRET"}}
	events := []transfer.Event{
		transfer.Start{},
		transfer.Pause{},
		transfer.Pause{Unattended: true},
		transfer.Resume{},
		transfer.Retry{},
		transfer.Acknowledge{},
		transfer.Purge{},
		transfer.Cancel{By: "me", ByUser: "ann", Reason: "enough"},
		transfer.Update{RateLimit: &rate, Priority: &low},
		transfer.Update{RateSchedule: "08:00,1M"},
		transfer.Update{Source: &source, NameLater: true},
		transfer.Update{RetryFor: new(time.Hour)},
		transfer.Update{Headers: &all, AppendHeaders: all},
		transfer.Update{Headers: &[]place.Header{}},
		transfer.Update{SetHeaders: all},
		transfer.Update{AppendHeaders: all},
		transfer.Update{RemoveHeaders: []string{"X", "Y"}},
		transfer.Update{Network: &place.Network{Proxy: "http://u:SECRET@p", Key: "SECRET", InsecureTLS: true}},
		transfer.Update{Network: &place.Network{}},
		transfer.Update{ProxyVariables: &place.Network{HTTPProxy: "http://u:SECRET@p"}},
		transfer.Update{ProxyVariables: &place.Network{}},
		transfer.Update{SetHeaders: all, AppendHeaders: []place.Header{{Name: "Y", Value: "SECRET"}}, RemoveHeaders: []string{"Z"}},
		transfer.Update{Cost: &cost, Start: &at, WhileAttached: &yes, Group: &group, CompletionGroup: &group},
	}
	for field := range reflect.TypeFor[transfer.Update]().Fields() {
		if !slices.ContainsFunc(events, func(ev transfer.Event) bool {
			u, ok := ev.(transfer.Update)
			return ok && !reflect.ValueOf(u).FieldByIndex(field.Index).IsZero()
		}) {
			t.Errorf("no event changes %s", field.Name)
		}
	}
	for _, ev := range events {
		call, err := EncodeCommand("a", "", ev, testSealer{})
		if err != nil {
			t.Fatal(err)
		}
		raw, err := proto.Marshal(call)
		if err != nil {
			t.Fatal(err)
		}
		if bytes.Contains(raw, []byte("SECRET")) {
			t.Errorf("%+v travels in the open", ev)
		}
		var got clusterpb.CommandCall
		if err := proto.Unmarshal(raw, &got); err != nil {
			t.Fatal(err)
		}
		back, err := DecodeCommand(&got, testSealer{})
		if err != nil || !reflect.DeepEqual(plain(back), plain(ev)) {
			t.Errorf("%+v came out as %+v, %v", ev, back, err)
		}
	}
}

// plain makes an empty list of headers equal to a missing list.
func plain(ev transfer.Event) transfer.Event {
	if u, ok := ev.(transfer.Update); ok && u.Headers != nil && len(*u.Headers) == 0 {
		u.Headers = &[]place.Header{}
		return u
	}
	return ev
}
