package client_test

import (
	"context"
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"

	"godwit/client"
	"godwit/node/api/rpctest"
	pb "godwit/protos/godwit/v1"
	"godwit/protos/godwit/v1/godwitv1connect"
)

// breakingPlaces is a server that lists four entries. It breaks the connection after sending two of
// them.
type breakingPlaces struct {
	godwitv1connect.UnimplementedPlaceServiceHandler
	afters chan string
}

func (p breakingPlaces) ListEntries(_ context.Context, req *pb.ListEntriesRequest, stream godwitv1connect.PlaceServiceListEntriesServerStream) error {
	p.afters <- req.GetAfter()
	left := slices.DeleteFunc([]*pb.Entry{{Path: "a"}, {Path: "b\uFFFD", RawPath: []byte("b\x80")}, {Path: "c"}, {Path: "d"}},
		func(entry *pb.Entry) bool { return client.EntryPath(entry) <= req.GetAfter() })
	if err := stream.Send(&pb.ListEntriesResponse{Entries: left[:min(2, len(left))]}); err != nil || len(left) <= 2 {
		return err
	}
	panic(http.ErrAbortHandler)
}

func TestEntriesResume(t *testing.T) {
	places := breakingPlaces{afters: make(chan string, 10)}
	handler := rpctest.Handler(places)
	server := httptest.NewServer(handler)
	defer server.Close()
	c, err := client.New(client.Config{Servers: []string{server.URL}, HTTPClient: server.Client()})
	if err != nil {
		t.Fatal(err)
	}
	var paths []string
	for entry, err := range c.Entries(t.Context(), &pb.ListEntriesRequest{Url: "file:///"}) {
		if err != nil {
			t.Fatal(err)
		}
		paths = append(paths, client.EntryPath(entry))
	}
	if want := []string{"a", "b\x80", "c", "d"}; !slices.Equal(paths, want) {
		t.Fatalf("got %q, want %q", paths, want)
	}
	if afters := []string{<-places.afters, <-places.afters, <-places.afters}; !slices.Equal(afters, []string{"", "a", "c"}) {
		t.Errorf("the calls began after %q", afters)
	}
}
