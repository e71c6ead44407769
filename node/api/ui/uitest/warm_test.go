//go:build integration

package uitest

import (
	"net/http"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/webtest"
)

// createWarmSet runs a new set with one good and one missing URL to its end.
func (s *server) createWarmSet(t *testing.T, name string) *pb.WarmSet {
	t.Helper()
	origin := webtest.New(t, webtest.Options{Seed: 1, Size: 2048})
	origin.Handle("/missing.bin", http.NotFoundHandler())
	_, err := s.CreateWarmSet(t.Context(), &pb.WarmSet{
		Name: name, Download: &pb.Transfer{Destination: s.place(name + "/")}, Every: durationpb.New(6 * time.Hour),
		Manifest: []byte(origin.URL("/weights.bin") + "\n" + origin.URL("/missing.bin")),
	})
	check(t, err)
	set, err := s.WaitWarmSet(t.Context(), name)
	check(t, err)
	return set
}

func TestWarmSet(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	name := unique("models")
	set := s.createWarmSet(t, name)
	failed := slices.IndexFunc(set.GetItems(), func(item *pb.WarmItem) bool { return item.GetError() != nil })
	if failed < 0 {
		t.Fatalf("no item has failed: %v", set)
	}
	p := visit(t, s, "#/warm")
	p.rowShows(name, "Incomplete")
	p.rowShows(name, "Every 6 hours")
	p.press(name)
	p.rowShows("weights.bin", "2.0 KiB")
	p.press("Failed 1")
	p.until(`document.querySelectorAll('tbody tr').length === 1`)
	p.rowShows("missing.bin", set.GetItems()[failed].GetError().GetMessage())
	p.press("Run " + name)
	p.shows("dialog", "replaces the files")
	p.press("Run")
	p.shows(".filters", "Unchanged 1")
	p.press("Delete " + name)
	p.press("Delete")
	p.until(`document.querySelector('h1')?.innerText === 'Activity' && !document.querySelector('a[href="#/warm/%s"]')`, name)
	if !s.has(name + "/weights.bin") {
		t.Error("the downloaded file is missing")
	}
}
