package api

import (
	"slices"
	"strconv"
	"testing"

	pb "godwit/protos/godwit/v1"
)

// TestCreateTransfers checks that the valid transfers of a call are created, and that each transfer
// gets a result.
func TestCreateTransfers(t *testing.T) {
	a := startAPI(t, nil)
	want := func(id, to string) *pb.Transfer {
		return &pb.Transfer{Id: id, Source: &pb.Endpoint{Url: "https://origin.example/" + id}, Destination: &pb.Endpoint{Url: to}}
	}
	create := func(newDestinations bool, all ...*pb.Transfer) (outcomes []string) {
		t.Helper()
		req := &pb.CreateTransfersRequest{Transfers: all, Start: new(false), NewDestinations: newDestinations}
		answer, err := a.connect().CreateTransfers(t.Context(), req)
		if err != nil {
			t.Fatal(err)
		}
		for _, r := range answer.GetResults() {
			outcomes = append(outcomes, r.GetTransfer().GetId()+r.GetTransfer().GetStatus().String()+" "+r.GetError().GetCode()+r.GetError().GetField())
		}
		return outcomes
	}
	const none = "STATUS_UNSPECIFIED "
	got := create(true, want("a", "file:///r/a"), want("b", "gopher://r"), want("c", "file:///r/c"))
	if expected := []string{"aIDLE ", none + "dest.invalidtransfer.destination.url", "cIDLE "}; !slices.Equal(got, expected) {
		t.Errorf("%q, want %q", got, expected)
	}
	got = create(true, want("d", "file:///r/c"), want("e", "file:///r/e"))
	if expected := []string{none + "dest.busytransfer.destination.url", "eIDLE "}; !slices.Equal(got, expected) {
		t.Errorf("to a known destination: %q, want %q", got, expected)
	}
	for _, newDestinations := range []bool{false, true} {
		if got = create(newDestinations, want("a", "file:///r/a")); !slices.Equal(got, []string{"aIDLE "}) {
			t.Errorf("once more, new destinations %v: %q", newDestinations, got)
		}
	}
	var many []*pb.Transfer
	for i := range 1001 {
		many = append(many, want("m"+strconv.Itoa(i), "file:///r/m"+strconv.Itoa(i)))
	}
	if _, err := a.connect().CreateTransfers(t.Context(), &pb.CreateTransfersRequest{Transfers: many}); err == nil {
		t.Error("too many were taken")
	}
}
